// Opens the policy for damaged files of an edge, runs its scrub, and turns its findings into the problem `damage`.

import { marksIn } from '../../base/io/damage-marks.ts'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { makeFolder } from '../../base/io/file.ts'
import { startInterval } from '../../base/io/interval.ts'
import { classOfFile } from '../backup/data-files.ts'
import type { StorageContext } from '../edge-context.ts'
import type { Problems } from './problems.ts'

const reportMs = 2000
const scrubMs = 10_000

/** Fault config/unreadable. */
export async function openDamagedFiles({
  folder,
  log,
}: Pick<StorageContext, 'folder' | 'log'>): Promise<DamagedFiles> {
  // A full disk has no space for the folder later.
  await makeFolder(marksIn(folder)).catch(() => {})
  return new DamagedFiles(folder, log, classOfFile).refresh()
}

export function watchDamage({ damage, stack, log }: StorageContext, problems: Problems): void {
  const report = async (): Promise<void> => {
    if (damage.list().length > 0) damage.refresh()
    problems.setAll(
      'damage',
      damage.list().map(({ file, what }) => ({ subject: file, cause: `${file} is damaged (${what})` })),
    )
    problems.setAll(
      'repaired',
      damage.repaired().map(file => ({ subject: file, cause: `${file} was damaged and has been rebuilt` })),
    )
  }
  const onError = (err: unknown): void => log.error({ err }, 'checking the data folder failed')
  report().catch(onError)
  stack.defer(startInterval(reportMs, report, onError))
  stack.defer(startInterval(scrubMs, () => damage.scrub(), onError))
}
