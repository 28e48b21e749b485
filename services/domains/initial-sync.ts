// Decides when an edge of a private network has its zones after a start. DNS leaves the edge out until then.
//
// Some zones never arrive, because no edge has their records or keys. So the wait also ends when the edge has compared
// its logs with a serving edge, and nothing has arrived for a while.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { BaseHost } from '../host.ts'
import type { Domains } from './domains.ts'
import type { LogExchange } from './log-exchange.ts'

interface SyncSources {
  readonly domains: Pick<Domains, 'statusOf' | 'logs'>
  readonly exchange: Pick<LogExchange, 'hasComparedWith'>
  /** Returns the served domains whose records or keys this edge lacks. */
  readonly incomplete: () => readonly string[]
}

const checkMs = 500
/** Long enough for several requests for missing keys. */
const stalledMs = 15_000
const namedMax = 20

export class InitialSync {
  readonly #host: BaseHost
  readonly #sources: SyncSources
  /** Whether the edge was not registered when it started. */
  readonly #isNew: boolean
  #status = { isRunning: false, total: 0, missing: 0 }
  #progressAt = 0

  constructor(host: BaseHost, sources: SyncSources) {
    const { self, registered } = host.peers
    this.#host = host
    this.#sources = sources
    this.#isNew = !registered().some(({ peer }) => peer === self)
    this.begin()
    const pauseMs = (): number => (registered().length === 1 ? 2 * checkMs : checkMs)
    if (host.isPrivateNetwork) host.every(pauseMs, 'waiting for the zones', async () => this.#check())
  }

  /** Judges anew by the present claims. Those on the disk of a restarted or restored edge may have been fewer. */
  begin(): void {
    const { isPrivateNetwork, peers, clock } = this.#host
    const isRunning = isPrivateNetwork && peers.registered().some(({ peer }) => peer !== peers.self)
    this.#status = { isRunning, total: 0, missing: 0 }
    this.#progressAt = clock.now()
    this.#check()
  }

  get status(): NonNullable<EdgeStatus['zoneSync']> {
    return this.#status
  }

  #check(): void {
    if (!this.#status.isRunning) return
    const { registry, clock, log } = this.#host
    const claimed = [...new Set(registry.claims().map(({ name }) => name))]
    const undecided = claimed.filter(domain => this.#awaitsLookup(domain))
    const missing = [...this.#sources.incomplete(), ...undecided]
    const mustWait =
      claimed.length > 0 && ((this.#isNew && undecided.length > 0) || this.#mayOthersHaveMore())
    if (mustWait || missing.length < this.#status.missing) this.#progressAt = clock.now()
    const isComplete = missing.length === 0 && !(this.#isNew && mustWait)
    const isRunning = !isComplete && clock.now() < this.#progressAt + stalledMs
    this.#status = { isRunning, total: claimed.length, missing: missing.length }
    if (!isRunning && !isComplete)
      log.warn({ domains: missing.slice(0, namedMax) }, 'serving without zones or keys that did not arrive')
  }

  #awaitsLookup(domain: string): boolean {
    const status = this.#sources.domains.statusOf(domain)
    return status !== undefined && (status.confirmed ?? status.resultKind) === undefined
  }

  /** A restarted edge has most zones, so it waits neither for edges that are down nor for room on its disk. */
  #mayOthersHaveMore(): boolean {
    const { peers, registry } = this.#host
    const { domains, exchange } = this.#sources
    const others = peers.live().filter(({ peer }) => peer !== peers.self)
    const hasCompared = others.some(({ peer }) => exchange.hasComparedWith(peer))
    if (!this.#isNew) return others.length > 0 && !hasCompared
    if (peers.registered().every(({ peer }) => peer === peers.self)) return false
    const isUnstored = registry
      .claims()
      .some(({ name, owner }) => domains.logs.isUnstored({ domain: name, owner }))
    return !hasCompared || isUnstored
  }
}
