// Opens connections to an origin: to permitted addresses only, and with the TLS settings of its owner.

import { connect as connectPlain, isIP, type OnReadOpts, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls'
import { type Guard, literalOf, lookupBy, NotPublic } from '../../../base/io/public-address.ts'
import type { OriginFailure } from '../../proxy/origin-messages.ts'
import type { ConnectionSettings } from '../../proxy/origin-server.ts'

export interface ConnectorOptions extends ConnectionSettings {
  readonly connectMs: number
  /** Restricts the addresses of the origin. If absent, any address that the machine resolves is allowed. */
  readonly guard?: Guard
  /** A Unix socket where the origin listens, whatever its URL says. */
  readonly socketPath?: string
  /** Opens each connection, whatever the URL says. */
  readonly connect?: () => Promise<Duplex>
}

/** TLS sessions belong to one client certificate and one server name. */
interface Credentials {
  readonly pem: string | undefined
  readonly context: SecureContext
  last?: { readonly name: string; readonly session: Buffer }
}

/** The kernel probes a silent connection after this time. */
const probeAfterMs = 60_000

/** All sockets read into this buffer. A stream would allocate 64 KiB for each read. */
let shared: Buffer | undefined

export class Connector {
  readonly url: URL
  readonly #options: ConnectorOptions
  readonly #isSecure: boolean
  readonly #hostname: string
  #credentials: Credentials | undefined

  constructor(url: string, options: ConnectorOptions) {
    this.url = new URL(url)
    this.#options = options
    this.#isSecure = this.url.protocol === 'https:'
    this.#hostname = literalOf(this.url.hostname) ?? this.url.hostname
  }

  /** The name that TLS sends for a request with this Host field, or ''. It is never an address (RFC 6066 §3). */
  serverName(host: string): string {
    if (!this.#isSecure) return ''
    const name = this.#options.tlsName ?? host.replace(/:\d*$/, '')
    if (name !== '' && literalOf(name) === undefined) return name
    return isIP(this.#hostname) === 0 ? this.#hostname : ''
  }

  /** With `received`, that function gets all bytes, and the socket is no readable stream. `signal` ends an attempt. */
  async open(
    protocol: 'http/1.1' | 'h2',
    name: string,
    received?: (bytes: Buffer) => void,
    signal?: AbortSignal,
  ): Promise<Duplex> {
    const { connectMs, guard, socketPath, connect } = this.#options
    const host = this.#hostname
    // For an IP address, the look-up function is not called.
    if (guard !== undefined && isIP(host) !== 0 && !guard.permits(host)) throw new NotPublic()
    if (connect !== undefined) {
      const stream = await connect()
      return received === undefined ? stream : stream.on('data', received)
    }
    const to = {
      host,
      port: Number(this.url.port) || (this.#isSecure ? 443 : 80),
      ...(guard && { lookup: lookupBy(guard) }),
      ...(socketPath !== undefined && { path: socketPath }),
      ...(received && { onread: readInto(received) }),
    }
    const socket = this.#isSecure ? this.#connectTls(to, protocol, name) : connectPlain(to)
    socket.setNoDelay(true).setKeepAlive(true, probeAfterMs)
    const giveUp = (): void => void socket.destroy(new Error('no connection in time'))
    const timer = setTimeout(giveUp, connectMs)
    signal?.addEventListener('abort', giveUp)
    let isNameAtStake = false
    if (this.#options.tlsName === undefined && name !== '' && name !== host)
      socket.once('connect', () => {
        isNameAtStake = true
      })
    return new Promise<Socket>((resolve, reject) => {
      socket.once(this.#isSecure ? 'secureConnect' : 'connect', () => resolve(socket))
      // The error of `giveUp` has no code.
      socket.on('error', (error: Error & { code?: string }) =>
        reject(isNameAtStake && error.code !== undefined ? Object.assign(error, { isOfHost: true }) : error),
      )
    }).finally(() => clearTimeout(timer))
  }

  #connectTls(to: { host: string; port: number }, protocol: 'http/1.1' | 'h2', name: string): Socket {
    const credentials = this.#currentCredentials()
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

export function failureOf(
  error: Error & { code?: string; isOfHost?: boolean },
  connected: boolean,
): OriginFailure {
  // The error for several addresses has no message. Node's advice about its flags is of no use to a visitor.
  const what = (error.message || `connect ${error.code}`).toLowerCase().replace(/\.$|; if the root ca .*/, '')
  if (error instanceof NotPublic) return { failure: 'refused', what }
  // Any visitor can ask for gRPC or an upgrade, so that must not count as an outage, which pauses all requests.
  if (error instanceof ProtocolMissing) return { failure: 'malformed', what }
  if (error.code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL')
    return { failure: 'malformed', what: 'it does not offer the version of HTTP that this request needs' }
  if (error.isOfHost && !connected) return { failure: 'down', what, isOfHost: true }
  return { failure: connected ? 'broken' : 'down', what }
}
