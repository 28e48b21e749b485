// Keeps the volumes of applications: the machine that runs one copies what changed, and the next machines of its list
// fetch the copies. The one that takes over begins with the newest copy.
//
//   running machine: volume ─► encrypted copy ◄─ next machines, which start with it when the running one vanishes
//
// Copies are made at most every ten seconds, and take at most a fifth of the time.

import { createHash, randomUUID } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { hostingApi, type VolumeSnapshot } from '../../../base/api/hosting.ts'
import { targetOf } from '../../../base/api/route.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { http } from '../../../base/io/node-http.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { shuffle } from '../../../base/random.ts'
import type { Host } from '../../host.ts'
import { labelOfTenure } from '../../tenures.ts'
import { volumePattern, volumePurpose, volumesOf } from '../application.ts'
import type { Deployment, Running } from '../deployment.ts'
import type { Podman } from './podman.ts'
import {
  archiveVolume,
  decryptArchive,
  encryptArchive,
  extractVolume,
  readVolumeState,
} from './volume-archive.ts'

export interface Holder {
  readonly address: string
  readonly httpPort: number
  readonly snapshot: VolumeSnapshot
}

interface Kept {
  readonly snapshot: VolumeSnapshot
  /** Whether the volume on this machine is at least as new as the copy. */
  readonly isOwn: boolean
  /** The copy was made after the programs had ended, so the volume has nothing more. */
  readonly isLast?: boolean | undefined
  /** No application has used the volume since this time, in ms since the epoch. */
  readonly unusedSince?: number | undefined
}

interface Import {
  readonly archive: string
  outcome: 'waiting' | 'done' | Fault
}

const intervalMs = 10_000
const pausePerWork = 5
const fetchMs = 60_000
/** A machine that vanishes while it sends a copy does not end the connection. */
const silentMs = 5000
const unusedMs = 7 * 86_400_000
/** No tenure has this key. */
const draftsFolder = '.drafts'
const hashPattern = /^[0-9a-f]{64}$/

/** Volumes and their copies are stored under the key of a tenure (services/tenures.ts). */
export class Volumes {
  readonly #host: Host
  readonly #podman: Podman
  readonly #folder: string
  readonly #kept: Map<string, Kept>
  /** These record the state of the files at the last copy, and when the next copy is due. */
  readonly #signatures = new Map<string, string>()
  readonly #dueAt = new Map<string, number>()
  /** These record the copy that is under way, and the time until which none may begin. */
  readonly #copying = new Map<string, Promise<void>>()
  readonly #heldUntil = new Map<string, number>()
  /** The next start fills these volumes from an archive of the owner. */
  readonly #imports = new Map<string, Import>()
  /** A pod that is paused cannot be paused again. */
  #lastPause: Promise<unknown> = Promise.resolve()

  static async open(host: Host, podman: Podman, folder: string): Promise<Volumes> {
    await rm(join(folder, draftsFolder), { recursive: true, force: true })
    const kept = await readKept(folder)
    host.tenures.adopt(() => kept.keys())
    return new Volumes(host, podman, folder, kept)
  }

  private constructor(host: Host, podman: Podman, folder: string, kept: Map<string, Kept>) {
    this.#host = host
    this.#podman = podman
    this.#folder = folder
    this.#kept = kept
  }

  snapshotOf(tenure: string): VolumeSnapshot | undefined {
    return this.#kept.get(tenure)?.snapshot
  }

  /** Whether the volume on this machine may have data that no copy has. */
  isUnsaved(tenure: string): boolean {
    const kept = this.#kept.get(tenure)
    return kept?.isOwn === true && kept.isLast !== true
  }

