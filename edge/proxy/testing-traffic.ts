// Test fixture: clients, the slots of one or more edges, and an origin with workers and a queue, on a virtual clock.

import { Heap } from '../../base/heap.ts'
import { allocateSharedCache, SharedCache } from '../../base/io/threads/byte-cache.ts'
import { SharedCounts } from '../../base/io/threads/joint-counts.ts'
import { createYield } from '../../base/io/yield.ts'
import { seededRandom } from '../../base/random.ts'
import { noBody, noTrailers } from '../semantics/body.ts'
import { Canceller, cancellationOf } from '../semantics/cancellation.ts'
import { type Field, withChanges } from '../semantics/message.ts'
import type { Origin, OriginAnswer, OriginRequest } from './origin-messages.ts'
import { withSlots } from './request-slots.ts'
import { type SiteLimits, siteSlots, waitingRequests } from './site-slots.ts'

export interface Setup extends Partial<SiteLimits> {
  readonly workers: number
  /** Time for which a page takes a worker. Paths that begin with `/poll`, `/events` and `/static` take none. */
  readonly pageMs: number | ((path: string, random: () => number) => number)
  readonly pollMs?: number | ((random: () => number) => number)
  /** Time to open a connection, which each request needs that finds no unused one. */
  readonly connectMs?: number
  readonly concurrency?: number
  readonly edges?: number
  readonly threads?: number
  readonly seed?: number
  /** Whether the edge's threads are never idle. */
  readonly isEdgeSaturated?: boolean
}

interface Visit {
  readonly client: string
  readonly path: string
  readonly fields?: readonly Field[]
  readonly abortsAfterMs?: number
  /** By default, requests go to all threads of all edges in turn. */
  readonly thread?: number
}

const nextTurn = createYield(-1, 1)
const neverSent = { method: 'GET', body: undefined, upgrade: undefined, signal: new AbortController().signal }

export class Traffic {
  readonly origin = { pages: 0, polls: 0, load: 0, loadMax: 0 }
  readonly random: () => number
  /** Requests that the edge has refused. */
  refused = 0
  timers = 0
  #now = 1_000_000
  readonly #events = new Heap<() => void>()
  readonly #setup: Setup
  readonly #threads: Origin[] = []
  readonly #queue: (() => void)[] = []
  #sent = 0
  #unusedConnections = 0

  constructor(setup: Setup) {
    const { edges = 1, threads = 1, seed = 1 } = setup
    const random = seededRandom(seed)
    const limits = { requestsPerSiteMax: 256, waitingPerSiteMax: 4096, streamsPerSiteMax: 14_000, ...setup }
    const request = (sent: OriginRequest) =>
      setup.connectMs ? this.#connectAndServe(sent) : this.#serve(sent)
    const origin = { name: 'http://origin.example', request }
    const after = (delayMs: number, action: () => void) => {
      this.timers++
      return this.after(delayMs, action)
    }
    let readings = 0
    this.#setup = setup
    this.random = () => random.next()
    for (let edge = 0; edge < edges; edge++) {
      const first = new SharedCounts()
      const windows = new SharedCache(allocateSharedCache({ bytesMax: 65_536 }))
      for (let thread = 0; thread < threads; thread++) {
        // Signals between real threads take real time.
        const counts = Object.assign(new SharedCounts(first.invite()), { signals: first.signals })
        const site = { counts, scope: 1, after }
        this.#threads.push(
          withSlots(origin, siteSlots(site, limits), {
            ...site,
            // Like the real clock, it orders the requests of a burst.
            now: () => this.#now + readings++ / 1e9,
            threadIdleMs: () => (setup.isEdgeSaturated ? 0 : this.#now),
            windows,
            headMs: 100_000,
            crowdedAt: limits.requestsPerSiteMax / 2,
            concurrency: setup.concurrency,
            waiting: waitingRequests(site, limits.waitingPerSiteMax),
          }),
        )
      }
    }
  }

  readonly now = (): number => this.#now

  after(delayMs: number, action: () => void): () => void {
    let isCancelled = false
    this.#events.push(this.#now + delayMs, () => isCancelled || action())
    return () => void (isCancelled = true)
  }

  pass(ms: number): Promise<void> {
    return new Promise(resolve => this.after(ms, resolve))
  }

  /** Lets virtual time pass until the task is done. */
  async run<Result>(task: Promise<Result>): Promise<Result> {
    let isDone = false
    const watched = task.finally(() => (isDone = true))
    for (;;) {
      await nextTurn()
      if (isDone) return watched
      const { order, item } = this.#events.pop()!
      this.#now = order
      item()
    }
  }

  /** Resolves to the time until the head of the response, or to Infinity without one. */
  async visit({ client, path, fields = [], abortsAfterMs, thread = this.#sent++ }: Visit): Promise<number> {
    const startedAt = this.#now
    const canceller = new Canceller()
    if (abortsAfterMs !== undefined) this.after(abortsAfterMs, () => canceller.cancel('gone'))
    const request = withChanges({ ...neverSent, client, path, fields }, {}, canceller)
    const outcome = await this.#threads[thread % this.#threads.length]!.request(request).catch(
      () => undefined,
    )
    if (outcome !== undefined && 'failure' in outcome) this.refused++
    return outcome === undefined || 'failure' in outcome ? Infinity : this.#now - startedAt
  }

  /** Keeps `count` requests open for ever. */
  keepOpen(count: number, next: (index: number) => Visit): void {
    const repeat = async (index: number): Promise<void> => {
      for (;;) {
        const visit = next(index)
        const hasFailed = (await this.visit(visit)) === Infinity && visit.abortsAfterMs === undefined
        await this.pass(hasFailed ? 1000 : 0.01)
      }
    }
    for (let i = 0; i < count; i++) void repeat(i)
  }

  async #connectAndServe(request: OriginRequest): Promise<OriginAnswer> {
    const connectMs = this.#unusedConnections === 0 ? this.#setup.connectMs : undefined
    if (connectMs === undefined) this.#unusedConnections--
    else await this.pass(connectMs)
    const answer = await this.#serve(request)
    this.#unusedConnections++
    return { ...answer, connectMs }
  }

  /** Like most servers, it finishes a page whose client has left. */
  #serve(request: OriginRequest): Promise<OriginAnswer> {
    const { origin } = this
    const { workers, pageMs, pollMs = 25_000 } = this.#setup
    const head = { status: 200, fields: [], body: noBody, trailers: noTrailers }
    const page = { ...head, whole: new Uint8Array(), ended: Promise.resolve() }
    return new Promise((resolve, reject) => {
      cancellationOf(request).watch({ cancelled: reject })
      if (request.path.startsWith('/events')) {
        const events = {
          fields: [['Content-Type', 'text/event-stream']] as const,
          ended: new Promise<void>(() => {}),
        }
        this.after(1, () => resolve({ ...head, ...events }))
      } else if (request.path.startsWith('/static')) this.after(2, () => resolve(page))
      else if (request.path.startsWith('/poll')) {
        origin.polls++
        this.after(typeof pollMs === 'number' ? pollMs : pollMs(this.random), () => {
          origin.polls--
          resolve(page)
        })
      } else {
        const work = (): void =>
          void this.after(typeof pageMs === 'number' ? pageMs : pageMs(request.path, this.random), () => {
            origin.pages++
            origin.load--
            this.#queue.shift()?.()
            resolve(page)
          })
        origin.loadMax = Math.max(origin.loadMax, ++origin.load)
        if (origin.load <= workers) work()
        else this.#queue.push(work)
      }
    })
  }
}
