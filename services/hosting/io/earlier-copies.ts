// Volumes as release 42b76520 has them: a volume of Podman, and an encrypted archive that other machines fetch by HTTP.
//
// This machine takes over what it stored in that form, follows an earlier edge that runs the application, and makes
// archives for earlier edges that stand by.

import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { chown, mkdir, readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { hostingApi, type VolumeSnapshot } from '../../../base/api/hosting.ts'
import { targetOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { http } from '../../../base/io/node-http.ts'
import type { Host } from '../../host.ts'
import { volumePattern, volumePurpose, volumesOf } from '../application.ts'
import type { Deployment } from '../deployment.ts'
import type { EarlierHolder } from '../engine.ts'
import { limitBytes } from './limit-bytes.ts'
import { firstUser, type Podman } from './podman.ts'
import { runTool } from './run-tool.ts'
import {
  archiveVolume,
  decryptArchive,
  encryptArchive,
  extractVolume,
  openUserNamespace,
} from './volume-archive.ts'
import { checked, type VolumeDisk } from './volume-disk.ts'

export type PodmanVolumes = Pick<Podman, 'volumesFolder' | 'removeVolumes'>

export const earlierStateFile = 'state.json'
const intervalMs = 10_000
/** Making archives takes at most a fifth of the time. */
const pausePerWork = 5
const fetchMs = 60_000
/** A machine that vanishes while it sends a copy does not end the connection. */
const silentMs = 5000
const hashPattern = /^[0-9a-f]{64}$/

/** The methods fail with Fault app/failed, bytes/malformed or bytes/too-large. */
export class EarlierCopies {
  /** Earlier edges can fetch these archives. */
  offered: VolumeSnapshot | undefined
  readonly #host: Host
  readonly #disk: VolumeDisk
  readonly #folder: string
  #offerAt = 0

  constructor(host: Host, disk: VolumeDisk, folder: string) {
    this.#host = host
    this.#disk = disk
    this.#folder = folder
  }

  /** Moves what the release stored to the disk, and deletes it afterwards. */
  async migrate(deployment: Deployment, podman: PodmanVolumes): Promise<void> {
    const file = join(this.#folder, earlierStateFile)
    const { snapshot, isOwn } = ((await readJson(file)) ?? {}) as { snapshot?: unknown; isOwn?: boolean }
    if (!isSnapshot(snapshot)) return
    const names = [...new Set([...Object.keys(snapshot.hashes), ...volumesOf(deployment.application)])]
    const own = names
      .map(name => [name, join(podman.volumesFolder, `${deployment.tenure}.${name}`, '_data')] as const)
      .filter(([, folder]) => isOwn === true && existsSync(folder))
    // The volumes have more than their last archive.
    const at = snapshot.at + Number(own.length > 0)
    if (at > this.#index) await this.#adopt(deployment, { ...snapshot, at }, new Map(own))
    await rm(file)
    await removeEarlierVolumes(podman, deployment.tenure)
    await this.#removeArchives()
  }

  /** Returns the machine with the newest archive, if that is newer than the copy here. */
  newest(holders: readonly EarlierHolder[]): EarlierHolder | undefined {
    return holders
      .filter(({ snapshot }) => isSnapshot(snapshot) && snapshot.at > this.#index)
      .sort((a, b) => b.snapshot.at - a.snapshot.at)[0]
  }

  /** No program may run. Fault net/unreachable. */
  async fetch(deployment: Deployment, from: EarlierHolder): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    try {
      for (const hash of Object.values(from.snapshot.hashes)) {
        const path = targetOf(hostingApi.volume, { params: { name: deployment.name, hash } })
        await download(from, path, join(this.#folder, hash), this.#bytesMax)
      }
      await this.#adopt(deployment, from.snapshot, new Map())
    } finally {
      await this.#removeArchives()
    }
  }

  /** Makes archives of the volumes, if they have changed and the last ones are old enough. */
  async offer(deployment: Deployment): Promise<void> {
    const { clock } = this.#host
    const [at, startedAt] = [this.#index, clock.now()]
    if (startedAt < this.#offerAt || this.offered?.at === at) return
    this.#offerAt = Number.POSITIVE_INFINITY
    const archive = join(this.#folder, 'offered.tar')
    try {
      await using snapshot = await this.#disk.snapshot()
      using users = await openUserNamespace()
      const hashes: Record<string, string> = {}
      for (const name of volumesOf(deployment.application)) {
        await archiveVolume(users.pid, await checked(join(snapshot.folder, name)), parts =>
          pipeline(parts, createWriteStream(archive, { mode: 0o600 })),
        )
        hashes[name] = await encryptArchive(archive, this.#keyOf(deployment), this.#folder)
      }
      this.offered = { at, hashes }
    } finally {
      this.#offerAt = startedAt + Math.max(intervalMs, pausePerWork * (clock.now() - startedAt))
      await rm(archive, { force: true })
      await this.#removeArchives()
    }
  }

  /** Returns undefined unless the archive is offered. */
  read(hash: string): AsyncIterable<Uint8Array> | undefined {
    const isOffered = Object.values(this.offered?.hashes ?? {}).includes(hash)
    return isOffered ? createReadStream(join(this.#folder, hash)) : undefined
  }

  get #index(): number {
    return this.#disk.copies.at(-1)?.index ?? 0
  }

  get #bytesMax(): number {
    return this.#host.settings['hosting.volumeBytesMax']
  }

  /** `folders` has the volumes that need no archive. */
  async #adopt(
    deployment: Deployment,
    { at, hashes }: VolumeSnapshot,
    folders: ReadonlyMap<string, string>,
  ): Promise<void> {
    await using draft = await this.#disk.draft({ isLimited: false })
    using users = await openUserNamespace()
    for (const [name, folder] of folders) await runTool('cp', '--archive', folder, join(draft.folder, name))
    for (const [name, hash] of Object.entries(hashes).filter(([name]) => !folders.has(name))) {
      const [archive, folder] = [join(this.#folder, `${name}.tar`), join(draft.folder, name)]
      await decryptArchive(join(this.#folder, hash), this.#keyOf(deployment), archive, 2 * this.#bytesMax)
      await mkdir(folder)
      await chown(folder, firstUser, firstUser)
      await extractVolume(users.pid, createReadStream(archive), folder).finally(() => rm(archive))
    }
    const { epoch = 0, members = [] } = this.#disk.copies.at(-1) ?? {}
    await this.#disk.replace(draft, { epoch, index: at, members })
  }

  async #removeArchives(): Promise<void> {
    const offered = Object.values(this.offered?.hashes ?? {})
    for (const name of await readdir(this.#folder))
      if (hashPattern.test(name) && !offered.includes(name))
        await rm(join(this.#folder, name), { force: true })
  }

  /** Opens the key that the owner encrypted for this machine. Fault bytes/malformed. */
  #keyOf({ name, application }: Deployment): Uint8Array {
    const { peers } = this.#host
    const box = Buffer.from(application.volumeKeys?.[peers.self] ?? '', 'base64url')
    return peers.open(box, volumePurpose(name))
  }
}

export async function removeEarlierVolumes(podman: PodmanVolumes, tenure: string): Promise<void> {
  const names = existsSync(podman.volumesFolder) ? await readdir(podman.volumesFolder) : []
  await podman.removeVolumes(names.filter(name => name.startsWith(`${tenure}.`)))
}

/** The names become paths, and other machines choose them. */
function isSnapshot(value: unknown): value is VolumeSnapshot {
  const { at, hashes } = (value ?? {}) as Partial<VolumeSnapshot>
  const all = Object.entries(hashes ?? {})
  const isValid = ([volume, hash]: readonly [string, unknown]): boolean =>
    volumePattern.test(volume) && hashPattern.test(`${hash}`)
  return Number.isSafeInteger(at) && all.length > 0 && all.every(isValid)
}

/** The name of `file` is the hash of its content. Rejects with Fault net/unreachable. */
async function download(from: EarlierHolder, path: string, file: string, bytesMax: number): Promise<void> {
  const signal = AbortSignal.timeout(fetchMs)
  try {
    await new Promise<void>((resolve, reject) => {
      const at = { host: from.address, port: from.httpPort, path, signal, timeout: silentMs }
      const request = http.get(at, response => {
        const hash = createHash('sha256')
        const verified = async function* (parts: AsyncIterable<Uint8Array>) {
          if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`)
          for await (const part of parts) {
            hash.update(part)
            yield part
          }
          if (hash.digest('hex') !== basename(file)) throw new Error('it has another hash')
        }
        pipeline(response, limitBytes(bytesMax), verified, createWriteStream(file, { mode: 0o600 })).then(
          resolve,
          reject,
        )
      })
      request.once('timeout', () => request.destroy(new Error('the machine is silent')))
      request.once('error', reject)
    })
  } catch (cause) {
    throw new Fault('net/unreachable', `a copy of a volume cannot be fetched: ${(cause as Error).message}`, {
      cause,
    })
  }
}
