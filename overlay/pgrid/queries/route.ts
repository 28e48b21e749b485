// Selects the next hop for a key: the peer from which an answer is expected soonest.
//
// That is mostly a responsible peer, and a reference if a new connection to a distant one would take longer than
// another hop. A reference of the right level resolves one bit. Among ten references, one agrees with the key in about
// log2 10 further bits. This gives the binary trie a dozen branches per node without a larger table (P-Grid §2 selects
// at random, which takes half a hop more per bit).

import { commonBits, covers, type GridKey, type Path } from '../path.ts'
import type { Reference } from '../view.ts'
import type { QueryContext } from './query-context.ts'

/**
 * The peers to ask about `key` next, best first, and the minimum number of bits that they share with it. If no
 * closer peer is known, these are the replicas (`isViaReplica`), which must not ask their replicas again.
 */
export function routeTo(
  context: QueryContext,
  key: GridKey,
  isViaReplica: boolean,
): { candidates: Reference[]; matched: number; isViaReplica: boolean } {
  const { view } = context
  if (!view.isPlaced()) return { candidates: [...view.firstHops()], matched: 0, isViaReplica: false }
  const shared = commonBits(view.self().path, key)
  const references = view.references(shared + 1).filter(({ path }) => commonBits(path, key) > shared)
  const closer = withoutOutdated([...references, ...view.responsibleFor(key)], key)
  if (closer.length > 0 || isViaReplica)
    return { candidates: soonestFirst(closer, key, context), matched: shared + 1, isViaReplica: false }
  return { candidates: [...view.replicas()], matched: shared, isViaReplica: true }
}

/** Removes duplicates. Of the peers that seem responsible, keeps only the longest paths, because paths grow. */
function withoutOutdated(peers: readonly Reference[], key: GridKey): Reference[] {
  const bits = Math.max(...peers.map(({ path }) => (covers(path, key) ? path.length : 0)))
  const present = peers.filter(({ path }) => path.length >= bits || !covers(path, key))
  return [...new Map(present.map(reference => [reference.peer, reference])).values()]
}

function soonestFirst(
  peers: readonly Reference[],
  key: GridKey,
  { answerMs, tuning }: QueryContext,
): Reference[] {
  return peers
    .map(peer => ({ peer, ms: answerMs(peer.peer) + hopsFrom(peer.path, key) * tuning.hopMs }))
    .sort((a, b) => a.ms - b.ms)
    .map(({ peer }) => peer)
}

/** The estimated number of hops left at a peer: each resolves about three bits. */
export function hopsFrom(path: Path, key: GridKey): number {
  return covers(path, key) ? 0 : Math.ceil((path.length - commonBits(path, key)) / 3)
}
