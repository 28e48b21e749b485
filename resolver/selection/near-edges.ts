// The edges that an area gets: those that are about equally near, and now and then one that could be nearer.
//
// Clients choose among addresses at random, so a distant spare would get half of all visits. And an edge is measured
// only by clients that connect, so without tries a nearer one would never be found.

import type { BetweenMs, Expectation } from './expected-round-trips.ts'

export interface NearEdges<Peer> {
  /** The edges that share the clients. */
  readonly nearest: readonly Peer[]
  /** A second address for an area with one nearest edge. */
  readonly spare: Peer | undefined
  /** Edges that are named alone, in turn, in `triedShare` of the answers. */
  readonly tried: readonly Peer[]
  readonly triedShare: number
}

/** Smaller differences are noise. */
const sameMs = 5
const sameCityMs = 2
/** Difference between the access links of visitors, such as fibre and a mobile network. */
const accessSpreadMs = 50
const triedMax = 3
/** Shares of the answers for an edge whose first or earlier visitors were faster, for new edges, and for the rest. */
const betterShare = 1 / 4
const unmeasuredShare = 1 / 8
const slowerShare = 1 / 32

/** Returns undefined if nothing is known about any of `peers`. */
export function nearEdges<Peer>(
  peers: readonly Peer[],
  expectations: ReadonlyMap<Peer, Expectation>,
  betweenMs: BetweenMs<Peer>,
  spareMs: number,
): NearEdges<Peer> | undefined {
  const rttOf = (peer: Peer): number => expectations.get(peer)?.rttMs ?? Infinity
  const isMeasured = (peer: Peer): boolean => expectations.get(peer)?.isMeasured === true
  const [best, ...others] = peers.toSorted((a, b) => rttOf(a) - rttOf(b) || 0)
  if (best === undefined || rttOf(best) === Infinity) return undefined
  const extraMs = (peer: Peer): number => rttOf(peer) - rttOf(best)
  const apartMs = (peer: Peer): number => betweenMs(best, peer) ?? Infinity
  // No client is much farther from one of two neighbouring edges, even if their few visitors differ.
  const isNeighbour = (peer: Peer): boolean =>
    apartMs(peer) <= spareMs && extraMs(peer) <= spareMs + accessSpreadMs
  // Estimates are too rough for this limit.
  const isMeasuredNear = (peer: Peer): boolean =>
    isMeasured(best) && isMeasured(peer) && extraMs(peer) <= spareMs
  const near = others.filter(peer => extraMs(peer) === 0 || isNeighbour(peer) || isMeasuredNear(peer))
  const nearest = [best, ...near.filter(peer => extraMs(peer) <= sameMs || apartMs(peer) <= sameCityMs)]
  const spare = nearest.length === 1 ? near[0] : undefined
  const untried = isMeasured(best) ? others.filter(peer => peer !== spare && !nearest.includes(peer)) : []
  return { nearest, spare, ...edgesToTry(untried, expectations, rttOf(best) - sameMs) }
}

/** Selects among the edges that light could reach within `toBeatMs`. */
function edgesToTry<Peer>(
  peers: readonly Peer[],
  expectations: ReadonlyMap<Peer, Expectation>,
  toBeatMs: number,
): Pick<NearEdges<Peer>, 'tried' | 'triedShare'> {
  const open = peers.filter(peer => {
    const expectation = expectations.get(peer)
    return expectation?.open !== undefined && expectation.soonestMs < toBeatMs
  })
  const measuredMs = (peer: Peer): number | undefined => expectations.get(peer)?.open?.measuredMs
  const better = open.find(peer => (measuredMs(peer) ?? Infinity) < toBeatMs)
  if (better !== undefined) return { tried: [better], triedShare: betterShare }
  const unmeasured = open.filter(peer => measuredMs(peer) === undefined)
  if (unmeasured.length > 0) return { tried: unmeasured.slice(0, triedMax), triedShare: unmeasuredShare }
  return { tried: open, triedShare: open.length > 0 ? slowerShare : 0 }
}
