// The engine that runs applications on this machine. The hosting runtime (privileged/) does what needs root.

import { spawn } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { delay } from '../../../../base/io/clock.ts'
import { chunksOf } from '../../../../edge/semantics/body.ts'
import type { Host } from '../../../../services/host.ts'
import type { CommandResponse } from '../../api.ts'
import { limitsOf, volumesOf } from '../application.ts'
import type { Deployment, Instance, Running } from '../deployment.ts'
import type { Command, Engine, Launch, Reports, ServiceUsage } from '../engine.ts'
import { containerOperations as operations } from '../privileged/container-operations.ts'
import { type OpenRuntime, openRuntime } from '../privileged/open-runtime.ts'
import { copiesFile } from '../sealed-services.ts'
import { identifyCopies } from './identify-copies.ts'
import type { Outside } from './links.ts'
import type { Ask } from './pod-containers.ts'
import { type PodVersion, parseNote, sharesLoopback, withSlots } from './pod-version.ts'
import { Volumes } from './replicate-volumes.ts'
import { PodInstance } from './run-application.ts'
import { endOf, lastWords } from './run-tool.ts'
import type { Session } from './sessions.ts'

/** Timeout of a command that an owner runs without a session. */
const executeMs = 60_000
const retryMs = 200

export class PodmanEngine implements Engine {
  readonly name = 'podman'
  readonly volumes: Volumes | undefined
  readonly copies: Volumes | undefined
  readonly #host: Host
  readonly #runtime: OpenRuntime
  readonly #volumes: Volumes
  readonly #folder: string
  readonly #outside: Outside
  readonly #instances = new Map<string, PodInstance>()
  /** Pods of an earlier process that nothing wants may still have volumes open. */
  #removingLeftovers: Promise<unknown> = Promise.resolve()
  readonly #closed = new AbortController()

  /** Faults: tool/missing, app/failed, net/unreachable. */
  static async open(host: Host, folder: string, outside: Outside): Promise<PodmanEngine> {
    const runtime = await openRuntime(folder)
    try {
      // The volumes are opened in any case, so that stored ones stay with their owner.
      const volumes = await Volumes.open(host, runtime, join(folder, 'volumes'))
      if (volumes.problem !== '')
        host.log.warn({ what: volumes.problem }, 'this machine runs no applications with volumes')
      return new PodmanEngine(host, runtime, volumes, folder, outside)
    } catch (error) {
      await runtime[Symbol.asyncDispose]()
      throw error
    }
  }

  private constructor(host: Host, runtime: OpenRuntime, volumes: Volumes, folder: string, outside: Outside) {
    this.#host = host
    this.#runtime = runtime
    this.#volumes = volumes
    this.volumes = this.copies = volumes.problem === '' ? volumes : undefined
    this.#folder = folder
    this.#outside = outside
  }

