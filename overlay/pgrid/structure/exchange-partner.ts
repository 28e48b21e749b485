// Selects the partner of the next exchange and describes this peer to it.
//
// While it is useful, exchanges are with peers on the same path, which may become or are replicas. Later half
// of them are with random peers, unknown ones first. Random partners keep the references random and measure the
// balance. With close partners only, a separate grid would never be noticed; with random ones only, a list of
// the replicas would take n exchanges.

import { integerBelow, type Random } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import { commonBits, type Path } from '../path.ts'
import type { RoutingTable } from '../routing-table.ts'
import type { Partition, Reference } from '../view.ts'
import type { PeerState } from './exchange.ts'
import type { StructureMessage } from './structure-wire.ts'

export type ExchangeRequest = Extract<StructureMessage, { kind: 'exchange' }>
export type ExchangeAnswer = Extract<StructureMessage, { kind: 'exchange-answer' }>

/** `wantsPosition`: take over the partner's position instead of deciding both positions. */
export type Partner = { readonly peer: PeerId; readonly isRandom: boolean; readonly wantsPosition: boolean }

/** An exchange that this peer started and that is not answered yet. `steps`: exchanges that led to it. */
export type Exchange = Partner & {
  readonly call: number
  readonly mine: PeerState
  /** In units of 2^-32. */
  readonly chance: number
  readonly steps: number
  readonly beganAt: number
}

/** `members` are a few random ones. */
export function partnerOf(
  table: RoutingTable,
  members: readonly { readonly id: PeerId }[],
  { wantsPosition, isForming }: { wantsPosition: boolean; isForming: boolean },
  random: Random,
): Partner | undefined {
  const close = closeTo(table)
  if (!wantsPosition && close.length > 0 && (isForming || random.next() < 0.5))
    return { peer: close[integerBelow(random, close.length)]!.peer, isRandom: false, wantsPosition }
  const member = members.find(({ id }) => table.get(id) === undefined) ?? members[0]
  return member && { peer: member.id, isRandom: true, wantsPosition }
}

/**
 * The replicas and the peers below. A peer above this one descends by its own exchanges; many that seem to be
 * there have moved long ago.
 */
function closeTo(table: RoutingTable): readonly Reference[] {
  const { path } = table
  const relatives = table.relatives()
  const close = [...table.replicas(), ...relatives.filter(other => other.path.length > path.length)]
  return close.length > 0 ? close : relatives
}

/**
 * Whether to move to the partner's partition because it has too few peers and this one has enough. The
 * probability is such that half of the difference moves.
 */
export function isNeededBy(theirs: PeerState, mine: PeerState, nMin: number, random: Random): boolean {
  const isElsewhere = commonBits(theirs.path, mine.path) < Math.min(theirs.path.length, mine.path.length)
  if (!isElsewhere || theirs.peers >= nMin || mine.peers <= nMin) return false
  return random.next() < (mine.peers - theirs.peers) / (2 * mine.peers)
}

/** Returns what a peer stores and which peers it knows under a path. */
export function localStateAt(
  path: Path,
  table: RoutingTable,
  partition: Partition,
): Pick<PeerState, 'zeros' | 'ones' | 'below'> {
  const [zero, one] = [`${path}0`, `${path}1`]
  const below = [table.countUnder(zero), table.countUnder(one)] as const
  return { zeros: partition.count(zero), ones: partition.count(one), below }
}

export function counts({ zeros, ones, peers, below }: PeerState): Omit<PeerState, 'path'> {
  return { zeros, ones, peers, below }
}

export function stateOf({ self, zeros, ones, peers, below }: ExchangeRequest | ExchangeAnswer): PeerState {
  return { path: self.path, zeros, ones, peers, below }
}
