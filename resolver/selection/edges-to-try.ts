// Which edges besides the best known one a client should get, so that its network learns which edge is nearest.
//
// Round trips are measured only where clients connect. So the other addresses of an answer are edges that could be
// nearer than the best measured one; clients reach them in some of their connections ("optimism in the face of
// uncertainty", Lai and Robbins 1985). A client near an edge has about the round trips of that edge to all others. The
// difference is what remains, and by the triangle inequality the client cannot be nearer. Rejected: the position that
// follows from the measurements, which is often wrong for an edge that is alone in its region.

/** Routes violate the triangle inequality, so an edge may be nearer than the difference says. */
const optimism = 0.5

/**
 * Returns at most `countMax` of the edges without a measurement, best prospects first. `betweenMs` is the round trip of
 * two edges; undefined if unknown.
 */
export function edgesToTry<Edge>(
  edges: readonly Edge[],
  measuredMs: ReadonlyMap<Edge, number>,
  betweenMs: (a: Edge, b: Edge) => number | undefined,
  countMax: number,
): Edge[] {
  const bestMs = Math.min(...measuredMs.values())
  const prospects: { readonly edge: Edge; readonly differenceMs: number }[] = []
  for (const edge of edges) {
    if (measuredMs.has(edge)) continue
    let sumMs = 0
    let count = 0
    for (const [other, rttMs] of measuredMs) {
      const ownMs = betweenMs(edge, other)
      if (ownMs === undefined) continue
      sumMs += Math.abs(ownMs - rttMs)
      count++
    }
    const differenceMs = count === 0 ? 0 : sumMs / count
    if (optimism * differenceMs < bestMs) prospects.push({ edge, differenceMs })
  }
  prospects.sort((a, b) => a.differenceMs - b.differenceMs)
  return prospects.slice(0, countMax).map(({ edge }) => edge)
}
