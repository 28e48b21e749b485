// Judges by the age of the newest block whether the endpoints still follow a chain that has regular blocks.
//
// The system clock never decides alone, because it may be wrong. A block is old if it has stayed the newest one for
// long, or if the monotonic clock confirms what the system clock says. The block time of an unknown chain is learned
// from its blocks: a chain that mines on demand has neither empty blocks nor a constant interval.

import type { Header } from './parse-answers.ts'

/** A `late` block may be a pause of the chain. A `stalled` one is a fault. */
export type Pace = 'fresh' | 'late' | 'stalled'

/** Returns the ages from which the newest block has each pace. */
export function blockAgeLimits(blockMs: number): { readonly lateMs: number; readonly stalledMs: number } {
  return { lateMs: Math.max(15_000, 3 * blockMs), stalledMs: Math.max(60_000, 10 * blockMs) }
}

/** Times of a request for the newest block. */
export interface Reading {
  /** By the monotonic clock, as is `answeredAt`. */
  readonly askedAt: number
  readonly answeredAt: number
  /** By the system clock, when the request began. */
  readonly date: number
}

type Block = Pick<Header, 'number' | 'minedAt' | 'isEmpty'>

const samplesMax = 100
const emptyBlocksMin = 5
/** A longer interval between two blocks shows that an unknown chain has pauses. */
const intervalMsMax = 30_000
const steadyShare = 0.9
/** Assumed error of the monotonic clock: twice the 500 ppm that NTP tolerates (RFC 5905). */
const driftRate = 0.001

export class ChainPace {
  readonly #knownBlockMs: number | undefined
  #samples: { readonly intervalMs: number; readonly isEmpty: boolean }[] = []
  #newest: { readonly block: Block; readonly seenAt: number } | undefined
  /** Smallest difference between the monotonic clock and the time of a block. */
  #best = { offsetMs: Number.POSITIVE_INFINITY, at: 0 }
  #ageMs = 0

  /** Without `blockMs`, every block is fresh until the chain has shown a block time. */
  constructor(blockMs: number | undefined) {
    this.#knownBlockMs = blockMs
  }

  note(block: Block, { askedAt, answeredAt, date }: Reading): void {
    const before = this.#newest?.block
    if (before === undefined || block.number > before.number || block.minedAt > before.minedAt) {
      if (before !== undefined) this.#learn(before, block)
      this.#newest = { block, seenAt: answeredAt }
    } else if (block.number < before.number && before.minedAt - date > this.limits().lateMs) {
      // An endpoint has once returned a block from the future. The real chain would need long to pass it.
      if (Math.abs(date - block.minedAt) < this.limits().lateMs) this.#newest = { block, seenAt: answeredAt }
    }
    const bestMs = this.#best.offsetMs + driftRate * (answeredAt - this.#best.at)
    this.#best = { offsetMs: Math.min(bestMs, answeredAt - block.minedAt), at: answeredAt }
    const unchangedMs = askedAt - this.#newest!.seenAt
    const isStanding = unchangedMs >= this.limits().lateMs
    const confirmedMs = isStanding ? Number.POSITIVE_INFINITY : askedAt - block.minedAt - this.#best.offsetMs
    this.#ageMs = Math.max(0, unchangedMs, Math.min(date - block.minedAt, confirmedMs))
  }

  /** Returns the age that the newest block had at least when it was last requested. */
  ageMs(): number {
    return this.#ageMs
  }

  /** Returns infinite limits while the chain has shown no block time. */
  limits(): ReturnType<typeof blockAgeLimits> {
    return blockAgeLimits(this.#knownBlockMs ?? this.#observedBlockMs())
  }

  pace(): Pace {
    const { lateMs, stalledMs } = this.limits()
    return this.#ageMs >= stalledMs ? 'stalled' : this.#ageMs >= lateMs ? 'late' : 'fresh'
  }

  #learn(before: Block, { number, minedAt, isEmpty }: Block): void {
    const intervalMs = (minedAt - before.minedAt) / (number - before.number)
    const isRegular = intervalMs >= 0 && intervalMs <= intervalMsMax
    this.#samples = isRegular
      ? [...this.#samples, { intervalMs, isEmpty: isEmpty === true }].slice(-samplesMax)
      : []
  }

  #observedBlockMs(): number {
    const intervals = this.#samples.map(({ intervalMs }) => intervalMs).sort((a, b) => a - b)
    const medianMs = intervals[intervals.length >> 1] ?? 0
    const steady = intervals.filter(ms => Math.abs(ms - medianMs) <= medianMs / 2)
    const empty = this.#samples.filter(({ isEmpty }) => isEmpty)
    const isRegular = empty.length >= emptyBlocksMin || steady.length >= steadyShare * samplesMax
    return isRegular && medianMs > 0 ? medianMs : Number.POSITIVE_INFINITY
  }
}
