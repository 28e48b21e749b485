// Finds the edge with the shortest round trip to an origin, with about ten measurements in a network of any size.
//
// An origin has no coordinate. A few edges that are far apart measure their round trip to it. The edges whose
// coordinates predict the most similar round trips to these landmarks are near it, and measure too (Kommareddy et al.,
// "Finding Close Friends on the Internet", 2001).

import type { PeerId } from '../../overlay/peer-id.ts'

export interface Distances {
  /** Returns undefined if the edge or the origin does not answer. */
  measure(edge: PeerId): Promise<number | undefined>
  rttBetweenMs(from: PeerId, to: PeerId): number | undefined
}

const landmarksMax = 6
const candidatesMax = 4

/** `current` stays unless another edge is clearly nearer, because a new shield starts with an empty cache. */
export async function nearestToOrigin(
  edges: readonly PeerId[],
  { measure, rttBetweenMs }: Distances,
  current?: PeerId,
): Promise<PeerId | undefined> {
  const measured = new Map<PeerId, number>()
  const measureAll = (some: readonly PeerId[]) =>
    Promise.all(
      some.map(async edge => {
        const rttMs = await measure(edge)
        if (rttMs !== undefined) measured.set(edge, rttMs)
      }),
    )
  const landmarks = farApart(edges, rttBetweenMs)
  await measureAll(landmarks)
  const errorOf = (edge: PeerId): number =>
    [...measured].reduce(
      (sum, [landmark, rttMs]) => sum + ((rttBetweenMs(edge, landmark) ?? 1e4) - rttMs) ** 2,
      0,
    )
  const others = edges.filter(edge => !landmarks.includes(edge))
  const candidates = lowest(others, errorOf, candidatesMax)
  await measureAll(others.filter(edge => edge === current || candidates.includes(edge)))
  const costOf = (edge: PeerId): number =>
    edge === current ? measured.get(edge)! / 1.25 - 2 : measured.get(edge)!
  return lowest([...measured.keys()], costOf, 1)[0]
}

/** Picks landmarks greedily: each is the edge farthest from all earlier ones. */
function farApart(edges: readonly PeerId[], rttBetweenMs: Distances['rttBetweenMs']): PeerId[] {
  const chosen = edges.slice(0, 1)
  const nearness = (edge: PeerId): number => -Math.min(...chosen.map(other => rttBetweenMs(edge, other) ?? 0))
  while (chosen.length < Math.min(landmarksMax, edges.length)) {
    const others = edges.filter(edge => !chosen.includes(edge))
    chosen.push(...lowest(others, nearness, 1))
  }
  return chosen
}

function lowest(edges: readonly PeerId[], costOf: (edge: PeerId) => number, count: number): PeerId[] {
  const costs = new Map(edges.map(edge => [edge, costOf(edge)]))
  return edges.toSorted((a, b) => costs.get(a)! - costs.get(b)!).slice(0, count)
}
