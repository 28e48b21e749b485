// The encrypted, authenticated channel between edges: streams on their libp2p connections (Noise, Yamux), or for bulk
// transfers on TLS connections beside them.
//
// Both prove the key of each side. An edge counts as one only if it also has a connection at its registered address:
// a registry entry and gossip are signed by the edge, and a TCP connection is not. Every stream begins with a message
// that names a service and a subject, and the other side accepts or refuses it (channel-messages.ts).
// While the route to an edge is broken, its connection passes through a third edge (peer-routes.ts).
//
// See docs/design/membership.md.

import { once } from 'node:events'
import type { Libp2p } from 'libp2p'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { assert, Fault, isFault } from '../../base/fault.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import type { PeerId } from '../peer-id.ts'
import { BulkStreams } from './bulk-streams.ts'
import { type ChannelMessage, faultIn, readMessage, writeMessage } from './channel-messages.ts'
import { type ChannelStream, overdueMs } from './channel-stream.ts'
import { relayOf } from './circuits.ts'
import type { OverlayPort } from './overlay-port.ts'
import { hostOf, PeerRoutes, type RouteOptions } from './peer-routes.ts'
import { SpillingStream } from './spilling-stream.ts'
import { Spills } from './spills.ts'
import { channelProtocol, proposal, replyBytesMax, replyIn } from './stream-opening.ts'
import { fetchWarmup, sendWarmup, warmupService } from './warm-connections.ts'

/** The other side of a stream. */
export interface Caller {
  readonly peer: PeerId
  /** The connection came from this IP address. For a relayed one, the registered address. */
  readonly address: string
  readonly isRelayed?: boolean
}

export interface ChannelService {
  /** Anybody may use the service. By default, only registered edges may. */
  readonly isPublic?: boolean
  /** Returns the function that takes over the stream, or throws a Fault to refuse it. */
  accept(from: Caller, subject: string): (stream: ChannelStream) => void
}

interface StreamOptions {
  readonly timeoutMs?: number | undefined
  /**
   * Prefers a TLS connection from the start, or with 'only' demands it. Only for protocols that mark the end of their
   * data: a break may look like an end.
   */
  readonly isBulk?: boolean | 'only' | undefined
  /**
   * Returns the stream before the service has accepted it, which saves a round trip, except on a TLS connection.
   * A refusal destroys the stream with a Fault: the service has read nothing. After any other error, such as the
   * timeout, it may have read what was written. The end of the caller's data is sent only after the acceptance.
   * The first such stream also has its connection warmed up.
   */
  readonly isEager?: boolean | undefined
  /** Refuses a connection through a relay, and never spills into a bulk stream. */
  readonly isDirect?: boolean
}

/** The edge does not offer the service, or is starting. */
export class UnknownServiceFault extends Fault {}

type Connection = Awaited<ReturnType<Libp2p['dial']>>

/** Yamux allows 1,000 streams in each direction. Further streams get another connection. */
const streamsMax = 900
/** Streams shared, by network, among all peers that are not edges. Each can buffer several megabytes. */
const publicStreamsMax = 128
/** Streams shared by all registered edges, so that none can make this edge buffer without limit. */
const edgeStreamsMax = 4096
const openingBytesMax = 1024
/** Idle timeout of a stream, unless its service sets another. */
const idleMs = 600_000

export class PeerChannel {
  readonly #options: RouteOptions
  readonly #services = new Map<string, ChannelService>()
  readonly #preparations = new Map<string, () => Promise<unknown>>()
  readonly #broken = new WeakSet<Connection>()
  readonly #warmed = new WeakSet<Connection>()
  readonly #publicStreams = new FairShare(publicStreamsMax)
  readonly #edgeStreams = new FairShare(edgeStreamsMax)
  readonly #spills = new Spills(this)
  #routes: PeerRoutes | undefined
  #bulk: BulkStreams | undefined

  constructor(options: RouteOptions) {
    this.#options = options
    this.listen(warmupService, { accept: () => sendWarmup })
  }

