// Tells whether the replicas still have the secrets that this edge has read, so that no request has to ask them.
//
// Each edge counts the changes of the secrets that it stores. Sites share a fixed number of counters, so one small
// request to an edge covers all sites. docs/design/publishing.md has the reasons.

import { crc32 } from 'node:zlib'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { type Answer, changeCounters, type Question } from './edge-messages.ts'
import { isSpaceOf, sharedNameOf } from './value-spaces.ts'
import type { ValueStore } from './value-store.ts'

/** The counter of one site at each of its replicas and at this edge; undefined where it is unknown. */
export type Marks = ReadonlyMap<string, number | undefined>

interface Report {
  readonly counters: readonly number[] | undefined
  readonly askedAt: number
  /** Requests in a row without a response. */
  readonly failures: number
}

export const pollMs = 2000
/** Bounds the idle traffic in a large network. */
export const polledMax = 32
/** A single failure may only mean that a connection was stale. */
const failuresMax = 2

const slotOf = (space: string): number => crc32(sharedNameOf(space)) % changeCounters

export class SecretWatch {
  readonly counters: number[]
  readonly #self: string
  readonly #ask: (edge: string, question: Question) => Promise<Answer>
  readonly #now: () => number
  readonly #reports = new Map<string, Report>()
  readonly #polls = createSingleFlight<void>()

  /** `first` is a random start for the counters, so that a restart counts as a change. */
  constructor(
    self: string,
    ask: (edge: string, question: Question) => Promise<Answer>,
    now: () => number,
    first: number,
  ) {
    this.counters = Array.from({ length: changeCounters }, () => first)
    this.#self = self
    this.#ask = ask
    this.#now = now
  }

  count(space: string): void {
    this.counters[slotOf(space)]!++
  }

  /** Counts the writes to `store` that change secrets. Otherwise each repair would cause another read. */
  counting(store: ValueStore): ValueStore {
    const counted = async <Result>(site: string, key: string, write: () => Result | Promise<Result>) => {
      if (!isSpaceOf('secrets', site)) return write()
      const read = async () => (await store.get(site, key))?.value
      const before = await read().catch(withoutFault)
      const result = await write()
      const after = await read().catch(withoutFault)
      if (!before || !after || Buffer.compare(before, after) !== 0) this.count(site)
      return result
    }
    return {
      get: (site, key) => store.get(site, key),
      put: (site, key, value) => counted(site, key, () => store.put(site, key, value)),
      swap: (site, key, expected, value) => counted(site, key, () => store.swap(site, key, expected, value)),
      list: (site, range) => store.list(site, range),
      sites: () => store.sites(),
      close: () => store.close(),
    }
  }

  /** Requests the counters of `edges`, and forgets all other edges. */
  async poll(edges: readonly string[]): Promise<void> {
    for (const edge of this.#reports.keys()) if (!edges.includes(edge)) this.#reports.delete(edge)
    await Promise.all(edges.map(edge => this.#polls.join(edge, () => this.#pollOne(edge))))
  }

  async #pollOne(edge: string): Promise<void> {
    const askedAt = this.#now()
    try {
      const { counters } = await this.#ask(edge, { kind: 'changes', site: '' })
      this.#reports.set(edge, { counters, askedAt, failures: 0 })
    } catch (error) {
      if (!isFault(error)) throw error
      // An edge that refuses the request is not silent, so its secrets must be read.
      if (!isFault(error.cause ?? error, 'net/unreachable')) return void this.#reports.delete(edge)
      const last = this.#reports.get(edge) ?? { counters: undefined, askedAt: -Infinity, failures: 0 }
      const failures = last.failures + 1
      this.#reports.set(edge, { ...last, failures, ...(failures >= failuresMax && { askedAt }) })
    }
  }

  /** Call it before the secrets are read from `edges`, so that a concurrent change is noticed. */
  marksOf(space: string, edges: readonly string[]): Marks {
    const slot = slotOf(space)
    const marks = new Map(edges.map(edge => [edge, this.#reports.get(edge)?.counters?.[slot]]))
    return marks.set(this.#self, this.counters[slot])
  }

  hasChanged(space: string, edges: readonly string[], marks: Marks): boolean {
    return [...this.marksOf(space, edges)].some(
      ([edge, mark]) => mark !== undefined && mark !== marks.get(edge),
    )
  }

  /**
   * Returns when all `edges` were last asked; -Infinity if one is unknown. Like a read, it does without an edge that is
   * silent. This edge and every other one must be among those that have `answered` the read.
   */
  confirmedAt(edges: readonly string[], answered: readonly string[]): number {
    if (!answered.includes(this.#self)) return -Infinity
    const times = edges.map(edge => {
      const report = this.#reports.get(edge)
      if (report === undefined) return -Infinity
      const isKnown = report.counters !== undefined && answered.includes(edge)
      return isKnown || report.failures >= failuresMax ? report.askedAt : -Infinity
    })
    return Math.min(this.#now(), ...times)
  }
}
