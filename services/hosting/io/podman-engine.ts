// The engine that runs applications on this machine, with Podman.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, chown, mkdir, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { CommandResponse } from '../../../base/api/hosting.ts'
import { Fault } from '../../../base/fault.ts'
import type { Host } from '../../host.ts'
import { volumesOf } from '../application.ts'
import type { Instance, Running } from '../deployment.ts'
import type { Command, Engine, Launch, ServiceUsage } from '../engine.ts'
import { type OpenRuntime, openRuntime } from '../privileged/open-runtime.ts'
import { VolumeDisk } from '../privileged/volume-disk.ts'
import type { Outside } from './links.ts'
import { diskProblem } from './loop-disk.ts'
import { firstUser, Podman } from './podman.ts'
import { Volumes } from './replicate-volumes.ts'
import { type InstanceOptions, startInstance } from './run-application.ts'
import type { Session } from './sessions.ts'
import { extractVolume, openUserNamespace } from './volume-archive.ts'
import { removeWritableLayers } from './writable-layers.ts'

export class PodmanEngine implements Engine {
  readonly name = 'podman'
  readonly volumes: Volumes | undefined
  readonly copies: Volumes | undefined
  readonly #host: Host
  readonly #podman: Podman
  readonly #runtime: OpenRuntime
  readonly #folder: string
  readonly #outside: Outside
  /** Holds the CPU time of each container at the last measurement. Podman counts from the start of a container. */
  #cpuMs: ReadonlyMap<string, number> = new Map()

  /** Faults: tool/missing, app/failed. */
  static async open(host: Host, folder: string, outside: Outside): Promise<PodmanEngine> {
    const podman = await Podman.open(folder)
    await removeWritableLayers(join(folder, 'layers'))
    // The volumes are opened in any case, so that those of an earlier version stay with their owner.
    const runtime = await openRuntime(folder)
    const volumes = await Volumes.open(host, runtime, join(folder, 'volumes'))
    const { problem } = volumes
    if (problem !== '') host.log.warn({ what: problem }, 'this machine runs no applications with volumes')
    return new PodmanEngine(host, podman, runtime, problem === '' ? volumes : undefined, folder, outside)
  }

  private constructor(
    host: Host,
    podman: Podman,
    runtime: OpenRuntime,
    volumes: Volumes | undefined,
    folder: string,
    outside: Outside,
  ) {
    this.#host = host
    this.#podman = podman
    this.#runtime = runtime
    this.volumes = this.copies = volumes
    this.#folder = folder
    this.#outside = outside
  }

  async start(launch: Launch): Promise<Instance> {
    const { deployment, services, folder } = launch
    const { settings, clock } = this.#host
    const bytesMax = settings['hosting.imageBytesMax']
    const { tenure, application } = deployment
    const hasVolumes = volumesOf(application).length > 0
    if (hasVolumes && this.volumes === undefined)
      throw new Fault('app/failed', `the machine keeps no volumes: ${await diskProblem('btrfs')}`)
    const { waitForCopy: when = 'always' } = application
    const imported = []
    for (const service of services)
      imported.push({ ...service, imageId: await this.#podman.importImage(folder, service.image, bytesMax) })
    await launch.makeRoom()
    return startInstance({
      ...launch,
      podman: this.#podman,
      services: imported,
      writtenBytesMax: settings['hosting.volumeBytesMax'],
      now: clock.now,
      layersFolder: join(this.#folder, 'layers'),
      volumeFolders: await this.#volumeFolders(tenure, imported),
      holding:
        hasVolumes && when !== 'never'
          ? { when, barrier: this.volumes!.of(tenure).replica.barrier() }
          : undefined,
      ...this.#outside,
      bytesPerSMax: settings['hosting.bytesPerSMax'],
    })
  }

  execute({ pod }: Running, service: string, command: readonly string[]): Promise<CommandResponse> {
    return this.#podman.execute(pod, service, command)
  }

  async attach({ pod }: Running, command: Command, { input, signal, send }: Session): Promise<number> {
    const child = this.#podman.attach(pod, command)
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
    await this.#podman.close()
    await removeWritableLayers(join(this.#folder, 'layers'))
    await this.volumes?.closeAll()
    await this.#runtime[Symbol.asyncDispose]()
  }

  /** A new volume begins with what the first image that mounts it has at that path, as in Docker. */
  async #volumeFolders(tenure: string, services: InstanceOptions['services']): Promise<Map<string, string>> {
    const folders = new Map<string, string>()
    for (const { imageId, volumes = [] } of services)
      for (const { name, path } of volumes) {
        const fill = (folder: string) =>
          this.#podman.withImage(imageId, root => copyFromImage(root, path, folder))
        folders.set(name, await new VolumeDisk(join(this.#folder, 'volumes', tenure)).volume(name, fill))
      }
    return folders
  }
}

/** Fault app/failed. */
async function copyFromImage(root: string, path: string, to: string): Promise<void> {
  await mkdir(to)
  await chown(to, firstUser, firstUser)
  const from = await realpath(join(root, path)).catch(() => '')
  // A link in the image may lead to the files of this machine. Without a folder, any user may be the one that writes.
  if (!from.startsWith(`${await realpath(root)}/`) || !(await stat(from)).isDirectory())
    return chmod(to, 0o777)
  using users = await openUserNamespace()
  const tar = spawn('tar', ['--create', '--numeric-owner', '--file', '-', '.'], {
    cwd: from,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  await extractVolume(users.pid, tar.stdout, to).finally(() => tar.kill())
}
