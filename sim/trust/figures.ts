// The figures by which the algorithms are compared.

import { integerBelow, seededRandom } from '../../base/random.ts'
import type { World } from './attacks.ts'
import type { Result } from './baselines.ts'
import { cumulative, pick } from './graph.ts'

export interface Figures {
  readonly iterations: number
  /** Share of (honest, malicious) pairs in which the malicious peer ranks higher. A tie counts half. */
  readonly rankingError: number
  /** Malicious peers' share of all reputation. */
  readonly maliciousSharePercent: number
  /** Malicious peers among the tenth with the highest scores. */
  readonly maliciousTopTenthPercent: number
  /** Downloads by honest peers that deliver correct data. */
  readonly successPercent: number
}

export function figuresOf(world: World, { scores, iterations }: Result, seed: number): Figures {
  const { isMalicious } = world
  const groups = groupsByScore(scores, isMalicious)
  let total = 0
  let malicious = 0
  scores.forEach((score, i) => {
    total += score
    if (isMalicious[i]) malicious += score
  })
  return {
    iterations,
    rankingError: rankingError(groups),
    maliciousSharePercent: total === 0 ? 0 : (100 * malicious) / total,
    maliciousTopTenthPercent: 100 * maliciousAmong(groups, Math.max(1, Math.round(scores.length / 10))),
    successPercent: 100 * downloads(world, scores, seed),
  }
}

/** Peers with the same score, highest score first. */
type Group = { honest: number; malicious: number }

function groupsByScore(scores: Float64Array, isMalicious: readonly boolean[]): Group[] {
  const order = Array.from(scores, (_, i) => i).sort((a, b) => scores[b]! - scores[a]!)
  const groups: Group[] = []
  order.forEach((peer, i) => {
    if (i === 0 || scores[peer] !== scores[order[i - 1]!]) groups.push({ honest: 0, malicious: 0 })
    groups.at(-1)![isMalicious[peer] ? 'malicious' : 'honest']++
  })
  return groups
}

function rankingError(groups: readonly Group[]): number {
  let wrong = 0
  let pairs = 0
  let above = 0
  const honestCount = groups.reduce((sum, { honest }) => sum + honest, 0)
  for (const { honest, malicious } of groups) {
    wrong += malicious * (honestCount - above - honest / 2)
    pairs += malicious * honestCount
    above += honest
  }
  return pairs === 0 ? 0 : wrong / pairs
}

/** Share of malicious peers among the `count` highest. Of a group that fits only partly, the expected number. */
function maliciousAmong(groups: readonly Group[], count: number): number {
  let free = count
  let malicious = 0
  for (const group of groups) {
    const size = group.honest + group.malicious
    const taken = Math.min(free, size)
    malicious += (taken * group.malicious) / size
    free -= taken
  }
  return malicious / count
}

const downloadsCount = 20_000
const filesCount = 1000
/** Providers of the most popular file; the others have fewer, by Zipf's law, and at least `providersMin`. */
const providersMax = 50
const providersMin = 5

/** Share of correct downloads. The provider is chosen at random in proportion to its score. */
function downloads({ quality }: World, scores: Float64Array, seed: number): number {
  const random = seededRandom(seed)
  const popularity = cumulative(Array.from({ length: filesCount }, (_, rank) => 1 / (rank + 1)))
  const files = Array.from({ length: filesCount }, (_, rank) => {
    const count = Math.max(providersMin, Math.round(providersMax / (rank + 1)))
    const providers = Array.from({ length: count }, () => integerBelow(random, scores.length))
    const sums = cumulative(providers.map(peer => scores[peer]!))
    return { providers, sums }
  })
  let correct = 0
  for (let i = 0; i < downloadsCount; i++) {
    const { providers, sums } = files[pick(popularity, random)]!
    const chosen = sums.at(-1)! > 0 ? pick(sums, random) : integerBelow(random, providers.length)
    correct += quality[providers[chosen]!]!
  }
  return correct / downloadsCount
}
