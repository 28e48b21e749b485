// Opens the policy for damaged files of an edge, runs its scrub, and turns its findings into the problem `damage`.

import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { marksIn } from '../../../base/io/damage-marks.ts'
import { DamagedFiles, deletedText } from '../../../base/io/damaged-files.ts'
import { makeFolder, writeWhole } from '../../../base/io/file.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { readState } from '../../../base/io/state-file.ts'
import type { StorageContext } from '../../edge-context.ts'
import type { Problems } from '../../health/problems.ts'
import { findingOf } from '../damaged-blocks.ts'
import { classOfFile } from '../data-files.ts'
import { followInventory, identityFile } from './deleted-files.ts'

const reportMs = 2000
const scrubMs = 10_000

/** Notes that commands read and that nothing can rebuild, with the effect of their loss. */
const notes = new Map([
  ['chosen-addresses.json', 'the set-up no longer follows a change of address by itself'],
  ['backup-destinations.json', 'the next backup cannot tell whether its disk is mounted'],
  ['.backup-upgrade/note.json', 'an upgrade at this or the next start saves no data and runs no smoke test'],
])

/** Fault config/unreadable. */
export async function openDamagedFiles(
  { folder, log }: { readonly folder: string; readonly log: Pick<Log, 'warn'> },
  hasPeers?: () => boolean,
): Promise<DamagedFiles> {
  // A full disk has no space for the folder later.
  await makeFolder(marksIn(folder)).catch(() => {})
  return new DamagedFiles(folder, log, classOfFile, hasPeers).refresh()
}

/** Writes the key again from memory if its file changes in place. A new or deleted file is the operator's work. */
export async function watchIdentity({
  folder,
  damage,
}: Pick<StorageContext, 'folder' | 'damage'>): Promise<void> {
  const path = join(folder, identityFile)
  const key = await readFile(path)
  const fileId = (): Promise<string> => stat(path).then(({ ino, birthtimeMs }) => `${ino} ${birthtimeMs}`)
  let known = await fileId()
  damage.watch(path, async isDeleted => {
    if (isDeleted || known !== (await fileId())) return
    if ((await readFile(path).catch(() => undefined))?.equals(key)) return
    await damage.setAside(path, 'it differs from the key in use', new Map(), { isReplacedAtOnce: true })
    await writeWhole(path, key, { file: 0o600 })
    known = await fileId()
  })
}

export function watchDamage({ folder, damage, stack, log }: StorageContext, problems: Problems): void {
  const updateInventory = followInventory(folder)
  let deleted: readonly string[] = []
  const report = async (): Promise<void> => {
    if (damage.list().length > 0) damage.refresh()
    const unmarked = deleted.flatMap(file => (damage.has(file) ? [] : { file, part: '', what: deletedText }))
    problems.setAll('damage', [...damage.list(), ...unmarked].map(findingOf))
    problems.setAll(
      'repaired',
      damage.repaired().map(file => ({
        subject: file,
        cause: `${file} was damaged${notes.has(file) ? `, so ${notes.get(file)}` : ' and has been rebuilt'}`,
      })),
    )
    deleted = await updateInventory()
  }
  const onError = (err: unknown): void => log.error({ err }, 'checking the data folder failed')
  for (const file of notes.keys()) {
    const verify = async () => void (await readState(join(folder, file), json => json, damage))
    verify().catch(withoutFault).catch(onError)
    damage.watch(file, verify)
  }
  report().catch(onError)
  watchIdentity({ folder, damage }).catch(onError)
  stack.defer(startInterval(reportMs, report, onError))
  stack.defer(startInterval(scrubMs, () => damage.scrub(), onError))
}
