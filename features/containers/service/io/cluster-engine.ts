// The engine that runs applications in a Kubernetes or OpenShift cluster, which the network sees as one large machine.
//
// An application with volumes keeps one namespace for its owner. Any other gets a new one with each start, so that the
// old version can answer until the new one does.

import { randomUUID } from 'node:crypto'
import type { V1Namespace } from '@kubernetes/client-node/dist/gen/models/V1Namespace.js'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import type { Host } from '../../../../services/host.ts'
import type { CommandResponse } from '../../api.ts'
import { volumesOf } from '../application.ts'
import type { Instance, Running } from '../deployment.ts'
import type { Command, Engine, Launch } from '../engine.ts'
import { ApplicationObjects } from '../kubernetes/application-objects.ts'
import { type ClusterPlan, checkPlan } from '../kubernetes/cluster-plan.ts'
import { idOf, labelNames, namespaceOf, shortHash } from '../kubernetes/object-names.ts'
import { imageArchitecture } from '../placement.ts'
import { checkSetup } from './check-cluster.ts'
import { type ClusterApi, ClusterFault } from './cluster-api.ts'
import { runCommand } from './cluster-command.ts'
import { ClusterInstance } from './cluster-instance.ts'
import { ClusterNamespace } from './cluster-namespace.ts'
import { ClusterVolumes } from './cluster-volumes.ts'
import { pushImage, readRegistryAuth } from './push-image.ts'
import { readCopies } from './read-copies.ts'
import type { Session } from './sessions.ts'

const pruneIntervalMs = 60_000
/** Limits on the duration and output of a command that an owner runs in a container. */
const executeMs = 60_000
const executeBytesMax = 1024 * 1024

export class ClusterEngine implements Engine {
  readonly name = 'kubernetes'
  readonly volumes: ClusterVolumes
  readonly #host: Host
  readonly #api: ClusterApi
  /** Namespaces in use by instances. */
  readonly #used = new Set<string>()
  /** Namespaces that contain only volume claims. */
  readonly #emptied = new Set<string>()
  readonly #inNamespace = createKeyedMutex()

  /** A cluster that does not answer may do so later. Faults: config/invalid, tool/missing. */
  static async open(host: Host, folder: string): Promise<ClusterEngine> {
    const engine = new ClusterEngine(host, await checkSetup(host.settings), folder)
    await engine.volumes.open()
    void engine.prune()
    host.every(pruneIntervalMs, 'removing applications from the cluster', () => engine.prune())
    return engine
  }

  private constructor(host: Host, api: ClusterApi, folder: string) {
    this.#host = host
    this.#api = api
    this.volumes = new ClusterVolumes(host, api, folder, instanceOf)
  }

  async start(launch: Launch): Promise<Instance> {
    const onFault = (fault: Fault): void => {
      if (!(fault instanceof ClusterFault)) return
      launch.onLine('cluster', 'stderr', fault.reply)
      this.#warn(fault, launch.deployment.name)
    }
    try {
      return await this.#start(launch, onFault)
    } catch (error) {
      if (isFault(error)) onFault(error)
      throw error
    }
  }

