// The volumes of applications as claims in a cluster. No other machine has a copy of them.

import { randomUUID } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { V1PersistentVolumeClaim } from '@kubernetes/client-node/dist/gen/models/V1PersistentVolumeClaim.js'
import { completeTar } from '../../../../base/complete-tar.ts'
import { Fault } from '../../../../base/fault.ts'
import { openStateFile, type StateFile } from '../../../../base/io/state-file.ts'
import type { Host } from '../../../../services/host.ts'
import type { Running } from '../deployment.ts'
import { type ApplicationObjects, volumePodFolder } from '../kubernetes/application-objects.ts'
import { dataFolder } from '../kubernetes/pod-template.ts'
import type { ClusterApi } from './cluster-api.ts'
import { type Execution, runCommand } from './cluster-command.ts'
import type { ClusterInstance, Place } from './cluster-instance.ts'
import { ClusterNamespace } from './cluster-namespace.ts'
import { limitBytes } from './limit-bytes.ts'

interface Kept {
  readonly namespace: string
  /** Volumes that have ever had a claim. */
  readonly volumes: readonly string[]
  /** Unix time in ms since which no application has used the volumes. */
  readonly unusedSince?: number | undefined
}

const stateFile = 'claims.json'
const unusedMs = 7 * 86_400_000
const transferMs = 3_600_000
const exportScript = `cd ${dataFolder} && tar -c --numeric-owner .`
/** The old data stays until the whole archive is unpacked. */
const importScript = `rm -rf new old && mkdir new
tar -x --numeric-owner -C new || { rm -rf new; exit 1; }
sync && mv ${dataFolder} old && mv new ${dataFolder} && rm -rf old`

export class ClusterVolumes {
  readonly #host: Host
  readonly #api: ClusterApi
  readonly #folder: string
  readonly #instanceOf: (running: Running) => ClusterInstance
  /** Records by tenure key. */
  readonly #kept = new Map<string, Kept>()
  #file!: StateFile<[string, Kept]>

  constructor(
    host: Host,
    api: ClusterApi,
    folder: string,
    instanceOf: (running: Running) => ClusterInstance,
  ) {
    this.#host = host
    this.#api = api
    this.#folder = folder
    this.#instanceOf = instanceOf
  }

