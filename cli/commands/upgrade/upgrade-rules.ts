// What `inxt edge upgrade` and the first start of a release agree on: the steps to skip, and the way back.

import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { typedLine } from '../../../base/io/shell.ts'

export interface SkippedSteps {
  readonly skipBackup: boolean
  readonly skipTrial: boolean
}

export const lockedByUpgrade = '/run/inxt-upgrade'
const marks = {
  noBackup: join(lockedByUpgrade, 'no-backup'),
  noTest: join(lockedByUpgrade, 'no-test'),
}

/** Tells a starting edge which steps it must skip. */
export async function announceSwitch({ skipBackup, skipTrial }: SkippedSteps): Promise<AsyncDisposable> {
  const remove = async (): Promise<void> => {
    for (const mark of Object.values(marks)) await rm(mark, { force: true })
  }
  await remove()
  if (skipBackup) await writeFile(marks.noBackup, '')
  if (skipTrial) await writeFile(marks.noTest, '')
  return { [Symbol.asyncDispose]: remove }
}

/** Reads environment variables, because the earlier release would refuse a new setting. */
export function skippedAtStart(): SkippedSteps {
  return {
    skipBackup: process.env['INXT_SKIP_BACKUP'] === 'on' || existsSync(marks.noBackup),
    skipTrial: process.env['INXT_SKIP_TRIAL'] === 'on' || existsSync(marks.noTest),
  }
}

export const goBackSection = 'See "Go back" in docs/installation.md.'

export const restoreCommand = (data: string): string =>
  typedLine(['inxt', 'edge', 'restore', '--before-upgrade', '--data', data])

/** A release may start on newer data, and still ignore some of it, such as access rules. */
export function newerDataFault(release: string, data: string): Fault {
  return new Fault('edge/not-upgraded', `inxt ${release} cannot open the newer data in ${data}`, {
    meaning: 'A later release has converted the data.',
    hint: `Use that release. To go back, first run \`${restoreCommand(data)}\` with it. ${goBackSection}`,
  })
}
