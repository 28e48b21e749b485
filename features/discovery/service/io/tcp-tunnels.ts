// The ports at which this edge accepts the clients of TCP services behind routers.

import { createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import { listenTcp } from '../../../../base/io/listen.ts'
import { listenOnAll } from '../../../../base/io/wildcard-listeners.ts'
import type { BaseHost } from '../../../../services/host.ts'
import type { Instance } from '../instance.ts'

export interface TcpTunnelOptions {
  /** Chooses among the machines of a tunnel that this client may use. */
  readonly serviceOf: (host: string, client: string) => Instance | undefined
  /** Returns a connection to its machine, or undefined if there is none. */
  readonly take: (service: Instance) => Promise<Duplex | undefined>
}

const connectionsMax = 256
const keepAliveMs = 30_000
/** The machine connects to the service when the first byte arrives, and many servers speak first. */
const startByte = Uint8Array.of(0)

export class TcpTunnels {
  readonly #edge: BaseHost
  readonly #options: TcpTunnelOptions
  readonly #ports = new Map<string, Promise<AsyncDisposable>>()
  readonly #sockets = new Set<Socket>()

  constructor(edge: BaseHost, options: TcpTunnelOptions) {
    this.#edge = edge
    this.#options = options
  }

  get hosts(): string[] {
    return [...this.#ports.keys()]
  }

  /** Faults: access/denied, net/port-taken. */
  async open(host: string, port: number): Promise<void> {
    const range = this.#edge.settings['discovery.tcpPorts']
    const [first = 1, last = 0] = range.split('-').filter(Boolean).map(Number)
    if (port < first || port > last)
      throw new Fault(
        'access/denied',
        `this edge opens ${range ? `only the ports ${range}` : 'no ports'} for services`,
      )
    const opening = this.#ports.getOrInsertComputed(host, () => this.#listen(host, port))
    await opening.catch(error => {
      this.#ports.delete(host)
      throw error
    })
  }

  /** Leaves established connections open. */
  async close(host: string): Promise<void> {
    const opening = this.#ports.get(host)
    this.#ports.delete(host)
    await (await opening?.catch(() => undefined))?.[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.hosts.map(host => this.close(host)))
    for (const socket of this.#sockets) socket.destroy()
  }

  #listen(host: string, port: number): Promise<AsyncDisposable> {
    const options = {
      noDelay: true,
      allowHalfOpen: true,
      keepAlive: true,
      keepAliveInitialDelay: keepAliveMs,
    }
    const open = async (address: string): Promise<AsyncDisposable> => {
      const server = createServer(options, client => void this.#serve(host, client))
      server.maxConnections = connectionsMax
      await listenTcp(server, 'a TCP service', { address, port })
      return { [Symbol.asyncDispose]: async () => void server.close() }
    }
    return listenOnAll(this.#edge.addresses.listening, open, this.#edge.log, { bindsWildcards: true })
  }

  async #serve(host: string, client: Socket): Promise<void> {
    const { serviceOf, take } = this.#options
    this.#sockets.add(client)
    client.on('error', () => {}).once('close', () => this.#sockets.delete(client))
    const service = serviceOf(host, client.remoteAddress ?? '')
    const machine = service && (await take(service))
    if (service === undefined || machine === undefined || client.destroyed) {
      client.destroy()
      machine?.destroy()
      return
    }
    machine.write(startByte)
    client.pipe(machine).pipe(client)
    machine.on('data', ({ length: amount }: Buffer) =>
      this.#edge.usage.add({ service: 'traffic', site: service.site, unit: 'bytes', amount }),
    )
    client.once('close', () => machine.destroy())
    machine.once('close', () => client.destroySoon())
  }
}
