// The edge that a browser should try if those of an answer are dead: the next nearest one that can serve the site.

import { memoize } from '../../base/memoize.ts'
import type { Area } from '../../resolver/selection/areas.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { EdgeChooser } from './choose-edges.ts'
import { steadinessOf } from './named-edges.ts'

type Edges = readonly LiveEdge[]

/** Distances change while the edges stay the same. */
const orderMs = 10_000
/** An answer names up to four edges. */
const candidatesMax = 8

/** Returns a function that orders the ready and steady ones of some edges by their distance from an area. */
export function createNextEdges(
  { readyEdges, withdrawals }: Pick<Network, 'readyEdges' | 'withdrawals'>,
  { distanceMs }: Pick<EdgeChooser, 'distanceMs'>,
  now: () => number,
): (edges: Edges, area: Area) => Edges {
  const ready = memoize(readyEdges, edges => new Set(edges))
  const orders = memoize(
    () => Math.floor(now() / orderMs),
    () => new WeakMap<Edges, Map<Area, Edges>>(),
  )
  return (edges, area) => {
    const byArea = orders().get(edges) ?? new Map<Area, Edges>()
    if (byArea.has(area)) return byArea.get(area)!
    const msOf = ({ peer }: LiveEdge): number => distanceMs(area, peer) ?? Number.MAX_VALUE
    const usable = edges.filter(edge => ready().has(edge) && steadinessOf(edge, withdrawals) === 1)
    const order = usable.sort((a, b) => msOf(a) - msOf(b)).slice(0, candidatesMax)
    orders().set(edges, byArea.set(area, order))
    return order
  }
}
