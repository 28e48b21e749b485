// Clients and edges for measurements of the selection: some hosts of a latency matrix are edges, all others clients.
//
// Demand follows Zipf's law with exponent 0.8, as client networks do. Resolvers ask nearer name servers more often, so
// each client asks the nearer of two random edges.

import { Fault } from '../../base/fault.ts'
import { type Random, sample, shuffle } from '../../base/random.ts'
import type { ClientGroup } from '../../resolver/selection/balance-load.ts'
import type { Matrix } from '../coordinates/matrix.ts'

export interface Trace {
  /** Hosts of the matrix. */
  readonly edges: readonly number[]
  readonly clients: readonly number[]
  /** The groups stand in the order of the clients. Their demands add up to 1. */
  readonly groups: readonly ClientGroup[]
  /** For each edge, the groups that query it. */
  readonly nodes: readonly (readonly number[])[]
}

const edgesMax = 12
const edgesMin = 2
const zipfExponent = 0.8

/** Throws `input/invalid` if too few pairs were measured. */
export function createTrace(matrix: Matrix, random: Random): Trace {
  const hosts = [...Array(matrix.size).keys()]
  // With missing values, only clients that were measured with every edge are comparable; fewer edges leave more.
  for (
    let count = Math.min(edgesMax, Math.max(edgesMin, Math.floor(matrix.size / 3)));
    count >= edgesMin;
    count--
  ) {
    const wellMeasured = hosts
      .map(host => ({ host, measured: matrix.others(host).length }))
      .sort((a, b) => b.measured - a.measured)
      .filter(({ measured }, i, all) => i < count || measured >= 0.9 * all[0]!.measured)
    const edges = sample(random, wellMeasured, count).map(({ host }) => host)
    const clients = hosts.filter(
      host => !edges.includes(host) && edges.every(edge => matrix.rttMs(host, edge) > 0),
    )
    if (clients.length >= Math.max(count, (matrix.size - count) / 4))
      return traceOf(matrix, edges, shuffle(random, clients), random)
  }
  throw new Fault('input/invalid', `${matrix.name} lacks too many round trips`, {
    hint: 'Two hosts at least must have a round trip to a quarter of the others.',
  })
}

function traceOf(matrix: Matrix, edges: number[], clients: number[], random: Random): Trace {
  const weights = clients.map((_, rank) => (rank + 1) ** -zipfExponent)
  const sum = weights.reduce((total, weight) => total + weight, 0)
  const groups = clients.map((client, i) => ({
    demand: weights[i]! / sum,
    costs: edges.map(edge => matrix.rttMs(client, edge)),
  }))
  const nodes: number[][] = edges.map(() => [])
  groups.forEach(({ costs }, group) => {
    const asked = sample(random, [...edges.keys()], 2).reduce((a, b) => (costs[a]! <= costs[b]! ? a : b))
    nodes[asked]!.push(group)
  })
  return { edges, clients, groups, nodes: nodes.filter(own => own.length > 0) }
}
