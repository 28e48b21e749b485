// Keeps the volumes of applications: the machine that runs one copies what changed, and the next machines of its list
// fetch the copies. The one that takes over begins with the newest copy.
//
//   running machine: volume ─► encrypted copy ◄─ next machines, which start with it when the running one vanishes
//
// Copies are made at most every ten seconds, and take at most a fifth of the time.

import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { hostingApi, type VolumeSnapshot } from '../../../base/api/hosting.ts'
import { targetOf } from '../../../base/api/route.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { http } from '../../../base/io/node-http.ts'
import { type Application, volumePattern, volumesOf } from '../application.ts'
import type { Podman } from './podman.ts'
import {
  archiveVolume,
  decryptArchive,
  encryptArchive,
  extractVolume,
  readVolumeState,
} from './volume-archive.ts'

export interface VolumesOptions {
  readonly podman: Podman
  readonly folder: string
  /** Limit for all volumes of an application together. */
  readonly bytesMax: number
  /** The key that the owner encrypted for this machine. Fault bytes/malformed. */
  readonly keyOf: (name: string, application: Application) => Uint8Array
  /** The system clock in ms. */
  readonly date: () => number
}

export interface Holder {
  readonly address: string
  readonly httpPort: number
  readonly snapshot: VolumeSnapshot
}

export interface Volumes {
  snapshotOf(name: string): VolumeSnapshot | undefined
  /** A copy for another machine. Fault content/missing. */
  read(name: string, hash: string): AsyncIterable<Uint8Array>
  /** Fetches the newest copy if another machine has it. */
  fetch(name: string, holders: readonly Holder[]): Promise<void>
  /** Fills the volumes before the programs start. `pid` is a process of the application. */
  prepare(name: string, application: Application, pid: number): Promise<void>
  /** Copies the volumes if they changed. Fault bytes/too-large. */
  save(
    name: string,
    application: Application,
    at: { readonly pod: string; readonly pid: number },
  ): Promise<void>
  /** Deletes what belongs to none of `names` and is a week old. */
  clean(names: ReadonlySet<string>): Promise<void>
}

interface Kept {
  readonly snapshot: VolumeSnapshot
  /** The volume on this machine is as new as the copy, or newer. */
  readonly isOwn: boolean
}

const intervalMs = 10_000
const pausePerWork = 5
const fetchMs = 60_000
/** A machine that vanishes while it sends a copy does not end the connection. */
const silentMs = 5000
const unusedMs = 7 * 86_400_000
const hashPattern = /^[0-9a-f]{64}$/