  /** Of two pods of one application, the older one has had the visitors. */
  async adopt(reportsOf: (deployment: Deployment) => Reports): Promise<Running[]> {
    const adopted = new Map<string, Running>()
    const leftovers: string[] = []
    for (const { pod, isAlive } of await this.#ask(operations.list, {})) {
      const version = isAlive ? parseNote(await this.#ask(operations.readNote, { pod })) : undefined
      if (version === undefined || adopted.has(version.deployment.name)) {
        leftovers.push(pod)
        continue
      }
      const instance = this.#instanceOf(pod, version, reportsOf(version.deployment))
      try {
        await instance.adopt()
        adopted.set(version.deployment.name, { ...version.deployment, instance, pod })
      } catch (err) {
        this.#host.log.warn({ err, application: version.deployment.name }, 'an application is restarting')
        this.#instances.delete(pod)
        leftovers.push(pod)
      }
    }
    this.#removingLeftovers = Promise.allSettled(
      leftovers.map(pod => this.#ask(operations.removePod, { pod })),
    )
    return [...adopted.values()]
  }

  async start(launch: Launch): Promise<Instance> {
    const { deployment, folder, pod, before } = launch
    const { settings } = this.#host
    if (volumesOf(deployment.application).length > 0 && this.volumes === undefined)
      throw new Fault('app/failed', `the machine keeps no volumes: ${this.#volumes.problem}`)
    const imageIds = new Map<string, string>()
    for (const { image } of launch.services)
      if (!imageIds.has(image)) imageIds.set(image, await this.#importImage(folder, image))
    const copies = await identifyCopies(join(folder, copiesFile), launch.services)
    const services = launch.services.map(service => ({ ...service, imageId: imageIds.get(service.image)! }))
    const copyIds = Object.fromEntries(copies.map(({ entry, id }) => [entry, id]))
    const addCopies = async (pod: string): Promise<void> => {
      if (copies.length === 0) return
      const input = () => createReadStream(join(folder, copiesFile))
      await this.#repeatedly(() =>
        this.#runtime.call(operations.addCopies, { pod, copies }, { input: input() }),
      )
    }
    await this.#removingLeftovers

    const common = { deployment, copyIds }
    const present = before && this.#instances.get(before.pod)
    if (present !== undefined) {
      const next = { ...common, services: withSlots(services, present.version.services) }
      if (await updatesInPlace(present, next, launch.mustReplace)) {
        await addCopies(before!.pod)
        await launch.makeRoom(true)
        await present.update(next, launch.spareBytes)
        return present
      }
    }
    await launch.makeRoom(false)
    const instance = this.#instanceOf(pod, { ...common, services: withSlots(services, []) }, launch)
    try {
      const writtenBytesMax = settings['hosting.volumeBytesMax']
      await this.#ask(operations.createPod, {
        pod,
        sharesLoopback: sharesLoopback(deployment),
        writtenBytesMax,
      })
      await addCopies(pod)
      await instance.open()
      return instance
    } catch (error) {
      await instance.stop()
      throw error
    }
  }

  execute({ pod }: Running, name: string, command: readonly string[]): Promise<CommandResponse> {
    const service = this.#instances.get(pod)?.containerOf(name) ?? name
    return this.#runtime.call(operations.execute, { pod, service, command, timeoutMs: executeMs })
  }

  attach({ pod }: Running, command: Command, { input, signal, send }: Session): Promise<number> {
    const { hasTerminal, size } = command
    const service = this.#instances.get(pod)?.containerOf(command.service) ?? command.service
    return this.#runtime.call(
      operations.attach,
      { pod, service, command: command.command, hasTerminal, size },
      { input, signal, onOutput: (bytes, from) => send(from, chunksOf(bytes)) },
    )
  }

  async usage(): Promise<ServiceUsage[]> {
    await this.#shareMemory().catch(withoutFault)
    const all = await Promise.all([...this.#instances.values()].map(one => one.usage().catch(withoutFault)))
    return all.filter(one => one !== undefined)
  }

  prune(): Promise<void> {
    return this.#ask(operations.prune, {})
  }

  /** A runtime that is a child of the edge ends the containers. A separate one keeps them. */
  async close(): Promise<void> {
    this.#closed.abort()
    for (const instance of this.#instances.values()) instance.detach()
    try {
      await this.#volumes.closeAll()
    } finally {
      await this.#runtime[Symbol.asyncDispose]()
    }
  }

  readonly #ask: Ask = (...call) => this.#repeatedly(() => this.#runtime.call(...call))

  /** Retries while the runtime is down, because the containers keep running without it. */
  async #repeatedly<T>(call: () => Promise<T>): Promise<T> {
    for (const { signal } = this.#closed; !signal.aborted; await delay(retryMs, signal))
      try {
        return await call()
      } catch (error) {
        if (!isFault(error, 'net/unreachable')) throw error
      }
    throw new Fault('app/failed', 'the edge is shutting down')
  }

  #instanceOf(pod: string, version: PodVersion, { onLine, onBug, onStopping }: Reports): PodInstance {
    const { settings, clock } = this.#host
    const options = {
      ...this.#outside,
      onLine,
      onStopping,
      onBug,
      ask: this.#ask,
      pod,
      stateFolder: join(this.#folder, 'sockets'),
      bytesPerSMax: settings['hosting.bytesPerSMax'],
      volumeBytesMax: settings['hosting.volumeBytesMax'],
      barrierOf: (tenure: string) => this.#volumes.of(tenure).replica.barrier(),
      onContainers: () => this.#shareMemory(),
      onEnd: () => void this.#instances.delete(pod),
      now: clock.now,
    }
    const instance = new PodInstance(options, version)
    this.#instances.set(pod, instance)
    return instance
  }

  async #shareMemory(): Promise<void> {
    const services = [...this.#instances.values()].flatMap(({ version }) => version.services)
    if (services.some(service => limitsOf(service).memoryBytes === undefined))
      await this.#ask(operations.shareMemory, { bytesMax: this.#host.settings['hosting.memoryBytesMax'] })
  }

  /** `reference` is within `folder`, such as `oci:images/web`. Returns the ID of the image. */
  #importImage(folder: string, reference: string): Promise<string> {
    const [format, path] = reference.split(':')
    const request = {
      format: format === 'docker-archive' ? format : 'oci-archive',
      bytesMax: this.#host.settings['hosting.imageBytesMax'],
    } as const
    const read = format === 'oci' ? archiveOf : createReadStream
    return this.#repeatedly(() =>
      this.#runtime.call(operations.importImage, request, { input: read(join(folder, path!)) }),
    )
  }
}

/** If no service is kept, a second pod replaces the first without an interruption. */
async function updatesInPlace(
  present: PodInstance,
  next: PodVersion,
  mustReplace: boolean,
): Promise<boolean> {
  const [before, after] = [present.version.deployment, next.deployment]
  const isSamePod = before.tenure === after.tenure && sharesLoopback(before) === sharesLoopback(after)
  if (!isSamePod || present.failure() !== '') return false
  return mustReplace || (await present.changedBy(next)).length < next.services.length
}

async function* archiveOf(folder: string): AsyncIterable<Uint8Array> {
  const tar = spawn('tar', ['--create', '--file', '-', '--directory', folder, '.'])
  const ended = endOf(tar, text => `an image of the application cannot be read: ${lastWords(text)}`)
  ended.catch(() => {})
  try {
    yield* tar.stdout
    await ended
  } finally {
    tar.kill()
  }
}
