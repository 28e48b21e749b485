// Splits the clients of this name server among edges while an edge has too much traffic.
//
// Without such an edge there is no plan, and clients get the nearest edges. A plan lasts for a round. It is one
// response of the distributed solver (balance-load.ts).
//
// Answers for clients without an area have two addresses, which resolvers shuffle, so no edge can get more than half
// of their requests. An area that is split gets up to two as well, because a whole crowd may share one resolver.

import type { Counter } from '../../base/meter.ts'
import { type ClientGroup, SelectionNode } from './balance-load.ts'
import { bandMsOf, fractionOf } from './distance-bands.ts'
import type { EdgeLoad } from './edge-capacity.ts'
import type { Price } from './load-price.ts'

export interface Share<Edge> {
  readonly edge: Edge
  /** Share of the clients; the sum is 1. */
  readonly share: number
}

export interface AnswerCounts<Edge, Client> {
  readonly answers: readonly (readonly [Client, Counter])[]
  readonly named: readonly (readonly [Edge, Counter])[]
}

/** Clients whose demand is tracked individually. All others count as `rest`. */
const clientsMax = 256
const addresses = 2
/** Minimum share, even for a name server that does not use the edge yet. */
const partMin = 0.02
const unknownMs = 1000
/** A resolver asks only one of the name servers in a round, so a client counts for this many rounds. */
const roundsKept = 30
const free: Price = { min: 0, max: Number.POSITIVE_INFINITY, multiplierMs: 0, penaltyMs: 1 }

export class LoadPlan<Edge, Client> {
  readonly #rest: Client
  readonly #spareMs: number
  /** Answer counts of the current round, here and in the next map. */
  #answers = new Map<Client, Counter>()
  #named = new Map<Edge, Counter>()
  #traffic: ReadonlyMap<Edge, number> = new Map()
  readonly #roundsLeft = new Map<Client, number>()
  /** The plan of this round. */
  shares: ReadonlyMap<Client, readonly Share<Edge>[]> = new Map()

  /** The usual answers of a client name edges that are up to `spareMs` farther than its nearest. */
  constructor(rest: Client, spareMs: number) {
    this.#rest = rest
    this.#spareMs = spareMs
  }

