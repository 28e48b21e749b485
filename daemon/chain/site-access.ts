// Decides what the owner and the deploy key of a name may do, by the rules on chain (signed/access-rules.ts).
//
// A rule is read when it is first needed. After that, one request per refresh shows whether any rule has changed. While
// the chain is unreachable, known rules stay in force, and an unknown rule permits nothing.

import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { type TextRecords, textRecordsAt } from '../../registry-contract/io/text-records.ts'
import {
  generationKey,
  parseGeneration,
  parseScopes,
  type Scope,
  scopesKey,
} from '../../registry-contract/signed/access-rules.ts'
import { createVoting } from '../../registry-contract/sync/vote-on-answer.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { ChainPart } from './chain.ts'

export interface SiteAccessOptions {
  readonly network: string
  readonly records: TextRecords
  /** Returns the newest block that the edge has read. */
  readonly height?: () => number
  /** Returns the owner and the deploy key in lower case, or undefined for an unregistered name. */
  readonly publishersOf: (label: string) => readonly [owner: string, ...others: string[]] | undefined
}

interface Rule {
  readonly label: string
  readonly key: string
  /** It is undefined once the rule is no longer refreshed. */
  text: string | undefined
}

const rulesMax = 5000
const refreshMs = 5000

export class SiteAccess {
  readonly network: string
  readonly #options: SiteAccessOptions
  readonly #rules = new LRUCache<string, Rule>({
    max: rulesMax,
    dispose(rule) {
      rule.text = undefined
    },
  })
  readonly #reads = createSingleFlight<Rule>()
  #version: string | undefined
  #refreshedHeight = -1

  constructor(options: SiteAccessOptions) {
    this.network = options.network
    this.#options = options
  }

  /** Every change of a rule up to this block is in force. */
  get height(): number {
    const knowsNone = this.#rules.size === 0 && this.#reads.size() === 0
    return knowsNone ? (this.#options.height?.() ?? -1) : this.#refreshedHeight
  }

  /** Returns a function that says whether `account` has the scope at the time of each call. Fault chain/unreachable. */
  async watchScope(label: string, account: string, scope: Scope): Promise<() => boolean> {
    const { publishersOf } = this.#options
    const [owner, ...delegates] = publishersOf(label) ?? []
    if (!delegates.includes(account) || account === owner) return () => publishersOf(label)?.[0] === account
    const rule = await this.#rule(label, scopesKey(account))
    return () =>
      publishersOf(label)?.includes(account) === true &&
      rule.text !== undefined &&
      parseScopes(rule.text).includes(scope)
  }

  /** Returns a function that says whether passwords of this generation are still valid. Fault chain/unreachable. */
  async watchGeneration(label: string, generation: number): Promise<() => boolean> {
    const rule = await this.#rule(label, generationKey)
    return () => rule.text !== undefined && generation >= parseGeneration(rule.text)
  }

  /** Reads the known rules again if any record has changed. Fault chain/unreachable. */
  async refresh(): Promise<void> {
    if (this.#rules.size === 0) return
    const height = this.#options.height?.() ?? -1
    const wasReading = this.#reads.size() > 0
    const version = await this.#options.records.version()
    for (const rule of version === this.#version ? [] : [...this.#rules.values()]) {
      const text = await this.#read(rule.label, rule.key)
      if (rule.text !== undefined) rule.text = text
    }
    // A rule that is being read for the first time may be older than this version.
    if (wasReading || this.#reads.size() > 0) return
    this.#version = version
    this.#refreshedHeight = height
  }

  #rule(label: string, key: string): Rule | Promise<Rule> {
    const id = `${label} ${this.#options.publishersOf(label)?.[0]} ${key}`
    return (
      this.#rules.get(id) ??
      this.#reads.join(id, async () => {
        const rule = { label, key, text: await this.#read(label, key) }
        this.#rules.set(id, rule)
        return rule
      })
    )
  }

  async #read(label: string, key: string): Promise<string> {
    try {
      return await this.#options.records.read(label, key)
    } catch (cause) {
      // One owner's oversized record must not stop the refresh for all others.
      if (isFault(cause, 'bytes/malformed')) return 'invalid'
      if (!isFault(cause)) throw cause
      throw new Fault('chain/unreachable', `this edge cannot read the rules of access of ${label}`, { cause })
    }
  }
}

/** Reads the rules from the majority of the edge's endpoints. */
export function openSiteAccess(
  { log, stack }: EdgeContext,
  { endpoints, addresses, follower }: ChainPart,
  network: Pick<Network, 'name'>,
): SiteAccess {
  const publishersOf: SiteAccessOptions['publishersOf'] = label => {
    const name = network.name(label)
    return name && [name.owner, name.delegate]
  }
  const { vote } = createVoting({
    endpoints,
    need: Math.floor(endpoints.length / 2) + 1,
    isOneEnough: endpoints.length === 2,
    now: realClock.now,
    // The follower of the chain warns of the same endpoints.
    onWarning() {},
    pauseMsMax: refreshMs,
  })
  const call = (method: string, params: readonly unknown[]): Promise<unknown> =>
    vote('a text record', endpoint => endpoint.call(method, params), String)
  const records = textRecordsAt({ call }, addresses)
  const height = (): number => follower.status().height
  const access = new SiteAccess({ network: networkIdOf(addresses), records, publishersOf, height })
  const onError = (err: unknown): void => {
    if (!isFault(err)) log.error({ err }, 'reading the rules of access failed because of a bug')
  }
  stack.defer(startInterval(refreshMs, () => access.refresh(), onError))
  return access
}
