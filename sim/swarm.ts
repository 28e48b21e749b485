// A simulated group: n real membership state machines with separate random streams on one virtual network with one
// virtual clock.
//
// Frames pass through the real codec. Only signatures are replaced by 64 zero bytes, because no peer forges
// them. A frozen peer keeps the frames that arrive and runs its timers before it reads them when it resumes,
// like an event loop. The transcript is hashed: the same seed gives the same hash.

import { createHash } from 'node:crypto'
import type { Random } from '../base/random.ts'
import type { CoordinatesTuning } from '../overlay/coordinates/coordinates-options.ts'
import { updateCoordinates } from '../overlay/coordinates/measure-by-pings.ts'
import { Coordinates } from '../overlay/coordinates/update-coordinates.ts'
import type { MembershipEffect } from '../overlay/membership/frame-builder.ts'
import { decodeFrame, encodeFrame, frameBytes, type Message } from '../overlay/membership/frame-format.ts'
import type { Member } from '../overlay/membership/member.ts'
import { Membership } from '../overlay/membership/membership.ts'
import type { MembershipEvent } from '../overlay/membership/membership-event.ts'
import type { MembershipTuning } from '../overlay/membership/membership-options.ts'
import { peerIdOf } from '../overlay/peer-id.ts'
import type { Sign } from '../overlay/signature.ts'
import { checkReplies, checkView, checkWake } from './checks.ts'
import { calmWeather, Network, type Weather } from './network.ts'
import { randomOfPeer, VirtualTime } from './virtual-time.ts'

export type Peer = {
  readonly index: number
  readonly id: string
  readonly host: string
  readonly random: Random
  machine: Membership
  coordinates: Coordinates | undefined
  running: boolean
  frozenUntil: number
  /** The peer sent these frames while its network was blocked. The first one also stops its timers. */
  readonly held: (() => void)[]
  isBlocked: boolean
  readonly inbox: { frame: Frame; from: Peer }[]
  /** Peers that this one has contacted on its own since it started. All others are strangers. */
  readonly contacted: Set<Peer>
  /** The peer pinged these strangers within a reply. A peer that answers is no longer a stranger. */
  readonly pinged: Set<Peer>
  wakeSetAt: number
  /** Highest incarnation that the peer has announced. */
  incarnationMax: number
  sentFrames: number
  sentBytes: number
}

export type SimulatedEvent = { readonly at: number; readonly peer: Peer; readonly event: MembershipEvent }

/** Encoded bytes, or the message itself, which saves the time of the codec in large runs. */
type Frame = Uint8Array | Message

type Sent = { readonly length: number; readonly to: Peer; readonly kind: Message['kind'] }

export type SwarmOptions = {
  seed: number
  size: number
  tuning: MembershipTuning
  /** Adds coordinates as in an edge. */
  coordinates?: CoordinatesTuning
  weather?: Weather
  /** Skips the codec and the checks of bytes and member tables. Sizes are still counted. */
  isLight?: boolean
}

const port = 7000
/** Frames that a frozen process can queue: a socket buffer of 212,992 bytes with 1400 each. */
const inboxMax = 152
const noSignature = new Uint8Array(64)
const sign: Sign = () => noSignature
const verify = (): boolean => true

export class Swarm extends VirtualTime {
  readonly peers: Peer[]
  readonly network: Network
  /** Called for every event of a state machine. */
  onEvent: (event: SimulatedEvent) => void = () => {}
  readonly #tuning: MembershipTuning
  readonly #coordinates: CoordinatesTuning | undefined
  readonly #isLight: boolean
  readonly #transcript = createHash('sha256')
  readonly #byHost: Map<string, Peer>
  readonly #byId: Map<string, Peer>

  constructor(options: SwarmOptions) {
    super()
    const { seed, size, tuning } = options
    this.#tuning = tuning
    this.#coordinates = options.coordinates
    this.#isLight = options.isLight ?? false
    this.network = new Network(randomOfPeer(seed, -2), options.weather ?? calmWeather)
    this.peers = Array.from({ length: size }, (_, index) =>
      this.#createPeer(index, randomOfPeer(seed, index)),
    )
    this.#byHost = new Map(this.peers.map(peer => [peer.host, peer]))
    this.#byId = new Map(this.peers.map(peer => [peer.id, peer]))
  }

