// Connects the Redis clients of this edge with the leaders of their stores, and accepts those of other edges.

import type { Duplex } from 'node:stream'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { FairShare } from '../../../../base/limits/fair-share.ts'
import type { SiteStores } from '../leader/site-stores.ts'
import { pause, type StoreContext } from '../leader/store-context.ts'
import type { Location } from '../leader/survey.ts'
import { LeaderClients } from './leader-clients.ts'
import { aboutOf, type ExchangeHost, spaceIn } from './store-exchange.ts'

const service = 'store-clients'
const connectMs = 1500
/** A connection to a leader that was cut off stays open, so the leader is asked this often whether it still is one. */
const watchMs = 500
/** Memory limit, across all sites, for replies from shared connections that slow clients have not read. */
const unreadBytesMax = 256 * 1024 * 1024

export class ClientRelay {
  readonly #host: ExchangeHost
  readonly #context: Pick<StoreContext, 'self' | 'edgesOf'>
  readonly #stores: SiteStores
  /** Holds the connections to other edges, by store and epoch. */
  readonly #watched = new Map<string, Set<Duplex>>()
  readonly #clients = new Map<string, LeaderClients>()
  readonly #unread = new FairShare(unreadBytesMax)

  constructor(host: ExchangeHost, context: Pick<StoreContext, 'self' | 'edgesOf'>, stores: SiteStores) {
    this.#host = host
    this.#context = context
    this.#stores = stores
    host.peers.channel.listen(service, { accept: ({ peer }, subject) => this.#accept(peer, subject) })
  }

  /** Takes a paused connection over. Fault net/unreachable. */
  async attach(space: string, client: Duplex, first: Buffer): Promise<void> {
    await this.#stores.atLeader(space, async leader => {
      const own = await this.#connect(space, leader)
      if (own !== undefined) this.#clientsOf(space, leader).add(client, own, first)
      return own
    })
  }

  #clientsOf(space: string, leader: Location): LeaderClients {
    const key = `${space} ${leader.peer} ${leader.epoch}`
    const clients =
      this.#clients.get(key) ??
      new LeaderClients({
        connect: () => this.#connect(space, leader),
        memory: this.#unread.shareOf(space),
        onEmpty: () => this.#clients.delete(key),
      })
    this.#clients.set(key, clients)
    return clients
  }

  async #connect(space: string, leader: Location): Promise<Duplex | undefined> {
    if (leader.peer === this.#context.self)
      return (await this.#stores.local.leaderOf(space)?.engine().catch(withoutFault))?.connect()
    const { site, owner } = aboutOf(this.#host, space)
    const subject = `${site} ${owner} ${leader.epoch}`
    const opening = this.#host.peers.channel.connect(leader.peer, service, subject, { timeoutMs: connectMs })
    const stream = await opening.catch(withoutFault)
    if (stream === undefined) return undefined
    const key = `${leader.peer} ${subject}`
    const streams = this.#watched.get(key) ?? new Set()
    streams.add(stream.once('close', () => streams.delete(stream)))
    if (!this.#watched.has(key)) {
      this.#watched.set(key, streams)
      this.#watch(space, leader, streams)
        .catch(err => this.#host.log.error({ err }, 'watching the leader of a store failed because of a bug'))
        .finally(() => {
          this.#watched.delete(key)
          for (const one of streams) one.destroy()
        })
    }
    return stream
  }

  async #watch(space: string, leader: Location, streams: ReadonlySet<Duplex>): Promise<void> {
    do await pause(this.#host.clock, watchMs)
    while (streams.size > 0 && (await this.#stores.stillLeads(space, leader)))
  }

  #accept(from: string, subject: string): (stream: Duplex & { setTimeout(ms: number): unknown }) => void {
    const [site = '', owner = '', epoch] = subject.split(' ')
    const space = spaceIn(this.#host, { site, owner })
    if (!this.#context.edgesOf(space).admitted.includes(from))
      throw new Fault('access/denied', 'the requesting edge does not serve this site')
    const leader = this.#stores.local.leaderOf(space)
    if (`${leader?.epoch}` !== epoch) throw new Fault('net/unreachable', 'this edge does not lead the store')
    return stream => {
      // A subscriber may be silent for days. An edge that the owner no longer admits loses its connections.
      stream.setTimeout(0)
      const timer = setInterval(() => {
        if (!this.#context.edgesOf(space).admitted.includes(from)) stream.destroy()
      }, 2 * watchMs).unref()
      stream.once('close', () => clearInterval(timer))
      leader!
        .engine()
        .then(
          engine => engine.connect(),
          () => undefined,
        )
        .then(own => (own === undefined ? stream.destroy() : join(stream, own)))
    }
  }
}

/** Passes bytes both ways, beginning with `first` from the client. */
export function join(client: Duplex, upstream: Duplex, first?: Uint8Array): void {
  if (client.destroyed) upstream.destroy()
  else if (first !== undefined) upstream.write(first)
  client.once('close', () => upstream.destroy())
  upstream.once('close', () => (upstream.readableEnded ? client.end() : client.destroy()))
  client.pipe(upstream).pipe(client)
}
