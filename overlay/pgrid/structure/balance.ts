// Balances the number of peers between partitions (P-Grid's "ChangePath").
//
// Every randomly selected peer is counted per level, on this side or on the other, with the weight 2^-(bits of
// its path below the level), because a more finely divided subtree has more peers but not more replicas. If
// this side has clearly more, a peer moves to the other side with a probability small enough that not all move
// together.

import type { Random } from '../../../base/random.ts'
import { commonBits, type Path } from '../path.ts'

const samplesMin = 10
/** Sides whose difference is below this share are not balanced. */
const slack = 0.1

type Sides = { own: number; other: number; samples: number }

export class Balance {
  #levels: Sides[] = []

  /** Counts a randomly selected peer, as seen from `path`. */
  see(path: Path, other: Path): void {
    const common = commonBits(path, other)
    for (let level = 1; level <= Math.min(path.length, common + 1); level++) {
      const sides = (this.#levels[level - 1] ??= { own: 0, other: 0, samples: 0 })
      const weight = 2 ** -Math.max(0, other.length - level)
      if (level <= common) sides.own += weight
      else sides.other += weight
      sides.samples++
    }
  }

  /** Returns the level to whose other side this peer should move, or 0 if it should stay. */
  choose(random: Random): number {
    const chances = this.#levels.map(({ own, other, samples }, i) => ({
      level: i + 1,
      chance: samples < samplesMin || own === 0 ? 0 : (0.25 * Math.max(own - other - slack, 0)) / (2 * own),
    }))
    chances.sort((a, b) => b.chance - a.chance)
    return chances.find(({ chance }) => random.next() < chance)?.level ?? 0
  }

  /** Returns the level that lacks most peers, or 0. It is reported to new peers. */
  crowded(): number {
    let worst = { level: 0, lack: 0 }
    this.#levels.forEach(({ own, other, samples }, i) => {
      const lack = own === 0 ? 0 : (own - other - slack) / own
      if (samples >= samplesMin && lack > Math.max(worst.lack, 0.25)) worst = { level: i + 1, lack }
    })
    return worst.level
  }

  clear(): void {
    this.#levels = []
  }
}
