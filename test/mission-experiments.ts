// Part of the suite `mission`: each experiment of a devnet says that its result is missing if its mechanism is switched
// off. The system tests run the experiments with their mechanisms.

import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { DevnetOverview, ExperimentName } from '../dashboard/overviews/devnet-overview.ts'
import { startDevnet } from './harness/launcher.ts'
import { temporaryFolder } from './harness/place.ts'
import { until } from './harness/processes.ts'
import type { Mechanism } from './mission-switches.ts'
import { isNetworkPrivate } from './private-network.ts'
import { useBuild } from './use-build.ts'

const deadlineMs = 300_000

/** The experiment, its mechanism, and the event that must report the failure. */
const cases: readonly [ExperimentName, Mechanism, RegExp][] = [
  ['coordinates', 'coordinates', /DNS still prefers edge \d as much as the near edges/],
  ['holder', 'nearest holder', /fetched \d+ of \d+ versions from the nearest holder/],
  ['names', 'names', /does not serve the new version/],
  ['reputation', 'exclusion', /DNS still returns edge \d/],
]

/** A blind choice among three holders passes one run in 18, and all of three runs in one case of 6,000. */
const runsOf = (experiment: ExperimentName): number => (experiment === 'holder' ? 3 : 1)

export function describeExperiments(): void {
  describe('the experiments of a devnet', {
    skip: !isNetworkPrivate() && 'needs a network namespace',
  }, () => {
    const stack = new AsyncDisposableStack()
    let folder: string
    let origin: string

    before(async () => {
      useBuild()
      folder = await temporaryFolder('experiments', stack)
      process.env['INXT_SWITCHES'] = folder
      process.env['NODE_OPTIONS'] = `--import=${import.meta.resolve('./mission-switches.ts')}`
      const devnet = stack.use(await startDevnet({ flags: ['--data', join(folder, 'devnet')] }))
      origin = /(http:\S+)\/#network/.exec(devnet.output())![1]!
    })
    after(() => stack.disposeAsync())

    const overview = async () => (await (await fetch(`${origin}/devnet`)).json()) as DevnetOverview
    const stateOf = async (experiment: ExperimentName) =>
      (await overview()).experiments.find(({ name }) => name === experiment)!

    async function act(action: 'begin' | 'undo', experiment: ExperimentName): Promise<void> {
      const url = `${origin}/devnet/${action}?experiment=${experiment}`
      const response = await fetch(url, { method: 'POST', headers: { origin } })
      assert.equal(response.status, 200, await response.text())
    }

    /** Returns the events that report a missing result. */
    async function failuresOf(experiment: ExperimentName, mechanism: Mechanism): Promise<string[]> {
      await until('it can begin', deadlineMs, async () => (await stateOf(experiment)).candidates[0])
      const file = join(folder, mechanism)
      await writeFile(file, '')
      try {
        await act('begin', experiment)
        await until(
          'it ends',
          deadlineMs,
          async () => (await stateOf(experiment)).outcome !== 'waiting' || undefined,
        )
        const { events } = await overview()
        return events
          .filter(event => event.experiment === experiment && event.tone === 'bad')
          .map(({ text }) => text)
      } finally {
        await rm(file)
        await act('undo', experiment)
        await until(
          'it is undone',
          deadlineMs,
          async () => (await stateOf(experiment)).outcome === 'shown' || undefined,
        )
      }
    }

    for (const [experiment, mechanism, failure] of cases)
      test(`${experiment}, switched off: the timeline says what is missing`, async t => {
        let failures: string[] = []
        for (let run = 0; run < runsOf(experiment) && failures.length === 0; run++)
          failures = await failuresOf(experiment, mechanism)
        t.diagnostic(failures.join('; '))
        assert.match(failures.join('\n'), failure)
      })
  })
}
