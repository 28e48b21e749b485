// One application that runs on this machine: its pod, the way in, and its supervisor.
//
// An instance is started, or adopted from an earlier process of the edge. An update changes it in place.

import { join } from 'node:path'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { delay } from '../../../../base/io/clock.ts'
import type { DiskUse } from '../../api.ts'
import { needsOf, volumesOf } from '../application.ts'
import type { Deployment, Instance } from '../deployment.ts'
import type { Reports, ServiceUsage } from '../engine.ts'
import { ingressSocket } from '../ingress-socket.ts'
import { chooseOverlapping } from '../overlapping-services.ts'
import { type Container, containerOperations as operations } from '../privileged/container-operations.ts'
import { volumeOperations } from '../privileged/volume-operations.ts'
import { type Definition, Supervisor } from '../supervisor.ts'
import { Forwarder, type Forwarding } from './forwarder-control.ts'
import { type Holding, holdResponses } from './hold-responses.ts'
import { probeIngress, slowMs } from './ingress-check.ts'
import { type Ask, PodContainers } from './pod-containers.ts'
import {
  checkSocket,
  entrancesDuringUpdate,
  mainSocket,
  type NetworkOptions,
  planNetwork,
} from './pod-network.ts'
import { containersOf, formatNote, type PodVersion, sharesLoopback } from './pod-version.ts'

export interface InstanceOptions extends Reports, NetworkOptions {
  readonly ask: Ask
  readonly pod: string
  /** Folder for the edge's own sockets. */
  readonly stateFolder: string
  readonly volumeBytesMax: number
  /** Fault app/failed unless the volumes are open. */
  readonly barrierOf: (tenure: string) => Holding['barrier']
  /** Called when containers were created or removed. */
  readonly onContainers: () => Promise<void>
  readonly onEnd: () => void
  readonly now: () => number
}

const turnIntervalMs = 1000
const checkIntervalMs = 10_000

/** An application that runs in a pod. Methods throw Fault app/failed. */
export class PodInstance implements Instance {
  readonly supervisor: Supervisor
  volumeUse: DiskUse | undefined
  layerUse: DiskUse | undefined
  readonly #options: InstanceOptions
  readonly #containers: PodContainers
  #version: PodVersion
  #failure = ''
  #forwarder: Forwarder | undefined
  #entrances: Forwarding['entrances'] = []
  #held = new DisposableStack()
  #opening: Promise<void> | undefined
  /** No program starts before the pod has its containers and its network. */
  readonly #opened = Promise.withResolvers<void>()
  readonly #detached = new AbortController()
  readonly #inTurn = createKeyedMutex()
  #load = 0
  #loadCpuMs: { readonly total: number; readonly at: number } | undefined
  #reportedCpuMs = 0

