// The volumes of all applications on this machine: opens the store and the replica of each, exports and imports
// volumes, and deletes those that are no longer used.

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { within } from '../../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { makeFolder, readOptionalText, writeWhole } from '../../../../base/io/file.ts'
import { realRandom } from '../../../../base/io/secure-random.ts'
import type { Host } from '../../../../services/host.ts'
import { labelOfTenure } from '../../../../services/tenures.ts'
import type { VolumeSnapshot } from '../../api.ts'
import type { Deployment } from '../deployment.ts'
import type { Copies, DataChange, EngineVolumes } from '../engine.ts'
import type { OpenRuntime } from '../privileged/open-runtime.ts'
import { copiesFile } from '../privileged/volume-files.ts'
import { volumeOperations } from '../privileged/volume-operations.ts'
import { VolumeReplica } from '../volume-replica.ts'
import { CopyExchange } from './copy-exchange.ts'
import { limitBytes } from './limit-bytes.ts'
import { earlierStateFile, migrateVolumes } from './podman-volumes.ts'
import { type Draft, VolumeStore } from './volume-store.ts'

type VolumesRuntime = Omit<OpenRuntime, typeof Symbol.asyncDispose>

interface Opened {
  readonly replica: VolumeReplica
  readonly store: VolumeStore
}

const unusedMs = 7 * 86_400_000
/** File with the date since which no application has used the volumes. */
const unusedFile = 'unused'
/** Time allowed at shutdown for the last messages to arrive. */
const flushMs = 2000
/** Interval at which a recurring failure is logged. */
const warningMs = 30_000

/** Volumes and their copies are stored under the key of a tenure (services/tenures.ts). */
export class Volumes implements Copies, EngineVolumes {
  /** Why this machine cannot keep volumes; empty if it can. */
  readonly problem: string
  readonly #host: Host
  readonly #runtime: VolumesRuntime
  readonly #folder: string
  readonly #exchange: CopyExchange
  readonly #opened = new Map<string, Opened>()
  /** Tenures of which the runtime has copies. */
  readonly #stored: Set<string>
  #warnAt = 0

  /** `folder` belongs to the edge, and has a folder with the vote for each tenure. */
  static async open(host: Host, runtime: VolumesRuntime, folder: string): Promise<Volumes> {
    await makeFolder(folder, 0o700)
    const listed = await runtime.call(volumeOperations.list, {})
    const tenures = await readdir(folder)
    host.tenures.adopt(() => tenures)
    return new Volumes(host, runtime, folder, listed)
  }

  private constructor(
    host: Host,
    runtime: VolumesRuntime,
    folder: string,
    { tenures, problem }: { readonly tenures: readonly string[]; readonly problem: string },
  ) {
    this.problem = problem
    this.#host = host
    this.#runtime = runtime
    this.#folder = folder
    this.#stored = new Set(tenures)
    this.#exchange = new CopyExchange(host, tenure => this.#opened.get(tenure))
  }