export async function openVolumes(options: VolumesOptions): Promise<Volumes> {
  const { podman, folder, bytesMax, keyOf, date } = options
  const all = await readKept(folder)
  const signatures = new Map<string, string>()
  const dueAt = new Map<string, number>()
  const keep = async (name: string, kept: Kept): Promise<void> => {
    await writeWhole(join(folder, name, 'state.json'), JSON.stringify({ version: 1, ...kept }))
    all.set(name, kept)
    const used = new Set(['state.json', ...Object.values(kept.snapshot.hashes)])
    for (const file of await readdir(join(folder, name)))
      if (!used.has(file)) await rm(join(folder, name, file), { force: true })
  }
  return {
    snapshotOf: name => all.get(name)?.snapshot,
    read(name, hash) {
      if (Object.values(all.get(name)?.snapshot.hashes ?? {}).includes(hash))
        return createReadStream(join(folder, name, hash))
      throw new Fault('content/missing', 'this machine has no such copy of a volume')
    },
    async fetch(name, holders) {
      const [newest] = holders.toSorted((a, b) => b.snapshot.at - a.snapshot.at)
      if (newest === undefined || newest.snapshot.at <= (all.get(name)?.snapshot.at ?? 0)) return
      await mkdir(join(folder, name), { recursive: true, mode: 0o700 })
      for (const hash of Object.values(newest.snapshot.hashes))
        await download(
          newest,
          targetOf(hostingApi.volume, { params: { name, hash } }),
          join(folder, name, hash),
          bytesMax,
        )
      await keep(name, { snapshot: newest.snapshot, isOwn: false })
    },
    async prepare(name, application, pid) {
      const kept = all.get(name)
      const here = await podman.volumes()
      signatures.delete(name)
      for (const volume of volumesOf(application)) {
        const hash = kept?.snapshot.hashes[volume]
        const isCopied = hash !== undefined && !(kept!.isOwn && here.includes(`${name}.${volume}`))
        const path = await podman.volume(`${name}.${volume}`, { isNew: isCopied })
        if (!isCopied) continue
        const archive = join(folder, name, `${volume}.tar`)
        await decryptArchive(join(folder, name, hash), keyOf(name, application), archive, 2 * bytesMax)
        await extractVolume(pid, archive, path)
        await rm(archive)
      }
      if (kept !== undefined) await keep(name, { ...kept, isOwn: true })
    },
    async save(name, application, { pod, pid }) {
      const startedAt = realClock.now()
      if (startedAt < (dueAt.get(name) ?? 0)) return
      const known = signatures.get(name)
      const at = Math.max(date(), (all.get(name)?.snapshot.at ?? 0) + 1)
      const copied = await makeCopies(options, name, application, { pod, pid, known })
      if (copied !== undefined) {
        await keep(name, { snapshot: { at, hashes: copied.hashes }, isOwn: true })
        signatures.set(name, copied.signature)
      }
      const tookMs = realClock.now() - startedAt
      dueAt.set(name, startedAt + Math.max(intervalMs, pausePerWork * tookMs))
    },
    async clean(names) {
      for (const [name, { snapshot }] of all) {
        if (names.has(name) || snapshot.at > date() - unusedMs) continue
        all.delete(name)
        await podman.removeVolumes(Object.keys(snapshot.hashes).map(volume => `${name}.${volume}`))
        await rm(join(folder, name), { recursive: true, force: true })
      }
    },
  }
}

interface Running {
  readonly pod: string
  readonly pid: number
  /** The state of the files in the last copy. */
  readonly known: string | undefined
}

/** Undefined if nothing has changed. Fault bytes/too-large. */
async function makeCopies(
  { podman, folder, bytesMax, keyOf }: VolumesOptions,
  name: string,
  application: Application,
  { pod, pid, known }: Running,
): Promise<{ hashes: Record<string, string>; signature: string } | undefined> {
  const own = join(folder, name)
  const volumes = await Promise.all(
    volumesOf(application).map(async volume => {
      const path = await podman.volume(`${name}.${volume}`)
      return { volume, path, archive: join(own, `${volume}.tar`) }
    }),
  )
  const states = await Promise.all(volumes.map(({ path }) => readVolumeState(path)))
  const size = states.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  if (size > bytesMax) throw new Fault('bytes/too-large', `its volumes have more than ${bytesMax} bytes`)
  const signature = states.map(state => state.signature).join()
  if (known === signature) return undefined
  await mkdir(own, { recursive: true, mode: 0o700 })
  // All files are as they were at one moment, as after a power failure.
  await podman.paused(pod, async () => {
    for (const { path, archive } of volumes) await archiveVolume(pid, path, archive)
  })
  const hashes: Record<string, string> = {}
  for (const { volume, archive } of volumes)
    hashes[volume] = await encryptArchive(archive, keyOf(name, application), own)
  return { hashes, signature }
}

async function readKept(folder: string): Promise<Map<string, Kept>> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const all = new Map<string, Kept>()
  for (const name of await readdir(folder)) {
    const json = await readJson(join(folder, name, 'state.json')).catch(error => {
      if (!isFault(error)) throw error
      return undefined
    })
    const { version, snapshot, isOwn } = (json ?? {}) as Partial<Kept> & { version?: number }
    if (version === 1 && isSnapshot(snapshot)) all.set(name, { snapshot, isOwn: isOwn === true })
  }
  return all
}

/** Other machines send them. */
export function isSnapshot(value: unknown): value is VolumeSnapshot {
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
