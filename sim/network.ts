// The virtual network: the delay, loss and duplication of frames, all derived from the seed.
//
// A delay is a base plus an exponential tail. Frames overtake each other if their tails differ enough, so no
// separate option for reordering is needed. Cuts are predicates over (from, to) and can describe one-way
// failures as well as partitions.

import type { Random } from '../base/random.ts'

export type Weather = {
  /** One-way delay without jitter. */
  latencyMs: number
  /** Mean of the exponentially distributed jitter. */
  jitterMs: number
  lossShare: number
  duplicateShare: number
  /** Share of frames that are delayed by `lateMs`. */
  lateShare?: number
  lateMs?: number
  /** Returns the round trip between two peers, which replaces twice `latencyMs`. */
  rttMs?: (from: number, to: number) => number
}

/** A calm local network like the Ethernet of the SWIM paper. */
export const calmWeather: Weather = { latencyMs: 1, jitterMs: 0.5, lossShare: 0, duplicateShare: 0 }

export type Cut = (from: number, to: number) => boolean

export class Network {
  weather: Weather
  readonly #random: Random
  readonly #cuts = new Set<Cut>()

  constructor(random: Random, weather: Weather) {
    this.#random = random
    this.weather = weather
  }

  /** Drops frames for which `isCut` holds until the returned function is called. */
  cut(isCut: Cut): () => void {
    this.#cuts.add(isCut)
    return () => this.#cuts.delete(isCut)
  }

  /** Returns the delay in ms of each copy of one frame. There are none, one or two. */
  delays(from: number, to: number): number[] {
    const { lossShare, duplicateShare } = this.weather
    // The number of random draws is constant, so a cut does not change the conditions of other peers.
    const lost = this.#random.next() < lossShare
    const twice = this.#random.next() < duplicateShare
    const delays = [this.#delay(from, to), this.#delay(from, to)].slice(0, lost ? 0 : twice ? 2 : 1)
    for (const isCut of this.#cuts) if (isCut(from, to)) return []
    return delays
  }

  #delay(from: number, to: number): number {
    const { latencyMs, jitterMs, lateMs = 0, lateShare = 0, rttMs } = this.weather
    const baseMs = rttMs === undefined ? latencyMs : rttMs(from, to) / 2
    const isLate = lateShare > 0 && this.#random.next() < lateShare
    return baseMs - Math.log(1 - this.#random.next()) * jitterMs + (isLate ? lateMs : 0)
  }
}
