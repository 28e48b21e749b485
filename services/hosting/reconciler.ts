// Decides which applications run on this machine: starts those that it is chosen for, replaces old versions, and stops
// the others.
//
// The machine learns of an application when somebody asks it about the name. It then reads the published description
// itself, so nobody can make it run anything that is not published with this machine in the list.

import type { AppResponse } from '../../base/api/hosting.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Host } from '../host.ts'
import { type Application, isApplicationName, needsOf, volumesOf } from './application.ts'
import type { FindApplication } from './applications.ts'
import { Autoscaling } from './autoscaling.ts'
import { autoscalingView } from './autoscaling-view.ts'
import type { Deployment, Instance, Running } from './deployment.ts'
import type { Copies } from './engine.ts'
import type { InstanceStates } from './instance-states.ts'
import { isChosen } from './placement.ts'
import { Visitors } from './requests-by-edge.ts'
import type { VolumeReplica } from './volume-replica.ts'

export interface Room {
  readonly processors: number
  readonly memoryBytes: number
}

export interface ReconcilerOptions {
  readonly find: FindApplication
  readonly states: InstanceStates
  readonly containers: {
    /** Calls `makeRoom` once the images are here. Faults: app/failed, bytes/*, content/*. */
    start(deployment: Deployment, makeRoom: () => Promise<void>): Promise<Running>
    /** Removes the images that no container uses. */
    prune(): Promise<void>
  }
  readonly copies: Copies | undefined
  /** Called with the names that this machine must learn again after a restart, and with its free room. */
  readonly onChange: (names: readonly string[], free: Room) => Promise<void>
}

/** Holds what this machine knows about one name. */
class Hosted {
  running: Running | undefined
  /** A new version takes room until it has replaced the old one. */
  starting: Deployment | undefined
  /** This version ran last, here or on another machine. It runs again if its successor does not start. */
  previous: Deployment | undefined
  /** The programs of this version did not start. */
  failedRoot = ''
  /** The previous version is about to run again, so other machines must not take over. */
  fallsBack = false
  /** It is defined for an application with volumes, on a machine that keeps copies. */
  replica: VolumeReplica | undefined
  /** The application did not start here, so another machine may take the volumes until this time. */
  yieldsUntil = 0
  /** This version should run. If it does not, `why` has the reason. */
  root = ''
  why = ''
  tenure = ''
  retryAt = 0
  /** The other machines are asked again at this time. */
  lookAt = 0
  isBusy = false
  /** Until this machine has decided, the next machines must not start the application. */
  undecidedUntil = 0
  autoscaling: Autoscaling | undefined
  /** Whether the published version lists this machine. */
  isListed = false
}

const intervalMs = 1000
/** A machine that does not run an application checks this often whether it has to. */
const spareIntervalMs = 3000
const decisionMs = 15_000
/** This pause follows a failed start, and failed health checks. */
const retryMs = 30_000
const startPollMs = 200
const namesMax = 1000
const unpaid = 'its owner has no funds'

export class Reconciler {
  readonly #host: Host
  readonly #options: ReconcilerOptions
  readonly #hosted = new Map<string, Hosted>()
  readonly #visitors = new Visitors()
  #cancelRound: (() => void) | undefined
  #isLeaving = false
  #hasEnded = false

  constructor(host: Host, options: ReconcilerOptions) {
    this.#host = host
    this.#options = options
  }

