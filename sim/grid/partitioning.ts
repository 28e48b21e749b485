// Compares how a group splits with the closed-form solution: 200,000 peers with one split
// (overlay/pgrid/structure/split-chances.ts).
//
// An exchange is one undecided peer that meets any other. With samples, each exchange estimates the share from
// that many records, like peers that only see their own. Then the mean of the probabilities counts and not
// their value at the mean, so the correction must have an effect.

import { integerBelow, type Random, seededRandom } from '../../base/random.ts'
import {
  eagerSplit,
  estimatedSplit,
  type Partition,
  splitChances,
} from '../../overlay/pgrid/structure/split-chances.ts'
import type { Figure } from '../scenario.ts'
import type { Section } from './section.ts'

const peersBy = { small: 20_000, default: 200_000, full: 200_000 }
const samples = 20
const shares = [0.5, 0.4, 0.3069, 0.2, 0.1]

export const partitioning: Section = {
  name: 'partitioning',
  description:
    'A group splits in proportion to its load, which is known exactly or estimated from 20 records.',
  simulate(seed, size) {
    const peers = peersBy[size]
    const slack = size === 'small' ? 1.5 : 0.4
    const figures = shares.flatMap((share): Figure[] => {
      const random = seededRandom(seed)
      const exact = splitChances(share)
      const cost = exchangesOf(exact.both)
      const eager = divide(peers, random, () => eagerSplit(share))
      const known = divide(peers, random, () => exact)
      const drawn = (chances: (share: number) => Partition): number => {
        const table = Array.from({ length: samples + 1 }, (_, hits) => chances(hits / samples))
        return divide(peers, random, () => table[hitsOf(random, share)]!).share * 100
      }
      const percent = share * 100
      const within = (name: string, value: number, by: number): Figure => {
        return { name, value, min: Math.floor(percent - by), max: Math.ceil(percent + by) }
      }
      return [
        { ...within(`${percent} %: actual share`, known.share * 100, slack), paper: `${percent}` },
        {
          name: '  exchanges per peer',
          value: known.exchanges,
          paper: cost.toFixed(3),
          min: Number((cost - 0.03).toFixed(2)),
          max: Number((cost + 0.03).toFixed(2)),
        },
        within('  actual share without waiting', eager.share * 100, slack),
        {
          name: '  exchanges per peer',
          value: eager.exchanges,
          paper: '0.693',
          min: 0.66,
          max: 0.72,
        },
        within('  from samples, uncorrected', drawn(splitChances), 4),
        within(
          '  from samples',
          drawn(estimate => estimatedSplit(estimate, samples)),
          2,
        ),
      ]
    })
    return { figures }
  },
}

/** Exchanges per peer by the closed form; its limit at alpha = 1/2 is 1. */
export function exchangesOf(alpha: number): number {
  return alpha === 0.5 ? 1 : Math.log(2 * alpha) / (2 * alpha - 1)
}

function hitsOf(random: Random, share: number): number {
  let hits = 0
  for (let i = 0; i < samples; i++) if (random.next() < share) hits++
  return hits
}

function divide(
  count: number,
  random: Random,
  chances: () => Partition,
): { share: number; exchanges: number } {
  const sides = new Int8Array(count).fill(-1)
  const undecided = Int32Array.from({ length: count }, (_, i) => i)
  const indexes = Int32Array.from(undecided)
  let left = count
  let exchanges = 0
  const decide = (peer: number, side: number): void => {
    const last = undecided[--left]!
    undecided[indexes[peer]!] = last
    indexes[last] = indexes[peer]!
    sides[peer] = side
  }
  while (left > 0) {
    const peer = undecided[integerBelow(random, left)]!
    const other = integerBelow(random, count)
    if (other === peer) continue
    exchanges++
    const { both, alike, toZero, toOne } = chances()
    if (sides[other] === -1) {
      if (random.next() >= both) {
        if (alike !== undefined) for (const one of [peer, other]) decide(one, Number(alike))
        continue
      }
      const side = integerBelow(random, 2)
      decide(peer, side)
      decide(other, 1 - side)
    } else if (sides[other] === 0) decide(peer, random.next() < toOne ? 1 : 0)
    else decide(peer, random.next() < toZero ? 0 : 1)
  }
  return {
    share: sides.reduce((zeros, side) => zeros + (side === 0 ? 1 : 0), 0) / count,
    exchanges: exchanges / count,
  }
}
