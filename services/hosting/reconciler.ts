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
import type { InstanceStates } from './instance-states.ts'
import type { Holder, Volumes } from './io/replicate-volumes.ts'
import { isChosen, isChosenWriter } from './placement.ts'
import { Visitors } from './requests-by-edge.ts'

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
  readonly volumes: Pick<Volumes, 'snapshotOf' | 'isUnsaved' | 'fetch' | 'save' | 'saveLast'>
  /** Called with the names that this machine must learn again after a restart, and with its free room. */
  readonly onChange: (names: readonly string[], free: Room) => Promise<void>
}

/** Holds what this machine knows about one name. */
class Hosted {
  running: Running | undefined
  /** A new version takes room until it has replaced the old one. */
  starting: Deployment | undefined
  /** This version ran last. It runs again if its successor does not start. */
  previous: Deployment | undefined
  /** The programs of this version did not start. */
  failedRoot = ''
  /** The previous version is about to run again, so other machines must not take over. */
  fallsBack = false
  /** No other machine starts an application with volumes while this one has them, also between two versions. */
  isWriter = false
  /** Programs have written to the volumes since this machine took them. */
  hasWritten = false
  /** After a restart of all machines, the one with the newest data may be the last to return. */
  awaitsOthersUntil = 0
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
/** This many machines keep copies of volumes, beside the one that runs the application. */
const copiesMax = 3
/** A large program may take this long to pass its first health check. */
const startMs = 120_000
const startPollMs = 200
const othersMs = 60_000
const namesMax = 1000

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
    const { clock, tenures } = this.#host
    hosted.undecidedUntil = clock.now() + decisionMs
    if (this.#options.volumes.snapshotOf(tenures.keyOf(name)))
      hosted.awaitsOthersUntil = clock.now() + othersMs
    this.#hosted.set(name, hosted)
    this.#scheduleRound()
  }

  /** Returns the state of an application here. The question also makes this machine learn of it. */
  answer(name: string): AppResponse {
    const { tenures } = this.#host
    this.learn(name)
    const { volumes } = this.#options
    const { isWriter, failedRoot } = this.#hosted.get(name) ?? new Hosted()
    const snapshot = volumes.snapshotOf(tenures.keyOf(name))
    return {
      ...this.#stateOf(name),
      ...(snapshot && { snapshot: { ...snapshot, owner: tenures.ownerOf(name) } }),
      ...(failedRoot !== '' && { failedRoot }),
      volumes: isWriter ? 'writing' : volumes.isUnsaved(tenures.keyOf(name)) ? 'unsaved' : 'none',
    }
  }