  /** Starts or restarts a peer, which joins through the peers with these indexes. */
  start(index: number, bootstraps: readonly number[] = [0]): void {
    const peer = this.peers[index]!
    Object.assign(peer, this.#createMachines(peer.id, peer.host, peer.random))
    peer.running = true
    peer.frozenUntil = 0
    peer.wakeSetAt = Number.POSITIVE_INFINITY
    peer.inbox.length = 0
    peer.held.length = 0
    peer.isBlocked = false
    peer.contacted.clear()
    peer.pinged.clear()
    this.#approach(
      peer,
      peer.machine.join(
        bootstraps.map(i => ({ host: this.peers[i]!.host, port })),
        this.now,
      ),
    )
  }

  /** Starts all peers with a complete member table. */
  assembleAtOnce(): void {
    for (const { index } of this.peers) this.start(index, [])
    const members: Member[] = this.peers.map(peer => peer.machine.self())
    for (const peer of this.peers) {
      peer.machine.addMembers(members, this.now)
      this.#setWake(peer)
    }
  }

  crash(index: number): void {
    this.peers[index]!.running = false
  }

  /** Handles neither timers nor frames for this time. Frames wait, up to the size of a socket buffer. */
  freeze(index: number, durationMs: number): void {
    const peer = this.peers[index]!
    peer.frozenUntil = this.now + durationMs
    this.at(peer.frozenUntil, () => this.#thaw(peer))
  }

  /**
   * Neither sends nor receives for this time. Timers continue until the peer wants to send, where it blocks.
   * The authors of Lifeguard slow processes down in the same way.
   */
  block(index: number, durationMs: number): void {
    const peer = this.peers[index]!
    peer.isBlocked = true
    this.freeze(index, durationMs)
    if (peer.wakeSetAt !== Number.POSITIVE_INFINITY) return
    this.#setWake(peer)
  }

  leave(index: number): void {
    const peer = this.peers[index]!
    this.#do(peer, peer.machine.leave())
    peer.running = false
  }

  /** Delivers a frame to a peer immediately, as if it came from `host`. */
  inject(to: number, message: Omit<Message, 'to'>, host: string): void {
    const whole = { ...message, to: { host: this.peers[to]!.host, port } } as Message
    this.#arrive(this.peers[to]!, encodeFrame(whole, sign), this.#byHost.get(host)!)
  }

  /** Returns the virtual ms until `isDone` held after an event, or `Infinity` after `limitMs`. */
  runUntil(isDone: () => boolean, limitMs: number): number {
    const startAt = this.now
    while (!isDone()) if (!this.runNext(startAt + limitMs)) return Number.POSITIVE_INFINITY
    return this.now - startAt
  }

  indexOf(id: string): number {
    return this.#byId.get(id)?.index ?? -1
  }

  running(): Peer[] {
    return this.peers.filter(peer => peer.running)
  }

  /** Returns whether every running peer knows exactly the other running peers and suspects none. */
  agrees(): boolean {
    const running = this.running()
    return running.every(peer => {
      const live = peer.machine.live()
      return (
        live.length === running.length - 1 &&
        live.every(member => member.status === 'alive' && this.#byId.get(member.id)!.running)
      )
    })
  }

  /** Starts all peers, which then find each other. Returns the time that this took. */
  assemble(limitMs = 120_000): number {
    for (const peer of this.peers) this.start(peer.index)
    return this.runUntil(() => this.agrees(), limitMs)
  }

  hash(): string {
    return this.#transcript.copy().digest('hex')
  }

  #createMachines(id: string, host: string, random: Random): Pick<Peer, 'machine' | 'coordinates'> {
    const self = { id, host, port, incarnation: Math.floor(this.now / 1000) }
    const options = { tuning: this.#tuning, self, random, sign, verify }
    if (this.#coordinates === undefined)
      return { machine: new Membership(options, this.now), coordinates: undefined }
    const coordinates = new Coordinates({ tuning: this.#coordinates, random, self: id })
    const linked = {
      coordinate: () => coordinates.own(),
      predictRttMs: (peer: string) => coordinates.predictMs(peer, this.now),
    }
    return { machine: new Membership({ ...options, ...linked }, this.now), coordinates }
  }

  #createPeer(index: number, random: Random): Peer {
    const id = peerIdOf(createHash('sha256').update(`peer ${index}`).digest())
    const host = `10.0.${index >> 8}.${index & 255}`
    return {
      index,
      id,
      host,
      random,
      running: false,
      frozenUntil: 0,
      inbox: [],
      held: [],
      isBlocked: false,
      contacted: new Set(),
      pinged: new Set(),
      ...this.#createMachines(id, host, random),
      wakeSetAt: Number.POSITIVE_INFINITY,
      incarnationMax: 0,
      sentFrames: 0,
      sentBytes: 0,
    }
  }

  #arrive(peer: Peer, frame: Frame, from: Peer): void {
    if (!peer.running) return
    if (peer.frozenUntil > this.now) {
      if (peer.inbox.length < inboxMax) peer.inbox.push({ frame, from })
      return
    }
    const message = frame instanceof Uint8Array ? decodeFrame(frame, verify) : frame
    if (message.kind === 'ack' && peer.pinged.has(from)) peer.contacted.add(from)
    const effects = peer.machine.receive(message, { host: from.host, port }, this.now)
    const sends = this.#do(peer, effects)
    if (!(frame instanceof Uint8Array)) return
    checkReplies(
      frame.length,
      sends.filter(({ to }) => to === from),
      peer.contacted.has(from),
    )
    for (const { to, kind } of sends) {
      if (to !== from) peer.contacted.add(to)
      else if (kind === 'ping') peer.pinged.add(to)
    }
  }

  #thaw(peer: Peer): void {
    if (!peer.running || peer.frozenUntil > this.now) return
    peer.isBlocked = false
    for (const send of peer.held.splice(0)) send()
    this.#wake(peer)
    for (const { frame, from } of peer.inbox.splice(0)) this.#arrive(peer, frame, from)
    this.#setWake(peer)
  }

  #wake(peer: Peer): void {
    if (!this.#isAwake(peer) || peer.machine.wakeAt() > this.now) return
    const effects = peer.machine.wake(this.now)
    checkWake(peer.machine, this.now)
    this.#approach(peer, effects)
  }

  /** A peer is awake while its timers run. */
  #isAwake(peer: Peer): boolean {
    if (!peer.running) return false
    return peer.isBlocked ? peer.held.length === 0 : peer.frozenUntil <= this.now
  }

  #approach(peer: Peer, effects: readonly MembershipEffect[]): void {
    for (const { to } of this.#do(peer, effects)) peer.contacted.add(to)
  }

  #do(peer: Peer, effects: readonly MembershipEffect[]): Sent[] {
    peer.incarnationMax = Math.max(peer.incarnationMax, peer.machine.self().incarnation)
    const sends: Sent[] = []
    let isChanged = false
    const queue = [...effects]
    for (const effect of queue)
      if (effect.do === 'emit') {
        isChanged = this.#emit(peer, effect.event) || isChanged
        if (peer.coordinates)
          queue.push(...updateCoordinates(peer.coordinates, peer.machine, effect.event, this.now))
      } else sends.push(this.#send(peer, this.#byHost.get(effect.to.host)!, effect.message))
    if (isChanged && !this.#isLight) checkView(peer, this.#byId, this.#tuning.membersMax)
    this.#setWake(peer)
    return sends
  }

  /** Returns whether the event changes the member table. */
  #emit(peer: Peer, event: MembershipEvent): boolean {
    this.onEvent({ at: this.now, peer, event })
    if (event.kind === 'sampled' || event.kind === 'placed' || event.kind === 'indirect') return false
    this.#transcript.update(`${this.now} ${peer.index} ${event.kind}\n`)
    return true
  }

  #send(peer: Peer, to: Peer, message: Message): Sent {
    const frame = this.#isLight ? message : encodeFrame(message, sign)
    const length = frame instanceof Uint8Array ? frame.length : frameBytes(frame)
    if (frame instanceof Uint8Array)
      this.#transcript.update(`${this.now} ${peer.index} ${to.index} `).update(frame)
    peer.sentFrames++
    peer.sentBytes += length
    const post = (): void => {
      for (const delayMs of this.network.delays(peer.index, to.index))
        this.at(this.now + delayMs, () => this.#arrive(to, frame, peer))
    }
    if (peer.isBlocked) peer.held.push(post)
    else post()
    return { length, to, kind: message.kind }
  }

  #setWake(peer: Peer): void {
    if (!this.#isAwake(peer)) return
    this.setWakeTimer(peer, peer.machine.wakeAt(), () => {
      this.#wake(peer)
      this.#setWake(peer)
    })
  }
}