  /** Counts an answer. Each of its edges gets an equal part of the client's requests. */
  count(client: Client, edges: readonly Edge[]): void {
    const answers = this.#answers
    const counter = answers.get(client) ?? counterIn(answers, answers.size < clientsMax ? client : this.#rest)
    counter.value++
    for (let i = 0; i < edges.length; i++) counterIn(this.#named, edges[i]!).value += 1 / edges.length
  }

  /** Returns and resets the counts, for the plan of another thread. */
  takeCounts(): AnswerCounts<Edge, Client> {
    const counts = { answers: [...this.#answers], named: [...this.#named] }
    this.#answers = new Map()
    this.#named = new Map()
    return counts
  }

  addCounts({ answers, named }: AnswerCounts<Edge, Client>): void {
    for (const [client, { value }] of answers) counterIn(this.#answers, client).value += value
    for (const [edge, { value }] of named) counterIn(this.#named, edge).value += value
  }

  /** Returns the edges named in this round, most often first. */
  named(): Edge[] {
    return [...this.#named].sort(([, a], [, b]) => b.value - a.value).map(([edge]) => edge)
  }

  /** Returns the traffic per second that this name server sends to an edge. */
  trafficTo(edge: Edge): number {
    return this.#traffic.get(edge) ?? 0
  }

  /** Takes the traffic from the answers of this round, unless a plan has determined it. */
  measure(seconds: number): void {
    if (this.shares.size === 0)
      this.#traffic = new Map([...this.#named].map(([edge, { value }]) => [edge, value / seconds]))
  }

  /** Returns undefined if there is no plan for the client. */
  sharesOf(client: Client): readonly Share<Edge>[] | undefined {
    return this.shares.get(client)
  }

  /**
   * Ends a round of this many seconds. `loads` has the edges that may be named, `costMs` returns undefined if the
   * distance is unknown.
   */
  update(
    loads: ReadonlyMap<Edge, EdgeLoad>,
    costMs: (client: Client, edge: Edge) => number | undefined,
    seconds: number,
  ): void {
    const answers = this.#answers
    for (const client of answers.keys()) this.#roundsLeft.set(client, roundsKept)
    for (const [client, left] of this.#roundsLeft) {
      if (answers.has(client)) continue
      if (left === 0 || answers.size >= clientsMax) this.#roundsLeft.delete(client)
      else {
        this.#roundsLeft.set(client, left - 1)
        answers.set(client, { value: 1 })
      }
    }
    const before = this.#traffic
    this.shares = new Map()
    this.measure(seconds)
    this.#answers = new Map()
    this.#named = new Map()
    const edges = [...loads.keys()]
    const states = [...loads.values()]
    // An overloaded edge may get no other edge's load in time, and would then name only itself.
    if (edges.length < addresses) return
    if (answers.size === 0 || states.every(({ price }) => price === undefined)) return
    const groups = [...answers].map(([client, { value }]) => ({
      client,
      demand: value / seconds,
      costs: edges.map(edge => bandMsOf(costMs(client, edge) ?? unknownMs)),
      countMin: client === this.#rest ? addresses : 1,
    }))
    // Under a steep price, the first groups make all the room. So those come first that lose least by moving.
    const lossMs = ({ costs }: ClientGroup): number =>
      Math.min(unknownMs, ...costs.filter((_, i) => states[i]!.price === undefined)) - Math.min(...costs)
    groups.sort((a, b) => lossMs(a) - lossMs(b))
    const prices = edges.map((edge, i) => ownPart(states[i]!, before.get(edge) ?? 0))
    const node = new SelectionNode(groups, edges.length)
    node.respond(new Float64Array(edges.length), prices)
    this.#traffic = new Map(edges.map((edge, i) => [edge, node.traffic[i]!]))
    const isAffected = (client: Client): boolean => {
      const costs = edges.map(edge => costMs(client, edge) ?? unknownMs)
      const limitMs = Math.min(...costs) + this.#spareMs
      return (
        client === this.#rest || states.some(({ price }, i) => price !== undefined && costs[i]! <= limitMs)
      )
    }
    this.shares = new Map(
      groups.flatMap(({ client, demand }, group) => {
        if (!isAffected(client)) return []
        const split = [...node.splitOf(group)].map((traffic, i) => ({
          edge: edges[i]!,
          share: traffic / demand,
        }))
        return [[client, split.filter(({ share }) => share > 0)] as const]
      }),
    )
  }
}

function counterIn<Key>(counters: Map<Key, Counter>, key: Key): Counter {
  let counter = counters.get(key)
  if (counter === undefined) counters.set(key, (counter = { value: 0 }))
  return counter
}

/**
 * Returns the price for this name server alone: it may use the same part of the limit as of the present traffic. All
 * respond at the same time, so a response to the traffic of the others would repeat theirs, and loads would oscillate.
 */
function ownPart({ price, traffic }: EdgeLoad, own: number): Price {
  if (price === undefined) return free
  const part = traffic > 0 ? Math.min(1, Math.max(partMin, own / traffic)) : 1
  return { ...price, max: price.max * part, penaltyMs: price.penaltyMs / part }
}

/** Picks two edges, or one if there is no other. Over many turns, each is first in proportion to its share. */
export function twoInProportion<Edge>(shares: readonly Share<Edge>[], turn: number): Edge[] {
  const at = fractionOf(turn)
  const pick = (point: number): Edge => {
    let sum = 0
    return (shares.find(({ share }) => (sum += share) > point) ?? shares.at(-1)!).edge
  }
  return [...new Set([pick(at), pick((at + 0.5) % 1)])]
}
