// Lets one process at a time use an output folder. A second build would mix its pages into the first one's version, and
// the first would take the files that the second puts back for its own.

import { rmSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { isFault, withoutFault } from '../../base/fault.ts'
import { writeWhole } from '../../base/io/file.ts'
import { lockFolder, lockOwner, startOf } from '../../base/io/folder-lock.ts'
import { poll } from '../../base/io/poll.ts'
import { recordFolder } from './build-record.ts'

const buildLock = (folder: string): string => join(recordFolder(folder), 'build')

/** Waits for other processes. The lock lasts until this process exits, or the returned function is called. */
export async function lockOutput(
  folder: string,
  onNote: (text: string) => void,
): Promise<(() => void) | undefined> {
  const locked = recordFolder(folder)
  const owner = await lockOwner(locked).catch(() => undefined)
  if (owner === process.pid) return undefined
  const announce = (pid: number | undefined): void => {
    if (pid !== undefined) onNote(`waiting for process ${pid}, which uses ${relative('.', folder) || '.'}`)
  }
  announce(owner)
  const unlock = (): void => {
    process.off('exit', unlock)
    rmSync(join(locked, 'lock'), { force: true })
  }
  for (;;) {
    try {
      await lockFolder(locked)
      process.on('exit', unlock)
      const orphan = () => lockOwner(buildLock(folder)).catch(() => undefined)
      announce(await orphan())
      await poll({ withinMs: Infinity, pauseMs: 100 }, async () => (await orphan()) === undefined)
      return unlock
    } catch (error) {
      // A cache that cannot be written stops no build.
      if (!isFault(error, 'state/locked')) return withoutFault(error)
    }
  }
}

/** Makes others wait for the build `pid` too, which goes on if this process is killed. */
export async function extendLock(folder: string, pid: number | undefined): Promise<() => Promise<void>> {
  const file = join(buildLock(folder), 'lock')
  if (pid !== undefined) await writeWhole(file, `${pid} ${await startOf(pid)}\n`).catch(() => {})
  return () => rm(file, { force: true }).catch(() => {})
}