  /** Returns a copy for another machine. Fault content/missing. */
  read(tenure: string, hash: string): AsyncIterable<Uint8Array> {
    if (Object.values(this.snapshotOf(tenure)?.hashes ?? {}).includes(hash))
      return createReadStream(join(this.#folder, tenure, hash))
    throw new Fault('content/missing', 'this machine has no such copy of a volume')
  }

  /** Fetches the newest copy if another machine has it. Fault net/unreachable. */
  async fetch(tenure: string, holders: readonly Holder[]): Promise<void> {
    const valid = holders.filter(({ snapshot }) => isSnapshot(snapshot))
    // A machine that does not answer must not be asked every time, if another one has the same copy.
    const [newest] = shuffle(realRandom, valid).sort((a, b) => b.snapshot.at - a.snapshot.at)
    if (newest === undefined || newest.snapshot.at <= (this.snapshotOf(tenure)?.at ?? 0)) return
    const { at, hashes } = newest.snapshot
    const own = join(this.#folder, tenure)
    await mkdir(own, { recursive: true, mode: 0o700 })
    for (const hash of Object.values(hashes)) {
      const path = targetOf(hostingApi.volume, { params: { name: labelOfTenure(tenure), hash } })
      await download(newest, path, join(own, hash), this.#bytesMax)
    }
    await this.#keep(tenure, { snapshot: { at, hashes }, isOwn: false })
  }

  /** Fills the volumes before the programs start. `pid` is a process of the application. */
  async prepare(deployment: Deployment, pid: number): Promise<void> {
    const { tenure, application } = deployment
    const kept = this.#kept.get(tenure)
    const here = await this.#podman.volumes()
    this.#signatures.delete(tenure)
    for (const volume of volumesOf(application)) {
      const hash = kept?.snapshot.hashes[volume]
      const outcome = await this.#fillFromImport(`${tenure}.${volume}`, pid)
      if (outcome === 'done') continue
      const isHere = kept?.isOwn && here.includes(`${tenure}.${volume}`) && outcome === undefined
      const isCopied = hash !== undefined && !isHere
      const path = await this.#podman.volume(`${tenure}.${volume}`, { isNew: isCopied })
      if (!isCopied) continue
      const archive = join(this.#folder, tenure, `${volume}.tar`)
      await decryptArchive(
        join(this.#folder, tenure, hash),
        this.#keyOf(deployment),
        archive,
        2 * this.#bytesMax,
      )
      await extractVolume(pid, archive, path)
      await rm(archive)
    }
    if (kept !== undefined) await this.#keep(tenure, { snapshot: kept.snapshot, isOwn: true })
  }

  /** Copies the volumes if they have changed. Fault bytes/too-large. */
  async save(running: Running): Promise<void> {
    const { clock } = this.#host
    const { tenure, pod } = running
    const startedAt = clock.now()
    if (startedAt < Math.max(this.#dueAt.get(tenure) ?? 0, this.#heldUntil.get(tenure) ?? 0)) return
    // The pause makes all files consistent, as after a power failure.
    const copying = this.#copy(running, this.#nextAt(tenure), action => this.#paused(pod, action))
    this.#copying.set(tenure, copying)
    await copying
    const tookMs = clock.now() - startedAt
    this.#dueAt.set(tenure, startedAt + Math.max(intervalMs, pausePerWork * tookMs))
  }

  /** No command can start in a paused container. This waits for a pause to end, and delays the next one a little. */
  async avoidPause(tenure: string): Promise<void> {
    await this.#copying.get(tenure)?.catch(() => {})
    const now = this.#host.clock.now()
    // One command after another must not prevent copies.
    this.#heldUntil.set(tenure, Math.min(now + intervalMs, (this.#dueAt.get(tenure) ?? now) + intervalMs))
  }

  /** Copies the volumes of programs that have ended. Faults: bytes/too-large, app/failed. */
  async saveLast(running: Running): Promise<void> {
    const { tenure } = running
    await this.#copy(running, this.#nextAt(tenure), action => action())
    await this.#writeState(tenure, { ...this.#kept.get(tenure)!, isLast: true })
  }

  /** Passes a consistent tar archive of a volume to `send`. Fault app/failed. */
  async export(
    { tenure, pod, instance }: Running,
    volume: string,
    send: (archive: Readable) => Promise<void>,
  ): Promise<void> {
    await using draft = await this.#draft()
    const path = await this.#podman.volume(`${tenure}.${volume}`)
    await this.#paused(pod, () => archiveVolume(instance.pid, path, draft.file))
    await send(createReadStream(draft.file))
  }

  /**
   * Replaces a volume by a tar archive during `restart`. If the archive is not valid, the volume keeps its data.
   * Faults: bytes/too-large, bytes/malformed, app/failed.
   */
  async import(
    { tenure }: Running,
    volume: string,
    archive: Readable,
    restart: () => Promise<void>,
  ): Promise<void> {
    const name = `${tenure}.${volume}`
    await using draft = await this.#draft()
    const bytesMax = this.#bytesMax
    let bytes = 0
    const limited = async function* (parts: AsyncIterable<Uint8Array>) {
      for await (const part of parts) {
        if ((bytes += part.length) > bytesMax)
          throw new Fault(
            'bytes/too-large',
            `the archive has more than the ${bytesMax} bytes that this machine allows`,
          )
        yield part
      }
    }
    await pipeline(archive, limited, createWriteStream(draft.file, { mode: 0o600 }))
    // tar takes an empty input for an empty archive.
    if (bytes === 0) throw new Fault('bytes/malformed', 'the archive is empty')
    if (this.#imports.has(name)) throw new Fault('app/failed', `another import of ${volume} is under way`)
    const entry: Import = { archive: draft.file, outcome: 'waiting' }
    this.#imports.set(name, entry)
    await restart().finally(() => this.#imports.delete(name))
    if (entry.outcome instanceof Fault)
      throw new Fault('bytes/malformed', `${volume} is unchanged: ${entry.outcome.message}`)
  }

  /** Deletes the volumes that have belonged to none of the tenures in `used` for a week. */
  async clean(used: ReadonlySet<string>): Promise<void> {
    const date = this.#host.date()
    for (const [tenure, kept] of this.#kept) {
      const unusedSince = used.has(tenure) ? undefined : (kept.unusedSince ?? date)
      if (unusedSince !== kept.unusedSince) await this.#writeState(tenure, { ...kept, unusedSince })
      if (unusedSince === undefined || date < unusedSince + unusedMs) continue
      this.#kept.delete(tenure)
      await this.#podman.removeVolumes(Object.keys(kept.snapshot.hashes).map(volume => `${tenure}.${volume}`))
      await rm(join(this.#folder, tenure), { recursive: true, force: true })
    }
  }

  get #bytesMax(): number {
    return this.#host.settings['hosting.volumeBytesMax']
  }

  /** Opens the key that the owner encrypted for this machine. Fault bytes/malformed. */
  #keyOf({ name, application }: Deployment): Uint8Array {
    const { peers } = this.#host
    return peers.open(
      Buffer.from(application.volumeKeys?.[peers.self] ?? '', 'base64url'),
      volumePurpose(name),
    )
  }

  /** Returns undefined if no import waits. After a failure, the volume must be filled from the last copy. */
  async #fillFromImport(name: string, pid: number): Promise<Import['outcome'] | undefined> {
    const entry = this.#imports.get(name)
    if (entry?.outcome !== 'waiting') return undefined
    if (this.#kept.get(name.slice(0, name.lastIndexOf('.')))?.isLast !== true) {
      entry.outcome = new Fault('app/failed', 'its present data could not be copied first')
      return undefined
    }
    try {
      await extractVolume(pid, entry.archive, await this.#podman.volume(name, { isNew: true }))
      entry.outcome = 'done'
    } catch (error) {
      if (!isFault(error)) throw error
      entry.outcome = error
    }
    return entry.outcome
  }

  async #draft(): Promise<{ readonly file: string } & AsyncDisposable> {
    await mkdir(join(this.#folder, draftsFolder), { recursive: true })
    const file = join(this.#folder, draftsFolder, randomUUID())
    return { file, [Symbol.asyncDispose]: () => rm(file, { force: true }) }
  }

  #paused(pod: string, action: () => Promise<void>): Promise<void> {
    const next = this.#lastPause.then(() => this.#podman.paused(pod, action))
    this.#lastPause = next.catch(() => {})
    return next
  }

  /** A copy is newer than the one that it began with, whatever the clocks of the machines say. */
  #nextAt(tenure: string): number {
    return Math.max(this.#host.date(), (this.snapshotOf(tenure)?.at ?? 0) + 1)
  }

  async #copy(
    running: Running,
    at: number,
    whileStill: (action: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const { tenure, application, instance } = running
    const own = join(this.#folder, tenure)
    const volumes = await Promise.all(
      volumesOf(application).map(async volume => {
        const path = await this.#podman.volume(`${tenure}.${volume}`)
        return { volume, path, archive: join(own, `${volume}.tar`) }
      }),
    )
    const states = await Promise.all(volumes.map(({ path }) => readVolumeState(path)))
    if (states.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > this.#bytesMax)
      throw new Fault('bytes/too-large', `its volumes have more than ${this.#bytesMax} bytes`)
    const signature = states.map(state => state.signature).join()
    if (this.#signatures.get(tenure) === signature) return
    await mkdir(own, { recursive: true, mode: 0o700 })
    await whileStill(async () => {
      for (const { path, archive } of volumes) await archiveVolume(instance.pid, path, archive)
    })
    const hashes: Record<string, string> = {}
    for (const { volume, archive } of volumes)
      hashes[volume] = await encryptArchive(archive, this.#keyOf(running), own)
    await this.#keep(tenure, { snapshot: { at, hashes }, isOwn: true })
    this.#signatures.set(tenure, signature)
  }

  /** Records a copy, and deletes the older ones. */
  async #keep(tenure: string, kept: Kept): Promise<void> {
    await this.#writeState(tenure, kept)
    const used = new Set(['state.json', ...Object.values(kept.snapshot.hashes)])
    for (const file of await readdir(join(this.#folder, tenure)))
      if (!used.has(file)) await rm(join(this.#folder, tenure, file), { force: true })
  }

  async #writeState(tenure: string, kept: Kept): Promise<void> {
    this.#kept.set(tenure, kept)
    await writeWhole(join(this.#folder, tenure, 'state.json'), JSON.stringify({ version: 1, ...kept }))
  }
}

async function readKept(folder: string): Promise<Map<string, Kept>> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const all = new Map<string, Kept>()
  for (const name of await readdir(folder)) {
    const json = await readJson(join(folder, name, 'state.json')).catch(error => {
      if (!isFault(error)) throw error
      return undefined
    })
    const { version, snapshot, isOwn, isLast, unusedSince } = (json ?? {}) as Partial<Kept> & {
      version?: number
    }
    if (version === 1 && isSnapshot(snapshot))
      all.set(name, { snapshot, isOwn: isOwn === true, isLast, unusedSince })
  }
  return all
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
async function download(from: Holder, path: string, file: string, bytesMax: number): Promise<void> {
  const signal = AbortSignal.timeout(fetchMs)
  const draft = `${file}.part`
  try {
    await new Promise<void>((resolve, reject) => {
      const at = { host: from.address, port: from.httpPort, path, signal, timeout: silentMs }
      const request = http.get(at, response => {
        let left = bytesMax
        const hash = createHash('sha256')
        const limited = async function* (parts: AsyncIterable<Uint8Array>) {
          if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`)
          for await (const part of parts) {
            if ((left -= part.length) < 0) throw new Error('it is too large')
            hash.update(part)
            yield part
          }
          if (hash.digest('hex') !== basename(file)) throw new Error('it has another hash')
        }
        pipeline(response, limited, createWriteStream(draft, { mode: 0o600 })).then(resolve, reject)
      })
      request.once('timeout', () => request.destroy(new Error('the machine is silent')))
      request.once('error', reject)
    })
    await rename(draft, file)
  } catch (cause) {
    throw new Fault('net/unreachable', `a copy of a volume cannot be fetched: ${(cause as Error).message}`, {
      cause,
    })
  }
}
