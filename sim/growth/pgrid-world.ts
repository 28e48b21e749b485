// A P-Grid of thousands of peers that builds itself and answers look-ups: structure and query state machines are
// linked as in an edge.
//
// Membership is simplified: all peers learn together of those that started or failed. Frames are neither encoded
// nor lost, because they travel on streams.

import { type Random, seededRandom } from '../../base/random.ts'
import { answerRoundTrips } from '../../overlay/connection-cost.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { Queries } from '../../overlay/pgrid/queries/queries.ts'
import type { QueryMessage } from '../../overlay/pgrid/queries/queries-wire.ts'
import type { QueryEffect, QueryEvent, QueryTuning } from '../../overlay/pgrid/queries/query-context.ts'
import type { Member } from '../../overlay/pgrid/structure/members.ts'
import { Structure, type StructureEffect } from '../../overlay/pgrid/structure/structure.ts'
import type { StructureTuning } from '../../overlay/pgrid/structure/structure-options.ts'
import type { StructureMessage } from '../../overlay/pgrid/structure/structure-wire.ts'
import { idOf } from '../../overlay/pgrid/testing-trie.ts'
import { randomOfPeer, VirtualTime } from '../virtual-time.ts'
import { Connections } from './connections.ts'
import type { RecordPositions } from './record-positions.ts'

export type PgridWorldOptions = {
  readonly seed: number
  readonly size: number
  readonly structure: StructureTuning
  readonly queries: QueryTuning
  readonly records: RecordPositions
  /** `from` and `to` are numbers of cities. */
  readonly rttMs: (from: number, to: number) => number
  /** Frames wait until there is a connection with streams. Otherwise all of them exist already. */
  readonly isConnecting: boolean
}

export type SimulatedPeer = {
  readonly index: number
  readonly id: PeerId
  readonly city: number
  readonly structure: Structure
  readonly queries: Queries
  isRunning: boolean
  wakeSetAt: number
  /** Frames of the structure protocol only. */
  sentFrames: number
}

/** Time until all peers know of a start or failure. A suspicion in a group of 10,000 takes 16 s or more. */
const noticeMs = 20_000
const address = { host: '10.0.0.1', port: 7000 }
const cities = 1_000_000

export class PgridWorld extends VirtualTime {
  readonly peers: SimulatedPeer[]
  readonly random: Random
  onEvent: (peer: SimulatedPeer, event: QueryEvent) => void = () => {}
  /** Counted in frames. */
  sentQueries = 0
  readonly #options: PgridWorldOptions
  readonly #connections: Connections | undefined
  readonly #byId: Map<PeerId, SimulatedPeer>
  /** Every peer knows all running peers. */
  #members = new Map<PeerId, Member>()
  #memberList: readonly Member[] = []
  #isNoticing = false

  constructor(options: PgridWorldOptions) {
    super()
    this.#options = options
    this.#connections = options.isConnecting ? new Connections() : undefined
    this.random = seededRandom(options.seed)
    this.peers = Array.from({ length: options.size }, (_, index) => this.#createPeer(index))
    this.#byId = new Map(this.peers.map(peer => [peer.id, peer]))
  }

  running(): SimulatedPeer[] {
    return this.peers.filter(({ isRunning }) => isRunning)
  }

  start(peer: SimulatedPeer): void {
    peer.isRunning = true
    this.#setWake(peer)
    this.#notice()
  }

  kill(peer: SimulatedPeer): void {
    peer.isRunning = false
    this.#notice()
  }

  lookup(peer: SimulatedPeer, id: number, key: string): void {
    this.#query(peer, peer.queries.lookup(id, key, this.now))
  }

  #createPeer(index: number): SimulatedPeer {
    const { queries: queryTuning, records, seed, structure: tuning } = this.#options
    const id = idOf(index)
    const city = Math.floor(this.random.next() * cities)
    const random = randomOfPeer(seed, index)
    const rttMs = (peer: PeerId): number => this.#options.rttMs(city, this.#byId.get(peer)!.city)
    const answerMs = (peer: PeerId): number => {
      const to = this.#byId.get(peer)!.index
      return rttMs(peer) * (this.#connections?.roundTripsTo(index, to, 1, this.now) ?? answerRoundTrips)
    }
    const partition = records.partitionOf(() => structure.self().path)
    const members = { all: () => this.#memberList, get: (other: PeerId) => this.#members.get(other) }
    const structure: Structure = new Structure(
      { tuning, self: { peer: id, ...address }, random, partition, members, rttMs },
      this.now,
    )
    const queries = new Queries({
      view: structure,
      partition,
      random,
      answerMs,
      tuning: queryTuning,
      gridKeyOf: records.gridKeyOf,
    })
    return {
      index,
      id,
      city,
      structure,
      queries,
      isRunning: false,
      wakeSetAt: Number.POSITIVE_INFINITY,
      sentFrames: 0,
    }
  }

  #notice(): void {
    if (this.#isNoticing) return
    this.#isNoticing = true
    this.at(this.now + noticeMs, () => {
      this.#isNoticing = false
      const running = this.running()
      this.#memberList = running.map(({ id }) => ({ id, ...address }))
      this.#members = new Map(this.#memberList.map(member => [member.id, member]))
      for (const peer of running) this.#restructure(peer, peer.structure.membersChanged(this.now))
    })
  }

  #restructure(peer: SimulatedPeer, effects: readonly StructureEffect[]): void {
    for (const effect of effects) {
      if (effect.do === 'emit') continue
      peer.sentFrames++
      const receive = (to: SimulatedPeer, message: StructureMessage): void =>
        this.#restructure(to, to.structure.receive(message, peer.id, this.now))
      this.#deliver(peer, effect.to, 0, effect.message, receive)
    }
    this.#setWake(peer)
  }

  #query(peer: SimulatedPeer, effects: readonly QueryEffect[]): void {
    for (const effect of effects) {
      if (effect.do === 'emit') {
        this.onEvent(peer, effect.event)
        continue
      }
      this.sentQueries++
      const receive = (to: SimulatedPeer, message: QueryMessage): void =>
        this.#query(to, to.queries.receive(message, peer.id, this.now))
      this.#deliver(peer, effect.to, 1, effect.message, receive)
    }
    this.#setWake(peer)
  }

  #deliver<M>(
    from: SimulatedPeer,
    id: PeerId,
    protocol: number,
    message: M,
    receive: (to: SimulatedPeer, message: M) => void,
  ) {
    const to = this.#byId.get(id)!
    const rttMs = this.#options.rttMs(from.city, to.city)
    const at = this.#connections?.arrivalOf(from.index, to.index, protocol, rttMs, this.now)
    this.at(at ?? this.now + rttMs / 2, () => {
      if (to.isRunning) receive(to, message)
    })
  }

  #setWake(peer: SimulatedPeer): void {
    if (!peer.isRunning) return
    const wakeAt = Math.max(this.now, Math.min(peer.structure.wakeAt(), peer.queries.wakeAt()))
    this.setWakeTimer(peer, wakeAt, () => {
      if (!peer.isRunning) return
      if (peer.structure.wakeAt() <= this.now) this.#restructure(peer, peer.structure.wake(this.now))
      this.#query(peer, peer.queries.wake(this.now))
    })
  }
}
