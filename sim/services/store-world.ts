// Edges with the real stores of sites (services/cache/leader/), on a virtual clock and network. Their logs are SQLite
// databases in memory, and their engine is the embedded one.

import { setImmediate } from 'node:timers/promises'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { type Random, seededRandom } from '../../base/random.ts'
import { EmbeddedEngine } from '../../services/cache/embedded/embedded-engine.ts'
import { openSqliteLogs, type SqliteLogs } from '../../services/cache/io/sqlite-logs.ts'
import { SiteStores } from '../../services/cache/leader/site-stores.ts'
import type { StoreContext } from '../../services/cache/leader/store-context.ts'
import { embeddedFormat } from '../../services/cache/leader/store-log.ts'
import type { KeyRequest, KeyResult } from '../../services/cache/leader/store-messages.ts'
import { VirtualClock } from '../content/virtual.ts'
import { Network } from '../network.ts'

export const space = 'shop'
const answerMs = 5000
const reviewMs = 5000

export class StoreEdge {
  stores: SiteStores | undefined
  logs!: SqliteLogs
  isFull = false
  /** The system clock is off by this, and the monotonic one runs at this rate. */
  offsetMs = 0
  rate = 1
  isAdmitted = true
  isRegistered = true

  async wipe(): Promise<void> {
    this.logs = await openSqliteLogs({ path: ':memory:', bytesMax: 1e9, onBroken() {} }, () => !this.isFull)
  }
}

export class StoreWorld {
  readonly clock = new VirtualClock()
  readonly random: Random
  readonly network: Network
  readonly edges: readonly StoreEdge[]
  readonly bugs: unknown[] = []
  messages = 0
  /** Each edge tries its engine until this time, and an engine takes `startMs` to load its values. */
  triedAt = 0
  startMs = 0

  private constructor(seed: number, edges: readonly StoreEdge[], lossShare: number) {
    this.random = seededRandom(seed)
    this.network = new Network(this.random, { latencyMs: 15, jitterMs: 5, lossShare, duplicateShare: 0 })
    this.edges = edges
  }

  static async create(seed: number, count: number, lossShare = 0): Promise<StoreWorld> {
    const edges = Array.from({ length: count }, () => new StoreEdge())
    await Promise.all(edges.map(edge => edge.wipe()))
    const world = new StoreWorld(seed, edges, lossShare)
    for (const [i, edge] of edges.entries()) {
      edge.rate = 0.96 + 0.08 * world.random.next()
      world.start(i)
    }
    return world
  }

  get leader(): number {
    return this.edges.findIndex(({ stores }) => stores?.local.leaderOf(space) !== undefined)
  }

  get members(): number[] {
    return this.edges[this.leader]?.logs.of(space).members?.list.map(Number) ?? []
  }

  run<Result>(story: Promise<Result>): Promise<Result> {
    return this.clock.run(story, 1e9, setImmediate)
  }

  /** The edge says no goodbye, and its timers and messages end. */
  kill(number: number): void {
    this.edges[number]!.stores = undefined
  }

  start(number: number): void {
    const edge = this.edges[number]!
    const isRunning = (): boolean => edge.stores === stores
    const clock: Clock = {
      now: () => 1e6 + edge.rate * this.clock.now(),
      after: (delayMs, action) => this.clock.after(delayMs / edge.rate + 0.01, () => isRunning() && action()),
    }
    const stores: SiteStores = new SiteStores(this.#contextOf(number, clock, isRunning))
    edge.stores = stores
    const review = (): void => void stores.review().then(() => clock.after(reviewMs, review))
    clock.after(reviewMs, review)
  }

  /** Resolves to undefined if the request fails, or if its edge dies meanwhile. */
  request(number: number, request: KeyRequest): Promise<KeyResult | undefined> {
    return new Promise(resolve => {
      const cancel = this.clock.after(20_000, () => resolve(undefined))
      const running = this.edges[number]!.stores?.run(space, request) ?? Promise.resolve(undefined)
      running
        .catch(error => void (isFault(error) || this.bugs.push(error)))
        .then(resolve)
        .finally(cancel)
    })
  }

  #contextOf(number: number, clock: Clock, isRunning: () => boolean): StoreContext {
    const edge = this.edges[number]!
    const self = `${number}`
    const date = (): number => 1e12 + this.clock.now() + edge.offsetMs
    const onBug = (error: unknown): void => void this.bugs.push(error)
    const embedded = { memory: new FairShare(1e8), now: date, random: this.random.next, onBug, bytesMax: 1e8 }
    const peersWith = (is: (edge: StoreEdge, i: number) => boolean): string[] =>
      this.edges.flatMap((one, i) => (one.isAdmitted && one.isRegistered && is(one, i) ? `${i}` : []))
    const isReachable = (to: number): boolean =>
      this.edges[to]!.stores !== undefined && this.network.delays(number, to).length > 0
    return {
      self,
      clock,
      date,
      random: this.random,
      logs: edge.logs,
      log: {
        info() {},
        warn() {},
        error: (fields: unknown) => void (Object(fields).err && onBug(Object(fields).err)),
      },
      soon: action => clock.after(0, action),
      engines: {
        format: async () => {
          if (this.clock.now() < this.triedAt) await this.clock.wait(this.triedAt - this.clock.now())
          return embeddedFormat
        },
        open: async (_, { content }) => {
          const engine = await EmbeddedEngine.open({ ...embedded, space }, content)
          if (this.startMs > 0) await this.clock.wait(this.startMs)
          return engine
        },
      },
      edgesOf: () => ({
        admitted: peersWith(() => true),
        live: peersWith(({ stores }) => stores !== undefined),
      }),
      isRegistered: peer => this.edges[Number(peer)]!.isRegistered,
      // Edges notice neither a full disk nor a wrong clock here, which is the harder case.
      stores: () => true,
      isClockRight: () => true,
      earlier: { stop: async () => {}, read: async () => [] },
      isReachable: async peer => isReachable(Number(peer)),
      send: (peer, _, id, message) => {
        if (isRunning())
          this.#deliver(number, Number(peer), ({ local }) => local.receive(self, space, id, message))
      },
      ask: (peer, _, request) =>
        new Promise((resolve, reject) => {
          const cancel = clock.after(answerMs, () =>
            reject(new Fault('net/unreachable', 'no response in time')),
          )
          if (!isRunning()) return
          this.#deliver(number, Number(peer), stores => {
            const reply = (settle: () => void): void => {
              if (this.edges[Number(peer)]!.stores !== stores) return
              this.#deliver(Number(peer), number, () => isRunning() && [cancel(), settle()])
            }
            stores.local.answer(self, space, request).then(
              result => reply(() => resolve(result)),
              error => reply(() => reject(error)),
            )
          })
        }),
    }
  }

  #deliver(from: number, to: number, action: (stores: SiteStores) => void): void {
    this.messages++
    for (const delayMs of this.network.delays(from, to))
      this.clock.after(delayMs, () => {
        const { stores } = this.edges[to]!
        if (stores !== undefined) action(stores)
      })
  }
}
