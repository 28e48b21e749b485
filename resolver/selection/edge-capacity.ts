// The load of this edge, the traffic that other edges send here, and the price that follows from both.
//
// Traffic is measured in edges named per second in DNS answers. An edge's capacity is not known in advance: it
// is the present traffic, divided by the present load. An edge with little load has no limit and no price.

import { boundedCache } from '../../base/cache-bound.ts'
import { EdgePrice, type Price } from './load-price.ts'

/** Load that an edge reports to its peers. */
export interface EdgeLoad {
  /** 1 at full capacity. */
  readonly load: number
  /** Traffic directed here by all edges, including this one. */
  readonly traffic: number
  /** Undefined if the edge currently has no limit. */
  readonly price: Price | undefined
}

/** The load that an edge aims at when it has too much. Above it, response times grow quickly. */
const targetLoad = 0.8
/** Below this load, the capacity cannot be estimated, and is not needed. */
const measurableLoad = 0.3
/** The price at twice the limit. An excess of a tenth then outweighs the distance to another continent. */
const firstPriceMs = 2000
/** Growth of the limit in one round. Clients return slowly, because answers take effect late. */
const growthMax = 1.25
/** The limit grows only as far as recent peaks allow, because a crowd behind one resolver comes in bursts. */
const peakFading = 0.93
/** The lowest limit: about one answer in five minutes. */
const trafficMin = 0.003
/** Weight of the newest measurement. Short peaks must not move clients. */
const smoothing = 0.4
const reportersMax = 4096

/** The share of its usual traffic that an edge can take: 1 up to the load that it aims at. */
export function spareShare(load: number): number {
  return Math.min(1, targetLoad / Math.max(load, targetLoad))
}

export class Capacity {
  readonly #reportLifeMs: number
  readonly #reports = boundedCache<string, { readonly traffic: number; readonly at: number }>(reportersMax)
  #load = 0
  #peak = 0
  /** Estimated traffic at the target load; 0 before the first estimate. */
  #max = 0
  #price: EdgePrice | undefined
  #overflowAt = Number.NEGATIVE_INFINITY
  /** When all reports will include the crowd that has filled the link. */
  #reportedAt = Number.NEGATIVE_INFINITY

  /** Reports of edges that have not been renewed for this time do not count. */
  constructor(reportLifeMs: number) {
    this.#reportLifeMs = reportLifeMs
  }

  /** Notes that an edge sends this traffic here, and knows edges with this penalty. */
  report(from: string, traffic: number, penaltyMs: number, now: number): void {
    if (!(traffic >= 0) || !Number.isFinite(traffic)) return
    this.#reports.set(from, { traffic, at: now })
    if (penaltyMs > 0) this.#price?.adopt(penaltyMs)
    if (this.#price !== undefined && now < this.#reportedAt)
      this.#price.max = this.#max = Math.max(this.#max, this.#traffic(now) / 2)
  }

  /** Ends a round with the load that was measured in it, while edges sent the reported traffic. */
  update(load: number, now: number): void {
    this.#load += smoothing * (load - this.#load)
    this.#peak = Math.max(Math.min(1, load), peakFading * this.#peak)
    const traffic = this.#traffic(now)
    // With little load, the estimate is only a lower bound.
    const max = (traffic * targetLoad) / Math.max(load, measurableLoad)
    if (traffic > 0 && (load >= measurableLoad || max > this.#max)) {
      const growth = Math.min(growthMax, Math.max(1, targetLoad / this.#peak))
      const next = Math.min(growth * this.#max, this.#max + smoothing * (max - this.#max))
      this.#max = this.#price === undefined ? max : next
    }
    if (this.#price === undefined) {
      // Others must respond to the limit before an excess raises the price.
      if (this.#load > targetLoad && this.#max > 0) this.#limit()
      return
    }
    this.#price.max = this.#max
    this.#price.update(traffic)
    if (traffic < this.#max / 2 && this.#load < measurableLoad) this.#price = undefined
  }

  /** Halves the traffic, at most once in `roundMs`. A full link does not show how much more is wanted of it. */
  overflow(now: number, roundMs: number): void {
    if (now - this.#overflowAt < roundMs) return
    this.#overflowAt = now
    if (this.#price === undefined) this.#reportedAt = now + roundMs
    this.#peak = 1
    this.#load = Math.max(1, this.#load)
    this.#max = Math.max(trafficMin, this.#traffic(now) / 2)
    this.#limit()
  }

  /** Ends the limit of `overflow` after a false alarm. */
  release(): void {
    this.#price = undefined
    this.#load = this.#peak = 0
  }

  state(now: number): EdgeLoad {
    return { load: this.#load, traffic: this.#traffic(now), price: this.#price }
  }

  #limit(): void {
    this.#price = new EdgePrice({ min: 0, max: this.#max }, firstPriceMs / this.#max, true)
  }

  #traffic(now: number): number {
    let sum = 0
    for (const [from, { traffic, at }] of [...this.#reports].reverse()) {
      if (now - at > this.#reportLifeMs) this.#reports.delete(from)
      else sum += traffic
    }
    return sum
  }
}
