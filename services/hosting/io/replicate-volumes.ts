// The volumes of all applications on this machine: opens the disk and the replica of each, exports and imports volumes,
// and deletes those that are no longer used.

import { randomUUID } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { chown, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { VolumeSnapshot } from '../../../base/api/hosting.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { makeFolder, readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import type { Host } from '../../host.ts'
import { labelOfTenure } from '../../tenures.ts'
import type { Deployment } from '../deployment.ts'
import type { Copies, EarlierHolder, EngineVolumes } from '../engine.ts'
import { VolumeReplica } from '../volume-replica.ts'
import { CopyExchange } from './copy-exchange.ts'
import {
  EarlierCopies,
  earlierStateFile,
  type PodmanVolumes,
  removeEarlierVolumes,
} from './earlier-copies.ts'
import { limitBytes } from './limit-bytes.ts'
import { unmount } from './loop-disk.ts'
import { firstUser } from './podman.ts'
import { archiveVolume, extractVolume, openUserNamespace } from './volume-archive.ts'
import { checked, copiesFile, VolumeDisk } from './volume-disk.ts'

interface Opened {
  readonly replica: VolumeReplica
  readonly disk: VolumeDisk
  readonly earlier: EarlierCopies
}

const unusedMs = 7 * 86_400_000
/** This file has the date since which no application has used the volumes. */
const unusedFile = 'unused'
/** No tenure has this key. */
const draftsFolder = '.drafts'
/** A failure that repeats is logged this often. */
const warningMs = 30_000

/** Volumes and their copies are stored under the key of a tenure (services/tenures.ts). */
export class Volumes implements Copies, EngineVolumes {
  readonly #host: Host
  readonly #podman: PodmanVolumes
  readonly #folder: string
  readonly #exchange: CopyExchange
  readonly #opened = new Map<string, Opened>()
  #warnAt = 0

  static async open(host: Host, podman: PodmanVolumes, folder: string): Promise<Volumes> {
    await rm(join(folder, draftsFolder), { recursive: true, force: true })
    await makeFolder(folder, 0o700)
    const tenures = await readdir(folder)
    host.tenures.adopt(() => tenures)
    return new Volumes(host, podman, folder)
  }

  private constructor(host: Host, podman: PodmanVolumes, folder: string) {
    this.#host = host
    this.#podman = podman
    this.#folder = folder
    this.#exchange = new CopyExchange(host, tenure => this.#opened.get(tenure))
  }

  async open(deployment: Deployment): Promise<VolumeReplica> {
    const { peers, clock, date, settings } = this.#host
    const { tenure } = deployment
    const folder = join(this.#folder, tenure)
    const disk = await VolumeDisk.open({
      folder,
      bytesMax: settings['hosting.volumeBytesMax'],
      request: (peer, ids) => this.#exchange.request(tenure, peer, ids),
    })
    const earlier = new EarlierCopies(this.#host, disk, folder)
    await earlier.migrate(deployment, this.#podman).catch(async error => {
      await disk.close()
      throw error
    })
    const replica = new VolumeReplica({
      self: peers.self,
      clock,
      date,
      random: realRandom,
      store: disk,
      send: (peer, message) => this.#exchange.send(tenure, peer, message),
      onError: (error, what) => this.#report(tenure, error, what),
    })
    this.#opened.set(tenure, { replica, disk, earlier })
    return replica
  }

  async close(tenure: string): Promise<void> {
    const { replica, disk } = this.#opened.get(tenure) ?? {}
    this.#opened.delete(tenure)
    disk?.interrupt()
    await replica?.close()
    await disk?.close()
  }

  async closeAll(): Promise<void> {
    await Promise.all([...this.#opened.keys()].map(tenure => this.close(tenure)))
  }

  /** Fault app/failed unless the volumes are open. */
  of(tenure: string): Opened {
    const opened = this.#opened.get(tenure)
    if (opened === undefined) throw new Fault('app/failed', 'the volumes are not on this machine')
    return opened
  }

  snapshotOf(tenure: string): VolumeSnapshot | undefined {
    const { replica, earlier } = this.#opened.get(tenure) ?? {}
    if (replica !== undefined)
      return earlier?.offered ?? (replica.head && { at: replica.head.index, hashes: {} })
    const isStored = [copiesFile, earlierStateFile].some(name => existsSync(join(this.#folder, tenure, name)))
    return isStored ? { at: 0, hashes: {} } : undefined
  }

  async followEarlier(deployment: Deployment, holders: readonly EarlierHolder[]): Promise<boolean> {
    const { replica, earlier } = this.of(deployment.tenure)
    const holder = earlier.newest(holders)
    if (holder !== undefined)
      await replica
        .change(() => earlier.fetch(deployment, holder))
        .catch(error => this.#report(deployment.tenure, error, 'fetching a copy of volumes'))
    return earlier.newest(holders) === undefined
  }

  offerEarlier(deployment: Deployment): void {
    this.of(deployment.tenure)
      .earlier.offer(deployment)
      .catch(error => this.#report(deployment.tenure, error, 'archiving volumes for an earlier edge'))
  }

  readEarlier(tenure: string, hash: string): AsyncIterable<Uint8Array> | undefined {
    return this.#opened.get(tenure)?.earlier.read(hash)
  }

  async export(
    { tenure }: Deployment,
    volume: string,
    send: (archive: Readable) => Promise<void>,
  ): Promise<void> {
    await using snapshot = await this.of(tenure).disk.snapshot()
    using users = await openUserNamespace()
    await archiveVolume(users.pid, await checked(join(snapshot.folder, volume)), send)
  }

  async import(
    { tenure }: Deployment,
    volume: string,
    archive: Readable,
    restart: (whileStopped: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const { replica, disk } = this.of(tenure)
    await using draft = await disk.draft({ isLimited: true })
    await this.#unpack(archive, join(draft.folder, volume)).catch(error => {
      throw isFault(error) ? new Fault(error.code, `${volume} is unchanged: ${error.message}`) : error
    })
    await restart(() =>
      replica.change(async () => {
        if (!replica.holds) throw new Fault('app/failed', `${volume} is unchanged: the application has moved`)
        const { epoch, index, members } = replica.head!
        await disk.replace(draft, { epoch, index: index + 1, members })
      }),
    )
    await replica.barrier()()
  }

  async clean(used: ReadonlySet<string>): Promise<void> {
    const date = this.#host.date()
    for (const tenure of await readdir(this.#folder)) {
      if (tenure === draftsFolder) continue
      const [folder, file] = [join(this.#folder, tenure), join(this.#folder, tenure, unusedFile)]
      const since = await readOptionalText(file)
      if (used.has(tenure) || this.#opened.has(tenure)) await rm(file, { force: true })
      else if (since === undefined) await writeWhole(file, `${date}`)
      else if (date >= Number(since) + unusedMs) {
        await removeEarlierVolumes(this.#podman, tenure)
        await unmount(join(folder, 'disk'))
        await rm(folder, { recursive: true, force: true })
      }
    }
  }

  /** The archive is stored first, because tar takes one that breaks off between two files for complete. */
  async #unpack(archive: Readable, folder: string): Promise<void> {
    const bytesMax = this.#host.settings['hosting.volumeBytesMax']
    const file = join(this.#folder, draftsFolder, randomUUID())
    await mkdir(join(this.#folder, draftsFolder), { recursive: true })
    try {
      await pipeline(archive, limitBytes(bytesMax), createWriteStream(file, { mode: 0o600 }))
      if ((await stat(file)).size === 0) throw new Fault('bytes/malformed', 'the archive is empty')
      await mkdir(folder)
      await chown(folder, firstUser, firstUser)
      using users = await openUserNamespace()
      await extractVolume(users.pid, createReadStream(file), folder)
    } finally {
      await rm(file, { force: true })
    }
  }

  #report(tenure: string, err: unknown, what: string): void {
    const { log, clock } = this.#host
    const application = labelOfTenure(tenure)
    if (!this.#opened.has(tenure) || clock.now() < this.#warnAt) return
    this.#warnAt = clock.now() + warningMs
    if (isFault(err)) log.warn({ application, what: err.message }, `${what} failed`)
    else log.error({ application, err }, `${what} failed because of a bug`)
  }
}
