// Assigns clients to edges so that the sum of costs is lowest and each edge keeps within its traffic limits, without
// a central server (DONAR: Wendell, Jiang, Freedman, Rexford, SIGCOMM 2010).
//
// Every node decides for the clients that query it. It sends each edge only the amount of traffic that it directs
// there, and learns the sum of all nodes and the price, so messages do not depend on the number of clients. In a round
// each node responds once, one after the other, to the traffic that the others cause. A response fills the edges of a
// client in the order of cost and price until its demand is met (water-filling), so a client may be split among several
// edges.
//
// Measured with `npm run sim -- selection` (docs/design/steering.md).

import { type EdgePrice, type Price, priceAt, trafficAt } from './load-price.ts'

export interface ClientGroup {
  /** Traffic in any unit, the same for all groups and limits. */
  readonly demand: number
  /** Cost of each edge in ms; Infinity for an edge that must not be used. At least one is finite. */
  readonly costs: readonly number[]
  /** After a response, the group uses at least this many edges. The default is 1. */
  readonly countMin?: number
}

/** Passes over all groups per response, because a change in one group affects the next. */
const passes = 4
/** The range of water levels shrinks to a billionth. */
const halvings = 30

export class SelectionNode {
  #groups: readonly ClientGroup[]
  readonly #edges: number
  /** Traffic by group, then by edge. */
  readonly #split: Float64Array
  /** Traffic from this node to each edge: all that other nodes need. */
  readonly traffic: Float64Array

  /** Begins with the cheapest edge for each group. */
  constructor(groups: readonly ClientGroup[], edges: number) {
    this.#groups = groups
    this.#edges = edges
    this.#split = new Float64Array(groups.length * edges)
    this.traffic = new Float64Array(edges)
    groups.forEach(({ demand, costs }, group) => {
      const cheapest = costs.indexOf(Math.min(...costs))
      this.#split[group * edges + cheapest] = demand
      this.traffic[cheapest]! += demand
    })
  }

  /** Sets new demands and costs of the same groups. The next response begins at the present split. */
  change(groups: readonly ClientGroup[]): void {
    groups.forEach(({ demand }, i) => {
      const before = this.#groups[i]!.demand
      const split = this.splitOf(i)
      for (let edge = 0; edge < split.length; edge++) split[edge]! *= before > 0 ? demand / before : 0
    })
    this.#groups = groups
    this.#sum()
  }

  /** Returns the traffic of a group to each edge. */
  splitOf(group: number): Float64Array {
    return this.#split.subarray(group * this.#edges, (group + 1) * this.#edges)
  }

  /** Reassigns the groups, given the traffic that all other nodes send to each edge. */
  respond(others: Float64Array, prices: readonly Price[]): void {
    const total = others.map((traffic, edge) => traffic + this.traffic[edge]!)
    for (let pass = 0; pass < passes; pass++)
      this.#groups.forEach((group, i) => {
        const split = this.splitOf(i)
        for (let edge = 0; edge < total.length; edge++) total[edge]! -= split[edge]!
        fill(group, total, prices, split)
        for (let edge = 0; edge < total.length; edge++) total[edge]! += split[edge]!
      })
    this.#sum()
  }

  #sum(): void {
    this.traffic.fill(0)
    for (let i = 0; i < this.#split.length; i++) this.traffic[i % this.#edges]! += this.#split[i]!
  }
}

/** Writes to `split` how a group uses the edges, which have the traffic `used` without it. */
function fill(
  { demand, costs, countMin = 1 }: ClientGroup,
  used: Float64Array,
  prices: readonly Price[],
  split: Float64Array,
): void {
  const usable = costs.filter(cost => cost < Number.POSITIVE_INFINITY).length
  const most = demand / Math.min(countMin, usable)
  const takenAt = (edge: number, level: number): number => {
    const cost = costs[edge]!
    if (cost === Number.POSITIVE_INFINITY) return 0
    return Math.min(most, Math.max(0, trafficAt(prices[edge]!, level - cost) - used[edge]!))
  }
  const sumAt = (level: number): number => costs.reduce((sum, _, edge) => sum + takenAt(edge, level), 0)
  // Below the first level nobody takes anything; at the second, enough edges take as much as they may.
  const levelsAt = (traffic: number): number[] =>
    costs.map((cost, edge) => cost + priceAt(prices[edge]!, used[edge]! + traffic)).sort((a, b) => a - b)
  let low = levelsAt(0)[0]! - 1e-6
  let high = levelsAt(most)[Math.min(countMin, usable) - 1]! + 1e-6
  for (let i = 0; i < halvings; i++) {
    const middle = (low + high) / 2
    if (sumAt(middle) < demand) low = middle
    else high = middle
  }
  // Edges within their limits have the price 0 at any traffic, so the sum may jump between the two levels.
  const [less, more] = [sumAt(low), sumAt(high)]
  const part = more > less ? (demand - less) / (more - less) : 0
  for (let edge = 0; edge < costs.length; edge++) {
    const taken = takenAt(edge, low)
    split[edge] = taken + part * (takenAt(edge, high) - taken)
  }
}

/** Lets each node respond once to the traffic of the others. Returns the traffic of each edge. */
export function runRound(nodes: readonly SelectionNode[], prices: readonly EdgePrice[]): Float64Array {
  const total = trafficOf(nodes)
  for (const node of nodes) {
    for (let edge = 0; edge < total.length; edge++) total[edge]! -= node.traffic[edge]!
    node.respond(total, prices)
    for (let edge = 0; edge < total.length; edge++) total[edge]! += node.traffic[edge]!
  }
  for (const [edge, price] of prices.entries()) price.update(total[edge]!)
  const penaltyMs = Math.max(...prices.map(price => price.penaltyMs))
  for (const price of prices) price.adopt(penaltyMs)
  return total
}

export function trafficOf(nodes: readonly SelectionNode[]): Float64Array {
  const total = new Float64Array(nodes[0]?.traffic.length ?? 0)
  for (const { traffic } of nodes) for (const [edge, own] of traffic.entries()) total[edge]! += own
  return total
}

/** Penalty if all traffic is outside one edge's limits, as a multiple of the distance to an average edge. */
const firstPenalty = 6

/** The first penalty is small enough for low costs, and large enough for ten rounds. */
export function firstPenaltyMs(groups: readonly ClientGroup[]): number {
  let sum = 0
  let demand = 0
  for (const group of groups) {
    const costs = group.costs.filter(cost => cost < Number.POSITIVE_INFINITY)
    const mean = costs.reduce((all, cost) => all + cost, 0) / costs.length
    sum += group.demand * (mean - Math.min(...costs))
    demand += group.demand
  }
  return demand > 0 ? (firstPenalty * Math.max(sum / demand, 1e-3)) / demand : 1
}
