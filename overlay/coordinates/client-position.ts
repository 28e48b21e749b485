// Estimates the position of a client, which has no coordinate, from the round trips that peers with coordinates
// measured to it.
//
// One to five round trips fit many points, so other knowledge must help: clients are near edges. The search
// starts beside the known peer that fits the client best, and a weak spring holds it there. The fit is that of
// a peer's own position (PCoord's absolute loss; GNP and Pharos position hosts alike). With PlanetLab's hosts,
// each seen by one edge of 16, half get a good edge; with a start at the observer a fifth did
// (docs/internals/clients.md). Rejected: relative and squared losses and stiffer springs, which were worse.
//
// An edge that claims to be near every client would attract them all. The claim that is shortest compared with
// the other round trips is therefore ignored if it is less than a fifth of the expected value. With one liar of
// three edges, half of the clients are still served well; without this rule, a seventh.

import type { Random } from '../../base/random.ts'
import { dimensions, distanceMs, type Point } from './coordinate.ts'
import { NelderMead } from './nelder-mead.ts'

/** `point` is the position of the observer. */
export type RttSample = { readonly point: Point; readonly rttMs: number }

/** Delay of a client's access link, before anything else is known. */
const accessMs = 10
/** Cost of each ms of distance from the peer beside the client, in ms of misfit. */
const springPerMs = 0.1
/**
 * Without liars this costs 2 to 5 of 100 clients their good edge. 0.08 costs 1 to 3 but accepts an edge that
 * always claims 10 ms.
 */
const claimMin = 0.2
const sizeMs = 20
const stepsMax = 200

const simplex = new NelderMead(dimensions + 1)

/** `samples` without the one that contradicts the others, if there is one. Takes peers × samples² steps. */
export function plausibleSamples<S extends RttSample>(
  samples: readonly S[],
  peers: readonly Point[],
): readonly S[] {
  let outlier: S | undefined
  let widestMs = 0
  for (const sample of samples) {
    const others = samples.filter(other => other !== sample)
    if (others.length === 0) return samples
    const expectedMs = distanceMs(startFor(others, peers), sample.point)
    const gapMs = expectedMs - sample.rttMs
    if (sample.rttMs < claimMin * expectedMs && gapMs > widestMs) [outlier, widestMs] = [sample, gapMs]
  }
  return samples.filter(sample => sample !== outlier)
}

/**
 * Starts beside one of `peers` or the observers. Returns undefined without samples. Takes peers × samples plus
 * about 300 × samples steps.
 */
export function estimatePosition(
  samples: readonly RttSample[],
  peers: readonly Point[],
  random: Random,
): Point | undefined {
  if (samples.length === 0) return undefined
  const start = startFor(samples, peers)
  const cost = (x: readonly number[]): number => {
    if (x[dimensions]! < 0) return Number.POSITIVE_INFINITY
    let square = 0
    for (let i = 0; i < dimensions; i++) square += (x[i]! - start[i]!) ** 2
    return misfitMs(samples, x) + springPerMs * Math.sqrt(square)
  }
  return [...simplex.minimise(cost, start, sizeMs, stepsMax, random)]
}

/** The position beside a peer or an observer that fits best. Needs at least one sample. */
function startFor(samples: readonly RttSample[], peers: readonly Point[]): Point {
  let start = nextTo(samples[0]!.point)
  let leastMs = Number.POSITIVE_INFINITY
  for (const peer of [...samples.map(({ point }) => point), ...peers]) {
    const spot = nextTo(peer)
    const offMs = misfitMs(samples, spot)
    if (offMs < leastMs) [start, leastMs] = [spot, offMs]
  }
  return start
}

function misfitMs(samples: readonly RttSample[], x: Point): number {
  return samples.reduce((sum, { point, rttMs }) => sum + Math.abs(distanceMs(x, point) - rttMs), 0)
}

function nextTo(peer: Point): Point {
  return peer.with(dimensions, accessMs)
}
