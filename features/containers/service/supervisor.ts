// Supervises the services of one application one by one, by `restart`, `healthcheck` and `depends_on` of the Compose
// Specification. What happens to one service never stops another one.

import { isFault } from '../../../base/fault.ts'
import type { ServiceExit, ServiceOrder, ServiceState } from '../api.ts'
import { type Service, volumesOf } from './application.ts'
import { ContainerHealth } from './container-health.ts'
import { AppIngressHealth, type Probe } from './ingress-health.ts'
import type { HealthCheck } from './sealed-services.ts'
import {
  type Dependency,
  type Ending,
  type Exit,
  endingOf,
  Program,
  type Supervised,
} from './supervised-service.ts'

export type { Exit }

/** The methods take the name of a service. Calls for different services overlap. Fault app/failed. */
export interface Containers {
  start(service: string): Promise<void>
  /** Ends the program with its own signal and grace period. Its container stays. */
  stop(service: string): Promise<void>
  /** Removes the predecessor, and gives its traffic to the new version. */
  retire(service: string): Promise<void>
  /** Makes further calls apply to the predecessor. */
  revert(service: string): void
  /** Returns undefined while the program runs. */
  exitOf(service: string, isPredecessor?: boolean): Promise<Exit | undefined>
  /** A check that takes longer than its `timeoutMs` has failed. */
  passes(service: string, check: HealthCheck): Promise<boolean>
  /** Requests the path at the port for visitors. With an empty path, it only connects. */
  probe(path: string): Promise<Probe>
}

export interface Definition {
  readonly services: readonly (Supervised & Pick<Service, 'volumes'>)[]
  /** `health` of `x-inxt`, or empty. */
  readonly healthPath: string
}

export interface Owner {
  /** Returns the orders that apply now, the newest one last. */
  orders(): readonly Pick<ServiceOrder, 'service' | 'action' | 'at'>[]
  /** An earlier process of the edge may have reported an exit that `isFound` at the adoption. */
  onExit(exit: Omit<ServiceExit, 'at'>, isFound?: boolean): void
}

/** Minimum uptime for a start to count as successful. */
const settleMs = 2000
/** With pauses of 1, 2, 4, 8 and 16 s, a program has half a minute until the database that it needs answers. */
const quickExitsMax = 5
/** Visitors wait for this many quick restarts of the ingress. */
const awaitedExitsMax = 2
/** How long the `health` path may fail before the ingress is restarted. */
const silentMs = 30_000
/** Time for the port to open. A fallback during a migration would leave half-converted data in the volumes. */
const closedMinutesMax = { withVolumes: 60, otherwise: 5 }
const updated: Ending = { cause: 'update', what: 'was stopped for an update' }

export class Supervisor {
  /** Whether all services have been up at once, and the ingress has answered, since the last update. */
  isReady = false
  /** Duration of the last request for the `health` path. */
  answerMs = 0
  #programs: Map<string, Program>
  #healthPath: string
  #minutesToOpen: number
  readonly #containers: Containers
  readonly #now: () => number
  #owner: Owner | undefined
  #ingress = new AppIngressHealth()
  #isProbing = false
  /** Time since which the port has been closed, also across crashes of its program. */
  #closedAt: number | undefined
  /** Whether starts and health checks are suspended. */
  #isPaused = false
  readonly #bugs: unknown[] = []

  constructor({ services, healthPath }: Definition, containers: Containers, now: () => number) {
    this.#programs = new Map(services.map(service => [service.name, new Program(service)]))
    this.#healthPath = healthPath
    this.#minutesToOpen = minutesToOpen(services)
    this.#containers = containers
    this.#now = now
  }

  /** Notes that a container was started before this edge was. If it has ended, its restart policy applies. */
  adopt(service: string, found: { readonly runningMs: number } | { readonly exit: Exit }): void {
    const program = this.#programs.get(service)!
    this.#began(program)
    program.isAdopted = true
    if ('exit' in found) this.#ended(program, endingOf(found.exit), found.exit.code === 0)
    else program.startedAt -= found.runningMs
  }