  /** The pod must exist, and have the copies of the version. */
  constructor(options: InstanceOptions, version: PodVersion) {
    this.#options = options
    this.#version = version
    const containers = new PodContainers(options.ask, options.pod, options.onLine)
    this.#containers = containers
    this.#opened.promise.catch(() => {})
    this.supervisor = new Supervisor(
      supervisedOf(version),
      {
        start: service => this.#opened.promise.then(() => containers.start(service)),
        stop(service) {
          options.onStopping?.()
          return containers.stop(service)
        },
        retire: async service => {
          options.onStopping?.()
          await containers.retire(service)
          await this.#connect()
          await options.onContainers()
        },
        revert: service => containers.revert(service),
        exitOf: (service, isPredecessor) => containers.exitOf(service, isPredecessor),
        passes: (service, check) => containers.passes(service, check),
        probe: async path => {
          if (path !== '') return probeIngress(join(this.#direct, '..', checkSocket), path)
          return (await this.#forwarder?.isIngressOpen()) ? 'well' : 'closed'
        },
      },
      options.now,
    )
  }

  get version(): PodVersion {
    return this.#version
  }

  get socket(): string {
    const { stateFolder, pod } = this.#options
    return holdingOf(this.#version.deployment) === 'never' ? this.#direct : join(stateFolder, `${pod}.held`)
  }

  /** Socket at which responses do not wait for a copy. */
  get #direct(): string {
    return join(this.#forwarder?.folder ?? this.#options.stateFolder, mainSocket)
  }

  /** Tells the supervisor what runs and what has ended. Nothing changes until `resume`. */
  async adopt(): Promise<void> {
    await this.#containers.adopt(this.#containersOf(this.#version))
    const changed = await this.changedBy(this.#version)
    for (const { name } of this.#version.services) {
      const found = changed.includes(name) ? undefined : await this.#containers.find(name)
      if (found !== undefined) this.supervisor.adopt(name, found)
    }
    await this.#containers.skipUsage()
  }

  /** Completes the pod, also after a start or an update that broke off, and lets traffic pass. */
  open(): Promise<void> {
    this.#opening ??= this.#apply(this.#version).then(() => {
      this.#opened.resolve()
      void this.#repeat(turnIntervalMs, () => this.supervisor.turn())
      void this.#repeat(turnIntervalMs, () => this.#containers.readLogs())
      void this.#repeat(turnIntervalMs, () => this.#keepForwarder())
      void this.#repeat(turnIntervalMs, () => this.#measureLoad())
      void this.#repeat(checkIntervalMs, () => this.#check())
      void this.#repeat(checkIntervalMs, () => this.#fitVolumes())
    })
    return this.#opening
  }

  resume(): void {
    if (this.#opening !== undefined) return
    this.open().catch(error => {
      if (!isFault(error)) this.#options.onBug(error)
      this.#failure = isFault(error) ? error.message : 'the machine has failed: its log says why'
    })
  }

  /** Returns the services of a version that need a new container. */
  changedBy(version: PodVersion): Promise<string[]> {
    return this.#containers.changed(this.#containersOf(version))
  }

  /** Replaces the services that have changed. Their old versions may use `spareBytes` of memory meanwhile. */
  async update(next: PodVersion, spareBytes: number): Promise<void> {
    await this.open()
    const canOverlap =
      next.deployment.application.overlaps === true &&
      !sharesLoopback(next.deployment) &&
      (await this.#options.ask(operations.hasSpareAddresses, {}))
    await this.supervisor.revert()
    const changed = await this.changedBy(next)
    const running = this.#version.services.filter(({ name }) => this.supervisor.isServing(name))
    const { furtherEntrances } = next.deployment.application
    const beside = canOverlap
      ? chooseOverlapping(running, next.services, changed, spareBytes, furtherEntrances)
      : []
    await this.supervisor.update(supervisedOf(next), changed, () => this.#apply(next, beside), beside)
  }

  containerOf(service: string): string {
    return this.#containers.serving(service)
  }

  state(): ReturnType<Instance['state']> {
    return this.#forwarder?.isOpen ? this.supervisor.state() : 'starting'
  }

  problem(): string {
    return this.supervisor.problem()
  }

  failure(): string {
    return this.#failure
  }

  load(): number {
    return this.#load
  }

  async usage(): Promise<ServiceUsage> {
    const { cpuMs, memoryBytes } = await this.#containers.measure()
    const usage = { pod: this.#options.pod, cpuMs: cpuMs - this.#reportedCpuMs, memoryBytes }
    this.#reportedCpuMs = cpuMs
    return usage
  }

  detach(): void {
    this.#detached.abort()
    this.#opened.reject(new Fault('app/failed', 'the application is stopping'))
    this.supervisor.detach()
    this.#held.dispose()
    this.#forwarder?.[Symbol.dispose]()
  }

  async stop(): Promise<void> {
    const { ask, pod, onContainers, onEnd } = this.#options
    await this.#opening?.catch(() => {})
    this.#opening = Promise.resolve()
    this.#opened.reject(new Fault('app/failed', 'the application is stopping'))
    try {
      // The next process of the edge must not adopt half an application.
      await ask(operations.writeNote, { pod, note: '' }).catch(withoutFault)
      await this.supervisor.stopAll()
    } finally {
      this.detach()
      onEnd()
      await this.#containers.removePod()
      await onContainers().catch(withoutFault)
    }
  }

  #containersOf(version: PodVersion): Map<string, Container> {
    return containersOf(version, planNetwork(version, this.#options).variables)
  }

  async #apply(version: PodVersion, beside: readonly string[] = []): Promise<void> {
    const { ask, pod, onContainers } = this.#options
    await ask(operations.writeNote, { pod, note: formatNote(version) })
    // Open connections would go on waiting, or not waiting, for copies.
    if (holdingOf(version.deployment) !== holdingOf(this.#version.deployment))
      this.#forwarder?.[Symbol.dispose]()
    this.#version = version
    await this.#containers.become(this.#containersOf(version), beside)
    await onContainers()
    await this.#connect()
  }

  #connect(): Promise<void> {
    return this.#inTurn('', async () => {
      const { ask, pod, barrierOf } = this.#options
      const { deployment } = this.#version
      const { network, forwarding } = planNetwork(this.#version, this.#options)
      await ask(operations.setNetwork, { pod, network })
      if (!this.#forwarder?.isOpen && !this.#detached.signal.aborted)
        this.#forwarder = await Forwarder.open(await ask(operations.startForwarder, { pod }))
      try {
        const spareOf = (service: string) => this.#containers.spareOf(service)
        this.#entrances = entrancesDuringUpdate(this.#version, forwarding.entrances, this.#entrances, spareOf)
        await this.#forwarder?.follow({ ...forwarding, entrances: this.#entrances })
        this.#held.dispose()
        const held = (this.#held = new DisposableStack())
        const when = holdingOf(deployment)
        if (when === 'never') return
        const holding = { when, barrier: barrierOf(deployment.tenure) }
        for (const name of ['', ...(deployment.application.furtherEntrances ?? []).map(one => one.name)])
          held.defer(
            await holdResponses(ingressSocket(this.socket, name), ingressSocket(this.#direct, name), holding),
          )
      } catch (error) {
        this.#forwarder?.[Symbol.dispose]()
        throw error
      } finally {
        if (this.#detached.signal.aborted) this.detach()
      }
    })
  }

  async #keepForwarder(): Promise<void> {
    if (this.#forwarder?.isOpen || this.#failure !== '') return
    await this.#connect().catch(error => {
      if (isFault(error)) this.#failure = error.message
      throw error
    })
  }

  async #check(): Promise<void> {
    const { ask, pod } = this.#options
    this.#failure ||= await ask(operations.check, { pod })
    await this.#containers.measure()
    this.layerUse = (await ask(operations.fitLayers, { pod })) ?? undefined
  }

  async #fitVolumes(): Promise<void> {
    const { ask, volumeBytesMax: bytesMax } = this.#options
    const { application, tenure } = this.#version.deployment
    const hasVolumes = volumesOf(application).length > 0
    this.volumeUse = hasVolumes ? await ask(volumeOperations.fit, { tenure, bytesMax }) : undefined
  }

  /** The load is the mean of about five measurements. */
  async #measureLoad(): Promise<void> {
    const { application } = this.#version.deployment
    if (application.countMax === undefined) return
    const last = this.#loadCpuMs
    const now = { total: (await this.#containers.measure()).cpuMs, at: this.#options.now() }
    this.#loadCpuMs = now
    if (last === undefined) return
    const used = (now.total - last.total) / (now.at - last.at) / needsOf(application).processors
    const share = Math.max(Number.isFinite(used) ? used : 0, this.supervisor.answerMs / slowMs)
    this.#load = 0.8 * this.#load + 0.2 * share
  }

  /** A task that fails with a Fault runs again in the next round. */
  async #repeat(intervalMs: number, task: () => Promise<void>): Promise<void> {
    for (const { signal } = this.#detached; !signal.aborted; await delay(intervalMs, signal))
      await task().catch(withoutFault).catch(this.#options.onBug)
  }
}

function supervisedOf({ services, deployment }: PodVersion): Definition {
  return { services, healthPath: deployment.application.entrance.health }
}

/** Says which responses wait for a copy of the volumes. */
function holdingOf({ application }: Deployment): Holding['when'] | 'never' {
  return volumesOf(application).length === 0 ? 'never' : (application.waitForCopy ?? 'always')
}
