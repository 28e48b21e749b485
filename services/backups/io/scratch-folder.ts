// A private folder for copies of an edge's files. They contain its keys, so a signal deletes the folder too.

import { existsSync, rmSync } from 'node:fs'
import { lstat, mkdtemp, readdir, rm } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { isAlive, unwritten } from '../../../base/io/file.ts'
import { spareBytes } from '../../../content/io/disk-space.ts'

export interface ScratchFolder extends Disposable {
  readonly path: string
  /** Throws Fault store/full unless this many bytes fit beside the reserve, which a running edge may need. */
  requireRoom(bytes: number): Promise<void>
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Faults: store/full, state/unwritten. */
export async function openScratchFolder(): Promise<ScratchFolder> {
  // /tmp is often in memory.
  const parent = process.env['TMPDIR'] || (existsSync('/var/tmp') ? '/var/tmp' : tmpdir())
  await removeAbandoned(parent).catch(() => {})
  const path = await mkdtemp(join(parent, `inxt-scratch-${process.pid}-`)).catch(cause => {
    throw unwritten(parent, cause)
  })
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 })
  const exit = (signal: NodeJS.Signals): never => process.exit(128 + constants.signals[signal])
  process.on('exit', remove)
  for (const signal of signals) process.on(signal, exit)
  return {
    path,
    async requireRoom(bytes) {
      if ((await spareBytes(path)) >= bytes) return
      throw new Fault('store/full', `${parent} has no space left for temporary files`, {
        meaning: 'The command needs room for a copy of the data.',
        hint: 'Free some space, or set TMPDIR to a folder on a larger disk.',
      })
    },
    [Symbol.dispose]() {
      remove()
      process.off('exit', remove)
      for (const signal of signals) process.off(signal, exit)
    },
  }
}

/** SIGKILL and power cuts leave folders behind. */
async function removeAbandoned(parent: string): Promise<void> {
  for (const name of await readdir(parent)) {
    const pid = /^inxt-scratch-(\d+)-/.exec(name)?.[1]
    if (pid === undefined || isAlive(Number(pid))) continue
    const path = join(parent, name)
    if ((await lstat(path)).uid === process.getuid?.()) await rm(path, { recursive: true, force: true })
  }
}