  learn(name: string): void {
    if (this.#hosted.has(name) || this.#hosted.size >= namesMax || !isApplicationName(name)) return
    const hosted = new Hosted()
    hosted.undecidedUntil = this.#host.clock.now() + decisionMs
    this.#hosted.set(name, hosted)
    this.#scheduleRound()
  }

  /** Returns the state of an application here. The question also makes this machine learn of it. */
  answer(name: string): AppResponse {
    const { tenures } = this.#host
    this.learn(name)
    const { copies } = this.#options
    const { replica, failedRoot } = this.#hosted.get(name) ?? new Hosted()
    const snapshot = copies?.snapshotOf(tenures.keyOf(name))
    return {
      ...this.#stateOf(name),
      ...(snapshot && { snapshot: { ...snapshot, owner: tenures.ownerOf(name) } }),
      ...(failedRoot !== '' && { failedRoot }),
      ...(copies && { volumes: replica?.holds ? 'writing' : 'none' }),
    }
  }

  /** An instance counts as stopped if it has the data of a former owner, or has lost the lease of its volumes. */
  running(name: string): Running | undefined {
    const { running, replica } = this.#hosted.get(name) ?? {}
    const isCurrent = running !== undefined && this.#host.tenures.isCurrent(running.tenure)
    return isCurrent && replica?.holds !== false ? running : undefined
  }

  /** Resolves when what an application has written so far cannot get lost with this machine. Fault app/failed. */
  barrierOf(name: string): () => Promise<void> {
    return this.#hosted.get(name)?.replica?.barrier() ?? (async () => {})
  }

  allRunning(): Running[] {
    return [...this.#hosted.values()].flatMap(({ running }) => running ?? [])
  }

  knownNames(): string[] {
    return [...this.#hosted.keys()]
  }

  /** Counts a request, or a part of one, that an edge sent. */
  visited(name: string, edge: string): void {
    this.#visitors.add(name, edge, this.#host.clock.now())
  }

  free(): Room {
    const { settings } = this.#host
    const services = [...this.#hosted.values()]
      .flatMap(({ running, starting }) => [running, starting])
      .flatMap(one => one?.application.services ?? [])
    const used = needsOf({ services })
    return {
      processors: Math.round(1000 * Math.max(0, settings['hosting.processors'] - used.processors)) / 1000,
      memoryBytes: Math.max(0, settings['hosting.memoryBytesMax'] - used.memoryBytes),
    }
  }

  /** Fault app/failed if the application does not run afterwards. */
  async restart(name: string, whileStopped: () => Promise<void>): Promise<void> {
    const one = this.#hosted.get(name) ?? new Hosted()
    while (one.isBusy) await this.#pause()
    if (one.running === undefined) throw new Fault('app/failed', `${name} does not run here`)
    const deployment = one.running
    one.isBusy = true
    try {
      await this.#end(one)
      await whileStopped()
      await this.#start(one, deployment)
    } finally {
      one.isBusy = false
    }
    if (this.running(name) === undefined)
      throw new Fault('app/failed', `${name} did not start again: ${one.why}`)
  }

  /** Stops the applications with volumes, and waits until the other machines can go on without this one. */
  async handOver(signal: AbortSignal): Promise<void> {
    this.#isLeaving = true
    let left = [...this.#hosted]
    for (; left.length > 0 && !signal.aborted; await this.#pause())
      left = left.filter(
        ([, { replica }]) => replica !== undefined && !(replica.isLeaving && replica.isDispensable),
      )
    for (const [application] of left)
      this.#host.log.error(
        { application },
        'no other machine has taken over an application: start this edge again',
      )
  }

  /** Leaves the containers to the caller. */
  close(): void {
    this.#hasEnded = true
    this.#cancelRound?.()
    for (const { instance } of this.allRunning()) instance.detach()
  }

  #pause(): Promise<void> {
    return new Promise(resolve => this.#host.clock.after(startPollMs, resolve))
  }

  #stateOf(name: string): AppResponse {
    const now = this.#host.clock.now()
    const { running, starting, root, why, undecidedUntil, replica, fallsBack } =
      this.#hosted.get(name) ?? new Hosted()
    if (running !== undefined) {
      const { instance, application } = running
      const isScaled = application.countMax !== undefined
      const load = isScaled && { load: instance.load(), visitors: this.#visitors.of(name, now) }
      const state = this.running(name) ? instance.state() : 'starting'
      const stall = replica?.isStalled ? 'no other machine has the newest copy of its volumes yet' : ''
      return { why: instance.problem() || why || stall, ...load, state, root: running.root }
    }
    if (starting !== undefined)
      return { state: 'starting', root: starting.root, why: starting.root === root ? '' : why }
    if (why !== '') return { state: fallsBack ? 'starting' : 'refused', root, why }
    if (this.#isLeaving) return { state: 'refused', root, why: 'the machine is shutting down' }
    if (replica?.holds || now < undecidedUntil) return { state: 'starting', root, why }
    if (replica?.lacksMajority)
      return { state: 'refused', root, why: 'too few of the machines that keep its volumes answer' }
    // The next machines then do not wait for this one.
    if (root === '') return { state: 'refused', root, why: 'the machine cannot read what is published' }
    return { state: 'none', root, why }
  }

  /** An edge without applications has no timer. */
  #scheduleRound(): void {
    if (this.#hasEnded || this.#hosted.size === 0) return
    this.#cancelRound ??= this.#host.clock.after(intervalMs, () => {
      this.#cancelRound = undefined
      for (const [name, one] of this.#hosted) {
        const isDue = this.#host.clock.now() >= one.lookAt || one.replica?.holds || this.#isLeaving
        if (isDue && !one.isBusy) void this.#look(name, one)
      }
      this.#scheduleRound()
    })
  }

  async #look(name: string, one: Hosted): Promise<void> {
    one.isBusy = true
    try {
      await this.#reconcile(name, one)
    } catch (err) {
      if (!this.#hasEnded)
        this.#host.log.error({ err, application: name }, 'managing an application failed because of a bug')
    } finally {
      one.isBusy = false
    }
  }

  async #reconcile(name: string, one: Hosted): Promise<void> {
    const { peers, tenures, clock } = this.#host
    const { find, states } = this.#options
    const tenure = tenures.keyOf(name)
    if (one.tenure !== tenure) {
      await this.#stop(one)
      one.previous = undefined
      await this.#closeReplica(one)
    }
    if (one.replica !== undefined) one.replica.isLeaving = this.#isLeaving
    if (one.replica?.holds === false || this.#isLeaving) await this.#leaveVolumes(one)
    const found = await find(name, new AbortController()).catch(error => {
      if (isFault(error)) return 'unreadable' as const
      throw error
    })
    if (found === 'unreadable') {
      one.root = ''
      return
    }
    if (found === undefined || !found.application.machines.includes(peers.self)) {
      await this.#stop(one)
      await this.#closeReplica(one)
      this.#hosted.delete(name)
      return
    }
    if (one.root !== found.root || one.tenure !== tenure) {
      one.root = found.root
      one.tenure = tenure
      one.why = ''
      one.failedRoot = ''
      one.retryAt = one.yieldsUntil = 0
    }
    if (!one.isListed) {
      one.isListed = true
      await this.#changed()
    }
    const deployment = { ...found, name, tenure }
    const { application } = found
    const { machines, countMax = 1 } = application
    const hasVolumes = volumesOf(application).length > 0
    // The question also tells the next machine about the application.
    const asked = hasVolumes || countMax > 1 ? machines : machines.slice(0, machines.indexOf(peers.self) + 2)
    await states.refresh(name, asked)
    const isProven = asked
      .map(peer => states.answerOf(name, peer))
      .some(answer => answer?.state === 'running' && answer.root === found.root)
    if (isProven && one.running === undefined) one.previous = deployment
    if (hasVolumes) return this.#reconcileWriter(one, deployment)
    // The previous version keeps its volumes until this one has replaced it.
    if (volumesOf(one.running?.application ?? application).length === 0) await this.#closeReplica(one)
    const stateOf = (peer: string) => states.stateOf(name, peer)
    const isRunning = one.running?.instance.state() === 'running'
    if (isChosen(peers.self, application, stateOf, isRunning) || this.#isNeeded(name, one, application))
      return this.#run(one, deployment)
    one.undecidedUntil = 0
    one.lookAt = clock.now() + spareIntervalMs
    await this.#stop(one)
  }

  /** The machine that holds the lease of the volumes runs the application. */
  async #reconcileWriter(one: Hosted, deployment: Deployment): Promise<void> {
    const { clock, sites } = this.#host
    const { copies } = this.#options
    const { name, application } = deployment
    if (copies === undefined) {
      if (application.machines.length === 1) return this.#run(one, deployment)
      one.why = 'the machine keeps no copies of volumes'
      return this.#stop(one)
    }
    try {
      const replica = (one.replica ??= await copies.open(deployment))
      replica.follow(application)
      const isFree = await this.#followEarlierEdges(one, deployment, copies)
      const isUnpaid = sites.isUnpaid(name)
      if (isUnpaid) one.why = unpaid
      else if (one.why === unpaid || (one.yieldsUntil > 0 && clock.now() >= one.yieldsUntil))
        [one.why, one.yieldsUntil] = ['', 0]
      replica.isAble = isFree && !isUnpaid && !this.#isLeaving && one.yieldsUntil === 0
      if (!replica.holds || !replica.isAble) {
        one.lookAt = clock.now() + spareIntervalMs
        return await this.#leaveVolumes(one)
      }
      await replica.take()
    } catch (error) {
      if (!isFault(error)) throw error
      one.why = error.message
      one.lookAt = one.yieldsUntil = clock.now() + retryMs
      if (one.replica !== undefined) one.replica.isAble = false
      return
    }
    await this.#run(one, deployment)
  }

  /**
   * Edges of release 42b76520 know no lease, and cannot run an application with a sealed part. Returns false while one
   * of them runs the application, or has newer data.
   */
  async #followEarlierEdges(one: Hosted, deployment: Deployment, copies: Copies): Promise<boolean> {
    const { name, application } = deployment
    if (application.serviceKeys !== undefined) return true
    const earlier = this.#host.peers.members().flatMap(edge => {
      const isListed = application.machines.includes(edge.peer)
      const answer = isListed ? this.#options.states.answerOf(name, edge.peer) : undefined
      return answer === undefined || answer.volumes !== undefined ? [] : [{ ...edge, ...answer }]
    })
    const isTaken = earlier.some(({ state }) => state === 'running' || state === 'failing')
    if (isTaken) await this.#leaveVolumes(one)
    if (one.running !== undefined) {
      if (earlier.length > 0) copies.offerEarlier(deployment)
      return true
    }
    const holders = earlier.flatMap(({ snapshot, ...edge }) => (snapshot ? [{ ...edge, snapshot }] : []))
    return (await copies.followEarlier(deployment, holders)) && !isTaken
  }

  async #leaveVolumes(one: Hosted): Promise<void> {
    const { replica } = one
    if (replica === undefined) return
    replica.isAble &&= !this.#isLeaving
    const wasRunning = one.running !== undefined
    await this.#end(one)
    replica.leave()
    if (wasRunning) await this.#tidy()
  }