  /** Call this before the node starts. */
  async attach(node: Libp2p, port: OverlayPort): Promise<void> {
    this.#routes = new PeerRoutes(node, { channel: this, port }, this.#options)
    await node.handle(
      channelProtocol,
      (stream, from) =>
        void this.#accept(new SpillingStream(stream), {
          peer: `${from.remotePeer}`,
          address: hostOf(from),
          isRelayed: relayOf(from) !== undefined,
        }),
      { maxInboundStreams: 2 * streamsMax, maxOutboundStreams: 2 * streamsMax },
    )
    this.#bulk = new BulkStreams(port)
    port.onTls = (socket, peer) => void this.#accept(socket, { peer, address: socket.remoteAddress ?? '' })
  }

  get routes(): Pick<PeerRoutes, 'broken' | 'doubt'> {
    return this.#routes!
  }

  /** A second service with the same name fails an assertion. */
  listen(name: string, service: ChannelService): void {
    assert(!this.#services.has(name), `two services listen as "${name}" on the channel`)
    this.#services.set(name, service)
  }

  /** Streams of edges to the service wait for `open`, which may make it listen. */
  prepare(name: string, open: () => Promise<unknown>): void {
    this.#preparations.set(name, open)
  }

  /** Opens a stream to a service of an edge. Faults: net/unreachable, and those with which the service refuses. */
  connect(peer: PeerId, service: string, subject = '', options: StreamOptions = {}): Promise<ChannelStream> {
    const signal = AbortSignal.timeout(options.timeoutMs ?? this.#routes!.openingMs(peer))
    return this.#open(peer, utf8(`${service} ${subject}`), options, signal)
  }

  async #open(
    peer: PeerId,
    opening: Uint8Array,
    options: StreamOptions,
    signal: AbortSignal,
  ): Promise<ChannelStream> {
    const connection = await this.#connectionTo(peer, signal)
    const host = hostOf(connection)
    const isDirect = relayOf(connection) === undefined
    if (options.isDirect && !isDirect) throw new Fault('net/unreachable', `the route to ${host} is broken`)
    const doubt = (): void => this.routes.doubt(peer)
    let stream: ChannelStream | undefined
    const abort = (): void => void stream?.destroy(signal.reason)
    const stopTimer = (): void => signal.removeEventListener('abort', abort)
    signal.addEventListener('abort', abort)
    try {
      const address = this.#options.addressOf(peer)
      if (options.isBulk && isDirect && address !== undefined)
        stream = await this.#bulk?.open(connection, address)
      signal.throwIfAborted()
      if (stream !== undefined) {
        writeMessage(stream, 0, opening)
        const reply = await readMessage(stream, replyBytesMax)
        if (reply.isError) throw refusalIn(reply, host)
        stopTimer()
        return stream.on('overdue', doubt)
      }
      if (options.isBulk === 'only') throw new Error('no TLS connection was made')
      const muxed = await connection.newStream(channelProtocol, { signal })
      const shared = new SpillingStream(muxed, received => this.#skipReply(received, connection))
      stream = shared.on('overdue', doubt)
      const maySpill = isDirect && !options.isDirect && !options.isBulk
      signal.throwIfAborted()
      stream.once('accepted', stopTimer).once('close', stopTimer).cork()
      stream.write(proposal)
      writeMessage(stream, maySpill ? this.#spills.add(shared, peer) : 0, opening)
      stream.uncork()
      if (!options.isEager) await once(stream, 'accepted')
      else if (isDirect) this.#warmUp(peer, connection)
      return stream
    } catch (cause) {
      stopTimer()
      stream?.destroy()
      if (isFault(cause)) throw cause
      if ((cause as Error).name !== 'ConnectionClosedError' || signal.aborted) throw unreachable(host, cause)
      // The connection has just broken, and libp2p still lists it.
      this.#broken.add(connection)
      return this.#open(peer, opening, options, signal)
    }
  }

  #warmUp(peer: PeerId, connection: Connection): void {
    if (this.#warmed.has(connection)) return
    this.#warmed.add(connection)
    fetchWarmup(async () => this.connect(peer, warmupService, '', { isDirect: true }))
  }

  #skipReply(received: Buffer, connection: Connection): Buffer | undefined {
    const found = replyIn(received)
    if (found?.[0].isError) throw refusalIn(found[0], hostOf(connection))
    return found?.[1]
  }

  /** Resolves if `peer` is a registered edge whose key answers at its registered address. Fault net/unreachable. */
  async verify(peer: PeerId): Promise<void> {
    await this.#connectionTo(peer, AbortSignal.timeout(this.#routes!.openingMs(peer)))
  }

  async #connectionTo(peer: PeerId, signal: AbortSignal): Promise<Connection> {
    const routes = this.#routes!
    const address = this.#options.addressOf(peer)
    if (address === undefined)
      throw new Fault('net/unreachable', `${peer.slice(-8)} is not a registered edge`)
    const hasRoom = (one: Connection): boolean => !this.#broken.has(one) && one.streams.length < streamsMax
    const open = routes.connectionsTo(peer).find(hasRoom)
    if (open !== undefined) return open
    const overdue = setTimeout(() => routes.doubt(peer), overdueMs)
    try {
      return await routes.dial(peer, address, signal)
    } catch (cause) {
      routes.doubt(peer)
      throw unreachable(address.host, cause)
    } finally {
      clearTimeout(overdue)
    }
  }

  async #accept(stream: ChannelStream, from: Caller): Promise<void> {
    stream.setTimeout(this.#routes!.openingMs(from.peer), () => stream.destroy())
    const isAllowed = this.#admit(stream, from)
    const opening = isAllowed && (await readMessage(stream, openingBytesMax).catch(() => undefined))
    if (!opening) return void stream.destroy()
    if (opening.id !== 0 && stream instanceof SpillingStream && this.#options.addressOf(from.peer))
      this.#spills.add(stream, from.peer, opening.id)
    try {
      const [name = '', ...subject] = (fromUtf8(opening.payload) ?? '').split(' ')
      if (this.#preparations.has(name)) await this.verify(from.peer).then(this.#preparations.get(name))
      const service = this.#services.get(name)
      if (service === undefined)
        throw new Fault('net/unreachable', `this edge has no service "${name}"`, {
          details: { isUnknownService: true },
        })
      if (!service.isPublic) await this.verify(from.peer)
      const take = service.accept(from, subject.join(' '))
      writeMessage(stream, 0, new Uint8Array())
      take(stream.setTimeout(idleMs))
    } catch (error) {
      if (isFault(error)) writeMessage(stream, 0, error)
      else this.#options.onBug(error)
      stream.end().resume()
    }
  }

  #admit(stream: ChannelStream, { peer, address }: Caller): boolean {
    const isEdge = this.#options.addressOf(peer) !== undefined
    const [share, user] = isEdge ? [this.#edgeStreams, peer] : [this.#publicStreams, networkOf(address, 24)]
    if (!share.acquire(user)) return false
    stream.once('close', () => share.release(user))
    return true
  }
}

function refusalIn(reply: ChannelMessage, host: string): Fault {
  const fault = faultIn(reply, host)
  return fault.details?.['isUnknownService'] ? new UnknownServiceFault(fault.code, fault.message) : fault
}

function unreachable(host: string, cause: unknown): Fault {
  const { name, message } = cause as Error
  const what = name === 'TimeoutError' ? `${host} did not answer in time` : `${host}: ${message}`
  return new Fault('net/unreachable', what, { cause })
}
