// A static grid for tests and measurements of queries: peers at given paths with random references, each a real
// query state machine, on a virtual network with given round trips.
//
// A peer that is down is silent. Other peers learn of it after `noticeMs`, or earlier from their own requests.

import { createHash } from 'node:crypto'
import { firstIndex } from '../../base/binary-search.ts'
import { type Random, sample, seededRandom, shuffle } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'
import { peerIdOf } from '../peer-id.ts'
import type { SignedRecord } from '../records/record.ts'
import { type GridKey, type Path, sibling } from './path.ts'
import { Queries } from './queries/queries.ts'
import { decodeQuery, encodeQuery, type QueryMessage } from './queries/queries-wire.ts'
import type { QueryEffect, QueryEvent, QueryTuning } from './queries/query-context.ts'
import { MemoryPartition } from './testing-partition.ts'
import type { GridView, Reference } from './view.ts'

export type TriePeer = {
  readonly index: number
  readonly reference: Reference
  queries: Queries
  readonly partition: MemoryPartition
  readonly createQueries: () => Queries
  isUp: boolean
  /** Without a position its path is empty and it is responsible for nothing. */
  isPlaced: boolean
  downAt: number
  wakeSetAt: number
}

export type TrieOptions = {
  seed: number
  /** One path per peer. */
  paths: readonly Path[]
  tuning: QueryTuning
  gridKeyOf: (key: string) => GridKey
  refsMax?: number
  /** `a` and `b` are indexes of peers. */
  rttMs?: (a: number, b: number) => number
  lossShare?: number
  noticeMs?: number
  /** Whether peers know the two nearest peers of every partition, as after many exchanges. */
  isInformed?: boolean
  /** Every frame is encoded and decoded, which is slower. */
  isCoded?: boolean
}

export class Trie {
  now = 1_000_000
  readonly peers: TriePeer[]
  readonly random: Random
  onEvent: (peer: TriePeer, event: QueryEvent) => void = () => {}
  onSent: (from: TriePeer, to: TriePeer, message: QueryMessage) => void = () => {}
  /** Frames between two peers for which it returns true are lost. */
  isCut: (from: number, to: number) => boolean = () => false
  readonly #options: TrieOptions
  readonly #byId = new Map<PeerId, TriePeer>()
  readonly #bySubtree = new Map<Path, number[]>()
  /** The latest event comes first. */
  readonly #events: { at: number; action: () => void }[] = []

  constructor(options: TrieOptions) {
    this.#options = options
    this.random = seededRandom(options.seed)
    options.paths.forEach((path, index) => {
      for (let bits = 0; bits <= path.length; bits++) {
        const prefix = path.slice(0, bits)
        const members = this.#bySubtree.get(prefix)
        if (members) members.push(index)
        else this.#bySubtree.set(prefix, [index])
      }
    })
    this.peers = options.paths.map((path, index) => this.#createPeer(path, index))
    for (const peer of this.peers) this.#byId.set(peer.reference.peer, peer)
  }

  at(time: number, action: () => void): void {
    const index = firstIndex(this.#events.length, i => this.#events[i]!.at <= time)
    this.#events.splice(index, 0, { at: time, action })
  }

  run(durationMs: number): void {
    const endAt = this.now + durationMs
    while (this.#events.length > 0 && this.#events.at(-1)!.at <= endAt) {
      const event = this.#events.pop()!
      this.now = event.at
      event.action()
    }
    this.now = endAt
  }

  peerOf(id: PeerId): TriePeer {
    return this.#byId.get(id)!
  }

  responsibleFor(bits: GridKey): TriePeer[] {
    return this.peers.filter(({ reference }) => bits.startsWith(reference.path))
  }

  setUp(index: number, isUp: boolean): void {
    const peer = this.peers[index]!
    peer.isUp = isUp
    peer.downAt = this.now
    if (isUp) this.do(peer, peer.queries.wake(this.now))
  }

  /** Starts the peer again with only the records on its disk. */
  restart(index: number): void {
    const peer = this.peers[index]!
    peer.queries = peer.createQueries()
    this.setUp(index, true)
  }

  /** Carries out the effects that a state machine returned. */
  do(peer: TriePeer, effects: readonly QueryEffect[]): void {
    for (const effect of effects) {
      if (effect.do === 'emit') {
        this.onEvent(peer, effect.event)
        continue
      }
      const to = this.#byId.get(effect.to)!
      this.onSent(peer, to, effect.message)
      const isLost = this.random.next() < (this.#options.lossShare ?? 0)
      if (isLost || !to.isUp || this.isCut(peer.index, to.index)) continue
      const message = this.#options.isCoded ? decodeQuery(encodeQuery(effect.message)) : effect.message
      this.at(this.now + this.#rttMs(peer.index, to.index) / 2, () => {
        if (to.isUp) this.do(to, to.queries.receive(message, peer.reference.peer, this.now))
      })
    }
    this.#setWake(peer)
  }

  #rttMs(a: number, b: number): number {
    return this.#options.rttMs?.(a, b) ?? 2
  }

  #setWake(peer: TriePeer): void {
    const wakeAt = Math.max(peer.queries.wakeAt(), this.now)
    if (wakeAt >= peer.wakeSetAt || wakeAt === Number.POSITIVE_INFINITY) return
    peer.wakeSetAt = wakeAt
    this.at(wakeAt, () => {
      if (peer.wakeSetAt !== wakeAt) return
      peer.wakeSetAt = Number.POSITIVE_INFINITY
      if (peer.isUp) this.do(peer, peer.queries.wake(this.now))
    })
  }

