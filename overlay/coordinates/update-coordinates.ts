// Network distances of a peer: the two coordinate spaces of Pharos, each fitted by PCoord to the round trips of
// membership probes.
//
// Each answered probe yields a round trip and the coordinate of the other peer. After every few probes this
// peer refits its base position to the peers measured last, and its local position to those with its own label.
// The references therefore change all the time, which is better than measuring the same ones again
// (docs/design/steering.md). All tables are bounded; implausible values from the network are rejected and
// counted. Rejected: fixed neighbours (as in all the papers), and requesting samples beyond the regular probes.

import { isFault } from '../../base/fault.ts'
import type { Random } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'
import { Clusters } from './clusters.ts'
import {
  type Coordinate,
  decodeCoordinate,
  dimensions,
  distanceMs,
  encodeCoordinate,
  isPlaced,
  type Label,
  noLabel,
  type Position,
} from './coordinate.ts'
import { type CoordinatesTuning, rttMaxMs } from './coordinates-options.ts'
import { LatencyFilter } from './latency-filter.ts'
import { PCoord, type Reference } from './pcoord-fit.ts'
import { smoothed } from './smooth-coordinate.ts'

export type CoordinatesOptions = { tuning: CoordinatesTuning; random: Random; self: PeerId }

/** `sample` is the sequence number of the last measurement. */
type Link = { filter: LatencyFilter; rttMs: number; measuredAt: number; sample: number }
type Known = { coordinate: Coordinate; receivedAt: number; link?: Link }
type Measured = Known & { readonly link: Link }
type References = { readonly base: Reference[]; readonly local: Reference[] }

export type CoordinatesFigures = {
  /** The median relative error against the last references is 1 before the first fit. */
  error: number
  samples: number
  refused: { malformed: number; stale: number; rtt: number }
  cluster: Label
  /** The size includes this peer, and is 0 without a cluster. */
  clusterSize: number
}

export class Coordinates {
  /** Results of the last fit. The published coordinate follows with a delay (smooth-coordinate.ts). */
  #base: Position
  #local: Position
  #own: Coordinate
  #ownBytes: Uint8Array
  readonly #self: PeerId
  readonly #tuning: CoordinatesTuning
  readonly #pcoord: PCoord
  readonly #clusters: Clusters
  /** The peer known longest is replaced first; live peers are received again. */
  readonly #known = new Map<PeerId, Known>()
  /** Ring buffer of recently measured peers. Only a measurement adds a peer, so pinging often does not get one in. */
  readonly #measured: Known[] = []
  /** In this peer's own cluster, the next peer to measure comes first. */
  readonly #byLabel = new Map<Label, Set<PeerId>>()
  #samples = 0
  #unfitted = 0
  #measureAt = 0
  readonly #refused = { malformed: 0, stale: 0, rtt: 0 }

  constructor({ tuning, random, self }: CoordinatesOptions) {
    this.#self = self
    this.#tuning = tuning
    this.#pcoord = new PCoord(random, dimensions + 1)
    this.#clusters = new Clusters(self, random, tuning)
    // Random, because no direction leads out of a common starting point.
    const point = Array.from({ length: dimensions + 1 }, (_, i) => (i < dimensions ? random.next() - 0.5 : 1))
    const position = { point, error: 1 }
    this.#base = this.#local = position
    this.#own = { madeAtS: 0, label: noLabel, base: position, local: position }
    this.#ownBytes = encodeCoordinate(this.#own)
  }

  /** Returns the 59 bytes of the coordinate that membership sends. The caller must not modify them. */
  own(): Uint8Array {
    return this.#ownBytes
  }

