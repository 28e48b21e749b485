// Clusters without servers: which peers are near enough to each other to keep a local coordinate (Pharos,
// GLOBECOM 2007).
//
// In Pharos every new peer pings a fixed set of anchors, and the peers with the same nearest anchor form a
// cluster. Here a cluster is only a label in the coordinates, and each peer chooses its own: the label whose
// recently seen members are nearest on average. This is k-means on gossip, one step per review. While there are
// fewer than `clustersMax` labels, one review in n can found a new cluster, if no nearby position would shorten
// more distances; if there are too many, the most frequent ones stay. Peers need not agree: peers with
// different labels use the base coordinate. Rejected: elected anchors, because news of one takes n/2 probes to
// reach every peer, while a label is in every frame.

import { type Random, sample } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'
import { type Label, labelOf, noLabel, type Point, type Position } from './coordinate.ts'

export type LabelledPeer = { readonly label: Label; readonly base: Position }

export type ClusterTuning = {
  /** More clusters leave too few members in each: 3 or 4 were best with 242 and 490 peers. */
  clustersMax: number
  /** A cluster with fewer known members uses the base coordinate. */
  clusterMin: number
}

/**
 * A peer changes its label only for a cluster this much nearer; otherwise peers at a border would change it at
 * every review.
 */
const nearerShare = 0.85
/** Number of other peers that a peer compares itself with before it creates a cluster. */
const candidatesMax = 8
const demandMax = 32
/** Minimum share by which a new cluster must shorten the distances to the nearest cluster. */
const savedMin = 0.1
/** A position with a larger error does not show which peers are near. */
const errorMax = 0.5

export class Clusters {
  #label: Label = noLabel
  readonly #own: Label
  readonly #random: Random
  readonly #tuning: ClusterTuning

  constructor(self: PeerId, random: Random, tuning: ClusterTuning) {
    this.#own = labelOf(self)
    this.#random = random
    this.#tuning = tuning
  }

  get label(): Label {
    return this.#label
  }

  /**
   * Updates the label from this peer's base position, the peers measured last, and the number of known peers.
   */
  review(self: Position, recent: readonly LabelledPeer[], known: number): void {
    if (known < 2 * this.#tuning.clusterMin) this.#label = noLabel
    else if (self.error <= errorMax) {
      const groups = this.#groups(recent)
      this.#join(self.point, groups)
      if (groups.size < this.#tuning.clustersMax && this.#random.next() < (candidatesMax + 1) / known)
        this.#found(self.point, recent, groups)
    }
  }

  /** Returns the most frequent labels, each with the positions of its members. The smaller label wins a tie. */
  #groups(recent: readonly LabelledPeer[]): Map<Label, Point[]> {
    const placed = recent.filter(({ label, base }) => label !== noLabel && base.error <= errorMax)
    const groups = Map.groupBy(placed, ({ label }) => label)
    const most = [...groups].sort(([a, as], [b, bs]) => bs.length - as.length || a - b)
    return new Map(
      most.slice(0, this.#tuning.clustersMax).map(([label, of]) => [label, of.map(({ base }) => base.point)]),
    )
  }

  #join(self: Point, groups: Map<Label, Point[]>): void {
    let nearest = this.#label
    let least = groups.has(nearest)
      ? nearerShare * meanGapMs(self, groups.get(nearest)!)
      : Number.POSITIVE_INFINITY
    for (const [label, points] of groups) {
      const gapMs = meanGapMs(self, points)
      if (gapMs < least) {
        nearest = label
        least = gapMs
      }
    }
    this.#label = nearest
  }

  #found(self: Point, recent: readonly LabelledPeer[], groups: Map<Label, Point[]>): void {
    const demand = sample(this.#random, recent, demandMax).map(({ base }) => base.point)
    const distancesMs = demand.map(point =>
      Math.min(1e4, ...[...groups.values()].map(group => meanGapMs(point, group))),
    )
    const savedMs = (at: Point): number =>
      demand.reduce((sum, point, i) => sum + Math.max(0, distancesMs[i]! - gapMs(at, point)), 0)
    const own = savedMs(self)
    if (own < savedMin * distancesMs.reduce((sum, way) => sum + way, 0)) return
    if (sample(this.#random, recent, candidatesMax).every(({ base }) => savedMs(base.point) <= own))
      this.#label = this.#own
  }
}

function meanGapMs(from: Point, points: readonly Point[]): number {
  let sum = 0
  for (const point of points) sum += gapMs(from, point)
  return sum / points.length
}

/** Without heights: peers with a slow access link must still count as near their neighbours. */
function gapMs(a: Point, b: Point): number {
  let sum = 0
  for (let i = 0; i < a.length - 1; i++) sum += (a[i]! - b[i]!) ** 2
  return Math.sqrt(sum)
}
