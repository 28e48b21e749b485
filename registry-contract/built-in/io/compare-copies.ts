// Finds out now whether other edges have blocks that this copy of the built-in chain lacks, and fetches them.
//
// A confirmed block is on the sequencer and on one more edge (chain-copy.ts). So this copy has all of them if it equals
// that of the sequencer, or if one edge is silent and no other may have been rolled back (catch-up.ts).

import { within } from '../../../base/concurrency/within.ts'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { ChainPeer } from '../blocks.ts'
import type { ChainCopy } from './chain-copy.ts'
import type { Exchange, SyncResponse } from './exchange.ts'

export interface Comparison {
  /** Whether a reachable edge has blocks that this one lacks. */
  readonly isBehind: boolean
  /** Unreachable edges that may have confirmed blocks among themselves; empty if that is impossible. */
  readonly unheard: readonly ChainPeer[]
}

export interface ComparisonParts {
  readonly copy: ChainCopy
  readonly exchange: Exchange
  /** Whether this edge, as the sequencer, is sure to have all confirmed blocks. */
  readonly hasAllBlocks: () => boolean
  readonly stopped: AbortSignal
}

/** Time to wait for the first edge before the others are asked. */
const firstAnswerMs = 300
/** Short wait for the second of two edges, which has later blocks only if this one was restored. */
const awayMs = 1000

/** An edge that does not answer within `patienceMs` counts as silent. */
export async function compareCopies(parts: ComparisonParts, patienceMs: number): Promise<Comparison> {
  const { copy, exchange, hasAllBlocks, stopped } = parts
  const peers = copy.peers()
  const isOnlyPeerAway = peers.length === 1 && !exchange.isAnswering(peers[0]!.peerKey)
  const endsAt = realClock.now() + (isOnlyPeerAway ? Math.min(patienceMs, awayMs) : patienceMs)
  const heard = new Map<string, SyncResponse>()
  const enough = Promise.withResolvers<void>()
  let isSure = false
  const ask = async (peer: ChainPeer): Promise<void> => {
    const response = await exchange.fetch(peer).catch(withoutFault)
    if (response === undefined) return
    heard.set(peer.peerKey, response)
    // A sequencer that comes from a backup, or is being replaced, reports an obstacle.
    isSure ||= copy.isSequencer
      ? hasAllBlocks()
      : peer.peerKey === copy.promise.sequencer && response.obstacle === undefined
    const isAwaited = ({ peerKey }: ChainPeer) => !heard.has(peerKey) && peerKey !== copy.promise.sequencer
    if (isSure || !peers.some(isAwaited)) enough.resolve()
  }
  const first = peers.find(({ peerKey }) =>
    copy.isSequencer ? exchange.isInContact(peerKey) : peerKey === copy.promise.sequencer,
  )
  const askedFirst = first && ask(first)
  if (askedFirst !== undefined) await within(realClock, firstAnswerMs, askedFirst)
  if (!isSure) {
    const all = Promise.all([askedFirst, ...peers.filter(peer => peer !== first).map(ask)])
    await within(realClock, Math.max(0, endsAt - realClock.now()), Promise.race([all, enough.promise]))
  }
  const isLevel = await copy.until(() => !exchange.isAnyAhead(), endsAt - realClock.now(), stopped)
  const silent = copy.peers().filter(({ peerKey }) => !heard.has(peerKey))
  const isCovered = silent.length < 2 && !mayBeRolledBack(parts, heard)
  return { isBehind: !isLevel, unheard: isSure || isCovered ? [] : silent }
}

/** Whether an edge has started since it last compared its chain with the silent one. */
function mayBeRolledBack(
  { copy, exchange, hasAllBlocks }: ComparisonParts,
  heard: ReadonlyMap<string, SyncResponse>,
): boolean {
  if (copy.isSequencer) return !hasAllBlocks()
  const { sequencer } = copy.term
  if (heard.has(sequencer)) return heard.get(sequencer)!.obstacle !== undefined
  const hasRestarted = ({ hasHeardSequencer }: SyncResponse): boolean => hasHeardSequencer === false
  return !exchange.catchUp.hasHeard(sequencer) || [...heard.values()].some(hasRestarted)
}
