// Compares the distributed selection with simple rules and with a central optimum, on the same clients and limits.
//
// The owner's policy is a weight for each edge with a tolerance. The cost of a client is its round trip.

import { type Random, seededRandom } from '../../base/random.ts'
import {
  type ClientGroup,
  firstPenaltyMs,
  runRound,
  SelectionNode,
  trafficOf,
} from '../../resolver/selection/balance-load.ts'
import { EdgePrice, excessOf, type TrafficLimits } from '../../resolver/selection/load-price.ts'
import type { Matrix } from '../coordinates/matrix.ts'
import { optimalCost } from './optimum.ts'
import { createTrace, type Trace } from './trace.ts'

export const roundsMax = 10
export const tolerances = [0.001, 0.01, 0.05]
/** Required accuracy: cost over the optimum, and traffic outside the limits as a share of all. */
const costRatioMax = 1.01
export const splitErrorMax = 0.002
/** Caps for the simulations of dead edges and crowds, as a multiple of the fair share. */
const capRatio = 1.5
const crowdFactor = 10

export interface Assignment {
  readonly costMs: number
  /** Largest distance from a limit, as a share of all traffic. */
  readonly splitError: number
}

export interface Comparison {
  readonly optimum: Assignment
  readonly ours: Assignment
  readonly nearest: Assignment
  readonly roundRobin: Assignment
  readonly weightedRandom: Assignment
  /** The cost of `ours` is divided by that of an optimum that may exceed the limits as much. */
  readonly costOverOptimum: number
  /** Rounds until both requirements hold permanently; above `roundsMax` if they never do. */
  readonly rounds: number
}

export function compare(matrix: Matrix, seed: number, tolerance: number): Comparison {
  const random = seededRandom(seed)
  const { groups, edges, nodes: asked } = createTrace(matrix, random)
  const weights = weightsOf(edges.length, random)
  const limits = weights.map(weight => ({ min: Math.max(0, weight - tolerance), max: weight + tolerance }))
  const optimumMs = optimalCost(groups, limits)
  const nodes = nodesOf(groups, asked, edges.length)
  const prices = pricesOf(limits, groups)
  const results: Assignment[] = []
  for (let round = 0; round < roundsMax; round++) {
    const traffic = runRound(nodes, prices)
    results.push({ costMs: costOf(nodes, groups, asked), splitError: excessIn(prices, traffic) })
  }
  const isGood = ({ costMs, splitError }: Assignment): boolean =>
    costMs <= costRatioMax * optimumMs && splitError <= splitErrorMax
  const ours = results.at(-1)!
  const extended = limits.map(({ min, max }) => ({
    min: Math.max(0, min - ours.splitError),
    max: max + ours.splitError,
  }))
  const byShares = (shares: readonly number[]): Assignment => assignmentOf(groups, limits, () => shares)
  return {
    optimum: { costMs: optimumMs, splitError: 0 },
    ours,
    nearest: assignmentOf(groups, limits, ({ costs }) => {
      const best = costs.indexOf(Math.min(...costs))
      return costs.map((_, edge) => (edge === best ? 1 : 0))
    }),
    roundRobin: byShares(weights.map(() => 1 / weights.length)),
    weightedRandom: byShares(weights),
    costOverOptimum: Math.max(0, ours.costMs / optimalCost(groups, extended) - 1),
    rounds: results.findLastIndex(result => !isGood(result)) + 2,
  }
}

export interface Reaction {
  /** Rounds until the traffic is within the limits again. */
  readonly deadEdge: number
  readonly crowd: number
}

/** An edge dies; later the clients of one region request ten times as much. */
export function react(matrix: Matrix, seed: number): Reaction {
  const { groups, edges, nodes: asked } = createTrace(matrix, seededRandom(seed))
  const cap = (count: number, demand: number): TrafficLimits => ({ min: 0, max: (capRatio * demand) / count })
  const prices = pricesOf(
    edges.map(() => cap(edges.length, 1)),
    groups,
  )
  const nodes = nodesOf(groups, asked, edges.length)
  for (let round = 0; round < roundsMax; round++) runRound(nodes, prices)
  const change = (next: readonly ClientGroup[], limits: readonly TrafficLimits[]): number => {
    const demand = next.reduce((sum, group) => sum + group.demand, 0)
    for (const [i, node] of nodes.entries()) node.change(asked[i]!.map(group => next[group]!))
    for (const [edge, price] of prices.entries()) price.change(limits[edge]!)
    for (let round = 1; round <= 2 * roundsMax; round++)
      if (excessIn(prices, runRound(nodes, prices)) <= splitErrorMax * demand) return round
    return Number.POSITIVE_INFINITY
  }
  const busiest = trafficOf(nodes).reduce((best, own, edge, all) => (own > all[best]! ? edge : best), 0)
  const left = groups.map(({ demand, costs }) => ({
    demand,
    costs: costs.map((cost, edge) => (edge === busiest ? Number.POSITIVE_INFINITY : cost)),
  }))
  const limitsFor = (demand: number): TrafficLimits[] =>
    edges.map((_, edge) => (edge === busiest ? { min: 0, max: 0 } : cap(edges.length - 1, demand)))
  const deadEdge = change(left, limitsFor(1))
  const region = (busiest + 1) % edges.length
  const crowded = left.map(group => {
    const isThere = group.costs.indexOf(Math.min(...group.costs)) === region
    return isThere ? { ...group, demand: crowdFactor * group.demand } : group
  })
  const crowd = change(crowded, limitsFor(crowded.reduce((sum, { demand }) => sum + demand, 0)))
  return { deadEdge, crowd }
}

function pricesOf(limits: readonly TrafficLimits[], groups: readonly ClientGroup[]): EdgePrice[] {
  return limits.map(own => new EdgePrice(own, firstPenaltyMs(groups)))
}

function excessIn(limits: readonly TrafficLimits[], traffic: ArrayLike<number>): number {
  return Math.max(...limits.map((own, edge) => excessOf(own, traffic[edge]!)))
}

/** Gives each edge one to three parts. The weights add up to 1. */
function weightsOf(edges: number, random: Random): number[] {
  const parts = Array.from({ length: edges }, () => 1 + 2 * random.next())
  const sum = parts.reduce((total, part) => total + part, 0)
  return parts.map(part => part / sum)
}

function nodesOf(groups: readonly ClientGroup[], asked: Trace['nodes'], edges: number): SelectionNode[] {
  return asked.map(
    own =>
      new SelectionNode(
        own.map(group => groups[group]!),
        edges,
      ),
  )
}

function costOf(
  nodes: readonly SelectionNode[],
  groups: readonly ClientGroup[],
  asked: Trace['nodes'],
): number {
  let sumMs = 0
  nodes.forEach((node, i) => {
    asked[i]!.forEach((group, own) => {
      for (const [edge, traffic] of node.splitOf(own).entries())
        sumMs += traffic * groups[group]!.costs[edge]!
    })
  })
  return sumMs
}

function assignmentOf(
  groups: readonly ClientGroup[],
  limits: readonly TrafficLimits[],
  sharesOf: (group: ClientGroup) => readonly number[],
): Assignment {
  const traffic = limits.map(() => 0)
  let costMs = 0
  for (const group of groups)
    sharesOf(group).forEach((share, edge) => {
      traffic[edge]! += share * group.demand
      costMs += share * group.demand * group.costs[edge]!
    })
  return { costMs, splitError: excessIn(limits, traffic) }
}
