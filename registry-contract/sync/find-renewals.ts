// Finds the last renewal of entries that lack it: a saved checkpoint may have none, and that of another edge is
// not believed. The logs are read backwards, and only as far as they can keep an entry from lapsing.
// If the endpoints lack those logs, an entry lapses when this edge has itself seen no renewal for as long.

import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { edgeKey } from '../names/apply-event.ts'
import { decodeEvent, eventName } from '../names/decode-events.ts'
import { lapseMs, minedAtOf } from '../names/lapse.ts'
import type { Registry } from '../names/registry.ts'
import type { Chain } from './endpoint-quorum.ts'
import type { MinedLog } from './parse-answers.ts'

/** A day of Ethereum. A failed request repeats at most this range. */
const stepBlocks = 7200
/** At 10 blocks a request, 28 days of Base would take 120,000 requests of a free plan's quota. */
const stepRequestsMax = 100

/** Yields the entries that the logs renew, newest first. */
function* renewalsIn(logs: readonly MinedLog[]): Iterable<[key: string, block: number]> {
  const names = logs.map(log => eventName('EdgeRegistry', log))
  for (const [i, log] of [...logs.entries()].reverse()) {
    if (!['EdgeChanged', 'EdgeRegistered'].includes(names[i]!) || names[i - 1] === 'StakeSlashed') continue
    const event = decodeEvent('EdgeRegistry', log)
    if (event?.event === 'EdgeChanged' || event?.event === 'EdgeRegistered')
      yield [edgeKey(event.peerKey, event.owner), log.blockNumber]
  }
}

/** Returns a function that reads one range of blocks, if there is anything to find. Faults of the chain. */
export function createRenewalSearch(
  chain: Pick<Chain, 'block' | 'logsBetween' | 'hasLogs'>,
  registry: Pick<Registry, 'edges' | 'head' | 'setRenewed'>,
  { format, contracts, deployedAtBlock }: Addresses,
): (headMinedAt: number) => Promise<void> {
  let wanted = new Set<string>()
  let began = { block: 0, minedAt: 0 }
  let to = 0
  return async headMinedAt => {
    const unknown = registry.edges().filter(({ renewedBlock }) => renewedBlock === undefined)
    const keys = new Set(unknown.map(({ peerKey, owner }) => edgeKey(peerKey, owner)))
    if (!keys.isSubsetOf(wanted)) {
      to = registry.head()!.number
      began = { block: to, minedAt: headMinedAt }
    }
    wanted = keys
    if (headMinedAt - began.minedAt >= lapseMs)
      for (const key of wanted) registry.setRenewed(key, began.block)
    if (wanted.size === 0 || to < deployedAtBlock) return
    const from = Math.max(deployedAtBlock, to - stepBlocks + 1)
    const logs = await chain.logsBetween(from, to, [contracts.EdgeRegistry.address], stepRequestsMax)
    const isOld = (await minedAtOf(chain, from)) <= headMinedAt - lapseMs
    for (const [key, block] of renewalsIn(logs)) if (wanted.delete(key)) registry.setRenewed(key, block)
    to = from - 1
    if (wanted.size === 0 || (!isOld && from > deployedAtBlock)) return
    const { blockNumber, address } = contracts.NameRegistry
    const isComplete = isOld && (format === 1 || (await chain.hasLogs(blockNumber, address)))
    to = -1
    if (!isComplete) throw new Fault('chain/unreachable', 'the endpoints omit events of registered edges')
    for (const key of wanted) registry.setRenewed(key, from)
  }
}
