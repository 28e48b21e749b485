// The TCP port of the overlay, which libp2p shares with the TLS connections of bulk transfers
// (docs/design/membership.md).
//
// The first byte tells them apart. @libp2p/tcp cannot share its listener, so this file has a transport in its place.

import type { KeyObject } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { connect as connectTls, TLSSocket } from 'node:tls'
import {
  type ComponentLogger,
  type Connection,
  type ListenerEvents,
  type Transport,
  TypedEventEmitter,
  transportSymbol,
  type Upgrader,
} from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { listenTcp } from '../../base/io/listen.ts'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import { pinnedOptions, remotePeerOf } from '../../base/io/pinned/key-certificate.ts'
import { descriptorOf } from '../../base/io/socket-handle.ts'
import { networkOf } from '../../base/ip-address.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { ChannelStream } from './channel-stream.ts'
import { SocketConnection } from './socket-connection.ts'
import { keepCongestionWindow } from './warm-connections.ts'

export interface PortOptions {
  readonly key: KeyObject
  /** Limits of inbound connections, in all and from one /24. TLS counts until its handshake is done. */
  readonly connectionsMax: number
  readonly connectionsPerNetworkMax: number
}

/** RFC 8446 §5.1. libp2p begins with 19, the length of its first line. */
const handshakeRecord = 22
const handshakeMs = 10_000
/** Firewalls forget a connection that is silent for some minutes. */
const keepAliveMs = 60_000
/** Fits the 1280 bytes that every tunnel carries. A route that drops larger packets silently would still pass pings. */
const segmentBytesMax = 1240

const multiaddrOf = (host: string, port: number): Multiaddr => multiaddr(`/ip4/${host}/tcp/${port}`)
const onlyTcp = (all: Multiaddr[]): Multiaddr[] => all.filter(one => /^\/ip4\/[^/]+\/tcp\//.test(`${one}`))

export class OverlayPort {
  /** Takes over an inbound TLS connection, and has to limit their number. */
  onTls: (socket: TLSSocket, peer: PeerId) => void = socket => void socket.destroy()
  #libp2p: { readonly logger: ComponentLogger; readonly upgrader: Upgrader } | undefined
  readonly #options: PortOptions
  readonly #server = createServer(socket => this.#accept(socket))
  readonly #sockets = new Set<Socket>()
  /** The sockets that count against the limits, each with its network. */
  readonly #counted = new Map<Socket, string>()

  constructor(options: PortOptions) {
    this.#options = options
  }

  /** Returns the number of the port. Faults: net/port-taken, config/invalid. */
  async listen({ host, port }: Address): Promise<number> {
    const bound = await listenTcp(this.#server, 'TCP', { address: host, port })
    nativeTcp()?.limitSegments(descriptorOf(this.#server)!, segmentBytesMax)
    // A failed accept(2) concerns only one connection.
    this.#server.on('error', () => {})
    return bound
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Rejects unless `peer` answers. */
  async dialTls(peer: PeerId, { host, port }: Address, signal: AbortSignal): Promise<TLSSocket> {
    const socket = this.#track(connectTls({ host, port, ...pinnedOptions(this.#options.key) }))
    try {
      await once(socket, 'secureConnect', { signal })
      keepCongestionWindow(socket)
      if (remotePeerOf(socket) === peer) return socket
      throw new Error('the server has another key')
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  /** Runs the handshake of libp2p. If `remoteAddr` ends with a peer, its key must answer. */
  async upgradeOutbound(
    socket: ChannelStream,
    remoteAddr: Multiaddr,
    signal: AbortSignal,
  ): Promise<Connection> {
    try {
      return await this.#libp2p!.upgrader.upgradeOutbound(this.#wrap(socket, remoteAddr, 'outbound'), {
        signal,
      })
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  /** Like `upgradeOutbound`, for the other side. A failure only closes the socket. */
  async upgradeInbound(socket: ChannelStream, remoteAddr: Multiaddr): Promise<void> {
    await this.#libp2p!.upgrader.upgradeInbound(this.#wrap(socket, remoteAddr, 'inbound'), {
      signal: AbortSignal.timeout(handshakeMs),
    }).catch(() => socket.destroy())
  }

  /** Announces no address, because membership knows them all. */
  readonly transport = ({ logger }: { logger: ComponentLogger }): Transport => ({
    [transportSymbol]: true,
    [Symbol.toStringTag]: 'overlay port',
    listenFilter: onlyTcp,
    dialFilter: onlyTcp,
    dial: async (remoteAddr, { signal }) => {
      const [host, port] = remoteAddr.getComponents().map(({ value }) => value)
      const socket = this.#track(connect(Number(port), host!))
      await once(socket, 'connect', { signal }).catch(error => {
        socket.destroy()
        throw error
      })
      return this.upgradeOutbound(socket, remoteAddr, signal)
    },
    createListener: ({ upgrader }) => {
      this.#libp2p = { logger, upgrader }
      const listener = {
        async listen() {},
        getAddrs: () => [],
        updateAnnounceAddrs() {},
        close: async () => this.close(),
      }
      return Object.assign(new TypedEventEmitter<ListenerEvents>(), listener)
    },
  })

  #wrap(socket: ChannelStream, remoteAddr: Multiaddr, direction: Connection['direction']): SocketConnection {
    const log = this.#libp2p!.logger.forComponent('inxt:tcp')
    return new SocketConnection(socket, { remoteAddr, direction, log })
  }

  #track<One extends Socket>(socket: One): One {
    this.#sockets.add(socket)
    socket.setNoDelay().setKeepAlive(true, keepAliveMs)
    // Readers and writers get errors from their own calls.
    socket.on('error', () => {})
    socket.once('close', () => {
      this.#sockets.delete(socket)
      this.#counted.delete(socket)
    })
    return socket
  }

  #admit(socket: Socket): boolean {
    const { connectionsMax, connectionsPerNetworkMax } = this.#options
    if (socket.remoteAddress === undefined || this.#counted.size >= connectionsMax) return false
    const network = networkOf(socket.remoteAddress, 24)
    if ([...this.#counted.values()].filter(one => one === network).length >= connectionsPerNetworkMax)
      return false
    this.#counted.set(socket, network)
    return true
  }

  #accept(socket: Socket): void {
    if (!this.#admit(this.#track(socket))) return void socket.destroy()
    const deadline = setTimeout(() => socket.destroy(), handshakeMs)
    socket.once('close', () => clearTimeout(deadline))
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first)
      if (first[0] !== handshakeRecord) {
        clearTimeout(deadline)
        return void this.upgradeInbound(socket, multiaddrOf(socket.remoteAddress!, socket.remotePort!))
      }
      keepCongestionWindow(socket)
      const secure = new TLSSocket(socket, { isServer: true, ...pinnedOptions(this.#options.key) })
      secure.on('error', () => secure.destroy()).once('close', () => socket.destroy())
      secure.once('secure', () => {
        clearTimeout(deadline)
        this.#counted.delete(socket)
        const peer = remotePeerOf(secure)
        if (peer === undefined) secure.destroy()
        else this.onTls(secure, peer)
      })
    })
  }
}
