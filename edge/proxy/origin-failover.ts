// Several servers as one origin: requests go to the first healthy one, or to each healthy one in turn.
//
// A server is unhealthy after a request or a check has failed, until a check succeeds. Checks run in the background, so
// no visitor waits for a dead server twice. They run only while the site has visitors at this edge. Its threads share
// the results, and the first one to find a check due runs it.

import type { Clock } from '../../base/io/clock.ts'
import type { Notes } from '../../base/io/threads/number-notes.ts'
import type { Meter } from '../../base/meter.ts'
import { discard } from '../semantics/body.ts'
import type { Field } from '../semantics/message.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import {
  isRepeatable,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
} from './origin-messages.ts'

export interface FailoverOptions extends Clock {
  readonly meter: Meter
  readonly health: Notes
}

type Settings = Pick<OriginSettings, 'balance' | 'healthPath' | 'healthInterval'>
type Outcome = OriginAnswer | OriginFailure

interface Server {
  readonly origin: Origin
  /** Name of the time at which the last check began. */
  readonly checkedNote: string
  /** Name of the start of the request that decided the state. The time is negative for an unhealthy server. */
  readonly knownNote: string
}

/** Interval between checks of an unhealthy server. */
const turnMs = 1000
const timerSlackMs = 20
const checkTimeoutMs = 5000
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
    this.#servers = origins.map((origin, i) => ({
      origin,
      checkedNote: `checked ${i}`,
      knownNote: `known ${i}`,
    }))
    this.#settings = settings
    this.#options = options
  }

  async request(request: OriginRequest): Promise<Outcome> {
    this.#visitorFields = request.fields
    this.#usedAt = this.#options.now()
    if (!this.#isChecking) this.#checkDue()
    const servers = this.#order()
    for (let i = 0; ; i++) {
      const server = servers[i]!
      if (request.trace) request.trace.origin = server.origin.name
      const outcome = await server.origin.request(request)
      const isUnsent = 'failure' in outcome && /^(down|refused|busy)$/.test(outcome.failure)
      // One page that fails does not make a server unhealthy.
      if (isUnsent && !outcome.isOfHost) this.#record(server, false, this.#options.now())
      const hasFailed = 'failure' in outcome || (outcome.status >= 502 && outcome.status <= 504)
      const next = servers[i + 1]
      if (next === undefined || !(isUnsent || (hasFailed && this.#isHealthy(next) && isRepeatable(request))))
        return outcome
      if (!('failure' in outcome)) discard(outcome.body)
      this.#options.meter.count('origin.failovers')
    }
  }

  /** Unhealthy servers are the last resort. */
  #order(): Server[] {
    const healthy = this.#servers.filter(server => this.#isHealthy(server))
    const first = this.#settings.balance ? this.#turn++ % (healthy.length || 1) : 0
    return [
      ...healthy.slice(first),
      ...healthy.slice(0, first),
      ...this.#servers.filter(one => !healthy.includes(one)),
    ]
  }

  #checkDue(): void {
    const { now, after, health } = this.#options
    const { healthPath, healthInterval } = this.#settings
    this.#isChecking = now() - this.#usedAt < activeMs
    if (!this.#isChecking) return
    for (const server of this.#servers) {
      const ageMs = now() - health.get(server.checkedNote)
      const isDue = healthPath !== undefined && ageMs >= 1000 * healthInterval
      if (isDue || (!this.#isHealthy(server) && ageMs >= turnMs - timerSlackMs)) void this.#check(server)
    }
    after(turnMs, () => this.#checkDue())
  }

  /** Never rejects. Without a health check path, any response but a server error passes. */
  async #check(server: Server): Promise<void> {
    const { now, after, health } = this.#options
    const { healthPath } = this.#settings
    const beganAt = now()
    health.set(server.checkedNote, beganAt)
    const late = new AbortController()
    const cancel = after(checkTimeoutMs, () => late.abort())
    const own = this.#visitorFields.filter(([name]) =>
      /^(host|x-forwarded-(host|proto)|cdn-loop)$/i.test(name),
    )
    const outcome = await server.origin
      .request({
        method: healthPath === undefined ? 'HEAD' : 'GET',
        path: healthPath ?? '/',
        fields: [...own, ['User-Agent', 'inxt-health-check']],
        body: undefined,
        upgrade: undefined,
        client: '',
        signal: late.signal,
      })
      .catch(() => undefined)
    cancel()
    if (outcome !== undefined && 'failure' in outcome && outcome.isOfHost) return
    const answer = outcome === undefined || 'failure' in outcome ? undefined : outcome
    discard(answer?.body)
    const { status = 599 } = answer ?? {}
    // A server that does not know HEAD answers with 501.
    this.#record(server, healthPath === undefined ? status < 500 || status === 501 : status < 400, beganAt)
  }

  #record(server: Server, isHealthy: boolean, at: number): void {
    const { health } = this.#options
    if (at >= Math.abs(health.get(server.knownNote))) health.set(server.knownNote, isHealthy ? at : -at)
  }

  #isHealthy(server: Server): boolean {
    return this.#options.health.get(server.knownNote) >= 0
  }
}