  #createPeer(path: Path, index: number): TriePeer {
    const { gridKeyOf, rttMs, tuning } = this.#options
    const id = idOf(index)
    const reference = { peer: id, path, host: '10.0.0.1', port: 1 + (index % 60_000), revision: 1 }
    const partition = new MemoryPartition(gridKeyOf)
    const random = seededRandom(Math.imul(this.#options.seed, 0x9e3779b1) ^ (index + 1))
    const view = this.#createView(reference, index)
    const rtt = (peer: PeerId): number => rttMs?.(index, this.#byId.get(peer)!.index) ?? 2
    const createQueries = () => new Queries({ view, partition, random, tuning, gridKeyOf, answerMs: rtt })
    const queries = createQueries()
    const peer = {
      index,
      reference,
      queries,
      createQueries,
      partition,
      isUp: true,
      isPlaced: true,
      downAt: 0,
      wakeSetAt: Number.POSITIVE_INFINITY,
    }
    this.at(this.now, () => this.#setWake(peer))
    return peer
  }

  #createView(self: Reference, index: number): GridView {
    const { isInformed = false, refsMax = 10, noticeMs = 30_000 } = this.#options
    const levels = Array.from({ length: self.path.length }, (_, i) =>
      this.#spread(sibling(self.path, i + 1), refsMax),
    )
    const others = (this.#bySubtree.get(self.path) ?? []).filter(other => other !== index)
    const found = new Map<PeerId, number>()
    const isListed = (other: number): boolean => {
      const { downAt, isUp, reference } = this.peers[other]!
      const foundAt = found.get(reference.peer)
      return !(foundAt !== undefined && this.now - foundAt < 60_000) && (isUp || this.now - downAt < noticeMs)
    }
    const list = (indexes: readonly number[]): Reference[] =>
      indexes.filter(isListed).map(other => this.peers[other]!.reference)
    return {
      self: () => (this.peers[index]!.isPlaced ? self : { ...self, path: '' }),
      isPlaced: () => this.peers[index]!.isPlaced,
      firstHops: () => list(sample(this.random, [...this.peers.keys()], 8).filter(other => other !== index)),
      references: level => list(levels[level - 1] ?? []),
      responsibleFor: key => (isInformed ? list(this.#nearestOf(key, index)) : []),
      replicas: () => list(others),
      answered: peer => void found.delete(peer),
      silent: (peer, now) => void found.set(peer, now),
    }
  }

  /** Returns two peers of the partition with this key. */
  #nearestOf(key: GridKey, index: number): number[] {
    let members: readonly number[] = []
    for (let bits = 1; this.#bySubtree.has(key.slice(0, bits)); bits++)
      members = this.#bySubtree.get(key.slice(0, bits))!
    return members.toSorted((a, b) => this.#rttMs(index, a) - this.#rttMs(index, b)).slice(0, 2)
  }

  /** Returns random peers of a subtree, spread over its next two bits. */
  #spread(prefix: Path, countMax: number): number[] {
    const quarters = ['00', '01', '10', '11'].map(bits => this.#bySubtree.get(prefix + bits) ?? [])
    const all = this.#bySubtree.get(prefix) ?? []
    const chosen = new Set(
      quarters.flatMap(quarter => sample(this.random, quarter, Math.floor(countMax / 4))),
    )
    for (const index of sample(this.random, all, countMax)) if (chosen.size < countMax) chosen.add(index)
    return shuffle(this.random, [...chosen])
  }
}

const ids: PeerId[] = []

/** The same id for the same index in every simulation. */
export function idOf(index: number): PeerId {
  return (ids[index] ??= peerIdOf(createHash('sha256').update(`peer ${index}`).digest()))
}

/** `count` paths on the 2^depth leaves of a full trie, as even as possible. */
export function evenPaths(count: number, depth: number): Path[] {
  return Array.from({ length: count }, (_, i) =>
    depth === 0 ? '' : (i % 2 ** depth).toString(2).padStart(depth, '0'),
  )
}

/** A record that is not validated. */
export function unsignedRecord(
  key: string,
  sequence = 1,
  publisher = idOf(0),
  expiresAt = 2 ** 47,
): SignedRecord {
  return { key, value: Uint8Array.of(1), publisher, sequence, expiresAt, signature: new Uint8Array(64) }
}

/** 64 bits of the key's hash; spread evenly. */
export function hashedGridKey(key: string): GridKey {
  const known = hashed.get(key)
  if (known !== undefined) return known
  const bits = createHash('sha256').update(key).digest().readBigUInt64BE().toString(2).padStart(64, '0')
  hashed.set(key, bits)
  return bits
}
const hashed = new Map<string, GridKey>()
