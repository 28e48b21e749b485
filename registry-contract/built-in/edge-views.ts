// Decides which edge a command may follow, from what each one says about the edges of the network.
//
// A removed server can continue the chain alone, and register any number of edges on it. So neither the longer chain
// nor a majority decides (docs/design/private-networks.md).

import { Fault } from '../../base/fault.ts'
import type { ChainPeer } from './blocks.ts'
import { edgeUrls } from './edge-urls.ts'
import { addressList } from './split.ts'

export interface EdgeView {
  readonly edge: ChainPeer
  /** Number of its newest confirmed block. */
  readonly height: number
  readonly edges: readonly ChainPeer[]
}

/** Most edges that one answer lists. */
export const listedEdgesMax = 16

/** Returns whether the view counts the peer as an edge. A full list may have been cut off, so it excludes nobody. */
export function accepts({ edges }: Pick<EdgeView, 'edges'>, { peerKey }: ChainPeer): boolean {
  return edges.length >= listedEdgesMax || edges.some(edge => edge.peerKey === peerKey)
}

export const isRegistered = (view: EdgeView): boolean => accepts(view, view.edge)

export function agree(a: EdgeView, b: EdgeView): boolean {
  return a.edges.every(edge => accepts(b, edge)) && b.edges.every(edge => accepts(a, edge))
}

/** Returns whether two servers have one key. A single server with two addresses lists the same one at both. */
export function areRivals(a: EdgeView, b: EdgeView): boolean {
  const addressIn = ({ edges }: EdgeView) => edges.find(({ peerKey }) => peerKey === a.edge.peerKey)?.address
  return a.edge.peerKey === b.edge.peerKey && addressIn(a) !== addressIn(b)
}

/**
 * Returns the newest view of an edge that all others accept, or undefined if they disagree. `untrusted` are servers
 * that only DNS names: they can object, but are never followed.
 */
export function chooseView(views: readonly EdgeView[], untrusted: readonly EdgeView[]): EdgeView | undefined {
  const sorted = views.toSorted((a, b) => b.height - a.height)
  const newest = sorted.filter(({ height }) => height === sorted[0]!.height)
  return sorted.find(
    view =>
      [...views, ...untrusted].every(other => accepts(other, view.edge)) &&
      newest.every(other => agree(other, view)),
  )
}

export function disagreement(
  suffix: string,
  views: readonly EdgeView[],
  untrusted: readonly EdgeView[],
): Fault {
  const lines = [...views, ...untrusted].map(view => {
    const source = untrusted.includes(view) ? ', found in DNS,' : ''
    return `${edgeUrls([view.edge])}${source} lists ${addressList(view.edges)}`
  })
  return new Fault(
    'chain/disputed',
    [`the servers of ${suffix} disagree on who its edges are`, ...lines].join('\n'),
  )
}
