// Finds a broken route to another edge, replaces it by a circuit through a third edge, and returns to it later.
//
// A late answer only starts a check. The route is broken if the edge answers through a relay, but neither on its
// connections nor to a series of new TCP handshakes. The kernel answers those also for a slow or frozen process, and
// packet loss rarely takes them all. It is lossy if many of them are lost, while a circuit loses little. See
// docs/design/membership.md.

import type { Connection } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { Libp2p } from 'libp2p'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { within } from '../../base/concurrency/within.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { shuffle } from '../../base/random.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import { type CircuitOptions, Circuits, relayOf } from './circuits.ts'
import { knock, ping, pingOften, type Series } from './route-probes.ts'
import { channelProtocol } from './stream-opening.ts'

export interface RouteOptions {
  /** Returns the registered address of an edge, or undefined for any other peer. */
  readonly addressOf: (peer: PeerId) => Address | undefined
  /** Returns the other edges that gossip finds alive at their registered addresses. */
  readonly livePeers: () => readonly PeerId[]
  readonly rttMs?: (peer: PeerId) => number | undefined
  /** Whether the team has admitted every edge. Otherwise, relays are limited and not believed. */
  readonly isPrivate: boolean
  /** Called when the route to an edge has broken, and when it is no longer relayed. */
  readonly onRoute?: (peer: PeerId, isRelayed: boolean) => void
  readonly onBug: (error: unknown) => void
}

/** A new connection and the proof of both addresses take about ten round trips, and a lost packet takes more. */
const opening = { roundTrips: 20, msMin: 4000, msMax: 16_000 }
/** Handshakes without a loss that end a check. A broken route returns only after a whole series. */
const cleanKnocks = 6
/** Silence after which relays are tried. A circuit gets longer, because it may queue behind others. */
const silenceMs = { direct: 1500, relayed: 5000 }
/** Further silence after which connections close without a circuit. After an outage, TCP retransmits too late. */
const outageMs = 9000
const relaysTriedMax = 3
const pauseMs = 1000
const reviewMs = 2000
/** After the direct route has returned, a circuit stays for this long: while it is unused, and while it has streams. */
const drainMs = { unused: 10_000, used: 600_000 }
/** On an open network, how long an edge that has answered at its address counts as its holder. */
const proofMs = 24 * 60 * 60 * 1000
const openBytesPerSMax = 2 * 1024 * 1024

export const hostOf = ({ remoteAddr }: Connection): string => remoteAddr.getComponents()[0]?.value ?? ''
const isDirect = (connection: Connection): boolean => relayOf(connection) === undefined
const first = <T>(attempts: Promise<T>[]) => Promise.any(attempts).catch(() => undefined)

export class PeerRoutes {
  readonly #node: Libp2p
  readonly #options: RouteOptions
  readonly #circuits: Circuits
  readonly #dials = createSingleFlight<Connection>()
  readonly #returns = createSingleFlight<void>()
  readonly #checking = new Set<PeerId>()
  readonly #proofs = new Map<PeerId, { readonly host: string; readonly at: number }>()
  /** The open circuits, each with the last time at which it was needed. */
  readonly #relayed = new Map<Connection, number>()
  readonly #broken = new Map<PeerId, PeerId>()

