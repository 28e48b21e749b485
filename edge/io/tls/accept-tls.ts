// Accepts TLS connections: chooses the certificate by server name, and answers challenges of certificate authorities.
//
// An unknown name is rejected with `unrecognized_name` before any key is used.

import type { KeyObject } from 'node:crypto'
import type { Socket } from 'node:net'
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import {
  isPinned,
  pinnedOptions,
  pinnedProtocol,
  pinnedProtocols,
} from '../../../base/io/pinned/key-certificate.ts'
import { type Certificate, tlsOptions } from '../../../base/io/tls-parameters.ts'
import type { Certificates } from '../../tls/certificate-source.ts'
import { alert, helloBytesMax, readHello } from '../../tls/client-hello.ts'
import { clientNetwork, type Remote, type ServerContext } from '../client-limits.ts'
import { createTicketKeys } from './ticket-keys.ts'

export interface SecureOptions {
  readonly certificates: Certificates
  /**
   * Called after each handshake with the time from the server's first flight to the client's Finished: one round trip,
   * which the client cannot make shorter.
   */
  readonly onHandshake?: (client: string, rttMs: number) => void
  /** The keys for session tickets at a time in ms. Servers that share a port need the same. */
  readonly ticketKeys?: (now: number) => Buffer
}

type OnSecured = (secured: TLSSocket, rttMs: number) => void

const challengeProtocol = 'acme-tls/1'
const protocols = ['h2', 'http/1.1', 'http/1.0']

export class TlsAcceptor {
  readonly #context: ServerContext
  readonly #options: SecureOptions
  readonly #identity: KeyObject | undefined
  #contexts = new WeakMap<Certificate, SecureContext>()
  readonly #ticketKeysAt: (now: number) => Buffer
  #ticketKeys: Buffer | undefined

  constructor(context: ServerContext, options: SecureOptions, identity?: KeyObject) {
    this.#identity = identity
    this.#context = context
    this.#options = options
    this.#ticketKeysAt = options.ticketKeys ?? createTicketKeys()
  }

  /** Calls `accepted` once the connection is encrypted; closes it if that takes too long or fails. */
  accept(socket: Socket, remote: Remote, accepted: (secured: TLSSocket) => void): void {
    const { clock, limits, meter, handshakes } = this.#context
    const cancel = clock.after(limits.headTimeoutMs, () => {
      meter.count('http.tls.slow')
      socket.destroy()
    })
    socket.once('close', cancel)
    if (!remote.isForwarder && !handshakes.take(clientNetwork(remote.address), clock.now())) {
      meter.count('http.tls.limited')
      socket.destroy()
      return
    }
    let received: Buffer = Buffer.alloc(0)
    // Port checks connect and leave.
    const onEnd = (): void => void socket.destroy()
    const onData = (bytes: Buffer): void => {
      received = received.length === 0 ? bytes : Buffer.concat([received, bytes])
      const hello = readHello(received)
      if (hello === 'more' && received.length <= helloBytesMax) return
      socket.off('data', onData).off('end', onEnd).pause()
      if (hello === 'more' || hello === 'other') {
        this.#reject(socket, 'decodeError')
        return
      }
      socket.unshift(received)
      void this.#chooseCertificate(socket, hello, (secured, rttMs) => {
        if (!remote.isForwarder && !isPinned(secured)) this.#options.onHandshake?.(remote.address, rttMs)
        // RFC 8737 §3: a challenge ends with its handshake.
        if (secured.alpnProtocol === challengeProtocol) return void secured.end()
        cancel()
        accepted(secured)
      })
    }
    socket.on('data', onData).once('end', onEnd)
  }

  /** Never rejects. */
  async #chooseCertificate(
    socket: Socket,
    { serverName, protocols: offered }: { serverName: string | undefined; protocols: readonly string[] },
    accepted: OnSecured,
  ): Promise<void> {
    const { certificates } = this.#options
    const isChallenge = offered.includes(challengeProtocol)
    try {
      if (this.#identity !== undefined && offered.includes(pinnedProtocol))
        return this.#handshake(
          socket,
          { ...pinnedOptions(this.#identity), ALPNProtocols: pinnedProtocols },
          accepted,
        )
      const certificate = isChallenge
        ? await certificates.challenge?.(serverName ?? '')
        : await certificates.find(serverName)
      if (socket.destroyed) return
      if (certificate === undefined) return this.#reject(socket, 'unrecognizedName')
      const ALPNProtocols = isChallenge ? [challengeProtocol] : protocols
      this.#handshake(socket, { secureContext: this.#contextOf(certificate), ALPNProtocols }, accepted)
    } catch (error) {
      this.#context.log.error({ err: error, serverName }, 'a certificate cannot be used')
      this.#reject(socket, 'internalError')
    }
  }

  #handshake(
    socket: Socket,
    options: { secureContext: SecureContext; ALPNProtocols: string[] },
    accepted: OnSecured,
  ): void {
    const { clock, meter } = this.#context
    const secured = new TLSSocket(socket, { isServer: true, ...options })
    let flightAt = clock.now()
    // The library answers the ClientHello, including its signature, within this turn of the event loop.
    setImmediate(() => {
      flightAt = clock.now()
    })
    secured.on('error', () => {})
    secured.once('close', () => socket.destroy())
    let done = false
    secured.once('secure', () => {
      done = true
      accepted(secured, clock.now() - flightAt)
    })
    secured.once('end', () => {
      if (!done) secured.destroy()
    })
    secured.once('close', () => {
      if (!done) meter.count('http.tls.failed')
    })
  }

  #reject(socket: Socket, reason: Parameters<typeof alert>[0]): void {
    this.#context.meter.count(`http.tls.${reason}`)
    socket.end(alert(reason), () => socket.destroySoon())
  }

  #contextOf(certificate: Certificate): SecureContext {
    const ticketKeys = this.#ticketKeysAt(this.#context.clock.now())
    if (ticketKeys !== this.#ticketKeys) this.#contexts = new WeakMap()
    this.#ticketKeys = ticketKeys
    let context = this.#contexts.get(certificate)
    if (context === undefined) {
      const tickets = { ticketKeys, sessionIdContext: 'inxt' }
      context = createSecureContext({ ...tlsOptions(certificate), ...tickets })
      this.#contexts.set(certificate, context)
    }
    return context
  }
}