  async open(deployment: Deployment): Promise<VolumeReplica> {
    const { peers, clock, date, settings } = this.#host
    const { tenure } = deployment
    const folder = join(this.#folder, tenure)
    const store = await VolumeStore.open({
      runtime: this.#runtime,
      tenure,
      folder,
      bytesMax: settings['hosting.volumeBytesMax'],
      request: (peer, ids) => this.#exchange.request(tenure, peer, ids),
    })
    await migrateVolumes({ host: this.#host, runtime: this.#runtime, store, folder }, deployment)
    const replica = new VolumeReplica({
      self: peers.self,
      clock,
      date,
      random: realRandom,
      store,
      outlivesEdge: !this.#runtime.isChild,
      send: (peer, message) => this.#exchange.send(tenure, peer, message),
      onError: (error, what) => this.#report(tenure, error, what),
    })
    this.#opened.set(tenure, { replica, store })
    return replica
  }

  async close(tenure: string): Promise<void> {
    await this.#closeReplica(tenure)
    await this.#runtime.call(volumeOperations.close, { tenure }).catch(withoutFault)
  }

  /** Call it when the edge stops, once no traffic passes. The disks stay mounted. */
  async closeAll(): Promise<void> {
    await Promise.all(
      [...this.#opened].map(([tenure, { replica }]) =>
        replica.suspend().then(() => this.#closeReplica(tenure)),
      ),
    )
    await within(this.#host.clock, flushMs, this.#exchange.flush())
  }

  /** Fault app/failed unless the volumes are open. */
  of(tenure: string): Opened {
    const opened = this.#opened.get(tenure)
    if (opened === undefined) throw new Fault('app/failed', 'the volumes are not on this machine')
    return opened
  }

  snapshotOf(tenure: string): VolumeSnapshot | undefined {
    const replica = this.#opened.get(tenure)?.replica
    if (replica !== undefined) return replica.head && { at: replica.head.index }
    const isStored =
      this.#stored.has(tenure) ||
      [copiesFile, earlierStateFile].some(name => existsSync(join(this.#folder, tenure, name)))
    return isStored ? { at: 0 } : undefined
  }

  async export(
    { tenure }: Deployment,
    volume: string,
    send: (archive: Readable) => Promise<void>,
  ): Promise<void> {
    await using snapshot = await this.of(tenure).store.snapshot()
    const archive = snapshot.export(volume).on('error', () => {})
    await send(archive).finally(() => archive.destroy())
  }

  async import(
    { tenure }: Deployment,
    volume: string,
    archive: Readable,
    restart: (change: DataChange) => Promise<void>,
  ): Promise<void> {
    const { replica, store } = this.of(tenure)
    const limited = limitBytes(this.#host.settings['hosting.volumeBytesMax'])
    await using draft = await store.draft({ isLimited: true })
    await draft.import(volume, limited(archive.iterator({ destroyOnReturn: false }))).catch(error => {
      throw isFault(error) ? new Fault(error.code, `${volume} is unchanged: ${error.message}`) : error
    })
    const apply = (source: Draft, only?: string): Promise<void> =>
      replica.change(async () => {
        const result = source === draft ? 'is unchanged' : 'keeps the imported data'
        if (!replica.holds) throw new Fault('app/failed', `${volume} ${result}: the application has moved`)
        const { epoch, index, members } = replica.head!
        await source.apply({ epoch, index: index + 1, members }, only)
      })
    await using stack = new AsyncDisposableStack()
    await restart(async () => {
      const earlier = stack.use(await store.snapshot())
      await apply(draft)
      return () => apply(earlier, volume)
    })
    const awaitCopy = replica.barrier()
    await awaitCopy()
  }

  async clean(used: ReadonlySet<string>): Promise<void> {
    const date = this.#host.date()
    for (const tenure of new Set([...(await readdir(this.#folder)), ...this.#stored])) {
      const folder = join(this.#folder, tenure)
      const file = join(this.#folder, tenure, unusedFile)
      const since = await readOptionalText(file)
      if (used.has(tenure) || this.#opened.has(tenure)) await rm(file, { force: true })
      // A damaged date would make the deletion due at once.
      else if (!/^\d{13}$/.test(since ?? '')) await writeWhole(file, date.toFixed().padStart(13, '0'))
      else if (this.#host.clockHistory.hasAge(Number(since), unusedMs)) {
        await this.#runtime.call(volumeOperations.delete, { tenure })
        this.#stored.delete(tenure)
        await rm(folder, { recursive: true, force: true })
      }
    }
  }

  async #closeReplica(tenure: string): Promise<void> {
    const { replica, store } = this.#opened.get(tenure) ?? {}
    this.#opened.delete(tenure)
    store?.interrupt()
    await replica?.close()
    if (replica?.head !== undefined) this.#stored.add(tenure)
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
