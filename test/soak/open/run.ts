// One run of the soak test on an open network: people read and publish, while two of seven operators are careless.

import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { delay } from '../../../base/io/clock.ts'
import { seededRandom } from '../../../base/random.ts'
import { type OpenNetwork, openNetworkMissing, prepareOpenNetwork } from '../../bed/open-network.ts'
import { removeFolder } from '../../remove-folder.ts'
import { toolsMissing } from '../../tools.ts'
import type { SoakOptions } from '../run.ts'
import { drawFaults, faults } from './faults.ts'
import { addPublisher, type Publisher, type Site } from './publisher.ts'
import { OpenSoak, seconds } from './soak.ts'

type Options = Pick<SoakOptions, 'seed' | 'spanMs' | 'only' | 'goesOn' | 'writeLog'>

const operatorCount = 7
const publishPauseMs = 5000

export function openSoakMissing(): false | string {
  return openNetworkMissing() || toolsMissing('nginx')
}

/** Returns a summary. Rejects with the first violation, the seed, and the folder of the edges' logs. */
export async function runOpenSoak(options: Options): Promise<string> {
  const { seed, only = /./ } = options
  const names = Object.keys(faults).filter(name => only.test(name))
  if (names.length === 0)
    throw new Error(`--only matches none of these faults:\n${Object.keys(faults).join('\n')}`)
  const logs = await mkdtemp(join(tmpdir(), 'inxt-soak-logs-'))
  const log = (line: string): void => options.writeLog(`${new Date().toISOString().slice(11, 21)} ${line}`)
  log(`the edges log to ${logs}`)
  const violations: Error[] = []
  const stopped = Promise.withResolvers<void>()
  const report = (violation: Error): void => {
    violations.push(violation)
    if (options.goesOn) log(`VIOLATION of ${violation.message}`)
    else stopped.resolve()
  }
  await using stack = new AsyncDisposableStack()
  const network = await prepareOpenNetwork(operatorCount, stack, logs)
  const soak = new OpenSoak(network, { log, report })
  await Promise.race([stopped.promise, live(soak, network, { ...options, names }, stack).catch(report)])
  if (violations.length > 0) {
    const where = `Violations: ${violations.length}. Seed: ${seed}. The logs of the edges are in ${logs}.`
    throw new Error([violations[0]!.message, summary(soak), where].join('\n'))
  }
  await removeFolder(logs)
  return `No violation. ${summary(soak)}`
}

async function live(
  soak: OpenSoak,
  network: OpenNetwork,
  { seed, spanMs, names }: Options & { readonly names: readonly string[] },
  stack: AsyncDisposableStack,
): Promise<void> {
  const owners: { publisher: Publisher; site: Site }[] = []
  for (const { machine } of network.regions) {
    const [publisher, site] = [await addPublisher(network, machine, stack), soak.addSite()]
    await network.chain.addNames([{ label: site.name }], publisher.account)
    owners.push({ publisher, site })
  }
  await network.start()
  await Promise.all(owners.map(({ publisher }) => publisher.addNetwork()))
  await Promise.all(owners.map(({ publisher, site }) => soak.publish(publisher, site)))
  const [faultsOver, workOver] = [new AbortController(), new AbortController()]
  stack.defer(() => faultsOver.abort())
  stack.defer(() => workOver.abort())
  // A new name takes as long as three versions, so the two owners are seldom at the same step.
  const publishing = owners.map(async ({ publisher, site }, i) => {
    const own = [site]
    for (let turn = i; !faultsOver.signal.aborted; turn++) {
      const isNew = turn % 4 === 0
      if (isNew) own.push(soak.addSite())
      await soak.publish(publisher, own.at(isNew ? -1 : turn % own.length)!)
      await delay(publishPauseMs, faultsOver.signal)
    }
  })
  const strike = async (): Promise<void> => {
    const random = seededRandom(seed)
    const drawn = drawFaults(names, random)
    // Readers fill the caches of resolvers and edges first.
    await delay(10_000)
    for (
      const endsAt = performance.now() + spanMs;
      performance.now() < endsAt && !faultsOver.signal.aborted;
    )
      await soak.suffer([drawn.next().value, drawn.next().value], random)
    faultsOver.abort()
  }
  await Promise.all([
    soak.read(seededRandom(seed), workOver.signal),
    Promise.all([strike(), ...publishing]).then(() => workOver.abort()),
  ])
}

function summary({ counts, longestMs, sites }: OpenSoak): string {
  return [
    `${counts.faults} faults; a repaired edge was back after at most ${seconds(longestMs.return)}.`,
    `${counts.publications} publications of ${sites.length} sites took at most ${seconds(longestMs.publication)}.`,
    `${counts.judged} visits had to succeed. Of ${counts.inGrace} more in the first minute of a fault, ` +
      `${counts.excused} met a failure, the last after ${seconds(longestMs.failure)}.`,
  ].join('\n')
}
