// People read and publish, while two of seven operators are careless. The last one joins late, and must get
// nothing of a private site.

import assert from 'node:assert/strict'
import { delay } from '../../../base/io/clock.ts'
import { seededRandom } from '../../../base/random.ts'
import type { TrustedEdges } from '../../../client/trust/site-trust.ts'
import { type OpenNetwork, openNetworkMissing, prepareOpenNetwork } from '../../bed/open-network.ts'
import { checkedRun, type RunOptions } from '../../soak/checked-run.ts'
import { toolsMissing } from '../../tools.ts'
import { originSettings, startOrigin } from './api-origin.ts'
import { drawFaults, faults } from './faults.ts'
import { privateSite, publishPrivateSite, requireNothingAt } from './private-site.ts'
import { addPublisher, type Publisher, type Site } from './publisher.ts'
import { Rules, seconds } from './rules.ts'

const operatorCount = 7
const publishPauseMs = 5000

/** Returns a summary. Rejects with the first violation, the seed, and the folder of the edges' logs. */
export function runOperators(options: RunOptions): Promise<string> {
  const missing = openNetworkMissing() || toolsMissing('nginx')
  if (missing) throw new Error(`The test ${missing}.`)
  const { only = /./ } = options
  const names = Object.keys(faults).filter(name => only.test(name))
  if (names.length === 0)
    throw new Error(`--only matches none of these faults:\n${Object.keys(faults).join('\n')}`)
  return checkedRun(options, async run => {
    const network = await prepareOpenNetwork(operatorCount, run.stack, run.logs)
    const rules = new Rules(network, run)
    await live(rules, network, { ...options, names }, run.stack)
    return summary(rules)
  })
}

async function live(
  rules: Rules,
  network: OpenNetwork,
  { seed, spanMs, names }: RunOptions & { readonly names: readonly string[] },
  stack: AsyncDisposableStack,
): Promise<void> {
  const owners: { publisher: Publisher; site: Site }[] = []
  for (const { machine } of network.regions) {
    const [publisher, site] = [await addPublisher(network, machine, stack), rules.addSite()]
    await network.chain.addNames([{ label: site.name }], publisher.account)
    owners.push({ publisher, site })
  }
  await startOrigin(network.bed, stack)
  await network.chain.addNames([{ label: privateSite }], owners[0]!.publisher.account)
  await network.start(originSettings(network.bed), operatorCount - 1)
  await Promise.all(owners.map(({ publisher }) => publisher.addNetwork()))
  await publishPrivateSite(network, owners[0]!.publisher)
  const late = await network.joinLate(originSettings(network.bed))
  await requireNothingAt(network, late)
  const { edges }: TrustedEdges = JSON.parse(await owners[0]!.publisher.run(['trust', privateSite, '--json']))
  assert.equal(edges.length, operatorCount)
  rules.edgeKeys.push(...edges.map(({ key }) => key))
  await Promise.all(owners.map(({ publisher, site }) => rules.publish(publisher, site)))
  // Rule 4 compares like with like.
  const [first, second] = [owners[0]!, owners[1]!]
  await Promise.all([
    rules.publish(first.publisher, rules.addSite(), 'new name'),
    rules.publish(second.publisher, second.site).then(() => rules.publish(second.publisher, second.site)),
  ])
  const [faultsOver, workOver] = [new AbortController(), new AbortController()]
  stack.defer(() => faultsOver.abort())
  stack.defer(() => workOver.abort())
  // A new name takes as long as three versions, so the two owners are seldom at the same step.
  const publishing = owners.map(async ({ publisher, site }, i) => {
    const own = [site]
    for (let turn = i; !faultsOver.signal.aborted; turn++) {
      const isNew = turn % 4 === 0
      if (isNew) own.push(rules.addSite())
      await rules.publish(
        publisher,
        own.at(isNew ? -1 : turn % own.length)!,
        isNew ? 'new name' : 'new version',
      )
      await delay(publishPauseMs, faultsOver.signal)
    }
  })
  const strike = async (): Promise<void> => {
    const random = seededRandom(seed)
    const drawn = drawFaults(names, random)
    // Visitors fill the caches of resolvers and edges first.
    await delay(10_000)
    for (const endsAt = performance.now() + spanMs; performance.now() < endsAt && !faultsOver.signal.aborted;)
      await rules.suffer([drawn.next().value, drawn.next().value], random)
    faultsOver.abort()
  }
  await Promise.all([
    rules.read(seededRandom(seed), workOver.signal),
    Promise.all([strike(), ...publishing]).then(() => workOver.abort()),
  ])
  await requireNothingAt(network, late)
}

function summary({ counts, durations, longestMs, sites }: Rules): string {
  return [
    `${counts.faults} faults; a repaired edge was back after at most ${seconds(longestMs.return)}.`,
    `${counts.publications} publications of ${sites.length} sites.`,
    ...durations.summary(),
    `${counts.judged} visits had to succeed. Of ${counts.inGrace} more at the beginning of a fault, ` +
      `${counts.excused} met a failure, the last after ${seconds(longestMs.failure)}.`,
  ].join('\n')
}
