// Edges with the stores of sites (features/stores/service/leader/), on a virtual clock and network. Their logs are
// SQLite databases in memory, and their engine is the embedded one.

import { setImmediate } from 'node:timers/promises'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { type Random, seededRandom } from '../../base/random.ts'
import { EmbeddedEngine } from '../../features/stores/service/embedded/embedded-engine.ts'
import { SiteStores } from '../../features/stores/service/leader/site-stores.ts'
import type { StoreContext } from '../../features/stores/service/leader/store-context.ts'
import type { KeyRequest, KeyResult } from '../../features/stores/service/leader/store-messages.ts'
import { fixedAccount } from '../../features/stores/service/store-accounts.ts'
import { openSqliteLogs, type SqliteLogs } from '../../services/key-value/io/sqlite-logs.ts'
import {
  type CopyState,
  type Entry,
  embeddedFormat,
  type Pointer,
} from '../../services/key-value/store-log.ts'
import { VirtualClock } from '../content/virtual.ts'
import { Network } from '../network.ts'

export const space = 'shop'
const answerMs = 5000
const reviewMs = 5000
const flushMs = 30

export interface DiskImage {
  readonly pointer: Pointer | undefined
  readonly state: CopyState | undefined
  readonly first: number
  readonly entries: readonly Entry[]
}

export class StoreEdge {
  stores: SiteStores | undefined
  logs!: SqliteLogs
  isFull = false
  /** Offset of the system clock; `rate` is the speed of the monotonic one. */
  offsetMs = 0
  rate = 1
  isAdmitted = true
  isRegistered = true
  starts = 0
  /** The entries up to here survive a power cut. */
  flushed = 0

  async wipe(): Promise<void> {
    this.logs = await openSqliteLogs({ path: ':memory:', bytesMax: 1e9, onBroken() {} }, () => !this.isFull)
    this.flushed = 0
    const log = this.logs.of(space)
    // A vote flushes the whole file. The model lets the removal of entries do so too.
    for (const name of ['setState', 'dropUpTo', 'erase', 'write'] as const) {
      const change = log[name].bind(log) as (...args: unknown[]) => void
      log[name] = (...args: unknown[]): void => {
        const isAppended = name === 'write' && args[0] === log.last.index + 1 && !args[2]
        change(...args)
        if (!isAppended) this.flushed = log.last.index
      }
    }
  }

  /** Returns what a power cut at this moment would leave. */
  image(): DiskImage {
    const log = this.logs.of(space)
    const entries: Entry[] = []
    while (log.first + entries.length <= log.last.index) entries.push(...log.read(log.first + entries.length))
    const { pointer, state, first } = log
    return { pointer, state, first, entries: entries.slice(0, Math.max(0, this.flushed - first + 1)) }
  }

  /** The edge must be off. */
  restore({ pointer, state, first, entries }: DiskImage): void {
    const log = this.logs.of(space)
    const { isFull } = this
    this.isFull = false
    log.erase()
    log.setPointer(pointer)
    if (entries.length > 0) log.write(first, entries, true)
    if (state !== undefined) log.setState(state)
    this.isFull = isFull
  }
}