  async open(): Promise<void> {
    await rm(join(this.#folder, 'archives'), { recursive: true, force: true })
    await mkdir(join(this.#folder, 'archives'), { recursive: true, mode: 0o700 })
    const parse = (json: unknown) => {
      const tenures = (json as { tenures?: Record<string, Kept> } | null)?.tenures
      return tenures && Object.entries(tenures)
    }
    const text = () => `${JSON.stringify({ version: 1, tenures: Object.fromEntries(this.#kept) })}\n`
    this.#file = await openStateFile(
      join(this.#folder, stateFile),
      { parse, text, damage: this.#host.damage },
      this.#host.log,
    )
    for (const [tenure, kept] of this.#file.restored) this.#kept.set(tenure, kept)
  }

  /** Creates the claims of new volumes. Fault app/failed if a claim has vanished, because a new one would be empty. */
  async claim(tenure: string, { namespace: { metadata }, claims }: ApplicationObjects): Promise<void> {
    if (claims.size > 0) this.#host.damage.requireIntact(join(this.#folder, stateFile), 'the volumes')
    const known = this.#kept.get(tenure)?.volumes ?? []
    const found = await this.#api.list<V1PersistentVolumeClaim>('PersistentVolumeClaim', metadata.name)
    const present = found.flatMap(({ metadata }) => (metadata!.deletionTimestamp ? [] : metadata!.name!))
    const missing = [...claims].filter(([, claim]) => !present.includes(claim.metadata.name))
    const lost = missing.flatMap(([volume]) => (known.includes(volume) ? volume : []))
    if (lost.length > 0)
      throw new Fault(
        'app/failed',
        `the cluster has lost the volumes ${lost.join(', ')}: have them restored, or rename them to begin empty`,
      )
    for (const [, claim] of missing) await this.#api.apply(claim)
    this.#kept.set(tenure, { namespace: metadata.name, volumes: [...new Set([...known, ...claims.keys()])] })
    await this.#save()
  }

  /** The services are stopped meanwhile, so that the archive is consistent. Faults: app/failed, bytes/too-large. */
  async export(running: Running, volume: string, send: (archive: Readable) => Promise<void>): Promise<void> {
    await using draft = this.#draft()
    const instance = this.#instanceOf(running)
    const wasRunning = instance.state() === 'running'
    try {
      await instance.withVolume(volume, place =>
        this.#run(place, exportScript, { read: (_, archive) => this.#receive(archive, draft.file) }),
      )
      await send(createReadStream(draft.file))
    } finally {
      // The owner has the archive, whether or not the application starts again. Waiting for a broken application
      // would end its instance, and with it the import that follows to repair it.
      if (wasRunning) await instance.untilRunning().catch(() => {})
    }
  }

  /** If the archive is not valid, the volume keeps its data. Faults: bytes/too-large, bytes/malformed, app/failed. */
  async import(running: Running, volume: string, archive: Readable): Promise<void> {
    await using draft = this.#draft()
    await this.#receive(archive, draft.file)
    const instance = this.#instanceOf(running)
    await using input = createReadStream(draft.file).on('error', () => {})
    try {
      await instance.withVolume(volume, place =>
        this.#run(
          place,
          importScript,
          { input, read: (_, output) => text(output) },
          `${volume} is unchanged`,
        ),
      )
    } catch (error) {
      await instance.untilRunning().catch(() => {})
      throw error
    }
    await instance.untilRunning()
  }

  /** Deletes the namespaces that have belonged to none of the tenures in `used` for a week. */
  async clean(used: ReadonlySet<string>): Promise<void> {
    const date = this.#host.date()
    for (const [tenure, kept] of this.#kept) {
      const unusedSince = used.has(tenure) ? undefined : (kept.unusedSince ?? date)
      if (unusedSince !== undefined && this.#host.clockHistory.hasAge(unusedSince, unusedMs)) {
        await new ClusterNamespace(this.#api, kept.namespace).remove()
        this.#kept.delete(tenure)
      } else if (unusedSince !== kept.unusedSince) this.#kept.set(tenure, { ...kept, unusedSince })
      else continue
      await this.#save()
    }
  }

  #save(): Promise<void> {
    this.#file.write()
    return this.#file.saved()
  }

  #draft(): { readonly file: string } & AsyncDisposable {
    const file = join(this.#folder, 'archives', randomUUID())
    return { file, [Symbol.asyncDispose]: () => rm(file, { force: true }) }
  }

  /** An archive has headers beside the data. */
  #receive(archive: Readable, file: string): Promise<void> {
    const bytesMax = 2 * this.#host.settings['hosting.volumeBytesMax']
    return pipeline(
      archive,
      limitBytes(bytesMax),
      parts => completeTar(parts),
      createWriteStream(file, { mode: 0o600 }),
    )
  }

  async #run(
    place: Place,
    script: string,
    streams: Pick<Execution, 'input' | 'read'>,
    failure = 'tar failed',
  ): Promise<void> {
    let problem = ''
    const code = await runCommand(this.#api, {
      ...place,
      ...streams,
      command: ['/bin/busybox', 'sh', '-c', `cd ${volumePodFolder} && ${script}`],
      signal: AbortSignal.timeout(transferMs),
      async read(kind, source) {
        if (kind === 'output') await streams.read(kind, source)
        else for await (const part of source) problem = `${problem}${part}`.slice(-500)
      },
    })
    if (code !== 0) throw new Fault('app/failed', `${failure}: ${problem.trim()}`)
  }
}
