// Packs the services of a Compose file into the folder that is published: their images, the files that they mount, and
// their description.

import { cp, mkdir, mkdtempDisposable, realpath, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import type { Steps } from '../../../client/operations/progress.ts'
import type { Volume } from '../service/application.ts'
import { type ComposeCopy, volumeNameFor, withoutLastSlash } from '../service/compose/compose-mounts.ts'
import { type ComposeService, healthCommand } from '../service/compose/compose-service.ts'
import { copiesFile, type FullService, type HealthCheck } from '../service/sealed-services.ts'
import { type ImageSettings, runTool, writeImage } from './images.ts'
import type { FolderVolume } from './mounted-folders.ts'
import { type Project, pathBeside } from './project.ts'

export interface PackOptions extends Pick<Project, 'file' | 'compose'> {
  readonly architecture: string
  readonly folderVolumes: ReadonlyMap<string, FolderVolume>
  readonly folder: string
  readonly steps: Steps
  readonly warn: (text: string) => void
  /** If set, images are only referenced by name, so their volumes and health checks are unknown. */
  readonly nameImage?: (service: ComposeService) => string
}

/** Faults: input/invalid, build/failed, tool/missing. */
export async function packServices(options: PackOptions): Promise<FullService[]> {
  const { compose, folder } = options
  await using copiesFolder = await mkdtempDisposable(join(tmpdir(), 'inxt-copies-'))
  const packer = new Packer(options, copiesFolder.path)
  const services: FullService[] = []
  for (const service of compose.services) services.push(await packer.pack(service))
  for (const { name, waitsFor } of options.nameImage ? [] : services)
    for (const { service, until } of waitsFor)
      if (until === 'service_healthy' && services.find(one => one.name === service)?.health === undefined)
        throw new Fault('input/invalid', `services.${name}.depends_on: ${service} has no healthcheck`)
  if (services.some(({ copies, seeds = [] }) => copies.length + seeds.length > 0))
    await runTool('tar', ['-C', copiesFolder.path, '-cf', join(folder, copiesFile), '.'])
  return services
}

/** Returns a service before its image and files are known, so that its other fields can be checked early. */
export function unpackedService(service: ComposeService): FullService {
  return { ...service, image: 'oci:images/x', health: undefined, copies: [] }
}

class Packer {
  readonly #options: PackOptions
  readonly #copiesFolder: string
  /** Holds the entry of each volume that begins with a folder. */
  readonly #seeds = new Map<string, number>()
  #entries = 0

  constructor(options: PackOptions, copiesFolder: string) {
    this.#options = options
    this.#copiesFolder = copiesFolder
  }

  async pack(service: ComposeService): Promise<FullService> {
    const { file, folder, architecture, steps, warn, compose, folderVolumes, nameImage } = this.#options
    const { name } = service
    const { image, settings } = nameImage
      ? { image: nameImage(service), settings: {} as ImageSettings }
      : await steps.step(`image of ${name} is packed`, () =>
          writeImage(name, service.source, {
            file,
            folder,
            architecture,
            isPrivate: compose.hasPrivateImages === true,
            warn,
          }),
        )
    const mounted = [...service.temporary, ...[...service.volumes, ...service.copies].map(({ path }) => path)]
    const declared = Object.keys(settings.Volumes ?? {}).map(withoutLastSlash)
    const unnamed = [...new Set([...service.unnamed, ...declared])].filter(path => !mounted.includes(path))
    const isReplicated = Math.max(compose.count, compose.countMax ?? 1) > 1
    const lost = isReplicated ? unnamed.find(path => compose.folders.get(path) !== 'copy') : undefined
    if (lost !== undefined)
      throw new Fault('config/invalid', `services.${name}: ${lost} is a volume, which needs x-inxt.count 1`, {
        meaning: 'Each machine would have its own, and lose it with each new version.',
        hint: `If what the service writes there may be thrown away, set x-inxt: { folders: { ${lost}: copy } }.`,
      })
    const volumes: Volume[] = [...service.volumes]
    for (const path of isReplicated ? [] : unnamed)
      volumes.push({ name: volumeNameFor(`${name} ${path}`), path })
    const copies: FullService['copies'][number][] = []
    const seeds: { entry: number; volume: string }[] = []
    for (const copy of service.copies) {
      const { from, path, isReadOnly } = copy
      const volume = 'path' in from ? folderVolumes.get(pathBeside(file, from.path)) : undefined
      if (volume === undefined) {
        copies.push({ entry: await this.#copy(name, copy, [...mounted, ...unnamed]), path, isReadOnly })
        continue
      }
      volumes.push({ name: volume.name, path, ...(isReadOnly && { isReadOnly }) })
      if (!volume.isSeeded) continue
      const entry = this.#seeds.get(volume.name) ?? (await this.#copy(name, copy, []))
      this.#seeds.set(volume.name, entry)
      seeds.push({ entry, volume: volume.name })
    }
    const health = healthOf(service.health, settings)
    return { ...unpackedService(service), image, volumes, copies, health, ...(seeds.length > 0 && { seeds }) }
  }

  /** Returns the entry. What other mounts of the service cover is left out. */
  async #copy(service: string, { from, path }: ComposeCopy, mounted: readonly string[]): Promise<number> {
    const entry = this.#entries++
    const to = join(this.#copiesFolder, `${entry}`)
    if ('text' in from) return writeFile(to, from.text).then(() => entry)
    try {
      const source = await realpath(pathBeside(this.#options.file, from.path))
      const covered = mounted
        .map(other => posix.relative(path, other))
        .filter(rest => /^(?!\.\.(\/|$))./.test(rest))
      const skipped = new Set(['.git', ...covered].map(rest => join(source, rest)))
      const isSkipped = async (file: string) => skipped.has(file) && (await stat(file)).isDirectory()
      await cp(source, to, {
        recursive: true,
        verbatimSymlinks: true,
        filter: async file => !(await isSkipped(file)),
      })
      // A mount needs its folder, which cannot be made later in a read-only copy.
      for (const rest of covered) await mkdir(join(to, rest), { recursive: true }).catch(() => {})
    } catch (cause) {
      const { code, syscall, message } = cause as NodeJS.ErrnoException
      const reason = code === 'ENOENT' && syscall === 'realpath' ? 'it does not exist' : message
      throw new Fault('input/invalid', `services.${service}: ${from.path} cannot be packed: ${reason}`, {
        meaning: 'The machine gets a copy of each file or folder that a service mounts.',
        hint: 'Provide it, or remove the mount. A relative path begins at the folder of the Compose file.',
        cause,
      })
    }
    return entry
  }
}

/** The defaults are Docker's. Images count in nanoseconds. */
export function healthOf(
  own: Partial<HealthCheck>,
  { Healthcheck: image = {} }: ImageSettings,
): HealthCheck | undefined {
  const msOf = (ns = 0): number => Math.round(ns / 1e6)
  const check = {
    command: healthCommand(image.Test ?? []) ?? [],
    intervalMs: msOf(image.Interval) || 30_000,
    timeoutMs: msOf(image.Timeout) || 30_000,
    startMs: msOf(image.StartPeriod),
    ...(image.StartInterval && { startIntervalMs: msOf(image.StartInterval) }),
    retries: image.Retries || 3,
    ...own,
  }
  return check.command.length > 0 ? check : undefined
}
