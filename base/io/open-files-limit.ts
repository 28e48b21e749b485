// The number of files and sockets that this process may have open. Node.js raises it to the hard limit at its start.

import { readFileSync } from 'node:fs'

/** Older systems allow this many. It is assumed where the limit cannot be read. */
const lowestUsual = 4096

let known: number | undefined

export function openFilesMax(): number {
  try {
    known ??= Number(
      /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? lowestUsual,
    )
  } catch {
    known = lowestUsual
  }
  return known
}
