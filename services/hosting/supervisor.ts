// Starts the services of one application in the order of their dependencies, checks them, and starts again those that
// end.

import { isFault } from '../../base/fault.ts'
import type { FullService, HealthCheck } from './sealed-services.ts'

export interface Exit {
  readonly code: number
  readonly isOutOfMemory: boolean
}

/** The methods take the name of a service. Fault app/failed. */
export interface Containers {
  start(service: string): Promise<void>
  /** Returns undefined while the program runs. */
  exitOf(service: string): Promise<Exit | undefined>
  passes(service: string, check: HealthCheck): Promise<boolean>
}

type Supervised = Pick<FullService, 'name' | 'waitsFor' | 'health' | 'restart'>

class Program {
  readonly service: Supervised
  phase: 'waiting' | 'running' | 'done' = 'waiting'
  /** It starts, or its health is checked, at this time. */
  dueAt = 0
  startedAt = 0
  /** The health check has passed at this time. It is undefined if it has not since the start. */
  passedAt: number | undefined
  exits = 0
  problem = ''

  constructor(service: Supervised) {
    this.service = service
  }

  get isHealthy(): boolean {
    return this.phase === 'running' && (this.service.health === undefined || this.passedAt !== undefined)
  }
}

/** A program that ends within this time has not started. */
const settleMs = 2000
/** With pauses of 1, 2, 4, 8 and 16 s, a program has half a minute until the database that it needs answers. */
const exitsMax = 5
const pauseMsMax = 30_000
/** A program that ran for this long starts again without a long pause. */
const stableMs = 60_000
/** Each check starts a process in the container. */
const checkIntervalMsMin = 5000

export class Supervisor {
  /** Whether all services have been up at once. */
  isReady = false
  /** Says why the application cannot start or go on. It is empty otherwise. */
  failure = ''
  readonly #programs: ReadonlyMap<string, Program>
  readonly #containers: Containers
  readonly #now: () => number

  /** Without `mustAllStart`, a service that keeps failing does not fail the application. */
  constructor(
    services: readonly Supervised[],
    containers: Containers,
    now: () => number,
    mustAllStart = true,
  ) {
    this.#programs = new Map(services.map(service => [service.name, new Program(service)]))
    this.#containers = containers
    this.#now = now
    this.isReady = !mustAllStart
  }

  /** Names the services that are down now. */
  problem(): string {
    return [...this.#programs.values()].flatMap(({ problem }) => problem || []).join('; ')
  }

  /** Call it about once a second. */
  async turn(): Promise<void> {
    const programs = [...this.#programs.values()]
    for (const program of programs) {
      if (this.failure !== '') return
      await this.#advance(program).catch(error => {
        if (!isFault(error)) throw error
        this.#ended(program, `cannot start: ${error.message}`, true)
      })
    }
    const isUp = (one: Program): boolean => one.isHealthy && this.#now() >= one.startedAt + settleMs
    if (programs.every(({ phase }) => phase === 'done')) this.failure ||= 'all services have ended'
    else this.isReady ||= programs.every(one => one.phase === 'done' || isUp(one))
  }

  async #advance(program: Program): Promise<void> {
    const { name, restart, waitsFor, health } = program.service
    if (program.phase === 'done') return
    if (program.phase === 'waiting') {
      if (this.#now() < program.dueAt || !(program.exits > 0 || waitsFor.every(this.#isMet, this))) return
      program.startedAt = this.#now()
      await this.#containers.start(name)
      program.phase = 'running'
      program.passedAt = undefined
      return
    }
    const exit = await this.#containers.exitOf(name)
    if (exit === undefined) {
      if (this.#now() >= program.startedAt + settleMs) program.problem = ''
      if (health !== undefined && this.#now() >= program.dueAt) await this.#check(program, health)
    } else if (exit.code === 0 && restart !== 'always') {
      program.phase = 'done'
      program.problem = ''
    } else {
      const cause = exit.isOutOfMemory ? ', because it needs more memory than its mem_limit' : ''
      this.#ended(program, `ended with exit code ${exit.code}${cause}`, restart === 'no')
    }
  }

  #isMet({ service, until }: Supervised['waitsFor'][number]): boolean {
    const other = this.#programs.get(service)
    if (other === undefined || other.phase === 'done') return true
    return until === 'service_healthy'
      ? other.isHealthy
      : until === 'service_started' && other.phase === 'running'
  }

  /** An application that was up keeps trying, whatever its restart policy says, because nobody else would. */
  #ended(program: Program, what: string, isFinal: boolean): void {
    if (this.#now() >= program.startedAt + stableMs) program.exits = 0
    program.problem = `the service ${program.service.name} ${what}`
    program.phase = 'waiting'
    program.dueAt = this.#now() + Math.min(pauseMsMax, 1000 * 2 ** program.exits++)
    if (!this.isReady && (isFinal || program.exits > exitsMax)) this.failure = program.problem
  }

  async #check(program: Program, check: HealthCheck): Promise<void> {
    const intervalMs = Math.max(checkIntervalMsMin, check.intervalMs)
    if (await this.#containers.passes(program.service.name, check)) program.passedAt = this.#now()
    // Services that depend on this one wait for its first success.
    program.dueAt = program.passedAt === undefined ? 0 : this.#now() + intervalMs
    const sinceAt = program.passedAt ?? program.startedAt + check.startMs
    if (this.#now() >= sinceAt + Math.max(1, check.retries) * intervalMs)
      this.failure = `the service ${program.service.name} fails its health check`
  }
}
