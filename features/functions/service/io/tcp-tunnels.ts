// TCP connections of functions. workerd asks for each with CONNECT (RFC 9110 §9.3.6).
//
// The edge also does TLS. `startTls` (link-modules.ts) writes a secret marker and an id into the connection, and opens
// a second one to that id. Only the second one carries the protected data, so a lost marker discloses nothing.

import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { connect, isIP, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import {
  type Guard,
  literalOf,
  lookupBy,
  NotPublic,
  publicPartOf,
} from '../../../../base/io/public-address.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { hasPort, type OriginRules } from '../../../../edge/io/origin/origin-rules.ts'
import { mayPrecedeTls } from '../hyperdrive.ts'
import { tlsIdLength as idLength, tlsHost } from '../link-modules.ts'

export interface TunnelOptions {
  readonly settings: Pick<
    Settings,
    'functions.requestsMax' | 'functions.tcpPorts' | 'origin.connectMs' | 'origin.idleMs'
  >
  readonly rules: OriginRules
  /** `HOST:PORT` of the databases to which nothing may be sent without TLS. */
  readonly serversWithTls?: readonly string[]
  readonly onLimit: () => void
  /** Called with the reason, because the runtime only tells a function that its connection failed. */
  readonly onFailure: (text: string) => void
}

interface Server {
  readonly socket: Socket
  readonly name: string
}

/** Serves one process. */
export class TcpTunnels {
  readonly tlsMarker = randomUUID()
  readonly #options: TunnelOptions
  readonly #clients = new Set<Duplex>()
  readonly #servers = new Set<Socket>()
  /** Rendezvous for the two connections of a TLS upgrade, which may arrive in either order. */
  readonly #meetings = new Map<string, PromiseWithResolvers<Server | undefined>>()

  constructor(options: TunnelOptions) {
    this.#options = options
  }

  accept(target: string, client: Duplex): void {
    this.#clients.add(client)
    client.on('error', () => {}).once('close', () => this.#clients.delete(client))
    this.#serve(target, client).catch((error: NodeJS.ErrnoException) => {
      const what = target.includes(tlsHost) ? 'TLS failed' : `no connection to ${target.slice(0, 300)}`
      this.#options.onFailure(`${what}: ${error.message || error.code}`)
      client.end('HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n', () => client.destroy())
    })
  }

  close(): void {
    for (const stream of [...this.#clients, ...this.#servers]) stream.destroy()
  }

  async #serve(target: string, client: Duplex): Promise<void> {
    const url = URL.parse(`tcp://${target}`)
    if (url === null || !(Number(url.port) > 0)) throw new Error('it is not a host with a port')
    const { hostname, port } = url
    if (hostname === tlsHost) return void client.end(established, () => client.destroy())
    const countMax = this.#options.settings['functions.requestsMax']
    const isTls = hostname.endsWith(`.${tlsHost}`)
    if (this.#clients.size > 3 * countMax || (!isTls && this.#servers.size >= countMax)) {
      this.#options.onLimit()
      throw new Error(`the functions have ${countMax} connections already`)
    }
    if (isTls) return this.#join(client, await this.#startTls(hostname.slice(0, idLength)))
    const host = literalOf(hostname) ?? hostname
    const guard = this.#guardFor(hostname, Number(port))
    const needsTls = this.#options.serversWithTls?.includes(url.host.toLowerCase())
    // For an IP address, the look-up function is not called.
    if (isIP(host) !== 0 && !guard.permits(host)) throw new NotPublic()
    const socket = connect({
      host,
      port: Number(port),
      lookup: lookupBy(guard),
      noDelay: true,
      allowHalfOpen: true,
    })
    this.#servers.add(socket)
    socket.once('close', () => this.#servers.delete(socket))
    this.#join(client, await this.#opened(socket, 'connect'), host, needsTls)
  }

  /** An operator who allows a private network has chosen `origin.ports` for it, so further ports are public only. */
  #guardFor(hostname: string, port: number): Guard {
    const { rules, settings } = this.#options
    const refusal = rules.refuses(`http://${hostname}:${port}`)
    if (refusal === undefined) return rules.guard
    if (!hasPort(settings['functions.tcpPorts'], port)) throw new Error(refusal)
    return publicPartOf(rules.guard)
  }

  async #opened(socket: Socket, event: 'connect' | 'secureConnect'): Promise<Socket> {
    const giveUp = (): void => void socket.destroy(new Error('the connection timed out'))
    const timer = setTimeout(giveUp, this.#options.settings['origin.connectMs'])
    await once(
      socket.on('error', () => {}),
      event,
    ).finally(() => clearTimeout(timer))
    return socket
  }

  /** With `host`, the connection may change to TLS. */
  #join(client: Duplex, socket: Socket, host?: string, needsTls = false): void {
    if (client.destroyed) return void socket.destroy()
    const onData = (chunk: Buffer): void => {
      const at = host === undefined ? -1 : chunk.indexOf(this.tlsMarker)
      if (needsTls && !mayPrecedeTls(at < 0 ? chunk : chunk.subarray(0, at))) {
        this.#options.onFailure(
          `no connection to ${host}: Hyperdrive requires TLS. ` +
            'Turn it on in the driver, or add ?sslmode=disable to the secret',
        )
        return void client.destroy()
      }
      if (at < 0) return void (socket.write(chunk) || client.pause())
      socket.unpipe(client).off('drain', onDrain).off('close', onServerClose).write(chunk.subarray(0, at))
      client
        .off('data', onData)
        .off('end', onEnd)
        .off('close', onClientClose)
        .end(() => client.destroy())
      const request = chunk.toString('latin1', at + this.tlsMarker.length)
      const server = { socket, name: request.slice(idLength, idLength + 255) || host! }
      this.#meeting(request.slice(0, idLength)).resolve(server)
    }
    const onDrain = (): void => void client.resume()
    const onEnd = (): void => void socket.end()
    const onClientClose = (): void => socket.destroySoon()
    const onServerClose = (hadError: boolean): void =>
      void (hadError ? client.destroy() : client.end(() => client.destroy()))
    client.write(established)
    client.on('data', onData).on('end', onEnd).on('close', onClientClose)
    socket.setTimeout(this.#options.settings['origin.idleMs'], () => socket.destroy())
    socket.on('drain', onDrain).on('close', onServerClose).pipe(client)
  }

  async #startTls(id: string): Promise<Socket> {
    const server = await this.#meeting(id).promise
    if (!this.#meetings.delete(id) || server === undefined || server.socket.destroyed)
      throw new Error('the connection is not open')
    const { socket, name } = server
    // A server name is never an address (RFC 6066 §3). The certificate is checked against `host` then.
    const secure = connectTls({
      socket: socket.setTimeout(0),
      host: name,
      ...(!isIP(name) && { servername: name }),
    })
    return this.#opened(secure, 'secureConnect')
  }

  #meeting(id: string): PromiseWithResolvers<Server | undefined> {
    const known = this.#meetings.get(id)
    if (known !== undefined) return known
    const meeting = Promise.withResolvers<Server | undefined>()
    this.#meetings.set(id, meeting)
    const giveUp = (): void => {
      meeting.resolve(undefined)
      if (this.#meetings.delete(id)) void meeting.promise.then(server => server?.socket.destroy())
    }
    setTimeout(giveUp, this.#options.settings['origin.connectMs']).unref()
    return meeting
  }
}

const established = 'HTTP/1.1 200 OK\r\n\r\n'
