// The engine that runs applications on this machine, with Podman.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { CommandResponse } from '../../../base/api/hosting.ts'
import type { Host } from '../../host.ts'
import type { Instance, Running } from '../deployment.ts'
import type { Command, Engine, Launch, ServiceUsage } from '../engine.ts'
import type { Internet } from './internet-proxy.ts'
import { openPodman, type Podman } from './podman.ts'
import { Volumes } from './replicate-volumes.ts'
import { startInstance } from './run-application.ts'
import type { Session } from './sessions.ts'

export class PodmanEngine implements Engine {
  readonly name = 'podman'
  readonly volumes: Volumes
  readonly #host: Host
  readonly #podman: Podman
  readonly #folder: string
  readonly #internet: Internet | undefined
  /** Holds the CPU time of each container at the last measurement. Podman counts from the start of a container. */
  #cpuMs: ReadonlyMap<string, number> = new Map()

  /** `internet` is undefined if applications may not reach the Internet. Faults: tool/missing, app/failed. */
  static async open(host: Host, folder: string, internet: Internet | undefined): Promise<PodmanEngine> {
    const podman = await openPodman(folder)
    if (existsSync(join(folder, 'store'))) await podman.removeAll()
    const volumes = await Volumes.open(host, podman, join(folder, 'volumes'))
    return new PodmanEngine(host, podman, volumes, folder, internet)
  }

  private constructor(
    host: Host,
    podman: Podman,
    volumes: Volumes,
    folder: string,
    internet: Internet | undefined,
  ) {
    this.#host = host
    this.#podman = podman
    this.volumes = volumes
    this.#folder = folder
    this.#internet = internet
  }

  async start({
    deployment,
    pod,
    services,
    folder,
    stateFolder,
    makeRoom,
    onLine,
    onBug,
  }: Launch): Promise<Instance> {
    const { settings, clock } = this.#host
    const bytesMax = settings['hosting.imageBytesMax']
    const imported = []
    for (const service of services)
      imported.push({ ...service, imageId: await this.#podman.importImage(folder, service.image, bytesMax) })
    await makeRoom()
    return startInstance({
      podman: this.#podman,
      pod,
      application: deployment.application,
      services: imported,
      folder,
      writtenBytesMax: settings['hosting.volumeBytesMax'],
      stateFolder,
      now: clock.now,
      volumePrefix: `${deployment.tenure}.`,
      internet: this.#internet,
      bytesPerSMax: settings['hosting.bytesPerSMax'],
      prepare: pid => this.volumes.prepare(deployment, pid),
      onLine,
      onBug,
    })
  }

  async execute(
    { tenure, pod }: Running,
    service: string,
    command: readonly string[],
  ): Promise<CommandResponse> {
    await this.volumes.avoidPause(tenure)
    return this.#podman.execute(pod, service, command)
  }

  async attach(
    { tenure, pod }: Running,
    { service, command, hasTerminal }: Command,
    { input, signal, send }: Session,
  ): Promise<number> {
    await this.volumes.avoidPause(tenure)
    const child = this.#podman.attach(pod, service, command, hasTerminal)
    signal.addEventListener('abort', () => child.kill())
    input.pipe(child.stdin.on('error', () => {}))
    const [[code]] = await Promise.all([
      once(child, 'close'),
      send('output', child.stdout),
      send('errorOutput', child.stderr),
    ])
    return code ?? 1
  }

  async usage(): Promise<ServiceUsage[]> {
    const all = await this.#podman.usage()
    const before = this.#cpuMs
    this.#cpuMs = new Map(all.map(({ container, cpuMs }) => [container, cpuMs]))
    return all.map(({ container, cpuMs, memoryBytes }) => ({
      pod: container.split('.')[0]!,
      cpuMs: Math.max(0, cpuMs - (before.get(container) ?? 0)),
      memoryBytes,
    }))
  }

  prune(): Promise<void> {
    return this.#podman.prune()
  }

  async close(): Promise<void> {
    if (existsSync(join(this.#folder, 'store'))) await this.#podman.close()
  }
}
