// Compares the chain with servers that it does not name. A backup may be older than all present edges of the network,
// and would otherwise go on as a second network (docs/design/private-networks.md).

import { withoutFault } from '../../../base/fault.ts'
import { commonHeight, compareTerms, isAhead } from '../blocks.ts'
import type { OtherChain } from '../split.ts'
import type { ServerAddress } from '../whereabouts.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { Exchange } from './exchange.ts'
import type { LedgerCalls } from './ledger.ts'
import { firstDifferent } from './repair.ts'

interface Parts {
  readonly copy: ChainCopy
  readonly exchange: Exchange
  readonly ledger: Pick<LedgerCalls, 'hashAt' | 'check'>
  readonly self: string
}

/** Takes the blocks that continue the own chain, offers the own ones, and notes the splits. */
export async function compareWithUnknown(parts: Parts, servers: readonly ServerAddress[]): Promise<void> {
  const found = await Promise.all(servers.map(server => compare(parts, server).catch(withoutFault)))
  parts.exchange.noteUnknown(found.filter(other => other !== undefined))
}

async function compare(parts: Parts, server: ServerAddress): Promise<OtherChain | undefined> {
  const { copy, exchange, ledger, self } = parts
  const { peer, terms, common, knowsSender } = await exchange.greet(server)
  const own = copy.tip.terms
  const shared = commonHeight(own, terms)
  if (peer.peerKey === self || shared < 0 || common?.number !== shared) return undefined
  const isContinued =
    shared === Math.min(own.at(-1)!.lastBlock, terms.at(-1)!.lastBlock) &&
    (await ledger.hashAt(shared)) === common.hash
  if (isContinued || copy.isEdge(peer.peerKey)) {
    if (isAhead(terms, own) || isAhead(own, terms)) await exchange.fetch(peer)
    return undefined
  }
  // Anybody can claim another chain, so only a valid block counts.
  const from = await firstDifferent(parts, peer, terms)
  const [block] = await exchange.blocksOf(peer, from)
  if (block?.number !== from || from > copy.tip.number || block.hash === (await ledger.hashAt(from)))
    return undefined
  await ledger.check(block)
  const isForgotten = block.term.sequencer === self && compareTerms(block.term, copy.term) === 0
  return { peer, terms, knowsThisEdge: knowsSender, unknown: isForgotten ? { forgottenIn: block.term } : {} }
}
