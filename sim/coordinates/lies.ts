// Two attacks with false coordinates, as in the reference measurement.
//
// In both, the liar claims the smallest error, uses the label of its victim, and answers late, which looks like
// a long route. `random` claims a different position each time; `repulsion` always claims the same distant one
// and pushes all others away.

import type { Random } from '../../base/random.ts'
import { decodeCoordinate, dimensions, encodeCoordinate } from '../../overlay/coordinates/coordinate.ts'

export type Lies = {
  readonly liars: number
  delayMs(random: Random): number
  /** Returns the coordinate that the liar `from` sends to a peer with the coordinate `victim`. */
  coordinate(from: number, victim: Uint8Array, now: number, random: Random): Uint8Array
}

const reachMs = 1000
const claimed = 0.01

export function lies(kind: 'random' | 'repulsion', liars: number): Lies {
  const somewhere = (random: Random): number[] =>
    Array.from({ length: dimensions }, () => reachMs * (2 * random.next() - 1))
  const positions = new Map<number, number[]>()
  const pointOf = (from: number, random: Random): number[] => {
    if (kind === 'random') return somewhere(random)
    return positions.getOrInsertComputed(from, () => somewhere(random))
  }
  return {
    liars,
    delayMs: random => (kind === 'random' ? reachMs * random.next() : reachMs * (0.5 + random.next() / 2)),
    coordinate: (from, victim, now, random) => {
      const position = { point: [...pointOf(from, random), 0], error: claimed }
      const { label } = decodeCoordinate(victim)
      return encodeCoordinate({ madeAtS: Math.floor(now / 1000), label, base: position, local: position })
    },
  }
}
