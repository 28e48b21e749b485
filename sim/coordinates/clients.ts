// Measures how well edges are selected for clients without a coordinate. Some hosts of a matrix are edges with
// coordinates; all others are clients, each measured by a few edges.
//
// The first answer is compared with the true round trips: is it the best edge, or within 10 ms of it? Three
// methods are compared: the edge that was asked (which can be anywhere), the nearest observer, and the estimate
// of overlay/coordinates/client-position.ts, where an edge's own measurement replaces the estimate.

import { type Random, sample, seededRandom } from '../../base/random.ts'
import { estimatePosition, plausibleSamples } from '../../overlay/coordinates/client-position.ts'
import { distanceMs, type Point } from '../../overlay/coordinates/coordinate.ts'
import { percentile } from './accuracy.ts'
import { settledPoints } from './coordinate-world.ts'
import type { Matrix } from './matrix.ts'

export const methods = ['queried edge', 'nearest observer', 'fit'] as const
export type Method = (typeof methods)[number]

export type Choice = {
  /** Share of clients whose first answer is within 10 ms of the best edge. */
  good: number
  best: number
  /** Extra latency of the first answer over the best edge: median and 90th percentile. */
  medianMs: number
  p90Ms: number
}

const goodMs = 10
const lieMs = 1

/**
 * Returns the figures of each method over all clients. A client is measured by `observers` of `edgeCount` edges, of
 * which `liars` claim a round trip of 1 ms.
 */
export function chooseFor(
  matrix: Matrix,
  seed: number,
  { edgeCount = 16, observers = 3, liars = 0 } = {},
): { [method in Method]: Choice } {
  const random = seededRandom(seed)
  const edges = sample(random, [...Array(matrix.size).keys()], edgeCount)
  const points = settledPoints(matrix.part(edges), seed)
  const clients = [...Array(matrix.size).keys()].filter(i => !edges.includes(i))
  const losses: { [method in Method]: number[] } = { 'queried edge': [], 'nearest observer': [], fit: [] }
  for (const client of clients) {
    const rtts = edges.map(edge => matrix.rttMs(edge, client))
    const reached = [...rtts.keys()].filter(k => rtts[k]! > 0)
    if (reached.length < Math.max(2, observers)) continue
    const bestMs = Math.min(...reached.map(k => rtts[k]!))
    const seenBy = sample(random, reached, observers)
    const asked = sample(random, reached, 1)[0]!
    const near = seenBy.reduce((a, b) => (rtts[a]! <= rtts[b]! ? a : b))
    losses['queried edge'].push(rtts[asked]! - bestMs)
    losses['nearest observer'].push(rtts[near]! - bestMs)
    const claimedMs = new Map(seenBy.map((k, i) => [k, i < liars ? lieMs : rtts[k]!]))
    losses.fit.push(rtts[byFit(points, claimedMs, reached, random)]! - bestMs)
  }
  return {
    'queried edge': choiceOf(losses['queried edge']),
    'nearest observer': choiceOf(losses['nearest observer']),
    fit: choiceOf(losses.fit),
  }
}

function byFit(
  points: readonly Point[],
  claimedMs: ReadonlyMap<number, number>,
  reached: readonly number[],
  random: Random,
): number {
  const samples = [...claimedMs].map(([k, rttMs]) => ({ k, point: points[k]!, rttMs }))
  const plausible = plausibleSamples(samples, points)
  const position = estimatePosition(plausible, points, random)!
  const expectedMs = (k: number): number =>
    plausible.find(sample => sample.k === k)?.rttMs ?? distanceMs(position, points[k]!)
  return reached.reduce((a, b) => (expectedMs(a) <= expectedMs(b) ? a : b))
}

function choiceOf(losses: number[]): Choice {
  losses.sort((a, b) => a - b)
  const share = (mostMs: number): number => losses.filter(loss => loss <= mostMs).length / losses.length
  return {
    good: share(goodMs),
    best: share(0),
    medianMs: percentile(losses, 0.5),
    p90Ms: percentile(losses, 0.9),
  }
}
