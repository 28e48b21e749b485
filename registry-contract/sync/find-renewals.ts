// Finds the last renewal of entries that lack it: a checkpoint of release 0.7.0 has none, and that of another edge is
// not believed. The logs are read backwards, and only as far as they can keep an entry from lapsing.

import { Fault } from '../../base/fault.ts'
import { edgeKey } from '../names/apply-event.ts'
import { decodeEvent, eventName } from '../names/decode-events.ts'
import { lapseMs, minedAtOf } from '../names/lapse.ts'
import type { Registry } from '../names/registry.ts'
import type { Chain } from './endpoint-quorum.ts'
import type { MinedLog } from './parse-answers.ts'

/** A day of Ethereum. A failed request repeats at most this range. */
const stepBlocks = 7200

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
  chain: Pick<Chain, 'block' | 'logsBetween'>,
  registry: Pick<Registry, 'edges' | 'head' | 'setRenewed'>,
  contract: { readonly address: string; readonly deployedAtBlock: number },
): (headMinedAt: number) => Promise<void> {
  let wanted = new Set<string>()
  let to = 0
  return async headMinedAt => {
    if (wanted.size === 0) {
      const unknown = registry.edges().filter(({ renewedBlock }) => renewedBlock === undefined)
      if (unknown.length === 0) return
      wanted = new Set(unknown.map(({ peerKey, owner }) => edgeKey(peerKey, owner)))
      to = registry.head()!.number
    }
    const from = Math.max(contract.deployedAtBlock, to - stepBlocks + 1)
    const logs = await chain.logsBetween(from, to, [contract.address])
    const isOld = (await minedAtOf(chain, from)) <= headMinedAt - lapseMs
    for (const [key, block] of renewalsIn(logs)) if (wanted.delete(key)) registry.setRenewed(key, block)
    to = from - 1
    if (wanted.size === 0 || (!isOld && from > contract.deployedAtBlock)) return
    const missing = wanted
    wanted = new Set()
    if (!isOld) throw new Fault('chain/unreachable', 'the endpoints omit events of registered edges')
    for (const key of missing) registry.setRenewed(key, from)
  }
}
