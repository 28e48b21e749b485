// Spreads the table of signed statements (statement-table.ts) between edges. docs/design/publishing.md explains it.
//
// An edge sends a statement that is new to it to a few others. It also compares its table with one other edge at
// intervals, and with every edge that appears. Every receiver checks each statement itself, and skips what it refuses.

import * as v from 'valibot'
import { backoffDelayMs } from '../base/backoff.ts'
import { boundedCache } from '../base/cache-bound.ts'
import { within } from '../base/concurrency/within.ts'
import { isFault, withoutFault } from '../base/fault.ts'
import type { Clock } from '../base/io/clock.ts'
import { createYield } from '../base/io/yield.ts'
import { RateLimiter } from '../base/limits/rate-limiter.ts'
import { type Random, sample } from '../base/random.ts'
import { rendezvous } from '../base/rendezvous-hash.ts'
import { type Infer, listUpTo } from '../base/schema.ts'
import type { EdgeEntry } from '../registry-contract/names/registry-state.ts'
import {
  bucketCount,
  type Row,
  rowOf,
  type StatementKind,
  type Statements,
  type StatementTable,
  statementBytesMax,
} from './statement-table.ts'

type Peer = EdgeEntry & { readonly peer: string }

/**
 * After 'current' and 'complete', this edge has all that the other one has. With 'complete', that one may itself lack
 * statements of the kind. 'partial' means that the time ran out.
 */
export type Comparison = 'current' | 'complete' | 'partial' | 'failed'

export interface SharedStatements<S> extends Statements<S> {
  /** Sends a statement of a client to other edges. It resolves when they have answered, or after two seconds. */
  spread(label: string, statement: S): Promise<void>
  /** Reads the statements of a name from the nearest edges now. */
  fetch(label: string): Promise<void>
  compareWith(edge: Peer): Promise<Comparison>
}

const batchMax = 64
const batchBytesMax = batchMax * statementBytesMax
const bucketsListed = 16
const id = v.pipe(v.string(), v.regex(/^[0-9a-f]{24}$/))
const word = v.pipe(v.string(), v.maxLength(255))
const rows = listUpTo(v.tuple([word, word, v.unknown()]), batchMax)
const bucket = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(bucketCount - 1))

export const statementMessages = {
  request: v.variant('ask', [
    v.object({ ask: v.literal('take'), rows }),
    v.object({ ask: v.literal('compare'), digest: id }),
    v.object({ ask: v.literal('list'), buckets: listUpTo(bucket, bucketsListed) }),
    v.object({ ask: v.literal('give'), ids: listUpTo(id, batchMax) }),
    v.object({ ask: v.literal('name'), kind: word, label: word }),
  ]),
  response: v.object({
    digests: v.optional(listUpTo(id, bucketCount)),
    ids: v.optional(v.array(id)),
    rows: v.optional(rows),
    /** Kinds of which the edge may have lost statements. */
    damaged: v.optional(listUpTo(word, batchMax)),
    /** Kinds of which the edge knows that it has all statements. */
    current: v.optional(listUpTo(word, batchMax)),
    /** Requested statements that did not fit into this response. */
    leftOut: v.optional(listUpTo(id, batchMax)),
    /** Whether the edge has yet to open some kinds of statement. */
    isStarting: v.optional(v.boolean()),
  }),
  bytesMax: batchMax * (statementBytesMax + 1024),
}

export type StatementRequest = Infer<typeof statementMessages.request>
export type StatementResponse = Infer<typeof statementMessages.response>
type Sent = NonNullable<StatementResponse['rows']>[number]

export interface ExchangeOptions {
  readonly table: StatementTable
  readonly peers: {
    readonly self: string
    members(): readonly Peer[]
    nearest(edges: readonly Peer[], countMax: number): readonly Peer[]
  }
  readonly ask: (peer: string, request: StatementRequest) => Promise<StatementResponse>
  /** Whether a single edge is trusted, as in a private network, where all belong to one team. */
  readonly trustsEdges: boolean
  readonly clock: Clock
  readonly random: Random
  readonly onBug: (error: unknown) => void
}

export const tickMs = 500
const roundMs = 5000
/** One round compares with at most this many edges that have appeared. */
const partnersMax = 4
/** In a large network, a statement misses one edge in 3,000 (e^8), which gets it in its next round. */
const receiversMax = 8
const neighboursAsked = 3
const askedPeersMax = 5
const waitMs = 2000
/** A dishonest edge could otherwise keep a round busy with ids that it invents. */
const comparisonMsMax = 30_000
/** Cap on the exponential backoff, starting at one round, for requesting a rejected statement again. */
const retryMsMax = 600_000
/** Rate limit per sending edge. A check takes about 2 ms. */
const checks = { perS: 100, burst: 4000, clientsMax: 10_000 }

