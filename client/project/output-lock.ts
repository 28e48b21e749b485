// Lets one process at a time use an output folder. A second build would mix its pages into the first one's version, and
// the first would take the files that the second puts back for its own.

import { rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isFault, withoutFault } from '../../base/fault.ts'
import { lockFolder, lockOwner } from '../../base/io/folder-lock.ts'
import { recordFolder } from './build-record.ts'

/** Waits for other processes. The lock lasts until this process exits, or the returned function is called. */
export async function lockOutput(
  folder: string,
  onNote: (text: string) => void,
): Promise<(() => void) | undefined> {
  const locked = recordFolder(folder)
  const owner = await lockOwner(locked).catch(() => undefined)
  if (owner === process.pid) return undefined
  if (owner !== undefined) onNote(`waiting for process ${owner}, which uses ${relative('.', folder) || '.'}`)
  const unlock = (): void => {
    process.off('exit', unlock)
    rmSync(join(locked, 'lock'), { force: true })
  }
  for (;;) {
    try {
      await lockFolder(locked)
      process.on('exit', unlock)
      return unlock
    } catch (error) {
      // Without a writable cache there is no record either, so nothing is deleted.
      if (!isFault(error, 'state/locked')) return withoutFault(error)
    }
  }
}
