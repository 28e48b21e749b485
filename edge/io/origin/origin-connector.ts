// Opens connections to an origin: to permitted addresses only, and with the TLS settings of its owner.

import { once } from 'node:events'
import { connect as connectPlain, isIP, type OnReadOpts, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls'
import { type Guard, literalOf, NotPublic } from '../../../base/io/public-address.ts'
import type { OriginFailure } from '../../proxy/origin-messages.ts'
import type { ConnectionSettings } from '../../proxy/origin-server.ts'
import { raceConnections } from './connection-race.ts'
import { OriginAddresses } from './origin-addresses.ts'

export interface ConnectorOptions extends ConnectionSettings {
  readonly connectMs: number
  /** Restricts the addresses of the origin. If absent, any address that the machine resolves is allowed. */
  readonly guard?: Guard
  /** A Unix socket where the origin listens, whatever its URL says. */
  readonly socketPath?: string
  /** Opens each connection, whatever host the URL has. With https, TLS runs inside it. */
  readonly connect?: () => Promise<Duplex>
}

/** TLS sessions belong to one client certificate and one server name. */
interface Credentials {
  readonly pem: string | undefined
  readonly context: SecureContext
  last?: { readonly name: string; readonly session: Buffer }
}

export interface Opened {
  readonly socket: Duplex
  /** Whether the name of the origin still has the address of this connection. */
  readonly isCurrent: () => boolean
}

const always = (): boolean => true

/** Idle time before TCP keep-alive probes. */
export const probeAfterMs = 60_000

/** All sockets read into this buffer. A stream would allocate 64 KiB for each read. */
let shared: Buffer | undefined

export class Connector {
  readonly url: URL
  readonly addresses: OriginAddresses
  /** Whether the URL alone says which server is reached. */
  readonly isDirect: boolean
  readonly isSecure: boolean
  readonly #options: ConnectorOptions
  readonly #hostname: string
  #credentials: Credentials | undefined

  constructor(url: string, options: ConnectorOptions) {
    this.url = new URL(url)
    this.#options = options
    this.isDirect = options.connect === undefined && options.socketPath === undefined
    this.isSecure = this.url.protocol === 'https:'
    this.#hostname = literalOf(this.url.hostname) ?? this.url.hostname
    this.addresses = new OriginAddresses(this.#hostname, options.guard)
  }

  /** The name that TLS sends for a request with this Host field, or ''. It is never an address (RFC 6066 §3). */
  serverName(host: string): string {
    if (!this.isSecure) return ''
    const name = this.#options.tlsName ?? host.replace(/:\d*$/, '')
    if (name !== '' && literalOf(name) === undefined) return name
    return isIP(this.#hostname) === 0 ? this.#hostname : ''
  }

  /** If `received` is given, it gets all bytes and the socket is not readable. `signal` aborts an attempt. */
  async open(
    protocol: 'http/1.1' | 'h2',
    name: string,
    received?: (bytes: Buffer) => void,
    signal?: AbortSignal,
    onConnected?: () => void,
  ): Promise<Opened> {
    const { connectMs, socketPath, connect } = this.#options
    if (connect !== undefined) {
      const plain = await connect()
      onConnected?.()
      const stream = this.isSecure ? await this.#secure(plain, protocol, name) : plain
      return { socket: received === undefined ? stream : stream.on('data', received), isCurrent: always }
    }
    const addresses = socketPath === undefined ? await this.addresses.toTry() : [this.#hostname]
    if (signal?.aborted) throw new Error('the connection is no longer needed')
    const to = {
      port: Number(this.url.port) || (this.isSecure ? 443 : 80),
      ...(socketPath !== undefined && { path: socketPath }),
      ...(received && { onread: readInto(received) }),
    }
    const credentials = this.isSecure ? this.#currentCredentials() : undefined
    const dial = (host: string): Socket =>
      credentials ? connectWith(credentials, { ...to, host }, protocol, name) : connectPlain({ ...to, host })
    const attempts = new AbortController()
    const giveUp = (): void => attempts.abort(new ConnectTimeout('the connection timed out'))
    const timer = setTimeout(giveUp, connectMs)
    signal?.addEventListener('abort', giveUp)
    try {
      const { socket, address } = await raceConnections(addresses, dial, attempts.signal)
      if (address !== addresses[0]) this.addresses.prefer(address)
      socket.setNoDelay(true).setKeepAlive(true, probeAfterMs)
      onConnected?.()
      if (this.isSecure) await this.#handshake(socket, name, attempts.signal)
      return { socket, isCurrent: socketPath === undefined ? () => this.addresses.has(address) : always }
    } finally {
      clearTimeout(timer)
    }
  }

  async #secure(stream: Duplex, protocol: 'http/1.1' | 'h2', name: string): Promise<Socket> {
    try {
      const to = { host: this.#hostname, socket: stream }
      const socket = connectWith(this.#currentCredentials(), to, protocol, name)
      await this.#handshake(socket, name, AbortSignal.timeout(this.#options.connectMs))
      return socket
    } catch (error) {
      stream.destroy()
      throw error
    }
  }

  async #handshake(socket: Socket, name: string, signal: AbortSignal): Promise<void> {
    const isOfHost = this.#options.tlsName === undefined && name !== '' && name !== this.#hostname
    await once(socket, 'secureConnect', { signal }).catch((error: Error) => {
      socket.destroy()
      throw signal.aborted
        ? new ConnectTimeout('the connection timed out')
        : Object.assign(error, { isOfHost })
    })
  }

  #currentCredentials(): Credentials {
    const { ca, clientCertificate } = this.#options
    const pem = clientCertificate?.()
    if (this.#credentials !== undefined && this.#credentials.pem === pem) return this.#credentials
    try {
      return (this.#credentials = { pem, context: createSecureContext({ ca, cert: pem, key: pem }) })
    } catch (cause) {
      throw new Error('the client certificate is not a key with its certificate in PEM format', { cause })
    }
  }
}

function connectWith(
  credentials: Credentials,
  to: { host: string; port: number } | { host: string; socket: Duplex },
  protocol: 'http/1.1' | 'h2',
  name: string,
): Socket {
  const { context, last } = credentials
  return connectTls({
    ...to,
    secureContext: context,
    ALPNProtocols: protocol === 'h2' ? ['h2', 'http/1.1'] : ['http/1.1'],
    ...(name !== '' && { servername: name }),
    ...(last?.name === name && { session: last.session }),
  }).on('session', session => {
    credentials.last = { name, session }
  })
}

function readInto(received: (bytes: Buffer) => void): OnReadOpts {
  const buffer = (shared ??= Buffer.allocUnsafeSlow(64 * 1024))
  return {
    buffer,
    callback(size) {
      const bytes = Buffer.allocUnsafe(size)
      buffer.copy(bytes, 0, 0, size)
      received(bytes)
      return true
    },
  }
}

/** The origin accepts connections, but not for this version of HTTP. */
export class ProtocolMissing extends Error {}

class ConnectTimeout extends Error {}

const unknownName = 'its host name has no address in DNS'
const silentDns = 'DNS does not answer for its host name'
const unreachable = 'its address cannot be reached'
const closedEarly = 'it closed the connection'

/** Causes by the codes of Node.js, whose messages name system calls. */
const causes: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'its port is closed',
  ENOENT: 'its socket does not exist',
  EACCES: 'the edge has no permission to connect to it',
  EHOSTUNREACH: unreachable,
  ENETUNREACH: unreachable,
  ETIMEDOUT: 'the connection timed out',
  ECONNRESET: closedEarly,
  EPIPE: closedEarly,
  ENOTFOUND: unknownName,
  ENODATA: unknownName,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another host name',
  ERR_SSL_WRONG_VERSION_NUMBER: 'its port does not speak TLS',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'its port does not speak TLS',
}

function causeOf({ code = '', syscall = '', message, reason }: SocketError): string {
  // A resolver can refuse a connection too.
  if (/^(query|getaddrinfo)/.test(syscall)) return causes[code] === unknownName ? unknownName : silentDns
  if (code in causes) return causes[code]!
  if (code.startsWith('ERR_SSL_') && reason !== undefined) return `TLS failed (${reason})`
  // With the origin's address, a visitor could bypass the rules of the site. An AggregateError has no message.
  if (syscall === 'connect' || message === '') return `connecting to it failed (${code})`
  // Node's advice about its flags is of no use to a visitor.
  return message.toLowerCase().replace(/\.$|; if the root ca .*/, '')
}

type SocketError = Error & { code?: string; syscall?: string; reason?: string; isOfHost?: boolean }

export function failureOf(error: SocketError, connected: boolean): OriginFailure {
  const what = causeOf(error)
  if (error instanceof NotPublic) return { failure: 'refused', what: `${what}: see origin.privateNetworks` }
  // Any visitor can ask for gRPC or an upgrade, so that must not count as an outage, which pauses all requests.
  if (error instanceof ProtocolMissing) return { failure: 'malformed', what }
  if (error.code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL')
    return { failure: 'malformed', what: 'it does not offer the version of HTTP that this request needs' }
  if (error.isOfHost && !connected) return { failure: 'down', what, isOfHost: true }
  const failure = connected ? 'broken' : 'down'
  if (error instanceof ConnectTimeout) return { failure, what, isTimeout: true }
  const isOfConnect = error.syscall === 'connect' || error.message === ''
  return isOfConnect ? { failure, what, connectCode: error.code } : { failure, what }
}
