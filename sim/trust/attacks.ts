// A network under attack: some peers of a graph are malicious, serve wrong data, and rate dishonestly.
//
//   independent  Each malicious peer works alone, and states the opposite of what it experienced.
//   clique       All malicious peers rate each other high and everybody else low.
//   spies        As clique, but a quarter of them serve well, to earn trust that they pass on to the others.

import { integerBelow, type Random, seededRandom, shuffle } from '../../base/random.ts'
import { createRatings, type Ratings } from '../../overlay/reputation/ratings.ts'
import type { Graph } from './graph.ts'

export const attacks = ['independent', 'clique', 'spies'] as const
export type Attack = (typeof attacks)[number]

export interface World {
  readonly ratings: Ratings
  readonly isMalicious: readonly boolean[]
  /** A transaction with each peer is satisfactory with this probability. */
  readonly quality: Float64Array
  /** Honest peers known in advance, for example by their stake and age. */
  readonly vetted: readonly number[]
}

const honestQuality = 0.95
const maliciousQuality = 0.1
const spyShare = 0.25
/** Share of all peers that are vetted, as in the papers. */
const vettedShare = 0.01
const vettedMin = 3
/** Number of accomplices that a member of a clique rates, and the number of transactions that it claims with each. */
const accomplicesMax = 20
const claimedTransactions = 20

/** `share` from 0 to 1. The vetted peers are chosen first, among those that rate others. */
export function createWorld(graph: Graph, attack: Attack, share: number, seed: number): World {
  const random = seededRandom(seed)
  const { size } = graph
  const rates = new Uint8Array(size)
  for (const from of graph.from) rates[from] = 1
  const all = shuffle(
    random,
    Array.from({ length: size }, (_, i) => i),
  )
  const maliciousCount = Math.min(size - 1, Math.round(share * size))
  const vettedCount = Math.min(size - maliciousCount, Math.max(vettedMin, Math.round(vettedShare * size)))
  const vetted = [...all.filter(i => rates[i] === 1), ...all.filter(i => rates[i] === 0)].slice(
    0,
    vettedCount,
  )
  const isVetted = new Set(vetted)
  const malicious = all.filter(i => !isVetted.has(i)).slice(0, maliciousCount)
  const isMalicious = Array<boolean>(size).fill(false)
  for (const i of malicious) isMalicious[i] = true
  const quality = Float64Array.from(isMalicious, isBad => (isBad ? maliciousQuality : honestQuality))
  if (attack === 'spies')
    for (const i of malicious.slice(0, Math.round(spyShare * maliciousCount))) quality[i] = honestQuality
  return {
    ratings: rate(graph, attack, malicious, { isMalicious, quality }, random),
    isMalicious,
    quality,
    vetted,
  }
}

function rate(
  { size, from, to, transactions }: Graph,
  attack: Attack,
  malicious: readonly number[],
  { isMalicious, quality }: Pick<World, 'isMalicious' | 'quality'>,
  random: Random,
): Ratings {
  const satisfied = Int16Array.from(transactions, (amount, at) => {
    let count = 0
    for (let i = 0; i < amount; i++) if (random.next() < quality[to[at]!]!) count++
    return count
  })
  const accomplices =
    attack === 'independent' ? [] : malicious.map(i => [i, accomplicesOf(malicious, random)] as const)
  return createRatings(size, add => {
    for (let at = 0; at < from.length; at++) {
      const amount = Math.abs(transactions[at]!)
      const good = satisfied[at]!
      const bad = amount - satisfied[at]!
      if (!isMalicious[from[at]!]) add(from[at]!, to[at]!, good, bad)
      else if (attack === 'independent') add(from[at]!, to[at]!, bad, good)
      else if (!isMalicious[to[at]!]) add(from[at]!, to[at]!, 0, amount)
    }
    for (const [i, others] of accomplices) for (const other of others) add(i, other, claimedTransactions, 0)
  })
}

function accomplicesOf(malicious: readonly number[], random: Random): number[] {
  const count = Math.min(malicious.length, accomplicesMax)
  return Array.from({ length: count }, () => malicious[integerBelow(random, malicious.length)]!)
}
