// Finds out whether this edge may be cut off from edges that still serve.
//
// An edge is unreachable if gossip suspects it and its machine neither accepts nor refuses a connection. A stopped,
// crashed or frozen process does not count. A dead machine does, because nothing tells it from a broken route.

import type { Overlay } from '../../overlay/overlay.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface StoreReplicas {
  readonly label: string
  readonly members: readonly string[]
}

export interface Isolation {
  /** Whether this edge hears nobody, and two or more edges are unreachable. In a pair, neither is better off. */
  readonly isAlone: boolean
  /** Labels of the sites with a store of which most replicas are unreachable. */
  readonly sitesWithoutData: ReadonlySet<string>
}

export const noIsolation: Isolation = { isAlone: false, sitesWithoutData: new Set() }

interface Sources {
  /** Registered edges that gossip suspects or has lost, unless they have announced their stop. */
  readonly unheard: readonly LiveEdge[]
  /** Number of the other registered edges. */
  readonly heardCount: number
  readonly stores: () => readonly StoreReplicas[]
  /** Whether visitors get only files, as when a store is for Redis clients. False while that is unknown. */
  readonly isStatic: (label: string) => boolean
  /** Never rejects. */
  readonly isUnreachable: (edge: LiveEdge) => Promise<boolean>
}

const askedMax = 32

/** Opens connections only to edges that could change the result. */
export async function findIsolation(sources: Sources): Promise<Isolation> {
  const { unheard, heardCount, isStatic, isUnreachable } = sources
  // If this edge is among a majority, the rest is more likely dead than cut off.
  if (heardCount >= unheard.length) return noIsolation
  const hearsNobody = heardCount === 0
  const stores = sources.stores().filter(store => isMostlyAt(store, unheard) && !isStatic(store.label))
  const replicas = new Set(stores.flatMap(({ members }) => members))
  const mayBeAlone = hearsNobody && unheard.length >= 2
  const asked = unheard.filter(({ peer }) => mayBeAlone || replicas.has(peer)).slice(0, askedMax)
  const results = await Promise.all(asked.map(isUnreachable))
  const unreachable = asked.filter((_, i) => results[i])
  return {
    isAlone: hearsNobody && unreachable.length >= 2,
    sitesWithoutData: new Set(stores.flatMap(store => (isMostlyAt(store, unreachable) ? store.label : []))),
  }
}

/** Returns the other peers that gossip knows as alive, and does not suspect. */
export const heardPeers = (overlay: Pick<Overlay, 'routable'>): Set<string> =>
  new Set(overlay.routable().flatMap(({ id, status }) => (status === 'alive' ? id : [])))

export const isMostlyAt = (
  { members }: StoreReplicas,
  edges: readonly { readonly peer: string }[],
): boolean => 2 * edges.filter(({ peer }) => members.includes(peer)).length > members.length
