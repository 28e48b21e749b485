// Containers in memory for the tests of supervision. Each program follows a script on a virtual clock.

import type { Clock } from '../../../base/io/clock.ts'
import type { Probe } from './ingress-health.ts'
import type { HealthCheck } from './sealed-services.ts'
import type { Containers, Exit } from './supervisor.ts'

/** Times are seconds since the start of the program. */
export interface Script {
  /** When the program exits, and with which code. */
  readonly ends?: readonly [afterS: number, code: number | 'memory']
  readonly passes?: (ageS: number) => boolean
  /** Duration of a health check. */
  readonly checkS?: number
  /** Time from the stop signal to the exit. */
  readonly stopS?: number
  /** Defaults to an ingress that answers at once. */
  readonly answers?: (ageS: number) => Probe
}

export class TestContainers implements Containers {
  /** Has entries such as "start web" and "stop web". */
  readonly events: string[] = []
  readonly checks: { readonly service: string; readonly ageS: number; readonly command: string }[] = []
  /** Has the paths that were requested at the ingress, and an empty one for each bare connection. */
  readonly probes: string[] = []
  readonly startedAt = new Map<string, number>()
  readonly predecessorExits = new Map<string, Exit>()
  readonly #clock: Clock
  readonly #scripts: Readonly<Record<string, Script>>

  constructor(clock: Clock, scripts: Readonly<Record<string, Script>> = {}) {
    this.#clock = clock
    this.#scripts = scripts
  }

  async start(service: string): Promise<void> {
    this.events.push(`start ${service}`)
    this.startedAt.set(service, this.#clock.now())
  }

  async stop(service: string): Promise<void> {
    await this.#wait(this.#scripts[service]?.stopS)
    this.events.push(`stop ${service}`)
    this.startedAt.delete(service)
  }

  async retire(service: string): Promise<void> {
    await this.#wait(this.#scripts[service]?.stopS)
    this.events.push(`retire ${service}`)
  }

  revert(service: string): void {
    this.events.push(`revert ${service}`)
  }

  async exitOf(service: string, isPredecessor = false): Promise<Exit | undefined> {
    if (isPredecessor) return this.predecessorExits.get(service)
    const [afterS, code] = this.#scripts[service]?.ends ?? [Number.POSITIVE_INFINITY, 0]
    if (this.#ageOf(service) < afterS) return undefined
    return code === 'memory' ? { code: 137, isOutOfMemory: true } : { code, isOutOfMemory: false }
  }

  async passes(service: string, { command, timeoutMs }: HealthCheck): Promise<boolean> {
    const { passes = () => true, checkS = 0 } = this.#scripts[service] ?? {}
    const ageS = this.#ageOf(service)
    this.checks.push({ service, ageS, command: command.join(' ') })
    await this.#wait(Math.min(checkS, timeoutMs / 1000))
    return 1000 * checkS <= timeoutMs && passes(ageS)
  }

  async probe(path: string): Promise<Probe> {
    this.probes.push(path)
    return this.#scripts['web']?.answers?.(this.#ageOf('web')) ?? 'well'
  }

  #ageOf(service: string): number {
    return (this.#clock.now() - this.startedAt.get(service)!) / 1000
  }

  async #wait(seconds = 0): Promise<void> {
    if (seconds > 0) await new Promise<void>(resolve => this.#clock.after(1000 * seconds, resolve))
  }
}
