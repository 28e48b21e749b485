// How well a client network is served after a few connections of its clients.
//
// A client gets three addresses and connects to one of them at random. The edge measures the round trip of the
// handshake, which queues can extend. The coordinates of the edges tell which others are worth a try
// (resolver/selection/edges-to-try.ts).

import { integerBelow, type Random } from '../../base/random.ts'
import { distanceMs, type Point } from '../../overlay/coordinates/coordinate.ts'
import { edgesToTry } from '../../resolver/selection/edges-to-try.ts'
import { settledPoints } from '../coordinates/coordinate-world.ts'
import { jitter } from '../coordinates/jitter.ts'
import type { Matrix } from '../coordinates/matrix.ts'
import type { Trace } from './trace.ts'

/** Addresses per answer, of which the first is random. Owners sign sets of up to three. */
const addresses = 3
const nearRatio = 1.2

/** Share of clients whose best address is at most 1.2 times as far as the nearest edge. */
export function nearShare(matrix: Matrix, trace: Trace, observations: number, random: Random): number {
  const points = settledPoints(matrix.part(trace.edges), integerBelow(random, 2 ** 31))
  const near = trace.groups.filter(({ costs }) => {
    const chosen = learn(points, costs, observations, random)
    return costs[chosen]! <= nearRatio * Math.min(...costs)
  })
  return near.length / trace.groups.length
}

/** The edge that is named first after this number of connections. */
function learn(
  points: readonly Point[],
  rttsMs: readonly number[],
  observations: number,
  random: Random,
): number {
  const edges = [...rttsMs.keys()]
  const measuredMs = new Map<number, number>()
  const betweenMs = (a: number, b: number): number => distanceMs(points[a]!, points[b]!)
  let answer = Array.from({ length: addresses }, () => integerBelow(random, edges.length))
  for (let i = 0; i < observations; i++) {
    const used = answer[integerBelow(random, answer.length)]!
    const rttMs = jitter(rttsMs[used]!, random)
    measuredMs.set(used, Math.min(rttMs, measuredMs.get(used) ?? rttMs))
    const [best] = [...measuredMs].reduce((a, b) => (b[1] < a[1] ? b : a))
    answer = [best, ...edgesToTry(edges, measuredMs, betweenMs, addresses - 1)]
  }
  return answer[0]!
}