export class StoreWorld {
  readonly clock = new VirtualClock()
  readonly random: Random
  readonly network: Network
  readonly edges: readonly StoreEdge[]
  readonly bugs: unknown[] = []
  messages = 0
  /** When the edges finish testing their engines. An engine takes `startMs` to load its values. */
  triedAt = 0
  startMs = 0
  /** Duration of a request with SQL, which has no other effect here. */
  sqlMs = 0
  /** Whether connections to a dead edge still look open, as after a power cut. */
  hasStaleConnections = false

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
    return this.leaderOf(space)
  }

  leaderOf(store: string): number {
    return this.edges.findIndex(({ stores }) => stores?.local.leaderOf(store) !== undefined)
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

  cutPower(number: number): void {
    const edge = this.edges[number]!
    this.kill(number)
    edge.restore(edge.image())
  }

  start(number: number): void {
    const edge = this.edges[number]!
    edge.starts++
    const isRunning = (): boolean => edge.stores === stores
    const clock: Clock = {
      now: () => 1e6 + edge.rate * this.clock.now(),
      after: (delayMs, action) => this.clock.after(delayMs / edge.rate + 0.01, () => isRunning() && action()),
    }
    const stores: SiteStores = new SiteStores(this.#contextOf(number, clock, isRunning))
    edge.stores = stores
    const review = (): void => void stores.review().then(() => clock.after(reviewMs, review))
    clock.after(reviewMs, review)
    stores.prove()
  }

  /** Resolves to whether the edge `number` has confirmed the owner's choice. */
  nameHome(number: number, home: number): Promise<boolean> {
    const naming = this.edges[number]!.stores?.nameHome(space, `${home}`).then(() => true)
    return Promise.resolve(naming ?? false).catch(error => {
      if (!isFault(error)) this.bugs.push(error)
      return false
    })
  }

  /** Resolves to undefined if the request fails, or if its edge dies meanwhile. */
  request(number: number, request: KeyRequest, store = space): Promise<KeyResult | undefined> {
    return new Promise(resolve => {
      const cancel = this.clock.after(20_000, () => resolve(undefined))
      const running = this.edges[number]!.stores?.run(store, request) ?? Promise.resolve(undefined)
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
    const embedded = {
      memory: new FairShare(1e8),
      now: date,
      random: this.random.next,
      onBug,
      account: fixedAccount(1e8),
    }
    const peersWith = (is: (edge: StoreEdge, i: number) => boolean): string[] =>
      this.edges.flatMap((one, i) => (one.isAdmitted && one.isRegistered && is(one, i) ? `${i}` : []))
    const isReachable = (to: number): boolean =>
      this.edges[to]!.stores !== undefined && this.network.delays(number, to).length > 0
    const isNew = edge.starts === 1
    const seen = new Set<string>()
    const look = (): void => {
      for (const i of this.edges.keys())
        if (isReachable(i) && this.network.delays(i, number).length > 0) seen.add(`${i}`)
      if (seen.size < this.edges.length) clock.after(1000, look)
    }
    if (!isNew) clock.after(1000, look)
    const flush = (): Promise<void> => {
      const log = edge.logs.of(space)
      const { epoch, index } = log.last
      return new Promise(resolve =>
        clock.after(flushMs, () => {
          if (log.epochAt(index) === epoch) edge.flushed = Math.max(edge.flushed, index)
          resolve()
        }),
      )
    }
    return {
      self,
      clock,
      date,
      random: this.random,
      logs: { ...edge.logs, isNew, flush },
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
          const run = engine.run.bind(engine)
          engine.run = request =>
            request.kind === 'sql' ? this.clock.wait(this.sqlMs).then(() => ({})) : run(request)
          return engine
        },
      },
      edgesOf: () => ({
        admitted: peersWith(() => true),
        live: peersWith(({ stores }) => stores !== undefined),
      }),
      isRegistered: peer => this.edges[Number(peer)]!.isRegistered,
      isUnseen: peer => !isNew && !seen.has(peer),
      nameOf: peer => `edge ${peer}`,
      // Edges notice neither a full disk nor a wrong clock here, which is the harder case.
      stores: () => true,
      hasFullDisk: peer => this.edges[Number(peer)]!.isFull,
      diskError: () => (this.edges[number]!.isFull ? 'the disk is full' : undefined),
      isClockRight: () => true,
      readEarlierKeys: async () => [],
      isReachable: async peer => this.hasStaleConnections || isReachable(Number(peer)),
      send: (peer, store, id, message) => {
        if (isRunning())
          this.#deliver(number, Number(peer), ({ local }) => local.receive(self, store, id, message))
      },
      ask: (peer, store, request) =>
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
            stores.local.answer(self, store, request).then(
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
