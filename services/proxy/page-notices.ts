// Brings the notices about changed and withdrawn pages to the other trusted edges of their site.
//
// Each edge has a queue, of which one batch is on its way at a time. The queue of an edge that is away waits for its
// return, and its withdrawals survive a restart. Unlike a purge, a notice is not confirmed to anybody, so no visitor
// waits for it.

import * as v from 'valibot'
import { Fault, withoutFault } from '../../base/fault.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Infer } from '../../base/schema.ts'
import { type PageNotice, pageNotice } from '../../edge/cache/page-notices.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Host } from '../host.ts'
import type { Ask, OpenExchange } from './edge-exchange.ts'
import { purgeCount } from './purge-counts.ts'

const batchMax = 100
const siteNotice = v.object({ ...pageNotice.entries, site: purgeCount.entries.site })
const question = v.object({ notices: v.pipe(v.array(siteNotice), v.maxLength(batchMax)) })
const answer = v.object({})

const savedFile = v.object({
  format: v.literal(1),
  waiting: v.array(v.object({ peer: v.string(), notice: siteNotice })),
})

type Waiting = Infer<typeof savedFile>['waiting'][number]
type SiteNotice = Infer<typeof siteNotice>

/** Pause between two batches, which keeps an edge below the rate limit of the exchange. */
const batchMs = 20
const retryMs = 500
const queueMax = 10_000
/** Longer addresses are rare, and would let few notices fill a batch and the memory. */
const charactersMax = 8192
const saveMs = 5000
/** Bounds the work of a write. That is 20,000 notices of a usual length. */
const savedCharactersMax = 2_000_000
/** Keeps one client from filling the queues. */
const clientRate = { burst: 1000, perS: 20, clientsMax: 10_000 }

const idOf = ({ site, kind, keys }: SiteNotice): string => `${site} ${kind} ${keys}`

export class PageNotices {
  readonly #host: Host
  readonly #ask: Ask<Infer<typeof question>, Infer<typeof answer>>
  readonly #clients = new RateLimiter(clientRate)
  /** An edge has a queue only while `#deliver` runs for it. The keys merge equal notices. */
  readonly #queues = new Map<PeerId, Map<string, SiteNotice>>()
  #apply: ((label: string, notice: PageNotice) => void) | undefined
  #isStopped = false
  /** Whether the queues have changed since they were saved. */
  #isUnsaved = false

  static async open(host: Host, openExchange: OpenExchange): Promise<PageNotices> {
    const notices = new PageNotices(host, openExchange)
    let saved: readonly Waiting[] = []
    const file = await host.openStateFile('page-notices.json', {
      parse: json => (v.is(savedFile, json) ? json.waiting : undefined),
      text: () => JSON.stringify({ format: 1, waiting: saved }),
      mode: 0o600,
    })
    saved = file.restored
    for (const { peer, notice } of saved) notices.#enqueue(peer, notice)
    host.every(saveMs, 'saving the notices', async () => {
      if (!notices.#isUnsaved) return
      notices.#isUnsaved = false
      const before = saved
      saved = notices.#withdrawals()
      if (before.length + saved.length > 0) file.write()
    })
    host.stack.defer(() => {
      notices.#isStopped = true
      saved = notices.#withdrawals()
      return file.close()
    })
    return notices
  }

  private constructor(host: Host, openExchange: OpenExchange) {
    this.#host = host
    this.#ask = openExchange({ question, answer }, ({ notices }, from) => {
      // The sender repeats them once the saved cache is open.
      if (this.#apply === undefined) throw new Fault('net/unreachable', 'this edge is still starting')
      for (const notice of notices)
        if (this.#edgesOf(notice.site).includes(from)) this.#apply(notice.site, notice)
      return {}
    })
  }

  onNotice(apply: (label: string, notice: PageNotice) => void): void {
    this.#apply = apply
  }

  tell(site: string, notice: PageNotice): void {
    const { peers, clock } = this.#host
    const edges = this.#edgesOf(site)
    if (edges.length < 2 || !edges.includes(peers.self)) return
    const told = { ...notice, site }
    if (idOf(told).length > charactersMax || !this.#clients.take(notice.client, clock.now())) return
    for (const peer of edges) if (peer !== peers.self) this.#enqueue(peer, told)
  }

  #enqueue(peer: PeerId, notice: SiteNotice): void {
    const known = this.#queues.get(peer)
    const queue = known ?? new Map<string, SiteNotice>()
    // A missed change ends with the lifetime of the copy, but a missed withdrawal shows in a later outage.
    if (queue.size < (notice.kind === 'removed' ? queueMax : queueMax / 2)) queue.set(idOf(notice), notice)
    this.#isUnsaved = true
    if (known !== undefined) return
    this.#queues.set(peer, queue)
    const { log } = this.#host
    this.#deliver(peer, queue).catch(err => log.error({ err }, 'sending notices failed because of a bug'))
  }

  /** Takes the shortest first, so that long addresses displace no usual ones. Visitors are saved only as numbers. */
  #withdrawals(): Waiting[] {
    const all = [...this.#queues].flatMap(([peer, queue]) =>
      [...queue].map(([{ length }, notice]) => ({ peer, notice, length })),
    )
    const clients = new Map<string, string>()
    const waiting: Waiting[] = []
    let characters = 0
    for (const { peer, notice, length } of all.sort((a, b) => a.length - b.length)) {
      if (notice.kind === 'changed') continue
      characters += length
      if (characters > savedCharactersMax) break
      waiting.push({
        peer,
        notice: { ...notice, client: clients.getOrInsert(notice.client, `${clients.size}`) },
      })
    }
    return waiting
  }

  async #deliver(peer: PeerId, queue: Map<string, SiteNotice>): Promise<void> {
    const { peers, clock } = this.#host
    const isIn = (edges: readonly { peer: PeerId }[]): boolean => edges.some(one => one.peer === peer)
    try {
      while (queue.size > 0 && !this.#isStopped && isIn(peers.registered())) {
        const batch = [...queue.entries().take(batchMax)]
        const notices = batch.map(([, notice]) => notice)
        const isDelivered = isIn(peers.members()) && (await this.#ask(peer, { notices }).catch(withoutFault))
        // An equal notice that arrived meanwhile is about a later change.
        if (isDelivered) for (const [id, notice] of batch) if (queue.get(id) === notice) queue.delete(id)
        if (isDelivered) this.#isUnsaved = true
        await new Promise<void>(resolve => clock.after(isDelivered ? batchMs : retryMs, resolve))
      }
    } finally {
      this.#queues.delete(peer)
      this.#isUnsaved = true
    }
  }

  #edgesOf(site: string): PeerId[] {
    return this.#host.sites.registeredEdgesOf(site).map(({ peer }) => peer)
  }
}