  async #closeReplica(one: Hosted): Promise<void> {
    if (one.replica === undefined) return
    one.replica = undefined
    // Its data is no longer there for a fallback.
    one.previous = one.running
    await this.#options.copies!.close(one.tenure)
  }

  /** Whether this machine has to help the machines that run an application, because their load is high. */
  #isNeeded(name: string, one: Hosted, application: Application): boolean {
    const { settings, peers, clock } = this.#host
    if ((application.countMax ?? 1) <= application.count) return false
    const answerOf = (peer: string) => this.#options.states.answerOf(name, peer)
    one.autoscaling ??= new Autoscaling({
      growMs: settings['hosting.growMs'],
      shrinkMs: settings['hosting.shrinkMs'],
    })
    const view = autoscalingView(peers, application, answerOf, one.running?.instance.load())
    return one.autoscaling.isNeeded(view, clock.now())
  }

  async #run(one: Hosted, deployment: Deployment): Promise<void> {
    const { running, previous } = one
    if (this.#host.sites.isUnpaid(deployment.name)) {
      one.why = unpaid
      return this.#stop(one)
    }
    if (running?.application.build === deployment.application.build) {
      one.why = ''
      one.running = { ...running, ...deployment }
      return this.#watch(one, one.running)
    }
    const hasFailed = one.failedRoot === deployment.root
    const isDue = this.#host.clock.now() >= one.retryAt
    if (running !== undefined && (hasFailed || !isDue)) return this.#watch(one, running)
    if (!isDue) return
    const fallback = previous?.application.build === deployment.application.build ? undefined : previous
    one.fallsBack = fallback !== undefined
    if (!hasFailed || fallback === undefined) await this.#start(one, deployment)
    if (one.running === undefined && one.failedRoot === deployment.root && fallback !== undefined)
      await this.#start(one, fallback)
    one.fallsBack = false
    if (one.running === undefined && one.replica?.holds) one.yieldsUntil = this.#host.clock.now() + retryMs
  }

  async #watch(one: Hosted, running: Running): Promise<void> {
    const { clock, log } = this.#host
    const { instance } = running
    const failure = instance.failure()
    if (failure === '') return
    log.warn({ application: running.name, what: failure }, 'an application is stopped, and started again')
    one.why = failure
    one.retryAt = clock.now() + retryMs
    return this.#stop(one)
  }

  async #start(one: Hosted, deployment: Deployment): Promise<void> {
    const { log, clock } = this.#host
    const { name: application, root: version } = deployment
    const versions = [deployment, one.running ?? deployment]
    const sharesVolumes = versions.some(({ application }) => volumesOf(application).length > 0)
    const needs = needsOf(deployment.application)
    const own = needsOf(one.running?.application ?? { services: [] })
    const free = this.free()
    const fits = (more: Room): boolean =>
      free.processors + more.processors >= needs.processors &&
      free.memoryBytes + more.memoryBytes >= needs.memoryBytes
    if (!fits(own)) {
      one.why = 'the machine has no room for it'
      // The next machine cannot take the new version while this one has the data.
      if (sharesVolumes && one.running !== undefined) one.failedRoot = version
      else await this.#stop(one)
      return
    }
    // With room for both, the old version answers until the new one does.
    const replacesFirst = sharesVolumes || !fits({ processors: 0, memoryBytes: 0 })
    let next: Running | undefined
    let isPrepared = false
    one.starting = deployment
    try {
      next = await this.#options.containers.start(deployment, async () => {
        isPrepared = true
        if (replacesFirst) await this.#end(one)
      })
      await this.#untilHealthy(one, next.instance)
      const before = one.running
      one.running = next
      one.previous = deployment
      if (version === one.root) [one.why, one.failedRoot] = ['', '']
      await before?.instance.stop()
      log.info({ application, version }, 'an application was started')
    } catch (error) {
      if (one.running !== next) await next?.instance.stop()
      const { code, message } = error as NodeJS.ErrnoException
      if (code === undefined) log.error({ err: error, application }, 'a start failed because of a bug')
      // A full disk, for example, is no Fault. Its message has paths, and everybody can read the reason.
      const why = isFault(error) ? message : `the machine has failed: ${code ?? 'its log says why'}`
      // The version is not to blame if the lease has ended meanwhile.
      if (!this.#mustLeave(one)) {
        one.why = why
        one.retryAt = clock.now() + retryMs
        if (isPrepared && version === one.root) one.failedRoot = version
      }
      log.warn({ application, what: message }, 'an application could not be started')
    } finally {
      one.starting = undefined
    }
    // The previous version starts sooner if its images are still here.
    const isFallbackNext = one.fallsBack && one.running === undefined && one.failedRoot === version
    if (!isFallbackNext) await this.#tidy()
  }

  #mustLeave({ replica }: Hosted): boolean {
    return replica !== undefined && (!replica.holds || this.#isLeaving)
  }

  /** Fault app/failed if a service fails, or the entrance passes no health check in time. */
  async #untilHealthy(one: Hosted, instance: Instance): Promise<void> {
    instance.supervisor?.follow({ orders: () => [], onExit() {} })
    for (; !(instance.supervisor?.isReady ?? instance.state() === 'running'); await this.#pause()) {
      if (this.#mustLeave(one)) throw new Fault('app/failed', 'the volumes move to another machine')
      if (instance.failure() !== '') throw new Fault('app/failed', instance.failure())
      const failure = instance.supervisor?.startFailure()
      if (failure) throw new Fault('app/failed', failure)
    }
  }

  async #stop(one: Hosted): Promise<void> {
    if (one.running === undefined) return
    await this.#end(one)
    await this.#tidy()
  }

  async #end(one: Hosted): Promise<void> {
    const { running } = one
    one.running = undefined
    await running?.instance.stop()
  }

  async #tidy(): Promise<void> {
    await this.#options.containers.prune()
    await this.#changed()
  }

  #changed(): Promise<void> {
    const listed = [...this.#hosted].flatMap(([name, { isListed }]) => (isListed ? [name] : []))
    return this.#options.onChange(listed, this.free())
  }
}