  constructor(node: Libp2p, parts: Pick<CircuitOptions, 'channel' | 'port'>, options: RouteOptions) {
    this.#node = node
    this.#options = options
    const bytesPerSMax = options.isPrivate ? Number.POSITIVE_INFINITY : openBytesPerSMax
    this.#circuits = new Circuits({
      ...parts,
      bytesPerSMax,
      trustedHostOf: peer => this.#trustedHostOf(peer),
    })
    node.addEventListener('connection:open', ({ detail }) => this.#onChange(detail))
    node.addEventListener('connection:close', ({ detail }) => this.#onChange(detail))
    const stop = startInterval(reviewMs, async () => this.#review(), options.onBug)
    node.addEventListener('stop', stop)
  }

  /** Returns the edges that this one reaches only through another, each with its relay. */
  broken(): ReadonlyMap<PeerId, PeerId> {
    return this.#broken
  }

  /** Returns the open connections that prove an edge: the direct ones, or without any its circuits. */
  connectionsTo(peer: PeerId): Connection[] {
    const all = this.#allTo(peer)
    return this.#relayed.size > 0 && all.some(isDirect) ? all.filter(isDirect) : all
  }

  /** Returns the time that a new connection and its first stream may take. */
  openingMs(peer: PeerId): number {
    const { roundTrips, msMin, msMax } = opening
    return Math.min(msMax, Math.max(msMin, Math.ceil(roundTrips * (this.#options.rttMs?.(peer) ?? 0))))
  }

  /** Opens a direct connection. Rejects with a plain error. */
  async dial(peer: PeerId, { host, port }: Address, signal?: AbortSignal): Promise<Connection> {
    const target = multiaddr(`/ip4/${host}/tcp/${port}/p2p/${peer}`)
    const dial = () =>
      this.#node.dial(target, { force: true, signal: AbortSignal.timeout(this.openingMs(peer)) })
    const connection = await this.#dials.join(`${target}`, dial, signal).catch((error: Error) => {
      // Another key may have the address now.
      if (error.name === 'EncryptionFailedError') this.#proofs.delete(peer)
      throw error
    })
    if (`${connection.remotePeer}` === peer && hostOf(connection) === host) return connection
    throw new Error('the edge answered at another address')
  }

  /** Checks the route to an edge whose answer is late. */
  doubt(peer: PeerId): void {
    const { addressOf, livePeers, onBug } = this.#options
    const address = addressOf(peer)
    if (address === undefined || this.#checking.has(peer) || this.#node.status !== 'started') return
    if (!livePeers().includes(peer)) return
    this.#checking.add(peer)
    const done = new AbortController()
    void this.#check(peer, address, done.signal)
      .catch(onBug)
      .finally(() => {
        done.abort()
        setTimeout(() => this.#checking.delete(peer), pauseMs).unref()
      })
  }

  async #check(peer: PeerId, address: Address, signal: AbortSignal): Promise<void> {
    const before = this.#allTo(peer)
    const [direct, circuits] = [before.filter(isDirect), before.filter(one => !isDirect(one))]
    const knocks = knock(address, signal)
    const heard = first<unknown>([knocks.first, ...direct.map(one => ping(one, signal))])
    const relayed = first(circuits.map(one => ping(one, signal)))
    if (await within(realClock, silenceMs.direct, heard)) return this.#checkLoss(peer, knocks, signal)
    const heardLater = within(realClock, outageMs, heard)
    const kept = await within(realClock, silenceMs.relayed, relayed)
    const circuit = kept ?? (await first(this.#dialCircuits(peer, signal)))
    if (circuit === undefined) await heardLater
    if (await within(realClock, 0, heard)) return this.#checkLoss(peer, knocks, signal)
    // Their requests fail, and callers repeat only those that are safe to repeat.
    for (const one of kept ? direct : before) one.abort(new Error('the route to the peer is broken'))
    this.#note(peer)
  }

  async #checkLoss(peer: PeerId, knocks: Series, signal: AbortSignal): Promise<void> {
    const isLossy = (await knocks.quality(cleanKnocks)) === 'lossy'
    if (!isLossy && !this.#broken.has(peer)) return
    const circuits = this.#allTo(peer).filter(one => !isDirect(one))
    const kept = await within(realClock, silenceMs.relayed, first(circuits.map(one => ping(one, signal))))
    if (kept === undefined) for (const one of circuits) one.abort(new Error('the relay does not answer'))
    if (!isLossy || (kept !== undefined && this.#broken.has(peer))) return
    const circuit = kept ?? (await first(this.#dialCircuits(peer, signal)))
    const quality = circuit && (await pingOften(circuit, signal).quality())
    if (quality !== 'clean' && quality !== 'fair') return
    for (const one of this.#allTo(peer).filter(isDirect))
      one.abort(new Error('the route to the peer is lossy'))
    this.#note(peer)
  }

  /** A connection may succeed on a lossy route too, and would then stall. */
  async #returnTo(peer: PeerId, address: Address): Promise<void> {
    const done = new AbortController()
    const quality = await knock(address, done.signal).quality()
    done.abort()
    if (quality === 'clean') await this.dial(peer, address).catch(() => {})
  }

  /** The fastest relay wins. Those that have a connection already are preferred. */
  #dialCircuits(peer: PeerId, signal: AbortSignal): Promise<Connection>[] {
    const others = this.#options.livePeers().filter(one => one !== peer && !this.#broken.has(one))
    const rank = (relay: PeerId): number => Number(this.#allTo(relay).length === 0)
    const relays = shuffle(realRandom, others).sort((a, b) => rank(a) - rank(b))
    const stop = AbortSignal.any([signal, AbortSignal.timeout(2 * this.openingMs(peer))])
    return relays.slice(0, relaysTriedMax).map(relay => this.#circuits.dial(peer, relay, stop))
  }

  #allTo(peer: PeerId): Connection[] {
    const host = this.#options.addressOf(peer)?.host
    const all = host === undefined ? [] : this.#node.getConnections(peerIdFromString(peer))
    return all.filter(one => one.status === 'open' && hostOf(one) === host)
  }

  /** Anybody can register any address, and could name an accomplice as its relay. */
  #trustedHostOf(peer: PeerId): string | undefined {
    const host = this.#options.addressOf(peer)?.host
    const proof = this.#proofs.get(peer)
    const wasProved = proof !== undefined && proof.host === host && realClock.now() < proof.at + proofMs
    return this.#options.isPrivate || wasProved || this.#allTo(peer).some(isDirect) ? host : undefined
  }

  #onChange(connection: Connection): void {
    const [peer, host, at] = [`${connection.remotePeer}`, hostOf(connection), realClock.now()]
    if (isDirect(connection)) {
      if (host === this.#options.addressOf(peer)?.host) this.#proofs.set(peer, { host, at })
    } else {
      if (connection.status === 'open') this.#relayed.set(connection, at)
      else this.#relayed.delete(connection)
      // The other side has found a break, or the relay has stopped.
      this.doubt(peer)
    }
    this.#note(peer)
  }

  #note(peer: PeerId): void {
    const [best] = this.connectionsTo(peer)
    const [relay, wasBroken] = [best && relayOf(best), this.#broken.has(peer)]
    if (relay === undefined) this.#broken.delete(peer)
    else this.#broken.set(peer, relay)
    if (wasBroken !== (relay !== undefined)) this.#options.onRoute?.(peer, !wasBroken)
  }

  #review(): void {
    const now = realClock.now()
    for (const [peer, { at }] of this.#proofs) if (now > at + proofMs) this.#proofs.delete(peer)
    for (const [circuit, neededAt] of this.#relayed) {
      const peer = `${circuit.remotePeer}`
      const streams = circuit.streams.filter(({ protocol }) => protocol === channelProtocol)
      const isDrained = now - neededAt > drainMs[streams.length > 0 ? 'used' : 'unused']
      if (this.#trustedHostOf(peer) !== hostOf(circuit)) circuit.abort(new Error('the address is not proved'))
      else if (this.#broken.has(peer)) {
        this.#relayed.set(circuit, now)
        const address = this.#options.addressOf(peer)!
        this.#returns.join(peer, () => this.#returnTo(peer, address)).catch(this.#options.onBug)
      } else if (isDrained) circuit.abort(new Error('the direct route has returned'))
      else for (const stream of streams) stream.dispatchEvent(new Event('superseded'))
    }
  }
}