  /** Supervision begins with the first call, so that a service that the owner has stopped never starts. */
  follow(owner: Owner): void {
    if (this.#owner !== undefined) return
    this.#owner = owner
    this.#obey(true)
    for (const { service, lastEnding } of this.#all)
      if (lastEnding !== undefined) owner.onExit({ service: service.name, ...lastEnding }, true)
    this.#step()
  }

  /** Call it about once a second. It waits for no container, and throws the bugs of earlier turns. */
  async turn(): Promise<void> {
    if (this.#owner === undefined || this.#isPaused) return
    this.#obey(false)
    for (const program of this.#all) if (program.isRunning || program.predecessor) this.#watch(program)
    this.#watchIngress()
    this.#step()
    this.isReady ||=
      this.#all.every(one => this.#hasStarted(one) && one.predecessor === undefined) &&
      (this.state() === 'stopped' || (this.state() === 'running' && this.#ingress.hasAnswered))
    if (this.#bugs.length > 0) throw this.#bugs.splice(0)[0]
  }

  /**
   * Stops the services that have changed or are gone, and calls `recreate` for their containers. The others go on.
   * As with `docker compose up`, services that have ended start again. Those of `beside` stop only when their new
   * version is healthy.
   */
  async update(
    next: Definition,
    changed: readonly string[],
    recreate: () => Promise<void>,
    beside: readonly string[] = [],
  ): Promise<void> {
    await this.#pause()
    this.isReady = false
    try {
      const isKept = ({ service: { name } }: Program): boolean =>
        !changed.includes(name) && next.services.some(one => one.name === name)
      for (const name of beside) {
        const predecessor = this.#programs.get(name)!
        const { service, orderedAt } = predecessor
        this.#programs.set(name, Object.assign(new Program(service), { predecessor, orderedAt }))
      }
      for (const program of this.#all)
        if (!isKept(program) && program.predecessor === undefined) this.#restart(program, updated)
        else if (program.phase !== 'running') program.renew(updated)
      await this.#endMarked()
      await recreate()
      const programOf = (service: Supervised): Program =>
        Object.assign(this.#programs.get(service.name) ?? new Program(service), { service })
      this.#programs = new Map(next.services.map(service => [service.name, programOf(service)]))
      this.#healthPath = next.healthPath
      this.#minutesToOpen = minutesToOpen(next.services)
      // The version may name another port of a program that goes on.
      this.#ingress = Object.assign(new AppIngressHealth(), { isAnswering: this.#ingress.isAnswering })
      this.#closedAt = undefined
    } finally {
      this.#isPaused = false
    }
  }

  /** Gives up the new versions that have not replaced their predecessors. Supervision pauses until `update`. */
  async revert(): Promise<void> {
    await this.#pause()
    for (const [name, { predecessor }] of this.#programs) {
      if (predecessor === undefined) continue
      this.#containers.revert(name)
      this.#programs.set(name, predecessor)
      if (predecessor.service.isEntrance)
        this.#ingress = Object.assign(new AppIngressHealth(), { isAnswering: true })
    }
  }

  isServing(name: string): boolean {
    const program = this.#programs.get(name)
    return program?.isRunning === true && (!program.service.isEntrance || this.state() === 'running')
  }

  /** Ends the supervision and all programs, each one before those that it depends on. */
  async stopAll(): Promise<void> {
    await this.revert()
    this.#owner = undefined
    for (const program of this.#all) program.renew(updated)
    await this.#endMarked()
  }

  /** Ends the supervision, and leaves the programs as they are. */
  detach(): void {
    this.#isPaused = true
  }

  /** Except during a handover, the state is that of the ingress alone. Visitors wait while it is `starting`. */
  state(): 'starting' | 'running' | 'failing' | 'stopped' {
    const ingresses = this.#ingresses
    if (this.#all.some(this.#isHandingOver, this)) return 'starting'
    const predecessor = ingresses[0]?.predecessor
    if (predecessor !== undefined) return predecessor.isRunning ? 'running' : 'starting'
    if (this.#isOpen && this.#ingress.isAnswering) return 'running'
    if (ingresses.some(({ isStopped }) => isStopped)) return 'stopped'
    const isDown = (one: Program): boolean =>
      one.phase === 'exited' ||
      (one.phase === 'restarting' && one.quickExits > awaitedExitsMax) ||
      this.#failedDependencyOf(one) !== undefined
    return this.#ingress.silentAt !== undefined || ingresses.every(isDown) ? 'failing' : 'starting'
  }

  services(): ServiceState[] {
    return this.#all.map(program => {
      const problem = this.#problemOf(program)
      return { ...program.state(), ...(problem && { problem }) }
    })
  }

  /** Names what is wrong now. Everybody can read it. */
  problem(): string {
    const problems = this.services().flatMap(({ name, problem }) =>
      problem ? `the service ${name} ${problem}` : [],
    )
    if (this.#ingress.silentAt !== undefined) problems.push('it does not answer its health check')
    else if (this.#isOpen && !this.#ingress.isAnswering && this.#isSettled)
      problems.push('its port for visitors does not answer yet')
    return problems.join('; ')
  }

  /** Says why `docker compose up --wait` would fail. It is empty otherwise, and once the application is ready. */
  startFailure(): string {
    if (this.isReady) return ''
    const failed = this.#all.find(
      one => !this.#isOptional(one) && (hasFailed(one) || one.quickExits > quickExitsMax),
    )
    if (failed !== undefined) return `the service ${failed.service.name} ${failureOf(failed)}`
    if (this.#now() >= (this.#closedAt ?? Infinity) + 60_000 * this.#minutesToOpen)
      return (
        `its port for visitors did not open within ${this.#minutesToOpen} minutes; ` +
        'it must listen on 0.0.0.0, and a slower start needs a healthcheck with a start_period'
      )
    const isOver =
      this.#ingress.silentAt !== undefined || this.#ingresses.every(one => one.phase === 'exited')
    return isOver ? this.problem() || 'the service for visitors has exited' : ''
  }

  /** An ingress such as nginx would answer 502 while the old version of a service behind it stops. */
  #isHandingOver(program: Program): boolean {
    if (program.predecessor?.mustEnd === undefined) return false
    return this.#ingresses.some(one => !one.isStopped && this.#dependentsOf(program).has(one))
  }

  #hasStarted(program: Program): boolean {
    const isUp = program.isHealthy && this.#now() >= program.startedAt + settleMs
    return (
      isUp || program.isStopped || program.isCompleted || (hasFailed(program) && this.#isOptional(program))
    )
  }

  #isOptional({ service: { name } }: Program): boolean {
    const uses = this.#all.flatMap(({ service }) => service.waitsFor.filter(one => one.service === name))
    return uses.length > 0 && uses.every(one => one.isOptional)
  }

  get #all(): Program[] {
    return [...this.#programs.values()]
  }

  get #ingresses(): Program[] {
    return this.#all.filter(({ service }) => service.isEntrance)
  }

  /** A new program gets visitors once its own health check has a result. */
  get #isOpen(): boolean {
    return this.#ingresses.some(one => one.isRunning && (one.isAdopted || one.health?.state !== 'starting'))
  }

  get #isSettled(): boolean {
    return this.#ingresses.every(({ startedAt }) => this.#now() >= startedAt + settleMs)
  }

  #problemOf(program: Program): string | undefined {
    const { isStopped, isCompleted } = program
    if (isStopped || program.mustEnd !== undefined) return undefined
    if (isCompleted && !this.#ingresses.every(one => one === program)) return undefined
    const awaited = this.#failedDependencyOf(program)
    if (awaited !== undefined) return `waits for ${awaited.service}`
    return program.hasEnded || hasFailed(program) ? failureOf(program) : undefined
  }

  #failedDependencyOf({ phase, service }: Program): Dependency | undefined {
    if (phase !== 'waiting') return undefined
    return service.waitsFor.find(one => !this.#isMet(one) && hasFailed(this.#programs.get(one.service)!))
  }

  #isMet({ service, until, isOptional }: Dependency): boolean {
    const other = this.#programs.get(service)
    if (other === undefined || other.isStopped || other.isCompleted) return true
    if (isOptional && hasFailed(other)) return true
    if (other.predecessor !== undefined) return false
    if (until === 'service_started') return other.phase !== 'waiting' && other.mustEnd === undefined
    return until === 'service_healthy' && other.isHealthy
  }

  /** Orders from before the supervision began only say whether a service is stopped. */
  #obey(isFirst: boolean): void {
    const orders = this.#owner!.orders()
    for (const program of this.#all) {
      const order = orders.findLast(({ service }) => service === '' || service === program.service.name)
      const { action, at = 0 } = order ?? {}
      if (at === program.orderedAt && program.isStopped === (action === 'stop')) continue
      const wasStopped = program.isStopped
      program.orderedAt = at
      program.isStopped = action === 'stop'
      if (action === 'stop') program.renew({ cause: 'order', what: 'was stopped by its owner' })
      else if (isFirst) continue
      else if (action === 'restart')
        this.#restart(program, { cause: 'order', what: 'was restarted by its owner' })
      else if (wasStopped || (action === 'start' && program.hasEnded && !program.task)) program.renew(updated)
      if (wasStopped && order === undefined) this.isReady = false
    }
  }

  /** Also restarts the dependents that set `restart: true` in `depends_on`. */
  #restart(program: Program, ending: Ending): void {
    for (const one of [program, ...this.#restartedWith(program)]) one.renew(ending)
  }

  #restartedWith(program: Program): Program[] {
    const all = new Set([program])
    for (const { service } of all)
      for (const other of this.#all)
        if (other.service.waitsFor.some(one => one.service === service.name && one.restarts)) all.add(other)
    return [...all].slice(1)
  }

  /** Begins each start and stop that is due. */
  #step(): void {
    for (const program of this.#all) {
      const { phase, service, restartAt } = program
      if (program.task !== undefined) continue
      if (program.mustEnd !== undefined) {
        if (!this.#hasEndingDependent(program)) this.#run(program, () => this.#end(program))
      } else if (program.isStopped || this.#isPaused || this.#owner === undefined) continue
      else if (
        phase === 'waiting'
          ? service.waitsFor.every(this.#isMet, this)
          : phase === 'restarting' && this.#now() >= restartAt
      )
        this.#run(program, () => this.#start(program))
    }
  }

  /** The Compose parser refuses cycles, but an untrusted description may bypass it. */
  #hasEndingDependent(program: Program): boolean {
    const dependents = this.#dependentsOf(program)
    return [...dependents].some(one => one.mustEnd !== undefined && !this.#dependentsOf(one).has(program))
  }

  #dependentsOf(program: Program): Set<Program> {
    const found = new Set([program])
    for (const { service } of found)
      for (const other of this.#all)
        if (other.service.waitsFor.some(one => one.service === service.name)) found.add(other)
    return found
  }

  #run(program: Program, task: () => Promise<void>): void {
    const done = (isFailed: boolean): void => {
      program.task = undefined
      if (!isFailed) this.#step()
    }
    program.task = task().then(
      () => done(false),
      error => {
        if (!isFault(error)) this.#bugs.push(error)
        done(true)
      },
    )
  }

  async #start(program: Program): Promise<void> {
    if (program.phase === 'restarting') program.restarts++
    program.startedAt = this.#now()
    try {
      await this.#containers.start(program.service.name)
      this.#began(program)
    } catch (error) {
      if (!isFault(error)) throw error
      this.#ended(program, { cause: 'start', what: `cannot start: ${error.message}` }, false)
    }
  }

  #began(program: Program): void {
    const { health, isEntrance } = program.service
    program.phase = 'running'
    program.isAdopted = false
    program.startedAt = this.#now()
    program.health = health && new ContainerHealth(health, this.#now())
    if (isEntrance) this.#resetIngress(program)
  }

  async #end(program: Program): Promise<void> {
    const { service, mustEnd, phase } = program
    if (phase === 'running') {
      await this.#containers.stop(service.name)
      this.#owner?.onExit({ service: service.name, ...mustEnd! })
    }
    program.mustEnd = program.health = undefined
    program.isCompleted = false
    program.phase = 'waiting'
    if (!service.isEntrance) return
    this.#resetIngress(program)
    this.#closedAt = undefined
  }

  #ended(program: Program, ending: Ending, isSuccess: boolean): void {
    program.ended(isSuccess, this.#now())
    program.lastEnding = ending
    this.#owner?.onExit({ service: program.service.name, ...ending })
    if (program.service.isEntrance) this.#resetIngress(program)
  }

  /** While another ingress runs, visitors go on until the next check fails. */
  #resetIngress(changed: Program): void {
    const isAnswering =
      this.#ingress.isAnswering && this.#ingresses.some(one => one !== changed && one.isRunning)
    this.#ingress = Object.assign(new AppIngressHealth(), { isAnswering })
  }

  #watch(program: Program): void {
    const { service, health } = program
    if (program.task === undefined)
      this.#run(program, async () => {
        const exit = program.isRunning ? await this.#containers.exitOf(service.name) : undefined
        if (exit !== undefined) this.#ended(program, endingOf(exit), exit.code === 0)
        if (program.predecessor !== undefined) await this.#watchPredecessor(program, program.predecessor)
      })
    if (health === undefined || program.isChecking || this.#now() < health.dueAt) return
    program.isChecking = true
    void this.#orFailed(this.#containers.passes(service.name, health.check), false).then(hasPassed => {
      const before = health.state
      program.isChecking = false
      health.add(hasPassed, this.#now())
      if (program.health === health && health.state === 'unhealthy' && before !== 'unhealthy')
        this.#owner?.onExit({
          service: service.name,
          cause: 'unhealthy',
          what: 'became unhealthy, and keeps running',
        })
      this.#step()
    })
  }

  /** Retires the old version once the new one can serve, or if the old one no longer can. */
  async #watchPredecessor(program: Program, predecessor: Program): Promise<void> {
    const { name, isEntrance } = program.service
    const isAnswering = program.isRunning && this.#ingress.hasAnswered && this.#ingress.isAnswering
    if (this.#hasStarted(program) && (!isEntrance || isAnswering || program.isStopped))
      predecessor.renew(updated)
    const exit = await this.#containers.exitOf(name, true)
    if (exit !== undefined) predecessor.renew(endingOf(exit))
    if (predecessor.mustEnd === undefined) return
    await this.#containers.retire(name)
    program.predecessor = undefined
    this.#owner?.onExit({ service: name, ...predecessor.mustEnd })
    for (const one of this.#restartedWith(program)) one.renew(updated)
  }

  #watchIngress(): void {
    const ingress = this.#ingress
    const askedAt = this.#now()
    if (ingress.hasAnswered && askedAt >= (ingress.silentAt ?? askedAt) + silentMs) {
      const ending: Ending = { cause: 'check', what: `was restarted, because its health path failed` }
      for (const program of this.#ingresses) if (program.isRunning) program.renew(ending)
    }
    if (this.#isProbing || !this.#isOpen || (ingress.hasAnswered && this.#healthPath === '')) return
    this.#isProbing = true
    void this.#orFailed<Probe>(this.#containers.probe(this.#healthPath), 'closed').then(probe => {
      this.#isProbing = false
      this.answerMs = this.#healthPath === '' ? 0 : this.#now() - askedAt
      if (probe !== 'well' && !ingress.hasAnswered) ingress.isAnswering = false
      ingress.add(probe, this.#now())
      if (ingress === this.#ingress)
        this.#closedAt = probe === 'closed' ? (this.#closedAt ?? askedAt) : undefined
    })
  }

  #orFailed<T>(result: Promise<T>, failed: T): Promise<T> {
    return result.catch(error => {
      if (!isFault(error)) this.#bugs.push(error)
      return failed
    })
  }

  async #pause(): Promise<void> {
    this.#isPaused = true
    while (this.#all.some(({ task }) => task !== undefined))
      await Promise.all(this.#all.map(({ task }) => task))
  }

  /** The caller removes the containers next, which ends a program whose stop has failed. */
  async #endMarked(): Promise<void> {
    this.#step()
    await this.#pause()
    for (const program of this.#all)
      if (program.mustEnd !== undefined) [program.mustEnd, program.phase] = [undefined, 'waiting']
  }
}

/** Any start period counts: the ingress may wait for another service, or pass its check before it listens. */
function minutesToOpen(services: Definition['services']): number {
  const startMs = Math.max(0, ...services.map(({ health }) => health?.startMs ?? 0))
  const hasVolumes = volumesOf({ services }).length > 0
  return closedMinutesMax[hasVolumes ? 'withVolumes' : 'otherwise'] + Math.ceil(startMs / 60_000)
}

function hasFailed({ phase, isCompleted, health }: Program): boolean {
  return phase === 'exited' ? !isCompleted : health?.state === 'unhealthy'
}

function failureOf({ health, lastEnding }: Program): string {
  return health?.state === 'unhealthy' ? 'fails its health check' : (lastEnding?.what ?? 'has ended')
}
