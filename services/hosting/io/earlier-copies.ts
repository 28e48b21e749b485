// Volumes as release 0.2.0 has them: a volume of Podman, and an encrypted archive that other machines fetch by HTTP.
//
// This machine takes over what it stored in that form, and makes the archives that the route for volumes returns.

import { createReadStream, createWriteStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { VolumeSnapshot } from '../../../base/api/hosting.ts'
import { readJson } from '../../../base/io/file.ts'
import type { Host } from '../../host.ts'
import { volumePattern, volumePurpose, volumesOf } from '../application.ts'
import type { Deployment } from '../deployment.ts'
import type { Runtime } from '../privileged/client.ts'
import { volumeOperations } from '../privileged/volume-operations.ts'
import { decryptArchive, encryptArchive } from './volume-archive.ts'
import type { VolumeStore } from './volume-store.ts'

export const earlierStateFile = 'state.json'
const intervalMs = 10_000
/** Making archives takes at most a fifth of the time. */
const pausePerWork = 5
const hashPattern = /^[0-9a-f]{64}$/

/** The methods fail with Fault app/failed, bytes/malformed or bytes/too-large. */
export class EarlierCopies {
  /** Archives offered to edges of the earlier release. */
  offered: VolumeSnapshot | undefined
  readonly #host: Host
  readonly #store: VolumeStore
  readonly #folder: string
  #offerAt = 0

  constructor(host: Host, store: VolumeStore, folder: string) {
    this.#host = host
    this.#store = store
    this.#folder = folder
  }

  /** Moves what the release stored to the disk, and deletes it afterwards. */
  async migrate(deployment: Deployment, runtime: Runtime): Promise<void> {
    const file = join(this.#folder, earlierStateFile)
    const { snapshot, isOwn } = ((await readJson(file)) ?? {}) as { snapshot?: unknown; isOwn?: boolean }
    if (!isSnapshot(snapshot)) return
    const { tenure, application } = deployment
    const names = [...Object.keys(snapshot.hashes), ...volumesOf(application)]
    const stored = isOwn === true ? await runtime.call(volumeOperations.listEarlier, { tenure }) : []
    const own = stored.filter(name => names.includes(name))
    // The volumes have more than their last archive.
    const at = snapshot.at + Number(own.length > 0)
    if (at > this.#index) await this.#adopt(deployment, { ...snapshot, at }, own)
    await rm(file)
    await runtime.call(volumeOperations.deleteEarlier, { tenure })
    await this.#removeArchives()
  }

  /** Makes archives of the volumes, if they have changed and the last ones are old enough. */
  async offer(deployment: Deployment): Promise<void> {
    const { clock } = this.#host
    const [at, startedAt] = [this.#index, clock.now()]
    if (startedAt < this.#offerAt || this.offered?.at === at) return
    this.#offerAt = Number.POSITIVE_INFINITY
    const archive = join(this.#folder, 'offered.tar')
    try {
      await using snapshot = await this.#store.snapshot()
      const hashes: Record<string, string> = {}
      for (const name of volumesOf(deployment.application)) {
        await pipeline(snapshot.export(name), createWriteStream(archive, { mode: 0o600 }))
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
    return this.#store.copies.at(-1)?.index ?? 0
  }

  get #bytesMax(): number {
    return this.#host.settings['hosting.volumeBytesMax']
  }

  /** Podman has the volumes in `own`, which need no archive. */
  async #adopt(
    deployment: Deployment,
    { at, hashes }: VolumeSnapshot,
    own: readonly string[],
  ): Promise<void> {
    await using draft = await this.#store.draft({ isLimited: false })
    for (const name of own) await draft.importEarlier(name)
    for (const [name, hash] of Object.entries(hashes).filter(([name]) => !own.includes(name))) {
      const archive = join(this.#folder, `${name}.tar`)
      await decryptArchive(join(this.#folder, hash), this.#keyOf(deployment), archive, 2 * this.#bytesMax)
      await draft.import(name, createReadStream(archive)).finally(() => rm(archive))
    }
    const { epoch = 0, members = [] } = this.#store.copies.at(-1) ?? {}
    await draft.apply({ epoch, index: at, members })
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

/** The names become paths, and another machine may have chosen them. */
function isSnapshot(value: unknown): value is VolumeSnapshot {
  const { at, hashes } = (value ?? {}) as Partial<VolumeSnapshot>
  const all = Object.entries(hashes ?? {})
  const isValid = ([volume, hash]: readonly [string, unknown]): boolean =>
    volumePattern.test(volume) && hashPattern.test(`${hash}`)
  return Number.isSafeInteger(at) && all.length > 0 && all.every(isValid)
}
