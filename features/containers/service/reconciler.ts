// Decides which applications run on this machine: starts those that it is chosen for, and stops the others.
//
// The machine learns of an application when somebody asks it about the name. It then reads the published description
// itself, so nobody can make it run anything that is not published for this machine.

import { Fault, isFault } from '../../../base/fault.ts'
import type { Host } from '../../../services/host.ts'
import type { AppResponse } from '../api.ts'
import { type Application, isApplicationName, needsOf, volumesOf } from './application.ts'
import type { FindApplication } from './applications.ts'
import { Autoscaling } from './autoscaling.ts'
import { autoscalingView } from './autoscaling-view.ts'
import type { Deployment, Running } from './deployment.ts'
import type { DataChange } from './engine.ts'
import { Hosted, isReady, spareIntervalMs } from './hosted-application.ts'
import type { InstanceStates } from './instance-states.ts'
import { isChosen } from './placement.ts'
import { Visitors } from './requests-by-edge.ts'
import { type Room, type VersionOptions, Versions } from './versions.ts'
import { VolumeWriter, type WriterOptions } from './volume-writer.ts'

export type { Room }

export interface ReconcilerOptions extends VersionOptions, WriterOptions {
  readonly find: FindApplication
  readonly states: InstanceStates
  /** Called at each check of an application that is published for this machine. */
  readonly onListed: (deployment: Deployment) => void
  /** Called with the names that this machine must learn again after a restart, its free room, and its fallbacks. */
  readonly onChange: (names: readonly string[], free: Room, proven: readonly Deployment[]) => Promise<void>
}

const intervalMs = 1000
const decisionMs = 15_000
const pollMs = 200
/** Time for a database to recover from imported files. */
const restartMsMax = 3_600_000
const namesMax = 1000

export class Reconciler {
  readonly #host: Host
  readonly #options: ReconcilerOptions
  readonly #versions: Versions
  readonly #writer: VolumeWriter
  readonly #hosted = new Map<string, Hosted>()
  readonly #visitors = new Visitors()
  #cancelRound: (() => void) | undefined
  #isLeaving = false
  #hasEnded = false

  constructor(host: Host, options: ReconcilerOptions) {
    this.#host = host
    host.limits.watch(() => {
      const max = host.settings['hosting.memoryBytesMax']
      return [{ name: 'hosting.memoryBytesMax', used: max - this.free().memoryBytes, max, unit: 'bytes' }]
    })
    this.#options = options
    this.#versions = new Versions(host, options, { free: () => this.free(), changed: () => this.#changed() })
    this.#writer = new VolumeWriter(host, options, this.#versions)
  }

