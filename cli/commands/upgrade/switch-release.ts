// Restarts the edge with a new release, and goes back if that fails and no data would be lost
// (docs/design/operation.md).

import { Fault } from '../../../base/fault.ts'
import { logHint } from '../edge/systemd-service.ts'
import type { EdgePages } from './compare-pages.ts'
import { goBackSection } from './upgrade-rules.ts'

export interface Switch {
  /** Changes the link and the units, which the next start uses. */
  select(release: 'new' | 'earlier'): Promise<void>
  /** Resolves when the edge is healthy. */
  restart(): Promise<void>
  /** What visitors got before. Absent if pages are not compared. */
  readonly pages?: EdgePages | undefined
  stop(): Promise<void>
  /** Whether the data has a format that the earlier release cannot open. */
  isConverted(): Promise<boolean>
}

const failureOf = (attempt: Promise<unknown>): Promise<string | undefined> =>
  attempt.then(
    () => undefined,
    (error: Error) => error.message,
  )

/** Fault edge/not-upgraded says which release is installed in the end. */
export async function switchRelease({ select, restart, stop, isConverted, pages }: Switch): Promise<void> {
  const startNew = () => restart().then(() => pages?.requireWorking())
  const failure = await failureOf(select('new').then(startNew))
  if (failure === undefined) return
  const fault = (meaning: string, hint: string): Fault =>
    new Fault('edge/not-upgraded', `the new release has not become healthy: ${failure}`, { meaning, hint })
  const repair = `Run \`sudo inxt doctor\`. ${logHint}`
  if (!(await isConverted())) {
    const stopFailure = await failureOf(stop())
    if (stopFailure !== undefined) throw fault(`The new release stays, because ${stopFailure}`, repair)
    // systemd keeps starting a failed edge, which may have converted the data until it was stopped.
    if (!(await isConverted())) {
      const second = await failureOf(select('earlier').then(restart))
      if (second !== undefined)
        throw fault(`Rolling back to the earlier release has failed too: ${second}`, repair)
      const state = await pages?.stateText()
      const meaning = 'The earlier release runs again, with all data.'
      if (state === undefined) throw fault(meaning, logHint)
      throw fault(
        `${meaning} ${state}`,
        `${logHint} A repeated upgrade tests only the pages that work then. --skip-trial tests none.`,
      )
    }
    if ((await failureOf(startNew())) === undefined) return
  }
  throw fault(
    'The new release stays: it has converted the data, which the earlier release cannot open.',
    `${repair} Going back loses all changes since the upgrade. ${goBackSection}`,
  )
}
