// Selects the edges that are named in DNS answers and asked for blocks: registered edges whose own gossip
// confirms their registry entry.
//
// The chain says which edges exist and where, gossip says which are alive. Neither is sufficient: anyone can
// register another peer's key, and anyone can gossip without being registered. An edge is therefore used if it
// is registered, alive, and gossips from the address in its registry entry.

import { fromHex } from '../base/bytes.ts'
import { type PeerId, peerIdOf } from '../overlay/peer-id.ts'
import { decodeProvider } from '../overlay/records/value-formats.ts'
import type { EdgeEntry } from '../registry-contract/names/registry-state.ts'
import { bandsOf, inProportion } from '../resolver/selection/distance-bands.ts'

export interface LiveEdge extends EdgeEntry {
  readonly peer: PeerId
  /** Whether gossip suspects the edge, and it has not answered this one either. */
  readonly isSilent?: boolean
}

export interface LiveMember {
  readonly id: PeerId
  readonly host: string
  readonly port: number
}

export function withPeer(edge: EdgeEntry): LiveEdge {
  return { ...edge, peer: peerIdOf(fromHex(edge.peerKey)!) }
}

/** The result has the order of the registry, which is the same on every edge. */
export function liveEdges(registered: readonly EdgeEntry[], live: readonly LiveMember[]): LiveEdge[] {
  const members = new Map(live.map(member => [member.id, member]))
  return registered.map(withPeer).filter(({ peer, address, overlayPort }) => {
    const member = members.get(peer)
    return member?.host === address && member.port === overlayPort
  })
}

/**
 * The members of `edges` that hold the complete content. Edges that are still fetching it publish a record as
 * well.
 */
export function completeProviders(
  edges: readonly LiveEdge[],
  records: readonly { readonly publisher: PeerId; readonly value: Uint8Array }[],
): LiveEdge[] {
  const complete = records.filter(({ value }) => decodeProvider(value).isComplete)
  const peers = new Set(complete.map(({ publisher }) => publisher))
  return edges.filter(({ peer }) => peers.has(peer))
}

/**
 * `countMax` items, nearest first by round trip in ms, grouped by `bandsOf`. Items with a similar round trip
 * alternate.
 */
export function nearestFirst<T>(
  items: readonly T[],
  rttMsOf: (item: T) => number | undefined,
  turn: number,
  countMax: number,
): T[] {
  return inProportion(bandsOf(items, rttMsOf), turn, countMax)
}

/** An item in use counts as this much nearer, because predicted round trips are no more accurate than that. */
const inUseRatio = 1.5
const unknownMs = 1e6

/** Returns the nearest `countMax` items without alternation. An item in use is only replaced by a much nearer one. */
export function nearestStable<T>(
  items: readonly T[],
  rttMsOf: (item: T) => number | undefined,
  isInUse: (item: T) => boolean,
  countMax: number,
): T[] {
  const costs = new Map(
    items.map(item => [item, (rttMsOf(item) ?? unknownMs) / (isInUse(item) ? inUseRatio : 1)]),
  )
  return [...items].sort((a, b) => costs.get(a)! - costs.get(b)!).slice(0, countMax)
}
