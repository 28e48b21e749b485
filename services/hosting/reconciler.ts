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
import type { Deployment, Running } from './deployment.ts'
import type { InstanceStates } from './instance-states.ts'
import type { Holder, Volumes } from './io/replicate-volumes.ts'
import type { Instance } from './io/run-application.ts'
import { isChosen } from './placement.ts'
import { Visitors } from './requests-by-edge.ts'

export interface Room {
  readonly processors: number
  readonly memoryBytes: number
}

export interface ReconcilerOptions {
  readonly find: FindApplication
  readonly states: InstanceStates
  readonly containers: {
    /** Faults: app/failed, bytes/too-large, content/*. */
    start(deployment: Deployment): Promise<Running>
    /** Removes the images that no container uses. */
    prune(): Promise<void>
  }
  readonly volumes: Pick<Volumes, 'snapshotOf' | 'fetch' | 'save'>
  /** Called with the names that this machine must learn again after a restart, and with its free room. */
  readonly onChange: (names: readonly string[], free: Room) => Promise<void>
}

/** Holds what this machine knows about one name. */
class Hosted {
  running: Running | undefined
  /** A new version takes room until it has replaced the old one. */
  starting: Deployment | undefined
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
const namesMax = 1000

export class Reconciler {
  readonly #host: Host
  readonly #options: ReconcilerOptions
  readonly #hosted = new Map<string, Hosted>()
  readonly #visitors = new Visitors()
  #cancelRound: (() => void) | undefined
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
    const snapshot = this.#options.volumes.snapshotOf(tenures.keyOf(name))
    const copy = snapshot && { snapshot: { ...snapshot, owner: tenures.ownerOf(name) } }
    return { ...this.#stateOf(name), ...copy }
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

  /** Leaves the containers to the caller. */
  close(): void {
    this.#hasEnded = true
    this.#cancelRound?.()
    for (const { instance } of this.allRunning()) instance.detach()
  }

  #stateOf(name: string): AppResponse {
    const now = this.#host.clock.now()
    const { running, starting, root, why, undecidedUntil } = this.#hosted.get(name) ?? new Hosted()
    if (running !== undefined) {
      const { instance, application } = running
      const isScaled = application.countMax !== undefined
      const load = isScaled && { load: instance.load(), visitors: this.#visitors.of(name, now) }
      return { why, ...load, state: this.running(name) ? instance.state() : 'starting', root: running.root }
    }
    if (starting !== undefined) return { state: 'starting', root: starting.root, why: '' }
    if (why !== '') return { state: 'refused', root, why }
    if (now < undecidedUntil) return { state: 'starting', root, why }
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
    if (one.running !== undefined && one.running.tenure !== tenure) await this.#stop(one)
    const found = await find(name, new AbortController().signal).catch(error => {
      if (isFault(error)) return 'unreadable' as const
      throw error
    })
    if (found === 'unreadable') {
      one.root = ''
      return
    }
    if (found === undefined || !found.application.machines.includes(peers.self)) {
      await this.#stop(one)
      this.#hosted.delete(name)
      return
    }
    if (one.root !== found.root || one.tenure !== tenure) {
      one.root = found.root
      one.tenure = tenure
      one.why = ''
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
    const stateOf = (peer: string) => states.stateOf(name, peer)
    const isRunning = one.running?.instance.state() === 'running'
    const isOurs =
      isChosen(peers.self, application, stateOf, isRunning, hasVolumes) ||
      this.#isNeeded(name, one, application)
    if (hasVolumes && one.running === undefined) {
      const next = machines.filter(peer => stateOf(peer) !== 'running').slice(0, copiesMax)
      if (isOurs || next.includes(peers.self)) await this.#fetchVolumes(deployment)
    }
    if (!isOurs) {
      one.undecidedUntil = 0
      one.lookAt = clock.now() + spareIntervalMs
      await this.#stop(one)
    } else if (clock.now() >= one.retryAt) await this.#run(one, deployment)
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
    if (this.#host.sites.isUnpaid(deployment.name)) {
      one.why = 'its owner has no funds'
      return this.#stop(one)
    }
    if (one.running?.application.build === deployment.application.build) {
      one.running = { ...one.running, ...deployment }
      return this.#watch(one, one.running)
    }
    const needs = needsOf(deployment.application)
    const fits = (): boolean => {
      const { processors, memoryBytes } = this.free()
      return processors >= needs.processors && memoryBytes >= needs.memoryBytes
    }
    // With room for both, the old version answers until the new one does. Two programs cannot share volumes.
    if (!fits() || volumesOf(deployment.application).length > 0) await this.#stop(one)
    if (fits()) await this.#start(one, deployment)
    else one.why = 'the machine has no room for it'
  }

  async #watch(one: Hosted, running: Running): Promise<void> {
    const { instance } = running
    const state = instance.state()
    if (state === 'running') one.why = await this.#saveVolumes(running)
    if (one.why !== '') return this.#stop(one)
    if (state === 'running' || instance.stateMs() < (state === 'starting' ? startMs : retryMs)) return
    one.why = 'it does not answer its health check'
    one.retryAt = this.#host.clock.now() + retryMs
    return this.#stop(one)
  }

  async #start(one: Hosted, deployment: Deployment): Promise<void> {
    const { log, clock } = this.#host
    const { name: application, root: version } = deployment
    one.starting = deployment
    try {
      const next = await this.#options.containers.start(deployment)
      await this.#untilHealthy(next.instance)
      const before = one.running
      one.running = next
      one.why = ''
      await before?.instance.stop()
      log.info({ application, version }, 'an application was started')
    } catch (error) {
      if (!isFault(error)) throw error
      one.why = error.message
      one.retryAt = clock.now() + retryMs
      log.warn({ application, what: error.message }, 'an application could not be started')
    } finally {
      one.starting = undefined
    }
    await this.#options.containers.prune()
    await this.#changed()
  }

  /** Stops the instance and throws Fault app/failed if it passes no health check in time. */
  async #untilHealthy(instance: Instance): Promise<void> {
    while (instance.state() !== 'running') {
      if (instance.stateMs() > startMs) {
        await instance.stop()
        throw new Fault('app/failed', `it has answered no health check for ${startMs / 1000} s`)
      }
      await new Promise<void>(resolve => this.#host.clock.after(startPollMs, resolve))
    }
  }

  async #stop(one: Hosted): Promise<void> {
    const { running } = one
    if (running === undefined) return
    one.running = undefined
    await running.instance.stop()
    await this.#options.containers.prune()
    await this.#changed()
  }

  /** Ignores the copies of machines that still see another owner. Machines of an earlier version name no owner. */
  async #fetchVolumes({ name, tenure, application }: Deployment): Promise<void> {
    const { peers, tenures, log } = this.#host
    const { states, volumes } = this.#options
    const owner = tenures.ownerOf(name)
    const holders = application.machines.flatMap((peer): Holder[] => {
      const snapshot = peer === peers.self ? undefined : states.answerOf(name, peer)?.snapshot
      const edge = peers.members().find(member => member.peer === peer)
      return edge && snapshot && (snapshot.owner ?? owner) === owner ? [{ ...edge, snapshot }] : []
    })
    if (!tenures.isCurrent(tenure)) return
    await volumes.fetch(tenure, holders).catch(error => {
      if (!isFault(error)) throw error
      log.warn(
        { application: name, what: error.message },
        'fetching the copy of a volume failed: trying again later',
      )
    })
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
