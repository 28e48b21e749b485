// The values of sites whose owner no longer admits any edge that stored them.
//
// Those edges refuse changes, but answer the edges that replace them: each new replica copies all their values, and
// asks for one that it still lacks when somebody wants to read or change it. This continues after a restart.

import * as v from 'valibot'
import type { ClockHistory } from '../../base/clock-history.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Infer } from '../../base/schema.ts'
import type { Answer, Question } from './edge-messages.ts'
import type { ValueStore } from './value-store.ts'

const incompleteSite = v.object({
  site: v.string(),
  /** Unix time in ms at which the replicas were replaced. */
  since: v.pipe(v.number(), v.finite()),
  homes: v.array(v.string()),
})
const stateFile = v.object({ version: v.literal(1), sites: v.array(incompleteSite) })

/** A site whose former replicas may have values that this edge lacks. */
export type IncompleteSite = Infer<typeof incompleteSite>

export interface FormerReplicasOptions {
  /** Sites that an earlier run left incomplete. */
  readonly restored?: readonly IncompleteSite[]
  /** Called when `incomplete` changes. */
  readonly onChange?: () => void
  readonly store: ValueStore
  /** Faults: net/unreachable, store/full. */
  readonly ask: (edge: string, question: Question) => Promise<Answer>
  /** Whether an edge did not answer lately. */
  readonly isSilent: (edge: string) => boolean
  readonly clockHistory?: ClockHistory
  readonly now: () => number
}

interface Handover {
  readonly since: number
  /** Former replicas whose values have not all arrived yet. */
  readonly missing: Set<string>
  attempt: Promise<void> | undefined
}

/** Edges learn of a new zone at different times. Later values of a former replica are not taken. */
const delayMsMax = 60_000
/** Downtime after which a former replica is not expected back. */
const waitMsMax = 7 * 86_400_000
const pageKeys = 500

export class FormerReplicas {
  readonly #options: FormerReplicasOptions
  readonly #sites = new Map<string, Handover>()

  constructor(options: FormerReplicasOptions) {
    this.#options = options
    for (const { site, since, homes } of options.restored ?? [])
      this.#sites.set(site, { since, missing: new Set(homes), attempt: undefined })
  }

  incomplete(): IncompleteSite[] {
    return [...this.#sites].map(([site, { since, missing }]) => ({ site, since, homes: [...missing] }))
  }

  has(site: string): boolean {
    return this.#sites.has(site)
  }

  add(site: string, homes: readonly string[]): void {
    this.#sites.set(site, { since: this.#options.now(), missing: new Set(homes), attempt: undefined })
    this.#options.onChange?.()
  }

  /** Gets what the store needs to answer a question. Never rejects with a Fault. */
  async prepare(question: Question): Promise<void> {
    const { site, kind } = question
    const handover = this.#sites.get(site)
    if (handover === undefined || kind === 'put' || kind === 'changes') return
    // An edge that does not answer delays one list only.
    if (kind === 'list') return (handover.attempt ??= this.#copySite(site, handover))
    const key = kind === 'get' ? question.key : question.value[0]
    if ((await this.#options.store.get(site, key)) !== undefined) return
    for (const replica of handover.missing)
      if (!this.#options.isSilent(replica)) await this.#take(replica, site, key, handover).catch(withoutFault)
  }

  /** Copies all values. Returns whether none is missing. */
  async copy(): Promise<boolean> {
    for (const [site, handover] of this.#sites) {
      await (handover.attempt = this.#copySite(site, handover))
      const date = this.#options.clockHistory?.dateForAge(waitMsMax) ?? this.#options.now()
      const isOver = date - handover.since > waitMsMax
      if ((handover.missing.size > 0 && !isOver) || this.#sites.get(site) !== handover) continue
      this.#sites.delete(site)
      this.#options.onChange?.()
    }
    return this.#sites.size === 0
  }

  async #copySite(site: string, handover: Handover): Promise<void> {
    for (const replica of handover.missing) await this.#copyFrom(replica, site, handover).catch(withoutFault)
  }

  async #copyFrom(replica: string, site: string, handover: Handover): Promise<void> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const range = { prefix: '', after, countMax: pageKeys }
      const { keys = [] }: Answer = await this.#options.ask(replica, { kind: 'list', site, range })
      for (const { key, version } of keys) {
        const own = await this.#options.store.get(site, key)
        if ((own?.version ?? 0) < version) await this.#take(replica, site, key, handover)
      }
      after = keys.length < pageKeys ? undefined : keys.at(-1)!.key
    }
    handover.missing.delete(replica)
  }

  async #take(replica: string, site: string, key: string, { since }: Handover): Promise<void> {
    const { value } = await this.#options.ask(replica, { kind: 'get', site, key })
    // Versions are points in time, in microseconds.
    if (value !== undefined && value.version <= 1000 * (since + delayMsMax))
      await this.#options.store.put(site, key, value)
  }
}

export const formatIncomplete = (sites: readonly IncompleteSite[]): string =>
  JSON.stringify({ version: 1, sites })

/** Returns undefined for another format. */
export const parseIncomplete = (json: unknown): IncompleteSite[] | undefined =>
  v.is(stateFile, json) ? json.sites : undefined
