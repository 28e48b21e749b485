// Notices that the network link of this edge is full, and derives a load from the rate at which that happened.
//
// Transfers also wait for slow visitors, and one download may use any link fully. So a link counts as full only if
// many transfers wait for the network, and packets that they have nothing to do with suffer too. A busy process also
// delays pings, so only the kernel's round trips prove that. Rejected: the speed of the interface, which a virtual
// machine does not know.

import { boundedCache } from '../../base/cache-bound.ts'

export interface LinkRates {
  readonly bytesPerS: number
  /** Share of the TCP segments that were retransmitted. */
  readonly lossShare: number
}

/** A connection with bytes that are unsent or unacknowledged. */
export interface Transfer {
  readonly address: string
  readonly port: string
  readonly bytes: number
  readonly waitsForReceiver?: boolean
}

export interface Connections {
  readonly transfers: readonly Transfer[]
  /** For each edge that was asked for, the kernel's round trips of new connections. */
  readonly roundTripsMs: readonly (readonly number[])[]
}

type ReadConnections = (peers: readonly string[]) => Promise<Connections>

export const linkSampleMs = 5000
/** Waiting transfers beside those of the busiest address. */
const crowdMin = 8
/** A ping that takes this much longer than usual has waited in a queue. */
const queueMs = 15
const witnessesMax = 3
const pingWindowMs = 10_000
/** Lets the usual round trip follow a longer route. */
const driftMsPerS = 0.1
/** Visitors on slow links of their own lose far less. A policer drops packets without delaying any. */
const policedShare = 0.1
/** No server has so slow a link. On an idle one, the handshakes of scanners alone can make up most retransmissions. */
const bytesPerSMin = 32_000
/** The capacity is forgotten after this time, because the bottleneck may have been a passing fault. */
const memoryMs = 600_000

export class LinkLoad {
  /** Recently used share of the capacity; 0 unless the link has been full. */
  load = 0
  /** Counts the alarms that have turned out to be false. */
  refutations = 0
  readonly #usual = boundedCache<string, { readonly rttMs: number; readonly at: number }>(4096)
  #pings: { readonly peer: string; readonly isLate: boolean; readonly at: number }[] = []
  #crowdedSamples = 0
  #capacity = Number.POSITIVE_INFINITY
  #fullAt = Number.NEGATIVE_INFINITY
  #largest: Transfer | undefined

  get isFull(): boolean {
    return this.#crowdedSamples >= 2
  }

  /** The warning outlasts the full link, which has room again as soon as DNS has moved visitors. */
  get problem(): string | undefined {
    if (!Number.isFinite(this.#capacity)) return undefined
    return `the network link was full at about ${Number((this.#capacity / 125_000).toPrecision(2))} Mbit/s`
  }

  notePing(peer: string, rttMs: number, now: number): void {
    const usualMs = this.#usualMs(peer, now)
    this.#usual.set(peer, { rttMs: Math.min(rttMs, usualMs ?? rttMs), at: now })
    this.#pings = this.#pings.filter(({ at }) => now - at < pingWindowMs)
    if (usualMs !== undefined) this.#pings.push({ peer, isLate: rttMs > usualMs + queueMs, at: now })
  }

  /** Takes a sample. Listing the transfers is expensive, so an edge with room never does it. */
  async sample(rates: LinkRates, read: ReadConnections, now: number): Promise<void> {
    const suspects = this.#latePeers(rates, now)
    const isPoliced = rates.lossShare >= policedShare && rates.bytesPerS >= bytesPerSMin
    const isNeeded = suspects.length > 0 || isPoliced || Number.isFinite(this.#capacity)
    const { transfers, roundTripsMs } = isNeeded ? await read(suspects) : { transfers: [], roundTripsMs: [] }
    const isLate = (peer: string, i: number): boolean =>
      roundTripsMs[i]!.length > 0 && Math.min(...roundTripsMs[i]!) > this.#usualMs(peer, now)! + queueMs
    const isQueued = isOwnQueue(suspects.filter(isLate), rates)
    const byAddress = [...Map.groupBy(transfers, ({ address }) => address).values()]
    const [busiest = [], ...others] = byAddress.sort((a, b) => bytesOf(b) - bytesOf(a))
    const isOneVisitor = bytesOf(busiest) > 0.75 * bytesOf(transfers)
    const waiting = others.map(all => all.filter(one => !one.waitsForReceiver)).filter(all => all.length > 0)
    const isCrowded = isQueued ? waiting.flat().length >= crowdMin : isPoliced && waiting.length >= crowdMin
    this.#crowdedSamples = isCrowded && !isOneVisitor ? this.#crowdedSamples + 1 : 0

    const [largest] = busiest.toSorted((a, b) => b.bytes - a.bytes)
    const isLasting = largest?.address === this.#largest?.address && largest?.port === this.#largest?.port
    this.#largest = largest
    const delivered = isOneVisitor && isLasting ? 0 : rates.bytesPerS * (1 - rates.lossShare)
    this.#capacity = Math.max(1, delivered, this.#crowdedSamples === 2 ? 0 : this.#capacity)
    // A full link keeps its rate. So pings that are still late take a longer route, or wait at the other end.
    if (this.isFull && delivered < this.#capacity / 2) {
      this.#usual.clear()
      this.#pings = []
      this.#crowdedSamples = 0
      this.#capacity = Number.POSITIVE_INFINITY
      this.load = 0
      this.refutations++
    }
    this.load = this.isFull ? 1 : this.load + 0.3 * (delivered / this.#capacity - this.load)
    if (this.isFull) this.#fullAt = now
    else if (now - this.#fullAt >= memoryMs) this.#capacity = Number.POSITIVE_INFINITY
  }

  #usualMs(peer: string, now: number): number | undefined {
    const usual = this.#usual.get(peer)
    return usual && usual.rttMs + (driftMsPerS * (now - usual.at)) / 1000
  }

  /** Returns some edges with late pings, if these suggest a queue at this edge. */
  #latePeers(rates: LinkRates, now: number): string[] {
    const pings = this.#pings.filter(({ at }) => now - at < pingWindowMs)
    const late = pings.filter(({ isLate }) => isLate)
    const peers = [...new Set(late.map(({ peer }) => peer))].slice(-witnessesMax)
    return isOwnQueue(peers, rates) && late.length >= Math.max(3, 0.75 * pings.length) ? peers : []
  }
}

/** With only one other edge, the queue may be at its end. */
const isOwnQueue = (latePeers: readonly string[], { lossShare }: LinkRates): boolean =>
  latePeers.length >= (lossShare >= 0.01 ? 1 : 2)

const bytesOf = (transfers: readonly Transfer[]): number =>
  transfers.reduce((sum, { bytes }) => sum + bytes, 0)
