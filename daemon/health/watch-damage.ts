// Opens the policy for damaged files of an edge, runs its scrub, and turns its findings into the problem `damage`.

import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { marksIn } from '../../base/io/damage-marks.ts'
import { DamagedFiles, deletedText } from '../../base/io/damaged-files.ts'
import { makeFolder, writeWhole } from '../../base/io/file.ts'
import { startInterval } from '../../base/io/interval.ts'
import { classOfFile } from '../backup/data-files.ts'
import { identityFile, updateInventory } from '../backup/deleted-files.ts'
import type { StorageContext } from '../edge-context.ts'
import type { Problems } from './problems.ts'

const reportMs = 2000
const scrubMs = 10_000

/** Fault config/unreadable. */
export async function openDamagedFiles(
  { folder, log }: Pick<StorageContext, 'folder' | 'log'>,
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
  let deleted: readonly string[] = []
  const report = async (): Promise<void> => {
    if (damage.list().length > 0) damage.refresh()
    const unmarked = deleted.flatMap(file => (damage.has(file) ? [] : { file, what: deletedText }))
    problems.setAll(
      'damage',
      [...damage.list(), ...unmarked].map(({ file, what }) => ({
        subject: file,
        cause: `${file} is damaged (${what})`,
      })),
    )
    problems.setAll(
      'repaired',
      damage.repaired().map(file => ({ subject: file, cause: `${file} was damaged and has been rebuilt` })),
    )
    deleted = await updateInventory(folder)
  }
  const onError = (err: unknown): void => log.error({ err }, 'checking the data folder failed')
  report().catch(onError)
  watchIdentity({ folder, damage }).catch(onError)
  stack.defer(startInterval(reportMs, report, onError))
  stack.defer(startInterval(scrubMs, () => damage.scrub(), onError))
}