  async execute(running: Running, service: string, command: readonly string[]): Promise<CommandResponse> {
    const over = new AbortController()
    const signal = AbortSignal.any([over.signal, AbortSignal.timeout(executeMs)])
    const texts = { output: '', errorOutput: '' }
    try {
      const code = await runCommand(this.#api, {
        ...(await instanceOf(running).placeOf(service)),
        command,
        signal,
        async read(kind, source) {
          for await (const part of source.setEncoding('utf8'))
            if (texts[kind].length > executeBytesMax) over.abort()
            else texts[kind] += part
        },
      })
      if (!signal.aborted) return { code, stdout: texts.output, stderr: texts.errorOutput }
    } catch (error) {
      if (!signal.aborted) throw error
    }
    return {
      code: 124,
      stdout: texts.output,
      stderr: `${texts.errorOutput}\nthe command took too long, or printed too much`,
    }
  }

  async attach(running: Running, { service, ...command }: Command, session: Session): Promise<number> {
    const { input, signal, send: read } = session
    return runCommand(this.#api, {
      ...(await instanceOf(running).placeOf(service)),
      ...command,
      input,
      signal,
      read,
    })
  }

  /** Only an add-on of a cluster measures pods. Owners pay for what they reserve. */
  async usage(): Promise<[]> {
    return []
  }

  /** Removes leftovers of an earlier run, or of a stop while the cluster was unreachable. Logs failures. */
  async prune(): Promise<void> {
    const labelSelector = `${labelNames.machine}=${shortHash(this.#host.peers.self)}`
    const all = await this.#api
      .list<V1Namespace>('Namespace', undefined, { labelSelector })
      .catch(error => this.#warn(error))
    const left = (all ?? []).flatMap(({ metadata }) => (metadata!.deletionTimestamp ? [] : metadata!))
    await Promise.all(left.map(({ name, labels }) => this.#clear(name!, labelNames.data in labels!)))
  }

  async close(): Promise<void> {
    this.#used.clear()
    await this.prune()
    this.#api.close()
  }

  async #start(launch: Launch, onFault: (fault: Fault) => void): Promise<Instance> {
    const { settings, peers, clock } = this.#host
    const { tenure, application } = launch.deployment
    const api = this.#api
    const plan = await this.#planOf(launch)
    const objects = new ApplicationObjects(plan)
    const namespace = new ClusterNamespace(api, plan.namespace)
    const hasData = volumesOf(application).length > 0
    const remove = (): Promise<void> => {
      this.#used.delete(namespace.name)
      return this.#clear(namespace.name, hasData)
    }
    const labels = {
      [labelNames.machine]: shortHash(peers.self),
      ...(hasData && { [labelNames.data]: 'true' }),
    }
    const bytesPerSMax = settings['hosting.bytesPerSMax']
    const instance = new ClusterInstance({
      ...launch,
      api,
      namespace,
      objects,
      bytesPerSMax,
      now: clock.now,
      onFault,
      remove,
    })
    // The running version must not be stopped for a cluster that does not answer, or that lacks the volumes.
    if (hasData) {
      await namespace.create(objects, labels)
      await this.volumes.claim(tenure, objects)
    } else await api.userName()
    await launch.makeRoom(false)
    try {
      await this.#inNamespace(namespace.name, async () => {
        this.#used.add(namespace.name)
        if (!hasData) await namespace.create(objects, labels)
        else if (!this.#emptied.delete(namespace.name)) await namespace.empty()
        for (const object of [...objects.limits, ...objects.settings]) await api.apply(object)
      })
      await instance.open()
      return instance
    } catch (error) {
      await instance.stop()
      throw error
    }
  }

  /** Pushes the images. Faults: config/invalid, app/failed, bytes/malformed. */
  async #planOf({ deployment, services, folder }: Launch): Promise<ClusterPlan> {
    const { settings, peers } = this.#host
    const { name, tenure, application } = deployment
    if (application.serviceKeys === undefined && services.length > 1)
      throw new Fault(
        'app/failed',
        'its services expect each other at localhost: deploy it again to run it in a cluster',
      )
    const copies = await readCopies(folder, services)
    checkPlan({ services, copies })
    const ownNamespace = namespaceOf(name, `${peers.self} ${tenure}`)
    const pushed = []
    for (const service of services) {
      const image = await pushImage(settings, folder, service.image, `${ownNamespace}.${idOf(service.name)}`)
      pushed.push({ ...service, image })
    }
    return {
      name,
      namespace: volumesOf(application).length > 0 ? ownNamespace : namespaceOf(name, randomUUID()),
      entrance: application.entrance,
      replicas: 1,
      services: pushed,
      copies,
      isPrivate: () => false,
      helperImage: settings['hosting.helperImage'],
      volumeBytes: settings['hosting.volumeBytesMax'],
      storageClass: settings['hosting.storageClass'],
      hasUserNamespaces: settings['hosting.userNamespaces'] === 'on',
      publicPorts: settings['hosting.internet'] === 'on' ? settings['origin.ports'] : '',
      architecture: imageArchitecture(process.arch),
      registryAuth: await readRegistryAuth(settings),
    }
  }

  /** Ends what runs in a namespace that no instance uses. A failure is logged, and the next `prune` tries again. */
  async #clear(name: string, hasData: boolean): Promise<void> {
    const isKept = (): boolean => this.#used.has(name) || this.#emptied.has(name)
    if (isKept()) return
    await this.#inNamespace(name, async () => {
      const namespace = new ClusterNamespace(this.#api, name)
      if (isKept()) return
      if (!hasData) return namespace.remove()
      await namespace.empty()
      this.#emptied.add(name)
    }).catch(error => this.#warn(error))
  }

  #warn(error: unknown, application?: string): undefined {
    if (!isFault(error)) throw error
    const details = error instanceof ClusterFault ? error.reply : undefined
    this.#host.log.warn({ application, what: error.message, details }, 'a request to the cluster failed')
  }
}

function instanceOf({ instance }: Running): ClusterInstance {
  return instance as ClusterInstance
}