  /** `proven` ran here before a restart. It runs again if the published version does not start. */
  learn(name: string, proven?: Deployment): void {
    if (this.#hosted.has(name) || this.#hosted.size >= namesMax || !isApplicationName(name)) return
    const hosted = new Hosted(name)
    hosted.previous = proven
    hosted.tenure = proven?.tenure ?? ''
    hosted.undecidedUntil = this.#host.clock.now() + decisionMs
    this.#hosted.set(name, hosted)
    this.#scheduleRound()
  }

  /** Takes over containers that an earlier process has left. With volumes, they get traffic once the lease is back. */
  adopt(running: Running): void {
    const { name, tenure, application } = running
    const one = this.#hosted.getOrInsertComputed(name, () => new Hosted(name))
    this.#scheduleRound()
    // The edge stopped while two versions were running side by side.
    if (one.running !== undefined) return void running.instance.stop().catch(err => this.#logBug(name, err))
    one.running = running
    if (one.tenure !== tenure) one.previous = running
    one.tenure = tenure
    one.orders = this.#options.orders(name)
    if (volumesOf(application).length === 0 && this.running(name)) this.#versions.supervise(one, running)
    // The caller may adopt further instances first.
    this.#host.clock.after(0, () => void this.#look(one))
  }

  /** Returns the state of an application here. The question also makes this machine learn of it. */
  answer(name: string): AppResponse {
    const { tenures, clock } = this.#host
    this.learn(name)
    const { copies, exits } = this.#options
    const one = this.#hosted.get(name) ?? new Hosted(name)
    const { replica, failedRoot, running } = one
    const snapshot = copies?.snapshotOf(tenures.keyOf(name))
    const last = exits.of(name, tenures.keyOf(name))
    const isScaled = running?.application.countMax !== undefined
    return {
      ...one.state(clock.now(), this.serving(name) !== undefined, this.#isLeaving),
      ...(isScaled && { load: running.instance.load(), visitors: this.#visitors.of(name, clock.now()) }),
      ...(snapshot && { snapshot: { ...snapshot, owner: tenures.ownerOf(name) } }),
      ...(failedRoot !== '' && { failedRoot }),
      ...(copies && { volumes: replica?.holds ? 'writing' : 'none' }),
      ...(replica?.holds && { keepers: [...replica.members] }),
      ...(running?.instance.volumeUse && { volumeUse: running.instance.volumeUse }),
      ...(last.length > 0 && { exits: [...last] }),
    }
  }

  /** An instance counts as stopped if it has the data of a former owner, or lacks the lease of its volumes. */
  running(name: string): Running | undefined {
    const { running, replica } = this.#hosted.get(name) ?? {}
    if (running === undefined || !this.#host.tenures.isCurrent(running.tenure)) return undefined
    const needsLease = this.#options.copies !== undefined && volumesOf(running.application).length > 0
    return (replica?.holds ?? !needsLease) ? running : undefined
  }

  /** Returns the instance if it may get traffic. */
  serving(name: string): Running | undefined {
    return this.#hosted.get(name)?.isOnTrial ? undefined : this.running(name)
  }

  /** Resolves when an application's writes so far would survive the loss of this machine. Fault app/failed. */
  barrierOf(name: string): () => Promise<void> {
    return this.#hosted.get(name)?.replica?.barrier() ?? (async () => {})
  }

  allRunning(): Running[] {
    return [...this.#hosted.values()].flatMap(({ running }) => running ?? [])
  }

  knownNames(): string[] {
    return [...this.#hosted.keys()]
  }

  /** Counts requests, or parts of them, that an edge sent. */
  visited(name: string, edge: string, count = 1): void {
    this.#visitors.add(name, edge, this.#host.clock.now(), count)
  }

  free(): Room {
    const { settings } = this.#host
    const services = [...this.#hosted.values()]
      .flatMap(({ running, next, starting }) => [running, next, starting])
      .flatMap(one => one?.application.services ?? [])
    const used = needsOf({ services })
    return {
      processors: Math.round(1000 * Math.max(0, settings['hosting.processors'] - used.processors)) / 1000,
      memoryBytes: Math.max(0, settings['hosting.memoryBytesMax'] - used.memoryBytes),
    }
  }

  /**
   * Replaces all containers, and undoes `change` if it breaks a working application. Fault app/failed if the
   * application does not run with the change.
   */
  async restart(name: string, change: DataChange): Promise<void> {
    const one = this.#hosted.get(name) ?? new Hosted(name)
    while (one.isBusy || one.isOnTrial) await this.#pause()
    const { running, root } = one
    if (running === undefined) throw new Fault('app/failed', `${name} is not running here`)
    const wasWorking = isReady(running.instance) && running.instance.problem() === ''
    one.isOnTrial = wasWorking
    using stack = new DisposableStack()
    if (wasWorking) stack.defer(() => void (one.isOnTrial = false))
    const undo = await this.#whileStopped(one, running, change)
    const failure = await this.#startFailure(one, wasWorking)
    if (failure === undefined) return
    const what = `${name} did not start with the new data: ${failure}`
    while (one.isBusy) await this.#pause()
    // An update, a failover or a shutdown says nothing about the data.
    if (!wasWorking || one.root !== root || one.replica?.holds === false || this.#hasEnded)
      throw new Fault('app/failed', `${what}. The new data stays.`)
    await this.#whileStopped(one, running, undo)
    const second = await this.#startFailure(one, true)
    const result = second === undefined ? `and ${name} runs again` : `but ${second}`
    throw new Fault('app/failed', `${what}. The earlier data is back, ${result}.`)
  }

  async #whileStopped<T>(one: Hosted, deployment: Deployment, action: () => Promise<T>): Promise<T> {
    one.isBusy = true
    try {
      await this.#versions.end(one)
      const result = await action()
      await this.#versions.start(one, deployment)
      return result
    } finally {
      one.isBusy = false
    }
  }

  /** Waits for the ingress, or for all services. Returns undefined if they have started. */
  async #startFailure(one: Hosted, needsAll: boolean): Promise<string | undefined> {
    const { clock } = this.#host
    for (const endsAt = clock.now() + restartMsMax; clock.now() < endsAt; await this.#pause()) {
      const instance = this.running(one.name)?.instance
      if (instance === undefined || this.#hasEnded) return one.why || 'it no longer runs on this machine'
      if (isReady(instance) || (!needsAll && instance.state() === 'running')) return undefined
      const failure = instance.supervisor?.startFailure()
      if (failure && (needsAll || instance.state() === 'failing')) return failure
    }
    return this.answer(one.name).why || 'it was not ready within an hour'
  }

  /** Waits until the other machines can go on with the volumes, unless the programs stay here. */
  async handOver(signal: AbortSignal): Promise<void> {
    this.#isLeaving = true
    const handOver = async ({ name, replica }: Hosted): Promise<void> => {
      if (replica === undefined) return
      await this.#writer.handOver(
        replica,
        () => signal.aborted || this.#hosted.get(name)?.replica !== replica,
      )
      if (signal.aborted && replica.isLeaving && !replica.isDispensable)
        this.#host.log.error(
          { application: name },
          'no other machine has taken over an application: start this edge again',
        )
    }
    await Promise.all([...this.#hosted.values()].map(handOver))
  }

  /** Leaves the containers to the caller. */
  close(): void {
    this.#hasEnded = true
    this.#cancelRound?.()
    for (const { running, next } of this.#hosted.values())
      for (const one of [running, next]) one?.instance.detach()
  }

  #pause(): Promise<void> {
    return new Promise(resolve => this.#host.clock.after(pollMs, resolve))
  }

  /** An edge without applications has no timer. */
  #scheduleRound(): void {
    if (this.#hasEnded || this.#hosted.size === 0) return
    this.#cancelRound ??= this.#host.clock.after(intervalMs, () => {
      this.#cancelRound = undefined
      for (const one of this.#hosted.values())
        if (this.#host.clock.now() >= one.lookAt || one.replica?.mayRun || this.#isLeaving)
          void this.#look(one)
      this.#scheduleRound()
    })
  }

  async #look(one: Hosted): Promise<void> {
    if (one.isBusy || this.#hasEnded) return
    one.isBusy = true
    try {
      await this.#reconcile(one)
    } catch (err) {
      this.#logBug(one.name, err)
    } finally {
      one.isBusy = false
    }
  }

  #logBug(application: string, err: unknown): void {
    if (!this.#hasEnded)
      this.#host.log.error({ err, application }, 'managing an application failed because of a bug')
  }

  async #reconcile(one: Hosted): Promise<void> {
    const { peers } = this.#host
    const deployment = await this.#read(one)
    if (deployment === undefined || this.#hasEnded) return
    const { application } = deployment
    const { machines, countMax = 1 } = application
    const hasVolumes = volumesOf(application).length > 0
    one.lacksRoom = one.running === undefined && !this.#versions.fits(deployment)
    // The question also tells the next machine about the application.
    const asked = hasVolumes || countMax > 1 ? machines : machines.slice(0, machines.indexOf(peers.self) + 2)
    const answered = this.#ask(one, deployment, asked)
    if (hasVolumes) {
      if (one.replica === undefined && this.#isLeaving) return
      return this.#writer.reconcile(one, deployment, answered)
    }
    await answered
    // The previous version keeps its volumes until this one has replaced it.
    if (volumesOf(one.running?.application ?? application).length === 0) await this.#writer.close(one)
    if (this.#hasEnded) return
    if (this.#isChosen(one, application) || this.#isNeeded(one, application))
      return this.#versions.run(one, deployment)
    one.undecidedUntil = 0
    one.lookAt = this.#host.clock.now() + spareIntervalMs
    await this.#versions.stop(one)
  }

  /** Returns the published version, unless it cannot be read or is not for this machine. */
  async #read(one: Hosted): Promise<Deployment | undefined> {
    const { peers, tenures } = this.#host
    const { name } = one
    const tenure = tenures.keyOf(name)
    if (one.tenure !== tenure) {
      await this.#versions.stop(one)
      one.previous = undefined
      await this.#writer.close(one)
    }
    if (one.replica?.mayRun === false || one.replica?.isLeaving) await this.#writer.leave(one)
    const found = await this.#options.find(name, new AbortController()).catch(error => {
      if (isFault(error)) return 'unreadable' as const
      throw error
    })
    if (found === 'unreadable') {
      one.root = ''
      return undefined
    }
    if (found === undefined || !found.application.machines.includes(peers.self)) {
      await this.#versions.stop(one)
      await this.#writer.close(one)
      this.#options.exits.delete(name)
      this.#hosted.delete(name)
      return undefined
    }
    if (one.root !== found.root || one.tenure !== tenure) {
      one.root = found.root
      one.tenure = tenure
      one.why = one.failedRoot = ''
      one.retryAt = one.yieldsUntil = 0
    }
    if (!one.isListed) {
      one.isListed = true
      await this.#changed()
    }
    const deployment = { ...found, name, tenure }
    this.#options.onListed(deployment)
    return deployment
  }

  async #ask(one: Hosted, deployment: Deployment, machines: readonly string[]): Promise<void> {
    const { states } = this.#options
    await states.refresh(one.name, machines)
    const isProven = machines
      .map(peer => states.answerOf(one.name, peer))
      .some(answer => answer?.state === 'running' && answer.root === deployment.root)
    if (isProven && one.running === undefined) one.previous = deployment
  }

  #isChosen({ name, running }: Hosted, application: Application): boolean {
    const { peers } = this.#host
    const members = new Set(peers.members().map(({ peer }) => peer))
    // A machine that shuts down still answers visitors, and its successor starts meanwhile.
    const stateOf = (peer: string) =>
      members.has(peer) ? this.#options.states.stateOf(name, peer) : undefined
    return isChosen(peers.self, application, stateOf, running?.instance.state() === 'running')
  }

  /** Whether this machine has to help the machines that run an application, because their load is high. */
  #isNeeded(one: Hosted, application: Application): boolean {
    const { settings, peers, clock } = this.#host
    if ((application.countMax ?? 1) <= application.count) return false
    const answerOf = (peer: string) => this.#options.states.answerOf(one.name, peer)
    one.autoscaling ??= new Autoscaling({
      growMs: settings['hosting.growMs'],
      shrinkMs: settings['hosting.shrinkMs'],
    })
    const view = autoscalingView(peers, application, answerOf, one.running?.instance.load())
    return one.autoscaling.isNeeded(view, clock.now())
  }

  #changed(): Promise<void> {
    const listed = [...this.#hosted].flatMap(([name, { isListed }]) => (isListed ? [name] : []))
    const proven = [...this.#hosted.values()].flatMap(({ running, previous }) => (running && previous) ?? [])
    return this.#options.onChange(listed, this.free(), proven)
  }
}
