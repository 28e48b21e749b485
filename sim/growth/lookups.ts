// Look-ups in a P-Grid that grew to thousands of peers, with all of them and after a tenth has failed at once.
//
// The number of peers doubles every minute. Each site has a record for its name and one for its content, and
// half of the look-ups are for each. Sites are requested with a Zipf distribution.

import { integerBelow } from '../../base/random.ts'
import type { Path } from '../../overlay/pgrid/path.ts'
import type { QueryTuning } from '../../overlay/pgrid/queries/query-context.ts'
import type { StructureTuning } from '../../overlay/pgrid/structure/structure-options.ts'
import { ZipfRanks } from '../grid/zipf.ts'
import { mean, quantile } from '../scenario.ts'
import { PgridWorld, type SimulatedPeer } from './pgrid-world.ts'
import type { RecordPositions } from './record-positions.ts'

export type LookupGrowthOptions = {
  readonly size: number
  readonly seed: number
  /** The most popular site comes first. */
  readonly sites: readonly string[]
  readonly records: RecordPositions
  readonly structure: StructureTuning
  readonly queries: QueryTuning
  readonly rttMs: (from: number, to: number) => number
  /** See `PgridWorldOptions`. */
  readonly isConnecting: boolean
}

export type LookupFigures = {
  readonly hopsMean: number
  readonly medianMs: number
  readonly ms99: number
  readonly foundPercent: number
  readonly framesPerLookup: number
}

export type LookupGrowth = {
  readonly partitions: number
  /** Sizes of the smallest and the largest partition. */
  readonly peersMin: number
  readonly peersMax: number
  /** Sent while the network grew. */
  readonly framesPerPeer: number
  readonly healthy: LookupFigures
  /** Figures for the half minute after a tenth of the peers failed. */
  readonly reduced: LookupFigures
}

const firstPeers = 64
const doublingMs = 60_000
/** After this, peers know most positions that changed while the network grew. */
const settleMs = 600_000
/** Per peer. */
const lookupsPerS = 0.05
/** Popular records are copied according to the requests of a few minutes. */
const warmUpMs = 180_000
const measuredMs = 30_000
const failedShare = 0.1

export function recordKeysOf(site: string): [name: string, content: string] {
  return [`name/inxt/${site}`, `holder/${site}`]
}

export function simulateLookups(options: LookupGrowthOptions): LookupGrowth {
  const { size, sites } = options
  const queries = { ...options.queries, compareIntervalMs: 1e12, newReplicasMax: 0 } // all records are there
  const world = new PgridWorld({ ...options, queries })
  for (const peer of world.peers) world.at(startAtOf(peer.index), () => world.start(peer))
  world.run(startAtOf(size) + settleMs)
  const framesPerPeer = mean(world.peers.map(({ sentFrames }) => sentFrames))
  const load = new Load(world, sites)
  load.run(warmUpMs)
  const shape = shapeOf(world.running())
  const healthy = load.run(measuredMs)
  for (const peer of world.running()) if (world.random.next() < failedShare) world.kill(peer)
  return { ...shape, framesPerPeer, healthy, reduced: load.run(measuredMs) }
}

function startAtOf(index: number): number {
  return doublingMs * (index < firstPeers ? index / firstPeers : 1 + Math.log2(index / firstPeers))
}

/** A peer above several partitions is responsible for all of them. */
function shapeOf(peers: readonly SimulatedPeer[]): {
  partitions: number
  peersMin: number
  peersMax: number
} {
  const counts = new Map<Path, number>()
  for (const { structure } of peers) {
    const { path } = structure.self()
    counts.set(path, (counts.get(path) ?? 0) + 1)
  }
  const paths = [...counts.keys()].sort()
  const leaves = paths.filter((path, i) => !paths[i + 1]?.startsWith(path))
  const sizes = leaves.map(leaf => {
    let sum = 0
    for (let bits = 0; bits <= leaf.length; bits++) sum += counts.get(leaf.slice(0, bits)) ?? 0
    return sum
  })
  return { partitions: leaves.length, peersMin: Math.min(...sizes), peersMax: Math.max(...sizes) }
}

class Load {
  readonly #world: PgridWorld
  readonly #sites: readonly string[]
  readonly #ranks: ZipfRanks
  readonly #open = new Map<number, { peer: SimulatedPeer; startedAt: number }>()
  #lastId = 0
  #hops: number[] = []
  #tookMs: number[] = []
  #found = 0

  constructor(world: PgridWorld, sites: readonly string[]) {
    this.#world = world
    this.#sites = sites
    this.#ranks = new ZipfRanks(sites.length, world.random)
    world.onEvent = (peer, event) => {
      const open = event.kind === 'found' ? this.#open.get(event.id) : undefined
      if (event.kind !== 'found' || open?.peer !== peer) return
      this.#open.delete(event.id)
      this.#tookMs.push(world.now - open.startedAt)
      if (event.outcome !== 'ok') return
      this.#found++
      this.#hops.push(event.hops)
    }
  }

  /** Returns the figures of the look-ups that ended in this time. */
  run(durationMs: number): LookupFigures {
    const world = this.#world
    this.#hops = []
    this.#tookMs = []
    this.#found = 0
    world.sentQueries = 0
    const running = world.running()
    const gapMs = 1000 / (lookupsPerS * running.length)
    for (const endAt = world.now + durationMs; world.now < endAt; world.run(gapMs))
      this.#lookUp(running[integerBelow(world.random, running.length)]!)
    const ended = this.#tookMs.length
    return {
      hopsMean: mean(this.#hops),
      medianMs: quantile(this.#tookMs, 0.5),
      ms99: quantile(this.#tookMs, 0.99),
      foundPercent: (100 * this.#found) / ended,
      framesPerLookup: world.sentQueries / ended,
    }
  }

  #lookUp(peer: SimulatedPeer): void {
    const id = ++this.#lastId
    this.#open.set(id, { peer, startedAt: this.#world.now })
    const key = recordKeysOf(this.#sites[this.#ranks.next()]!)[id % 2]!
    this.#world.lookup(peer, id, key)
  }
}
