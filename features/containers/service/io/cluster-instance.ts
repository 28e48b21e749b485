// One application that runs in a cluster: applies its workloads in order, watches its pods, and is the way to them.

import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { V1Pod } from '@kubernetes/client-node/dist/gen/models/V1Pod.js'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { delay } from '../../../../base/io/clock.ts'
import { poll } from '../../../../base/io/poll.ts'
import type { Instance } from '../deployment.ts'
import type { Launch } from '../engine.ts'
import { AppIngressHealth } from '../ingress-health.ts'
import { type ApplicationObjects, volumePodName } from '../kubernetes/application-objects.ts'
import { idOf } from '../kubernetes/object-names.ts'
import { containerOf, podOf, Rollout } from '../kubernetes/rollout.ts'
import { createPacer } from '../limit-byte-rate.ts'
import { type ClusterApi, ClusterFault, pathOf } from './cluster-api.ts'
import type { Execution } from './cluster-command.ts'
import { ClusterLogs } from './cluster-logs.ts'
import type { ClusterNamespace } from './cluster-namespace.ts'
import { probeIngress, slowMs } from './ingress-check.ts'
import { connectToFirst, passOn } from './pass-on.ts'

export interface ClusterInstanceOptions extends Launch {
  readonly api: ClusterApi
  readonly namespace: ClusterNamespace
  readonly objects: ApplicationObjects
  /** Limit per direction. */
  readonly bytesPerSMax: number
  readonly now: () => number
  /** Called to report the cluster's error to the owner and the operator. */
  readonly onFault: (fault: Fault) => void
  /** Removes the objects of the instance. */
  readonly remove: () => Promise<void>
}

export type Place = Pick<Execution, 'namespace' | 'pod' | 'container'>

const intervalMs = 1000
/** Polling interval for the pods of a healthy application. */
const steadyIntervalMs = 3000
const volumePodMs = 120_000
/** How long the `health` path may fail before the application is restarted. */
const silentMs = 30_000

export class ClusterInstance implements Instance {
  readonly socket: string
  readonly #options: ClusterInstanceOptions
  readonly #logs: ClusterLogs
  readonly #server = createServer({ allowHalfOpen: true }, incoming => this.#forward(incoming))
  readonly #connections = new Set<Socket>()
  readonly #paces: readonly ReturnType<typeof createPacer>[]
  readonly #stopped = new AbortController()
  /** A turn must not apply a workload while the services are being stopped. */
  readonly #exclusively = createKeyedMutex()
  #rollout: Rollout
  #pods: readonly V1Pod[] = []
  /** Workloads that are due but not yet accepted by the cluster. */
  readonly #due = new Set<string>()
  #clusterProblem = ''
  #warning = ''
  #failure = ''
  #health = new AppIngressHealth()
  #load = 0

  constructor(options: ClusterInstanceOptions) {
    const { api, namespace, services, stateFolder, pod, bytesPerSMax, onLine } = options
    this.#options = options
    this.socket = join(stateFolder, `${pod}.sock`)
    // A cluster joins both streams of a container.
    this.#logs = new ClusterLogs(api, namespace.name, (service, text) => onLine(service, 'stdout', text))
    this.#paces = [createPacer(bytesPerSMax), createPacer(bytesPerSMax)]
    this.#rollout = new Rollout(services)
  }

  async open(): Promise<void> {
    await this.#logs.readWarnings()
    await once(this.#server.listen(this.socket), 'listening')
    const turnMs = (): number => (this.state() === 'running' ? steadyIntervalMs : intervalMs)
    void this.#repeat(turnMs, () => this.#exclusively('', () => this.#turn()))
    void this.#repeat(
      () => intervalMs,
      () => this.#checkIngress(),
    )
  }