  /** An instance that still has the data of a former owner counts as stopped. */
  running(name: string): Running | undefined {
    const running = this.#hosted.get(name)?.running
    return running !== undefined && this.#host.tenures.isCurrent(running.tenure) ? running : undefined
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

  /** Makes a last copy, and starts the application again. Fault app/failed if it does not run afterwards. */
  async restart(name: string): Promise<void> {
    const one = this.#hosted.get(name) ?? new Hosted()
    while (one.isBusy) await this.#pause()
    if (one.running === undefined) throw new Fault('app/failed', `${name} does not run here`)
    const deployment = one.running
    one.isBusy = true
    try {
      await this.#end(one, true)
      await this.#start(one, deployment)
    } finally {
      one.isBusy = false
    }
    if (this.running(name) === undefined)
      throw new Fault('app/failed', `${name} did not start again: ${one.why}`)
  }

  /** Stops the applications with volumes, and waits until another machine has the last copy of each. */
  async handOver(signal: AbortSignal): Promise<void> {
    const { log } = this.#host
    this.#isLeaving = true
    let left = [...this.#hosted].filter(([, { isWriter }]) => isWriter)
    for (; left.length > 0 && !signal.aborted; await this.#pause())
      left = left.filter(([name, one]) => one.isWriter || this.#isAwaited(name, one))
    for (const [application] of left)
      log.error(
        { application },
        'no other machine has the newest data of an application: start this edge again',
      )
  }

  /** Leaves the containers to the caller. */
  close(): void {
    this.#hasEnded = true
    this.#cancelRound?.()
    for (const { instance } of this.allRunning()) instance.detach()
  }

  /** Whether a machine could take over, and none has fetched the copy of this one yet. */
  #isAwaited(name: string, { previous, tenure }: Hosted): boolean {
    const { peers } = this.#host
    const { states, volumes } = this.#options
    // An answer may have expired while the programs ended, so a living machine without one counts too.
    const answers = peers
      .members()
      .filter(({ peer }) => peer !== peers.self && previous?.application.machines.includes(peer))
      .map(({ peer }) => states.answerOf(name, peer))
    const at = volumes.snapshotOf(tenure)?.at ?? 0
    return (
      answers.some(one => one?.state !== 'refused') && answers.every(one => (one?.snapshot?.at ?? 0) < at)
    )
  }

  #pause(): Promise<void> {
    return new Promise(resolve => this.#host.clock.after(startPollMs, resolve))
  }

  #stateOf(name: string): AppResponse {
    const now = this.#host.clock.now()
    const { running, starting, root, why, undecidedUntil, isWriter, fallsBack } =
      this.#hosted.get(name) ?? new Hosted()
    if (running !== undefined) {
      const { instance, application } = running
      const isScaled = application.countMax !== undefined
      const load = isScaled && { load: instance.load(), visitors: this.#visitors.of(name, now) }
      const state = this.running(name) ? instance.state() : 'starting'
      return { why: instance.problem() || why, ...load, state, root: running.root }
    }
    if (starting !== undefined)
      return { state: 'starting', root: starting.root, why: starting.root === root ? '' : why }
    if (why !== '') return { state: fallsBack ? 'starting' : 'refused', root, why }
    if (this.#isLeaving && !isWriter) return { state: 'refused', root, why: 'the machine is shutting down' }
    if (isWriter || now < undecidedUntil) return { state: 'starting', root, why }
    // The next machines then do not wait for this one.
    if (root === '') return { state: 'refused', root, why: 'the machine cannot read what is published' }
    return { state: 'none', root, why }
  }

  /** An edge without applications has no timer. */
  #scheduleRound(): void {
    if (this.#hasEnded || this.#hosted.size === 0) return
    this.#cancelRound ??= this.#host.clock.after(intervalMs, () => {
      this.#cancelRound = undefined
      for (const [name, one] of this.#hosted)
        if (!one.isBusy && this.#host.clock.now() >= one.lookAt) void this.#look(name, one)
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
      this.#release(one)
    }
    const found = await find(name, new AbortController().signal).catch(error => {
      if (isFault(error)) return 'unreadable' as const
      throw error
    })
    if (found === 'unreadable') {
      one.root = ''
      return
    }
    if (found === undefined || !found.application.machines.includes(peers.self)) {
      await this.#stop(one, { isLast: true })
      this.#hosted.delete(name)
      return
    }
    if (one.root !== found.root || one.tenure !== tenure) {
      one.root = found.root
      one.tenure = tenure
      one.why = ''
      one.failedRoot = ''
      one.retryAt = 0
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
    if (hasVolumes) return this.#reconcileWriter(one, deployment)
    const stateOf = (peer: string) => states.stateOf(name, peer)
    const isRunning = one.running?.instance.state() === 'running'
    if (isChosen(peers.self, application, stateOf, isRunning) || this.#isNeeded(name, one, application))
      return this.#run(one, deployment)
    one.undecidedUntil = 0
    one.lookAt = clock.now() + spareIntervalMs
    await this.#stop(one, { isLast: true })
    this.#release(one)
  }

  async #reconcileWriter(one: Hosted, deployment: Deployment): Promise<void> {
    const { peers, clock, log } = this.#host
    const { states, volumes } = this.#options
    const { name, tenure } = deployment
    const { machines } = deployment.application
    const answerOf = (peer: string) => states.answerOf(name, peer)
    const writes = (peer: string) => states.writes(name, peer)
    const isOurs = isChosenWriter(peers.self, machines, answerOf, writes)
    if (machines.some(writes) || machines.every(answerOf) || volumes.isUnsaved(tenure))
      one.awaitsOthersUntil = 0
    if (one.isWriter) {
      if (isOurs && !this.#isLeaving) return this.#run(one, deployment)
      if (!isOurs && one.hasWritten)
        log.error({ application: name }, 'another machine ran an application too: what it wrote here is lost')
      await this.#stop(one, { isLast: isOurs })
      return this.#release(one)
    }
    const isStandby = machines.filter(peer => !writes(peer)).indexOf(peers.self) < copiesMax
    const hasNewest = (isOurs || isStandby) && (await this.#fetchVolumes(deployment))
    if (
      isOurs &&
      hasNewest &&
      !this.#isLeaving &&
      clock.now() >= Math.max(one.retryAt, one.awaitsOthersUntil)
    ) {
      // The start follows in the next round, when a machine that claims them at the same time has seen this claim.
      one.isWriter = true
      one.hasWritten = volumes.isUnsaved(tenure)
      one.why = ''
    } else if (!isOurs) {
      one.undecidedUntil = 0
      // The writer may be waiting until its last copy is here.
      if (machines.some(peer => answerOf(peer)?.state === 'running'))
        one.lookAt = clock.now() + spareIntervalMs
    }
  }

  #release(one: Hosted): void {
    one.isWriter = false
    one.hasWritten = false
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
      one.why = 'its owner has no funds'
      return this.#stop(one, { isLast: true })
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
    // Another machine may be able to run it, but would lack what was written here.
    if (one.running === undefined && !one.hasWritten) this.#release(one)
  }

  async #watch(one: Hosted, running: Running): Promise<void> {
    const { clock, log } = this.#host
    const { instance } = running
    const isSilent = instance.state() === 'failing' && instance.stateMs() >= retryMs
    const failure =
      instance.failure() ||
      (isSilent ? 'it does not answer its health check' : await this.#saveVolumes(running))
    if (failure === '') return
    log.warn({ application: running.name, what: failure }, 'an application is stopped, and started again')
    one.why = failure
    // No other machine takes over from a writer, so it starts again at once, unless it has done so just now.
    one.retryAt = clock.now() + (one.isWriter && instance.stateMs() >= retryMs ? 0 : retryMs)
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
      if (one.hasWritten) one.failedRoot = version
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
        if (replacesFirst) await this.#end(one, false)
      })
      await this.#untilHealthy(next.instance)
      const before = one.running
      one.running = next
      one.previous = deployment
      one.hasWritten = volumesOf(deployment.application).length > 0
      one.isWriter = one.hasWritten
      if (version === one.root) [one.why, one.failedRoot] = ['', '']
      await before?.instance.stop()
      log.info({ application, version }, 'an application was started')
    } catch (error) {
      if (!isFault(error)) throw error
      if (one.running !== next) await next?.instance.stop()
      one.why = error.message
      one.retryAt = clock.now() + retryMs
      if (isPrepared && version === one.root) one.failedRoot = version
      log.warn({ application, what: error.message }, 'an application could not be started')
    } finally {
      one.starting = undefined
    }
    await this.#options.containers.prune()
    await this.#changed()
  }

  /** Fault app/failed if a service fails, or the entrance passes no health check in time. */
  async #untilHealthy(instance: Instance): Promise<void> {
    for (; instance.state() !== 'running'; await this.#pause()) {
      if (instance.failure() !== '') throw new Fault('app/failed', instance.failure())
      if (instance.stateMs() > startMs)
        throw new Fault(
          'app/failed',
          instance.problem() || `it has answered no health check for ${startMs / 1000} s`,
        )
    }
  }

  /** With `isLast`, another machine may continue, so the volumes are copied once more. */
  async #stop(one: Hosted, { isLast = false } = {}): Promise<void> {
    if (one.running === undefined) return
    await this.#end(one, isLast)
    await this.#options.containers.prune()
    await this.#changed()
  }

  async #end(one: Hosted, isLast: boolean): Promise<void> {
    const { running } = one
    one.running = undefined
    await running?.instance.stop(async () => {
      if (!isLast || volumesOf(running.application).length === 0) return
      await this.#options.volumes.saveLast(running).catch(error => {
        if (!isFault(error)) throw error
        const fields = { application: running.name, what: error.message }
        this.#host.log.error(
          fields,
          'the newest data of an application could not be copied, and is here only',
        )
      })
    })
  }

  /**
   * Returns whether this machine has the newest copy. It ignores those of machines that still see another owner.
   * Machines of an earlier version name no owner.
   */
  async #fetchVolumes({ name, tenure, application }: Deployment): Promise<boolean> {
    const { peers, tenures, log } = this.#host
    const { states, volumes } = this.#options
    const owner = tenures.ownerOf(name)
    const holders = application.machines.flatMap((peer): Holder[] => {
      const snapshot = peer === peers.self ? undefined : states.answerOf(name, peer)?.snapshot
      const edge = peers.members().find(member => member.peer === peer)
      return edge && snapshot && (snapshot.owner ?? owner) === owner ? [{ ...edge, snapshot }] : []
    })
    if (!tenures.isCurrent(tenure)) return false
    try {
      await volumes.fetch(tenure, holders)
      return true
    } catch (error) {
      if (!isFault(error)) throw error
      log.warn(
        { application: name, what: error.message },
        'fetching the copy of a volume failed: trying again later',
      )
      return false
    }
  }

  /** Returns why the application must stop, or an empty text. */
  async #saveVolumes(running: Running): Promise<string> {
    if (volumesOf(running.application).length === 0) return ''
    try {
      await this.#options.volumes.save(running)
    } catch (error) {
      if (!isFault(error)) throw error
      if (error.code === 'bytes/too-large') return error.message
      const fields = { application: running.name, what: error.message }
      this.#host.log.warn(fields, 'the volumes of an application could not be copied')
    }
    return ''
  }

  #changed(): Promise<void> {
    const listed = [...this.#hosted].flatMap(([name, { isListed }]) => (isListed ? [name] : []))
    return this.#options.onChange(listed, this.free())
  }
}