export class StatementExchange {
  readonly #options: ExchangeOptions
  readonly #refused = boundedCache<string, { until: number; refusals: number }>(100_000)
  /** Statements whose signer had no right here, by id. They may have arrived before the registration of their name. */
  readonly #unproven = boundedCache<string, Row>(256)
  readonly #limiter = new RateLimiter(checks)
  readonly #pause = createYield(2, 1)
  /** Members that this edge has synced with since they appeared. */
  #met = new Set<string>()
  #roundAt = 0
  #isStarting = true

  constructor(options: ExchangeOptions) {
    this.#options = options
  }

  async open<S>(kind: StatementKind<S>): Promise<SharedStatements<S>> {
    const statements = await this.#options.table.open(kind)
    return Object.assign(statements, {
      spread: (label: string, statement: S) => this.#wait(this.#send([[kind.name, label, statement]])),
      fetch: (label: string) => this.#wait(this.#fetch(kind.name, label)),
      compareWith: async (edge: Peer) =>
        (await this.#compare(edge, kind.name).catch(withoutFault)) ?? 'failed',
    })
  }

  async answer(request: StatementRequest, from: string): Promise<StatementResponse> {
    const { table, clock } = this.#options
    const isShared = (row: Row): boolean => table.isFor(row, from)
    switch (request.ask) {
      case 'compare': {
        const damaged = table.damagedKinds()
        const current = table.currentKinds()
        return {
          ...(request.digest !== table.index.digest() && { digests: table.index.digests() }),
          ...(damaged.length > 0 && { damaged }),
          ...(current.length > 0 && { current }),
          ...(this.#isStarting && { isStarting: true }),
        }
      }
      case 'list': {
        const ids = request.buckets.flatMap(one => table.index.idsIn(one))
        return { ids: ids.filter(one => isShared(table.index.get(one)!)) }
      }
      case 'give':
        return batchOf(request.ids.flatMap(one => table.index.get(one) ?? []).filter(isShared))
      case 'name':
        return batchOf(table.rowsOf(request.kind, request.label).filter(isShared).slice(0, batchMax))
      case 'take': {
        const added = await this.#addAll(request.rows.filter(() => this.#limiter.take(from, clock.now())))
        if (added.length > 0) this.#send(added, from).catch(this.#options.onBug)
        return {}
      }
    }
  }

  /** Makes the next tick compare with other edges, and request the refused statements again. */
  compareSoon(): void {
    this.#roundAt = 0
    this.#refused.clear()
  }

  /** Checks the refused statements of these names again, because a site may be unusable without them. */
  async namesChanged(labels: readonly string[]): Promise<void> {
    const changed = new Set(labels)
    const due = [...this.#unproven.values()].filter(({ label }) => changed.has(label))
    for (const row of due) this.#unproven.delete(row.id)
    await this.#addAll(due.map(({ kind, label, statement }) => [kind, label, statement]))
  }

  /** Call it every `tickMs`, once all kinds are open. */
  async tick(): Promise<void> {
    const { clock, random } = this.#options
    this.#isStarting = false
    const others = this.#others()
    const appeared = others.filter(({ peer }) => !this.#met.has(peer))
    this.#met = new Set(others.map(({ peer }) => peer))
    if (appeared.length === 0 && clock.now() < this.#roundAt) return
    this.#roundAt = clock.now() + roundMs
    const partners = appeared.length > 0 ? sample(random, appeared, partnersMax) : sample(random, others, 1)
    await Promise.all(partners.map(edge => this.#compare(edge).catch(withoutFault)))
  }

  async #compare(edge: Peer, kind = ''): Promise<Comparison> {
    const { table, ask } = this.#options
    const answer = await ask(edge.peer, { ask: 'compare', digest: table.index.digest() })
    const isWhole = answer.digests === undefined || (await this.#takeMissing(edge, answer.digests))
    if (!isWhole) return 'partial'
    if (answer.isStarting) return 'failed'
    await table.caughtUp(answer.damaged ?? [], answer.current)
    return answer.current?.includes(kind) ? 'current' : 'complete'
  }

  /** Returns false if the time ran out. */
  async #takeMissing(edge: Peer, digests: readonly string[]): Promise<boolean> {
    const { table, ask, clock } = this.#options
    const endsAt = clock.now() + comparisonMsMax
    const differing = table.index.digests().flatMap((own, i) => (own === digests[i] ? [] : i))
    const isWanted = (one: string): boolean =>
      table.index.get(one) === undefined && (this.#refused.get(one)?.until ?? 0) <= clock.now()
    for (const buckets of batches(differing, bucketsListed)) {
      const listed = (await ask(edge.peer, { ask: 'list', buckets })).ids ?? []
      const wanted = listed.filter(isWanted)
      while (wanted.length > 0) {
        const ids = wanted.splice(-batchMax)
        const { rows: given = [], leftOut = [] } = await ask(edge.peer, { ask: 'give', ids })
        await this.#addAll(given)
        for (const one of ids) {
          if (given.length > 0 && leftOut.includes(one)) wanted.push(one)
          else this.#remember(one)
        }
        if (clock.now() > endsAt) return false
      }
    }
    return true
  }

  #remember(given: string): void {
    const { table, clock } = this.#options
    if (table.index.get(given) !== undefined) return
    const refusals = this.#refused.get(given)?.refusals ?? 0
    const pauseMs = backoffDelayMs(roundMs / 2, refusals, retryMsMax)
    this.#refused.set(given, { until: clock.now() + pauseMs, refusals: refusals + 1 })
  }

  async #fetch(kind: string, label: string): Promise<void> {
    const { peers, ask } = this.#options
    const read = async (edge: Peer): Promise<void> => {
      const answer = await ask(edge.peer, { ask: 'name', kind, label })
      await this.#addAll(answer.rows ?? [])
    }
    const neighbours = peers.nearest(this.#others(), neighboursAsked)
    await Promise.all(neighbours.map(edge => read(edge).catch(withoutFault)))
  }

  async #send(sent: readonly Sent[], from?: string): Promise<void> {
    const { ask, random, table } = this.#options
    const send = async ({ peer }: Peer): Promise<void> => {
      const rows = sent.filter(([kind, label, statement]) => table.isFor({ kind, label, statement }, peer))
      if (rows.length > 0) await ask(peer, { ask: 'take', rows }).catch(withoutFault)
    }
    const others = this.#others().filter(({ peer }) => peer !== from)
    await Promise.all(sample(random, others, receiversMax).map(send))
  }

  /** Returns the statements that were new. */
  async #addAll(received: readonly Sent[]): Promise<Sent[]> {
    const { table, trustsEdges } = this.#options
    const added: Sent[] = []
    for (const row of received) {
      try {
        let verdict = table.add(...row, trustsEdges)
        if (verdict === 'unproven') {
          const unproven = rowOf(...row)
          if (unproven.text.length <= statementBytesMax) this.#unproven.set(unproven.id, unproven)
          if (await this.#isConfirmedByPeers(unproven)) verdict = table.add(...row, true)
        }
        if (verdict === 'new') added.push(row)
      } catch (error) {
        if (!isFault(error)) this.#options.onBug(error)
      }
      await this.#pause()
    }
    return added
  }

  /**
   * Whether other edges accepted a statement while its signer had the right. The edges to ask are derived from
   * the name, so a former owner who runs an edge gains nothing by retrying.
   */
  async #isConfirmedByPeers(row: Row): Promise<boolean> {
    const others = this.#others().map(({ peer }) => peer)
    const asking = rendezvous(row.label, others, askedPeersMax).map(peer =>
      this.#options.ask(peer, { ask: 'give', ids: [row.id] }).catch(withoutFault),
    )
    const votes = (await Promise.all(asking)).filter(answer => answer?.rows?.length === 1)
    return votes.length > 0 && 2 * votes.length >= asking.length
  }

  #wait(work: Promise<void>): Promise<void> {
    const { clock, onBug } = this.#options
    return within(clock, waitMs, work.catch(onBug))
  }

  #others(): Peer[] {
    const { peers } = this.#options
    return peers.members().filter(({ peer }) => peer !== peers.self)
  }
}

function batchOf(found: readonly Row[]): StatementResponse {
  let bytes = 0
  const fitting = found.filter(({ text }) => (bytes += Buffer.byteLength(text)) <= batchBytesMax)
  return {
    rows: fitting.map(({ kind, label, text }) => [kind, label, JSON.parse(text)[1]] as const),
    ...(fitting.length < found.length && { leftOut: found.slice(fitting.length).map(row => row.id) }),
  }
}

function* batches<T>(items: readonly T[], sizeMax: number): Generator<T[]> {
  for (let i = 0; i < items.length; i += sizeMax) yield items.slice(i, i + sizeMax)
}