  state(): ReturnType<Instance['state']> {
    if (this.#health.isAnswering) return 'running'
    return this.#health.silentAt === undefined ? 'starting' : 'failing'
  }

  problem(): string {
    const known = this.#clusterProblem || this.#rollout.problem()
    if (known !== '' || this.state() === 'running') return known
    if (!this.#rollout.isReady) return this.#warning && `the cluster warns: ${this.#warning}`
    const isReady = this.#ingressPods().some(pod => containerOf(pod)?.ready)
    return isReady ? 'its pod is ready, but the edge gets no answer from it' : ''
  }

  failure(): string {
    return this.#failure
  }

  /** A cluster reports no CPU time, so this is the time of a health check alone. */
  load(): number {
    return this.#load
  }

  detach(): void {
    this.#stopped.abort()
    this.#server.close()
    this.#logs.close()
    for (const connection of this.#connections) connection.destroy()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#exclusively('', () => this.#options.remove())
    await this.#logs.flush()
    this.detach()
  }

  /** Fault app/failed if the service does not run. */
  async placeOf(service: string): Promise<Place> {
    // The last turn may be older than the service's pod.
    const pod = podOf(await this.#options.namespace.pods(), service)
    if (!containerOf(pod)?.state?.running)
      throw new Fault('app/failed', `the service ${service} is not running`)
    return { namespace: this.#options.namespace.name, pod: pod!.metadata!.name!, container: idOf(service) }
  }

  /** Stops the services, calls `action` with a container that has the volume, and starts them again. */
  withVolume(volume: string, action: (place: Place) => Promise<void>): Promise<void> {
    const { api, namespace, objects, services } = this.#options
    return this.#exclusively('', async () => {
      if (this.#stopped.signal.aborted) throw new Fault('app/failed', 'the application has been stopped')
      this.#rollout = new Rollout(services)
      this.#due.clear()
      this.#health = new AppIngressHealth()
      this.#options.onStopping?.()
      try {
        await namespace.endPods()
        this.#pods = []
        const isRunning = await poll({ withinMs: volumePodMs, pauseMs: intervalMs }, async () => {
          if (containerOf((await namespace.pods())[0])?.state?.running) return true
          // The quota refuses the pod until the cluster has counted those that have ended.
          await api.apply(objects.volumePod(volume)).catch(this.#options.onFault)
          return false
        })
        if (!isRunning) throw new Fault('app/failed', 'the pod for the volume does not start')
        await action({ namespace: namespace.name, pod: volumePodName, container: volumePodName })
      } finally {
        // The reconciler starts the application anew if a pod may be left.
        await namespace.endPods().catch(error => (this.#failure = error.message))
      }
    })
  }

  /** Fault app/failed if the application does not answer again. */
  async untilRunning(): Promise<void> {
    const rules = { withinMs: volumePodMs, pauseMs: intervalMs, signal: this.#stopped.signal }
    await poll(rules, () => this.state() === 'running' || this.#failure !== '')
    if (this.state() === 'running') return
    this.#failure ||= this.problem() || 'it does not answer its health check'
    throw new Fault('app/failed', `the application did not start again: ${this.#failure}`)
  }

  async #repeat(pauseMs: () => number, task: () => Promise<void>): Promise<void> {
    for (const { signal } = this.#stopped; !signal.aborted; await delay(pauseMs(), signal))
      await task().catch(this.#options.onBug)
  }

  /** Tolerates an unreachable API server, because pods keep running without it. */
  async #turn(): Promise<void> {
    if (this.#stopped.signal.aborted || this.#failure !== '') return
    try {
      await this.#advance()
      this.#clusterProblem = ''
    } catch (error) {
      if (!isFault(error)) throw error
      if (this.#clusterProblem !== error.message) this.#options.onFault(error)
      this.#clusterProblem = error.message
      const status = error instanceof ClusterFault ? error.status : 0
      if (this.#due.size > 0 && [400, 403, 422].includes(status)) this.#failure = error.message
    }
  }

  async #advance(): Promise<void> {
    const { api, namespace, objects, services, now } = this.#options
    this.#pods = await namespace.pods()
    for (const { name } of services) this.#logs.follow(name, podOf(this.#pods, name))
    const { start, finished } = this.#rollout.advance(this.#pods, now())
    for (const service of start) this.#due.add(service)
    for (const service of this.#due) {
      await api.apply(objects.workloads.get(service)!)
      this.#due.delete(service)
    }
    if (this.state() !== 'running' || this.#rollout.problem() !== '')
      this.#warning = (await this.#logs.readWarnings()).at(-1) ?? this.#warning
    for (const service of finished) await api.remove(pathOf('Deployment', namespace.name, idOf(service)))
    if (this.#rollout.failure === '') return
    await this.#logs.flush()
    this.#failure = this.#rollout.failure
  }

  async #checkIngress(): Promise<void> {
    const { deployment, now } = this.#options
    const rollout = this.#rollout
    const askedAt = now()
    if (!rollout.isReady) return
    const path = deployment.application.entrance.health
    // The kubelet connects to the port for the pod's readiness, so the edge need not go on with it.
    const isKnown = path === '' && this.#health.isAnswering
    const isReady = this.#ingressPods().some(pod => containerOf(pod)?.ready)
    const probe = isKnown && isReady ? 'well' : await probeIngress(this.socket, path)
    if (rollout !== this.#rollout) return
    if (path !== '') this.#load = 0.8 * this.#load + (0.2 * (now() - askedAt)) / slowMs
    this.#health.add(probe, now())
    if (path !== '' && now() >= (this.#health.silentAt ?? now()) + silentMs)
      this.#failure ||= 'it does not answer its health check'
  }

  /** The address of a pod that has ended may belong to another application already. */
  #ingressPods(): V1Pod[] {
    const pods = this.#options.services.map(({ name, isEntrance }) =>
      isEntrance ? podOf(this.#pods, name) : undefined,
    )
    return pods.flatMap(pod => (pod?.status?.podIP && pod.status.phase === 'Running' ? pod : []))
  }

  #forward(incoming: Socket): void {
    const addresses = this.#ingressPods().map(pod => pod.status!.podIP!)
    if (addresses.length === 0) return void incoming.destroy()
    const outgoing = connectToFirst(addresses, this.#options.deployment.application.entrance.port)
    this.#connections.add(incoming.on('close', () => this.#connections.delete(incoming)))
    passOn(incoming, outgoing, this.#paces[0]!)
    passOn(outgoing, incoming, this.#paces[1]!)
  }
}
