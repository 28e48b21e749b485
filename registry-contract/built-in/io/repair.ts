// Ends a split for an edge on its losing side: its own blocks go to a file, and those of the other side replace them.

import { Fault, withoutFault } from '../../../base/fault.ts'
import { type ChainPeer, commonHeight, type SealedBlock, type TermEnd } from '../blocks.ts'
import { addressList, sideAgainst } from '../split.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { Exchange } from './exchange.ts'
import type { LedgerCalls } from './ledger.ts'

interface Parts {
  readonly copy: ChainCopy
  readonly exchange: Exchange
  readonly ledger: Pick<LedgerCalls, 'hashAt'>
}

export interface RepairPlan {
  /** Edge whose chain is kept. */
  readonly peer: ChainPeer
  /** Range of local blocks to discard, followed by the hash of the last one. */
  readonly from: number
  readonly to: number
  readonly hash: string
  /** First of the replacement blocks. */
  readonly blocks: readonly SealedBlock[]
}

/** Returns undefined if the chain has not split. Throws Fault input/invalid unless this edge is on the losing side. */
export async function planRepair(parts: Parts): Promise<RepairPlan | undefined> {
  const { copy, exchange } = parts
  await Promise.all(copy.peers().map(peer => exchange.fetch(peer).catch(withoutFault)))
  const splits = exchange.splits()
  if (splits.length === 0) return undefined
  const winners = splits.filter(other => sideAgainst(copy.term, other) === 'losing')
  const winner = winners.find(({ peer }) => exchange.isAnswering(peer.peerKey)) ?? winners[0]
  if (winner === undefined) {
    const peers = splits.map(({ peer }) => peer)
    throw new Fault('input/invalid', 'this edge is not on the losing side of the split', {
      meaning: 'Nothing was changed.',
      hint:
        `Run the command on ${addressList(peers)}. If it says the same there, ` +
        `first run \`inxt network take-over\` on the side that you keep.`,
    })
  }
  const { peer } = winner
  const { number: to, hash } = copy.tip
  const from = await firstDifferent(parts, peer, winner.terms)
  const blocks = await exchange.blocksOf(peer, from)
  if (from > to || blocks[0]?.number !== from)
    throw new Fault('edge/failed', `${peer.address} does not send valid blocks`)
  return { peer, from, to, hash, blocks }
}

/** Returns the number of the first block that a peer with a split chain does not share. Throws Faults. */
export async function firstDifferent(
  { copy, exchange, ledger }: Parts,
  peer: ChainPeer,
  terms: readonly TermEnd[],
): Promise<number> {
  // Block 0 is the same on both sides, and all blocks after the first different one differ too.
  let [same, from] = [0, commonHeight(copy.tip.terms, terms) + 1]
  while (from - same > 1) {
    const middle = (same + from) >> 1
    const [theirs] = await exchange.blocksOf(peer, middle)
    if (theirs?.hash === (await ledger.hashAt(middle))) same = middle
    else from = middle
  }
  return from
}

/** Returns the file that keeps the discarded blocks. Throws Faults. */
export async function repair({ copy, exchange }: Parts, plan: RepairPlan): Promise<string> {
  exchange.catchUp.startAgain()
  const file = await copy.replace(plan.blocks, plan.hash)
  exchange.forgetUnknown()
  // The next survey fetches what a failure leaves out.
  await exchange.fetch(plan.peer).catch(withoutFault)
  await Promise.all(copy.peers().map(peer => exchange.fetch(peer).catch(withoutFault)))
  return file
}
