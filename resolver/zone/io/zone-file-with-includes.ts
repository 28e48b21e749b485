// Reads a zone file from disk, with the files that it includes.
//
// Synchronous, because servers read zones on a worker thread and commands have nothing else to do.

import { createHash } from 'node:crypto'
import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { unreadable } from '../../../base/io/file.ts'
import type { Name } from '../../wire/name.ts'
import { readZone, type ZoneRecords } from '../parse-zone-file.ts'
import { zoneLimits } from '../zone-limits.ts'

export interface ZoneFileRecords extends ZoneRecords {
  /** Covers the file and its includes. */
  readonly digest: string
  /** Absolute paths. */
  readonly included: readonly string[]
}

/**
 * Returns undefined if the digest is `known`. Faults: config/unreadable, bytes/too-large, and config/invalid with a
 * line `FILE:LINE:COLUMN: WHAT` for each error.
 */
export function readZoneFile(file: string, apex: Name, known?: string): ZoneFileRecords | undefined {
  const contents = new Map<string, Buffer>()
  const read = (path: string): string => {
    const content = contents.getOrInsertComputed(path, () => zoneFileContent(path))
    return content.toString('latin1')
  }
  const text = read(file)
  // The digest of a file with includes is known only after parsing it.
  const isAlone = !/^\$INCLUDE/im.test(text)
  if (isAlone && digestOf(contents) === known) return undefined
  const zone = readZone(text, apex, {
    file,
    include: (path, from) => {
      const beside = resolve(dirname(from ?? file), path)
      // BIND resolves the path in its working directory.
      const included = existsSync(beside) || !existsSync(path) ? beside : resolve(path)
      return { file: included, text: read(included) }
    },
  })
  const digest = digestOf(contents)
  return digest === known ? undefined : { ...zone, digest, included: [...contents.keys()].slice(1) }
}

function digestOf(contents: ReadonlyMap<string, Buffer>): string {
  const digests = [...contents.values()].map(content => createHash('sha256').update(content).digest())
  const [only, ...others] = digests
  return (
    others.length === 0 ? only! : createHash('sha256').update(Buffer.concat(digests)).digest()
  ).toString('base64')
}

/** Faults: config/unreadable, bytes/too-large. */
export function zoneFileContent(file: string): Buffer {
  try {
    const before = statSync(file)
    const { textBytesMax } = zoneLimits
    const content = before.size > textBytesMax ? undefined : readUpTo(file, textBytesMax)
    if (content === undefined)
      throw new Fault(
        'bytes/too-large',
        `${file} has more than the ${textBytesMax} octets that a zone file may have`,
      )
    const after = statSync(file)
    // A pipe has no size.
    if (before.isFile() && (after.size !== content.length || after.mtimeMs !== before.mtimeMs)) {
      throw new Fault('config/unreadable', `${file} changed while it was read`)
    }
    return content
  } catch (error) {
    if (isFault(error)) throw error
    throw unreadable(file, error)
  }
}

/** Returns undefined for a longer file. A pipe or a device has no size, so the reading itself is limited. */
function readUpTo(file: string, bytesMax: number): Buffer | undefined {
  const descriptor = openSync(file, 'r')
  try {
    const piece = Buffer.allocUnsafe(64 * 1024)
    const pieces: Buffer[] = []
    for (let total = 0; total <= bytesMax; total += pieces.at(-1)!.length) {
      const bytes = readSync(descriptor, piece)
      if (bytes === 0) return Buffer.concat(pieces)
      pieces.push(Buffer.from(piece.subarray(0, bytes)))
    }
    return undefined
  } finally {
    closeSync(descriptor)
  }
}