  /** Processes an answered probe. Rejected values are counted. */
  observe(peer: PeerId, rttMs: number, coordinate: Uint8Array, now: number): void {
    if (!(rttMs > 0 && rttMs <= rttMaxMs)) {
      this.#refused.rtt++
      return
    }
    const known = this.#receive(peer, coordinate, now)
    if (!known) return
    const { latencyWindow, samplesPerFit } = this.#tuning
    const filter = known.link?.filter ?? new LatencyFilter(latencyWindow)
    known.link = { filter, rttMs: filter.add(rttMs), measuredAt: now, sample: this.#samples }
    this.#measured[this.#samples++ % measuredMax] = known
    if (++this.#unfitted >= samplesPerFit) this.#fit(now)
  }

  /** Processes a coordinate that was received without a measurement. */
  place(peer: PeerId, coordinate: Uint8Array, now: number): void {
    this.#receive(peer, coordinate, now)
  }

  /** Returns the measured round trip from here if it is recent, and otherwise the predicted one. */
  predictMs(peer: PeerId, now: number): number | undefined {
    return this.measuredMs(peer, now) ?? this.between(this.#self, peer, now)
  }

  /** Returns the filtered round trip from here, if the last measurement is recent. */
  measuredMs(peer: PeerId, now: number): number | undefined {
    const link = this.#known.get(peer)?.link
    return link && now - link.measuredAt <= this.#tuning.staleMs ? link.rttMs : undefined
  }

  /** Returns the predicted round trip in ms. One of the two may be this peer. */
  between(a: PeerId, b: PeerId, now: number): number | undefined {
    const from = this.of(a, now)
    const to = this.of(b, now)
    if (!from || !to || !isPlaced(from.base) || !isPlaced(to.base)) return undefined
    if (a === b) return 0
    return this.#isLocal(from, to)
      ? distanceMs(from.local.point, to.local.point)
      : distanceMs(from.base.point, to.base.point)
  }

  /** Returns the members of this peer's cluster in turn. They are measured in addition to the regular probes. */
  nextToMeasure(now: number): PeerId | undefined {
    const members = this.#byLabel.get(this.#own.label)
    if (
      now < this.#measureAt ||
      this.#own.label === noLabel ||
      !members ||
      members.size < this.#tuning.clusterMin
    )
      return undefined
    this.#measureAt = now + this.#tuning.clusterProbeIntervalMs
    const [member] = members
    members.delete(member!)
    members.add(member!) // moved to the end, even if it never answers
    return member
  }

  forget(peer: PeerId): void {
    const known = this.#known.get(peer)
    if (!known) return
    this.#unlist(peer, known.coordinate.label)
    delete known.link // empties its entries in the ring
    this.#known.delete(peer)
  }

  stats(): CoordinatesFigures {
    return {
      error: this.#own.base.error,
      samples: this.#samples,
      refused: { ...this.#refused },
      cluster: this.#own.label,
      clusterSize: this.#own.label === noLabel ? 0 : this.#sizeOf(this.#own.label) + 1,
    }
  }

  /** Returns undefined if the coordinate is rejected. */
  #receive(peer: PeerId, bytes: Uint8Array, now: number): Known | undefined {
    if (peer === this.#self) return undefined
    const coordinate = this.#decode(bytes)
    if (!coordinate) return undefined
    const before = this.#known.get(peer)?.coordinate
    if (before && coordinate.madeAtS < before.madeAtS) {
      this.#refused.stale++
      return undefined
    }
    if (before?.label !== coordinate.label) {
      if (before) this.#unlist(peer, before.label)
      this.#list(peer, coordinate.label)
    }
    return this.#keep(peer, coordinate, now)
  }

  #keep(peer: PeerId, coordinate: Coordinate, receivedAt: number): Known {
    const known = this.#known.get(peer)
    if (known) return Object.assign(known, { coordinate, receivedAt })
    const added = { coordinate, receivedAt }
    this.#known.set(peer, added)
    if (this.#known.size > this.#tuning.peersMax) this.forget(this.#known.keys().next().value!)
    return added
  }

  #list(peer: PeerId, label: Label): void {
    const peers = this.#byLabel.get(label)
    if (peers) peers.add(peer)
    else this.#byLabel.set(label, new Set([peer]))
  }

  #unlist(peer: PeerId, label: Label): void {
    const peers = this.#byLabel.get(label)
    peers?.delete(peer)
    if (peers?.size === 0) this.#byLabel.delete(label)
  }

  #sizeOf(label: Label): number {
    return this.#byLabel.get(label)?.size ?? 0
  }

  #decode(bytes: Uint8Array): Coordinate | undefined {
    try {
      return decodeCoordinate(bytes)
    } catch (error) {
      if (!isFault(error)) throw error
      this.#refused.malformed++
      return undefined
    }
  }

  /** Returns the last received coordinate of a peer if it is recent, or this peer's own. */
  of(peer: PeerId, now: number): Coordinate | undefined {
    if (peer === this.#self) return this.#own
    const known = this.#known.get(peer)
    return known && now - known.receivedAt <= this.#tuning.staleMs ? known.coordinate : undefined
  }

  #isLocal(from: Coordinate, to: Coordinate): boolean {
    return (
      from.label === to.label &&
      from.label !== noLabel &&
      this.#sizeOf(from.label) >= this.#tuning.clusterMin &&
      isPlaced(from.local) &&
      isPlaced(to.local)
    )
  }

  #fit(now: number): void {
    this.#unfitted = 0
    const { base, label, local } = this.#own
    const newest = this.#newest(now)
    const references = this.#references(newest)
    this.#base = this.#pcoord.refit(this.#base, references.base)
    this.#clusters.review(
      this.#base,
      newest.map(({ coordinate }) => coordinate),
      this.#known.size,
    )
    const isMember = this.#clusters.label !== noLabel && this.#clusters.label === label
    // The base position already orders the members of the cluster; starting from it halves the search.
    this.#local = isMember ? this.#pcoord.refit(this.#local, references.local) : this.#base
    const { updateShare } = this.#tuning
    this.#publish({
      madeAtS: Math.floor(now / 1000),
      label: this.#clusters.label,
      base: smoothed(base, this.#base, updateShare),
      local: isMember ? smoothed(local, this.#local, updateShare) : this.#local,
    })
  }

  #publish(coordinate: Coordinate): void {
    this.#own = coordinate
    this.#ownBytes = encodeCoordinate(coordinate)
  }

  /** Returns the peers measured last, newest first and each once. */
  #newest(now: number): Measured[] {
    const oldest = now - this.#tuning.staleMs
    const newest: Measured[] = []
    for (let sample = this.#samples - 1; sample >= this.#samples - this.#measured.length; sample--) {
      const known = this.#measured[sample % measuredMax]!
      if (isMeasured(known) && known.link.sample === sample && known.link.measuredAt >= oldest)
        newest.push(known)
    }
    return newest
  }

  /**
   * At most a third of the base references are from the own cluster; otherwise near peers would outweigh
   * distant ones.
   */
  #references(newest: readonly Measured[]): References {
    const { referencesMax } = this.#tuning
    const references: References = { base: [], local: [] }
    const { base, local } = references
    const label = this.#own.label
    let members = 0
    for (const { coordinate, link } of newest) {
      const { rttMs } = link
      const isMember = label !== noLabel && coordinate.label === label
      if (isMember && local.length < referencesMax) local.push({ position: coordinate.local, rttMs })
      if (base.length < referencesMax && (!isMember || ++members <= referencesMax / 3))
        base.push({ position: coordinate.base, rttMs })
    }
    return references
  }
}

/** Enough for both sets of references and the positions of four clusters. */
const measuredMax = 128

function isMeasured(known: Known): known is Measured {
  return known.link !== undefined
}
