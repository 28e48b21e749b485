// The decision that two peers make about their paths when they meet. Many of these exchanges build the trie
// (P-Grid, Aberer 2001 §3; data-driven as in VLDB 2005).
//
// Both peers compute it from the same two descriptions and one shared random number, so their decisions are
// complementary without another message. Paths only grow here; `dead-partition.ts` shortens them. A rule
// decides when to split and in which proportion: by depth as in 2001, or by load and number of replicas.
// Rejected: estimating the number of replicas by capture and recapture of records. Membership already counts
// the peers, and for replicas with equal records, the desired state, the estimate always equals the assumed
// replication.

import type { Random } from '../../../base/random.ts'
import { otherBit, type Path } from '../path.ts'
import { coin, eagerSplit, estimatedSplit, fairShare, type Partition } from './split-chances.ts'

/** A peer as it describes itself to its partner. */
export type PeerState = {
  readonly path: Path
  /** Records that the peer stores under its path followed by 0, and by 1. */
  readonly zeros: number
  readonly ones: number
  /** Estimated number of peers at or below the peer's path, itself included. */
  readonly peers: number
  /** Known peers that have extended the path with 0, and with 1. */
  readonly below: readonly [zeros: number, ones: number]
}

/** Returns how the peers at the path of `undecided` should split, or undefined if they should not. */
export type SplitRule = (undecided: PeerState) => Partition | undefined

/** The paths after the exchange. `chance` is in [0, 1). */
export function decide(a: PeerState, b: PeerState, chance: number, rule: SplitRule): { a: Path; b: Path } {
  const stay = { a: a.path, b: b.path }
  if (a.path.length > b.path.length) {
    const { a: later, b: earlier } = decide(b, a, chance, rule)
    return { a: earlier, b: later }
  }
  if (!b.path.startsWith(a.path)) return stay
  if (a.path.length < b.path.length) {
    const chances = rule(a)
    if (!chances) return stay
    const met = b.path[a.path.length]!
    if (chance < (met === '1' ? chances.toZero : chances.toOne)) return { ...stay, a: a.path + otherBit(met) }
    // Following the only known child of the path would leave the other half without peers.
    return isParted(a) ? { ...stay, a: a.path + met } : stay
  }
  const { path } = a
  const state = together(a, b)
  const chances = rule(state)
  if (!chances) return stay
  const { both, alike } = chances
  if (chance < both)
    return chance < both / 2 ? { a: `${path}0`, b: `${path}1` } : { a: `${path}1`, b: `${path}0` }
  return alike === undefined || !isParted(state) ? stay : { a: path + alike, b: path + alike }
}

/**
 * Lets a peer descend alone from `state.path` as long as it knows peers on both sides, so a late peer reaches
 * its partition after one exchange. `localState` returns what it stores and knows at a path.
 */
export function descend(
  state: PeerState,
  localState: (path: Path) => Pick<PeerState, 'zeros' | 'ones' | 'below'>,
  nMin: number,
  random: Random,
): PeerState {
  if (!isParted(state)) return state
  const { path: before, zeros, ones, peers } = state
  const path = before + (random.next() < fairShare(zeros, ones, peers, nMin) ? '0' : '1')
  const after = { path, peers: peersAfter(state, path, nMin), ...localState(path) }
  return descend(after, localState, nMin, random)
}

/** Whether peers are known on both sides. */
function isParted({ below }: PeerState): boolean {
  return below[0] > 0 && below[1] > 0
}

/** Combines two replicas: the larger value of each, because one may lack what the other already has. */
function together(a: PeerState, b: PeerState): PeerState {
  return {
    path: a.path,
    zeros: Math.max(a.zeros, b.zeros),
    ones: Math.max(a.ones, b.ones),
    peers: Math.max(a.peers, b.peers),
    below: [Math.max(a.below[0], b.below[0]), Math.max(a.below[1], b.below[1])],
  }
}

export type DataRule = {
  /** Minimum number of peers per path. */
  nMin: number
  /** Number of records above which a path should split. */
  deltaMax: number
  bitsMax: number
  /** Groups up to this size are known completely. */
  replicasMax: number
}

/**
 * Splits if there are enough peers for two sides, and too many records or twice the peers that two sides need.
 * Peers that join after the split choose a side at random; if all peers are known, with the probability that
 * fills both sides.
 */
export function byData({ nMin, deltaMax, bitsMax, replicasMax }: DataRule): SplitRule {
  return state => {
    const { path, zeros, ones, peers, below } = state
    if (path.length >= bitsMax) return undefined
    const isHeavy = zeros + ones > deltaMax || peers >= 4 * nMin
    if (peers < 2 * nMin || (!isParted(state) && (peers === 2 * nMin || !isHeavy))) return undefined
    const share = fairShare(zeros, ones, peers, nMin)
    const samples = Math.max(1, zeros + ones)
    if (!isParted(state)) return estimatedSplit(share, samples)
    if (peers > replicasMax) return estimatedSplit(share, samples, eagerSplit)
    return coin((share * peers - below[0]) / (peers - below[0] - below[1]))
  }
}

/** Splits in halves until paths have `depth` bits, regardless of the records: the grid of 2001. */
export function byDepth(depth: number): SplitRule {
  const halves: Partition = { both: 1, toZero: 1, toOne: 1 }
  return ({ path }) => (path.length < depth ? halves : undefined)
}

/** Returns how many of `peers` remain with a peer that moved from its path to `after`, which is one bit longer. */
export function peersAfter(state: PeerState, after: Path, nMin: number): number {
  const { path, zeros, ones, peers } = state
  if (after.length === path.length) return peers
  const share = fairShare(zeros, ones, peers, nMin)
  return Math.max(1, peers * (after.endsWith('0') ? share : 1 - share))
}
