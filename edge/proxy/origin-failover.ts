// Several servers as one origin: requests go to the first healthy one, to each in turn, or to one for each client.
//
// A server is unhealthy after a request or a check has failed, until a check succeeds. Checks run in the background, so
// no visitor waits for a dead server twice. While a site has visitors, a thread asks for those checks that the edge's
// prober (services/health/) has not just made: a standalone server has no prober, and an edge observes few sites.

import type { Clock } from '../../base/io/clock.ts'
import type { Notes } from '../../base/io/threads/notes.ts'
import type { Meter } from '../../base/meter.ts'
import { seededHash } from '../../base/seeded-hash.ts'
import { discard } from '../semantics/body.ts'
import type { Field } from '../semantics/message.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import { checkOrigin, defaultOriginCheck, visitFields } from './check-origin.ts'
import { isRepeatable, type Origin, type OriginRequest, type Outcome } from './origin-messages.ts'
import { ServerState } from './server-states.ts'
import { clientOf } from './site-slots.ts'

export interface FailoverOptions extends Clock {
  readonly meter: Meter
  readonly health: Notes
}

type Settings = Pick<OriginSettings, 'balance' | 'health'>
interface Server {
  readonly origin: Origin
  readonly state: ServerState
}

/** Interval between checks of an unhealthy server. */
const turnMs = 1000
const timerSlackMs = 20
/** Time without requests after which health checks stop. */
const activeMs = 300_000

export class OriginFailover implements Origin {
  readonly name: string
  readonly #servers: readonly Server[]
  readonly #settings: Settings
  readonly #options: FailoverOptions
  /** Checks name the same host and scheme as the last visitor. */
  #visitorFields: readonly Field[] = []
  #usedAt = 0
  #isChecking = false
  #turn = 0

  constructor(origins: readonly Origin[], settings: Settings, options: FailoverOptions) {
    this.name = origins[0]!.name
    this.#servers = origins.map((origin, i) => ({ origin, state: new ServerState(options.health, i) }))
    this.#settings = settings
    this.#options = options
  }

  async request(request: OriginRequest): Promise<Outcome> {
    this.#visitorFields = request.fields
    this.#usedAt = this.#options.now()
    if (!this.#isChecking) this.#checkDue()
    const servers = this.#order(request.client)
    for (let i = 0; ; i++) {
      const server = servers[i]!
      if (request.trace) request.trace.origin = server.origin.name
      const outcome = await server.origin.request(request)
      const isUnsent = 'failure' in outcome && /^(down|refused|busy)$/.test(outcome.failure)
      // One page that fails does not make a server unhealthy.
      if (isUnsent && !outcome.isOfHost) server.state.set(false, this.#options.now())
      const hasFailed = 'failure' in outcome || (outcome.status >= 502 && outcome.status <= 504)
      const next = servers[i + 1]
      if (next === undefined || !(isUnsent || (hasFailed && next.state.isHealthy && isRepeatable(request))))
        return outcome
      if (!('failure' in outcome)) discard(outcome.body)
      this.#options.meter.count('origin.failovers')
    }
  }

  /** Unhealthy servers are the last resort. */
  #order(client: string): Server[] {
    const { balance } = this.#settings
    const servers = balance === 'address' ? rankedFor(client, this.#servers) : this.#servers
    const healthy = servers.filter(server => server.state.isHealthy)
    const first = balance === true ? this.#turn++ % (healthy.length || 1) : 0
    return [
      ...healthy.slice(first),
      ...healthy.slice(0, first),
      ...servers.filter(one => !healthy.includes(one)),
    ]
  }

  #checkDue(): void {
    const { now, after } = this.#options
    const intervalS = this.#settings.health?.intervalS ?? Number.POSITIVE_INFINITY
    this.#isChecking = now() - this.#usedAt < activeMs
    if (!this.#isChecking) return
    for (const server of this.#servers) {
      const pauseMs = server.state.isHealthy ? 1000 * intervalS : turnMs - timerSlackMs
      if (now() - server.state.checkedAt >= pauseMs) void this.#check(server)
    }
    after(turnMs, () => this.#checkDue())
  }

  async #check({ origin, state }: Server): Promise<void> {
    const { now, after } = this.#options
    const check = this.#settings.health ?? defaultOriginCheck
    const beganAt = now()
    state.checkedAt = beganAt
    const passesHost = this.#visitorFields.some(([name]) => /^host$/i.test(name))
    const fields =
      check.host === undefined
        ? this.#visitorFields.filter(([name]) => /^(host|x-forwarded-(host|proto)|cdn-loop)$/i.test(name))
        : visitFields(check.host, passesHost)
    const result = await checkOrigin(origin, check, { fields }, after)
    if (!result.isOfHost) state.addResult(result.state === 'healthy', beganAt, check)
  }
}

/**
 * Rendezvous hashing (Thaler and Ravishankar, 1998): the order depends only on the client and the URLs. All edges and
 * threads therefore agree, and a server that fails or is added moves no client between the others.
 */
function rankedFor(client: string, servers: readonly Server[]): Server[] {
  const seed = seededHash(clientOf(client), 0)
  return servers.toSorted((a, b) => seededHash(a.origin.name, seed) - seededHash(b.origin.name, seed))
}
