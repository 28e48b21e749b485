// One pod with its containers. All that the runtime knows of it is in its folder, so a later process can go on with it.
//
//   pods/POD/pod.json               the process that holds the namespaces, and the forwarder
//   pods/POD/SERVICE.service.json   the hash of the container, its process and its exit
//   pods/POD/                       also the logs, the files for /etc, and the note of the edge
//   layers/POD/                     the writable layers and the copies
//
// Podman is asked only when a process is gone, because each question takes 50 ms of CPU time.

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtempDisposable, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { isDiskFull, readJson, unlessMissing } from '../../../../base/io/file.ts'
import type { DiskUse } from '../../api.ts'
import { podAddresses } from '../pod-addresses.ts'
import type { TmpfsOptions } from '../tmpfs-options.ts'
import { addCopies, fillVolume } from './container-files.ts'
import { countMemoryKills, readUsage } from './container-groups.ts'
import { bytesIn, createLayers, fitLayers, moveLayer, removeLayers, removeTree } from './container-layers.ts'
import {
  configureBridge,
  connectService,
  createBridge,
  startForwarder,
  takeAddress,
  writeNetworkFiles,
} from './container-network.ts'
import type {
  ArchivedCopy,
  Container,
  ContainerState,
  ContainerUsage,
  PodNetwork,
} from './container-operations.ts'
import { createOptions, fitsOnLine, lowPortsOption, type Placement } from './container-options.ts'
import type { Podman } from './container-podman.ts'
import { handOverPipes, identify, isRunning, type KnownProcess, kill } from './container-process.ts'
import { prepareTmpfs } from './container-tmpfs.ts'
import { firstUser, userCount } from './container-users.ts'
import type { RuntimeContext } from './operation.ts'

export interface PodContext extends RuntimeContext {
  readonly podman: Podman
  /** Returns the folder of a volume. `fill` creates a missing one at the path that it gets. */
  readonly volumeFolder: (
    tenure: string,
    name: string,
    fill: (to: string) => Promise<void>,
  ) => Promise<string>
}

interface PodRecord {
  readonly holder: KnownProcess
  readonly forwarder?: KnownProcess
  readonly sharesLoopback: boolean
  readonly writtenBytesMax: number | undefined
  readonly hasDisk: boolean
}

interface ServiceRecord {
  /** Empty until the container is fully created. */
  readonly hash: string
  readonly slot: number
  readonly memoryBytes: number | undefined
  readonly stopMs: number
  readonly tmpfsOptions?: readonly TmpfsOptions[] | undefined
  readonly secrets: readonly string[]
  readonly copies: readonly string[]
  readonly layer?: string
  readonly run?: Run | undefined
}

interface Run {
  readonly attempt: string
  readonly process: KnownProcess
  /** Unix time in ms. */
  readonly startedAt: number
  /** False while the process waits for its network. */
  readonly hasBegun: boolean
  /** The machine's count of OOM kills, and when it was last seen to rise. */
  readonly kills: { readonly count: number; readonly seenAt: number }
  readonly exit?: NonNullable<ContainerState['exit']>
}

const users = `0:${firstUser}:${userCount}`
const recordEnding = '.service.json'
/** systemd gives a unit that stops a limited time. */
const removalMsMax = 25_000
const killedCode = 128 + 9
/** A killed process may need this long to give its memory back. */
const dyingMs = 10_000

/** Returns the control group of the containers without a memory limit. */
export function sharedGroupOf(podman: Podman): string {
  return basename(podman.runningFolder)
}

/** Methods throw Fault app/failed. Calls that change a service must not overlap. */
export class Pod {
  readonly name: string
  readonly #context: PodContext
  readonly #podman: Podman
  readonly #folder: string
  readonly #layers: string
  readonly #copies: string
  readonly #sockets: string

  constructor(context: PodContext, name: string) {
    this.name = name
    this.#context = context
    this.#podman = context.podman
    this.#folder = join(context.folder, 'pods', name)
    this.#layers = join(context.folder, 'layers', name)
    this.#copies = join(this.#layers, 'copies')
    this.#sockets = join(context.socketsFolder, name)
  }

  /** Returns the process that holds the namespaces of the pod, if it runs. */
  async holder(): Promise<KnownProcess | undefined> {
    const holder = (await this.#read<PodRecord>('pod.json'))?.holder
    return isRunning(holder) ? holder : undefined
  }

  async create(sharesLoopback: boolean, writtenBytesMax: number | undefined): Promise<void> {
    if ((await this.holder()) !== undefined) return
    if (existsSync(this.#folder)) await this.remove()
    await mkdir(this.#folder, { recursive: true })
    // Podman's runtime mounts the files for /etc as root of the application.
    await chmod(this.#folder, 0o711)
    await writeNetworkFiles(this.#folder, { hosts: [], addresses: [] })
    const hasDisk = await createLayers(this.#layers, writtenBytesMax)
    const network = ['--share', 'net', '--network', 'none', '--no-hosts', lowPortsOption]
    await this.#podman.createPod(['--name', this.name, ...network, '--uidmap', users, '--gidmap', users])
    await this.#podman.run(['pod', 'start', this.name])
    const infra = await this.#podman.run(['pod', 'inspect', '--format', '{{.InfraContainerID}}', this.name])
    const holder = await this.#processOf(infra)
    if (!sharesLoopback) await createBridge(holder.pid)
    await this.#writeJson('pod.json', { holder, sharesLoopback, writtenBytesMax, hasDisk })
  }

  async remove(): Promise<void> {
    await kill((await this.#read<PodRecord>('pod.json'))?.forwarder)
    await Promise.all([...(await this.#records()).keys()].map(service => this.stop(service, removalMsMax)))
    await this.#podman.removePod(this.name)
    for (const { secrets } of (await this.#records()).values()) await this.#removeSecrets(secrets)
    await removeLayers(this.#layers)
    await removeTree(this.#sockets)
    await rm(this.#folder, { recursive: true, force: true })
  }

  async writeNote(note: string): Promise<void> {
    await this.#live()
    if (note === '') await rm(join(this.#folder, 'note'), { force: true })
    else if (note !== (await this.readNote())) await this.#write('note', note)
  }

  async readNote(): Promise<string> {
    return (await readFile(join(this.#folder, 'note'), 'utf8').catch(unlessMissing)) ?? ''
  }

  async setNetwork(network: PodNetwork): Promise<void> {
    const pod = await this.#live()
    await writeNetworkFiles(this.#folder, network)
    if (!pod.sharesLoopback) await configureBridge(pod.holder.pid, network)
  }

  async startForwarder(): Promise<string> {
    const record = await this.#live()
    await kill(record.forwarder)
    const forwarder = await startForwarder(record.holder.pid, this.#sockets, this.#context.edgeGroupId)
    await this.#writeJson('pod.json', { ...record, forwarder }).catch(error => {
      // An edge must reach its applications on a full disk. The forwarder then ends only with that edge.
      if (!isDiskFull(error)) throw error
    })
    return this.#sockets
  }

  async addCopies(archive: AsyncIterable<Uint8Array>, copies: readonly ArchivedCopy[]): Promise<void> {
    await this.#live()
    await addCopies(archive, copies, this.#copies)
  }

  async pruneCopies(): Promise<void> {
    const used = [...(await this.#records()).values()].flatMap(({ copies }) => copies)
    for (const id of (await readdir(this.#copies).catch(unlessMissing)) ?? [])
      if (!used.includes(id)) await removeTree(join(this.#copies, id))
  }

  async check(): Promise<string> {
    if ((await this.holder()) === undefined) return 'its pod has exited'
    const { hasDisk, writtenBytesMax } = await this.#live()
    if (hasDisk || writtenBytesMax === undefined) return ''
    const layers = [...(await this.#records()).values()].flatMap(({ layer }) => layer ?? [])
    if ((await bytesIn([this.#layers, ...layers])) <= writtenBytesMax) return ''
    return `its containers have written more than ${writtenBytesMax} bytes outside volumes`
  }

  fitLayers(): Promise<DiskUse | null> {
    return fitLayers(this.#layers)
  }

  async hashes(): Promise<[string, string][]> {
    return [...(await this.#records())].map(([service, { hash }]) => [service, hash])
  }

  /** Returns the sum of the memory limits. */
  async limitedBytes(): Promise<number> {
    return [...(await this.#records()).values()].reduce((sum, { memoryBytes = 0 }) => sum + memoryBytes, 0)
  }

  async usage(): Promise<ContainerUsage[]> {
    const all: ContainerUsage[] = []
    for (const [service, { run }] of await this.#records()) {
      const usage = isRunning(run?.process) ? await readUsage(run!.process.pid) : undefined
      if (usage !== undefined) all.push({ service, ...usage })
    }
    return all
  }

  containerOf(service: string): string {
    return `${this.name}.${service}`
  }

  logOf(service: string): string {
    return join(this.#folder, `${service}.log`)
  }

  async createService(service: string, request: Container): Promise<void> {
    const { hash, slot, definition } = request
    const { sharesLoopback, hasDisk } = await this.#live()
    if ((await this.#recordOf(service))?.hash === hash) return
    const mounts = await this.#mountsOf(request)
    await this.#removeContainer(service)
    const { environment, memoryBytes, stopMs, tmpfsOptions } = definition
    const long = environment.filter(([, value]) => !fitsOnLine(value))
    const secrets = new Map(long.map(([key]) => [key, randomUUID()]))
    const copies = definition.copies.map(({ id }) => id)
    const record = {
      hash: '',
      slot,
      memoryBytes,
      stopMs,
      secrets: [...secrets.values()],
      copies,
      tmpfsOptions,
    }
    await this.#keep(service, record)
    await using files = await mkdtempDisposable(join(this.#podman.runningFolder, 'variables-'))
    const variablesFile = join(files.path, 'variables')
    for (const [key, value] of long) {
      await writeFile(variablesFile, value)
      await this.#podman.run(['secret', 'create', secrets.get(key)!, variablesFile])
    }
    const lines = environment.flatMap(([key, value]) => (secrets.has(key) ? [] : `${key}=${value}\n`))
    await writeFile(variablesFile, lines.join(''))
    const container = this.containerOf(service)
    const options = createOptions(definition, {
      pod: this.name,
      container,
      sharesLoopback,
      logFile: this.logOf(service),
      networkFolder: this.#folder,
      sharedGroup: sharedGroupOf(this.#podman),
      variablesFile,
      secrets,
      mounts,
    })
    await this.#podman.run(['create', ...options])
    const [layer] = await this.#podman.inspect(container, 'GraphDriver.Data.UpperDir')
    if (hasDisk) await moveLayer(layer!, this.#layerOf(service))
    await this.#keep(service, { ...record, hash, layer: layer! })
  }

  async removeService(service: string): Promise<void> {
    await this.#removeContainer(service)
    for (const path of [this.logOf(service), join(this.#folder, `${service}${recordEnding}`)])
      await rm(path, { force: true })
  }

  async start(service: string, attempt: string, spare?: number): Promise<void> {
    const pod = await this.#live()
    const record = await this.#settled(service)
    if (record.hash === '') throw new Fault('app/failed', `the container of ${service} is incomplete`)
    if (record.run !== undefined && (record.run.attempt === attempt || record.run.exit === undefined)) return
    const container = this.containerOf(service)
    const prepare = () => this.#podman.run(['init', container]).then(() => this.#processOf(container))
    const process = await prepare().catch(async () => {
      // A start that broke off has left a process that waits, or a late cleanup of the last run has ended this one.
      await this.#podman.run(['stop', '--time', '0', container])
      await this.#podman.run(['container', 'cleanup', container])
      return prepare()
    })
    await handOverPipes(process)
    await prepareTmpfs(process.pid, record.tmpfsOptions ?? [])
    if (!pod.sharesLoopback) await connectService(pod.holder.pid, process.pid, record.slot, spare)
    const kills = { count: await countMemoryKills(), seenAt: 0 }
    const run = { attempt, process, startedAt: Date.now(), hasBegun: false, kills }
    await this.#keep(service, { ...record, run })
    await this.#podman.run(['start', container]).catch(async error => {
      await this.#keep(service, record)
      throw error
    })
    await this.#keep(service, { ...record, run: { ...run, hasBegun: true } })
  }

  async takeAddress(service: string): Promise<void> {
    const { run, slot } = await this.#settled(service)
    await this.#live()
    if (isRunning(run?.process)) await takeAddress(run!.process.pid, podAddresses.service(slot))
  }

  /** May overlap with other calls, because the program decides how long it takes. */
  async stop(service: string, graceMsMax = Infinity): Promise<void> {
    const { run, stopMs = 0 } = (await this.#recordOf(service)) ?? {}
    if (!isRunning(run?.process)) return
    const graceMs = Math.min(graceMsMax, stopMs)
    const args = ['stop', '--ignore', '--time', `${Math.ceil(graceMs / 1000)}`, this.containerOf(service)]
    // Podman reports an error now and then while it cleans up after a program.
    await this.#podman.run(args, { timeout: graceMs + 60_000 }).catch(withoutFault)
    await kill(run!.process)
  }

  /** Forgets a deliberate stop, so that the next edge process applies no restart policy to it. */
  async forgetRun(service: string): Promise<void> {
    const record = await this.#recordOf(service)
    if (record?.run !== undefined && !isRunning(record.run.process))
      await this.#keep(service, { ...record, run: undefined })
  }

  async state(service: string): Promise<ContainerState> {
    const { run } = await this.#settled(service)
    return { sinceStartMs: run && Math.max(0, Date.now() - run.startedAt), exit: run?.exit }
  }

  /** Returns the record of a service, after adding what has happened since it was written. */
  async #settled(service: string): Promise<ServiceRecord> {
    const record = await this.#recordOf(service)
    if (record === undefined) throw new Fault('app/failed', `${service} has no container`)
    const { run } = record
    if (run === undefined || run.exit !== undefined) return record
    const container = this.containerOf(service)
    const count = await countMemoryKills()
    const kills = count === run.kills.count ? run.kills : { count, seenAt: Date.now() }
    if (isRunning(run.process)) {
      if (run.hasBegun && kills === run.kills) return record
      // Podman takes the start of a running container for a success.
      if (!run.hasBegun) await this.#podman.run(['start', container])
      return this.#keep(service, { ...record, run: { ...run, kills, hasBegun: true } })
    }
    const code = Number(await this.#podman.run(['wait', container]))
    // Podman's own flag misses kills, and the counter of a container's group ends with the container.
    const isOutOfMemory = code === killedCode && Date.now() < kills.seenAt + dyingMs
    return this.#keep(service, { ...record, run: { ...run, exit: { code, isOutOfMemory } } })
  }

  async #mountsOf({ tenure, definition, seeds }: Container): Promise<Placement['mounts']> {
    const { imageId, volumes, copies } = definition
    const mounts = copies.map(({ id, ...mount }) => ({ source: join(this.#copies, id), ...mount }))
    if (!mounts.every(({ source }) => existsSync(source)))
      throw new Fault('app/failed', 'the machine lacks a file that the service mounts')
    for (const { name, path, isReadOnly } of volumes) {
      const seed = seeds.find(({ volume }) => volume === name)
      const fill = async (to: string): Promise<void> => {
        // As in Docker, a new volume begins with what the image has at its path.
        if (seed === undefined)
          return this.#podman.withImage(imageId, root => fillVolume(to, root, path, true))
        if (existsSync(join(this.#copies, seed.id))) return fillVolume(to, this.#copies, seed.id, false)
        throw new Fault('app/failed', `the machine lacks the first files of the volume ${name}`)
      }
      mounts.push({ source: await this.#context.volumeFolder(tenure, name, fill), path, isReadOnly })
    }
    return mounts
  }

  async #removeContainer(service: string): Promise<void> {
    const record = await this.#recordOf(service)
    if (record === undefined) return
    await this.#keep(service, { ...record, hash: '', run: undefined })
    const remove = () =>
      this.#podman.run(['rm', '--force', '--ignore', '--time', '0', this.containerOf(service)])
    // It fails now and then while Podman cleans up after the program.
    await remove().catch(remove)
    await this.#removeSecrets(record.secrets)
    await removeTree(this.#layerOf(service))
  }

  async #removeSecrets(secrets: readonly string[]): Promise<void> {
    // Podman's secrets are already gone if its last pod was removed meanwhile.
    if (secrets.length > 0) await this.#podman.run(['secret', 'rm', ...secrets]).catch(withoutFault)
  }

  #layerOf(service: string): string {
    return join(this.#layers, `${service}.layer`)
  }

  async #processOf(container: string): Promise<KnownProcess> {
    const found = identify(Number((await this.#podman.inspect(container, 'State.Pid'))[0]))
    if (found === undefined) throw new Fault('app/failed', 'a container exited before it started')
    return found
  }

  async #live(): Promise<PodRecord> {
    const record = await this.#read<PodRecord>('pod.json')
    if (!isRunning(record?.holder)) throw new Fault('app/failed', 'its pod has exited')
    return record!
  }

  #recordOf(service: string): Promise<ServiceRecord | undefined> {
    return this.#read(`${service}${recordEnding}`)
  }

  async #records(): Promise<Map<string, ServiceRecord>> {
    const records = new Map<string, ServiceRecord>()
    for (const name of (await readdir(this.#folder).catch(unlessMissing)) ?? []) {
      const record = name.endsWith(recordEnding) ? await this.#read<ServiceRecord>(name) : undefined
      if (record !== undefined) records.set(name.slice(0, -recordEnding.length), record)
    }
    return records
  }

  async #keep(service: string, record: ServiceRecord): Promise<ServiceRecord> {
    await this.#writeJson(`${service}${recordEnding}`, record)
    return record
  }

  /** A power failure may leave a broken file, but then it has also ended the pod. */
  async #read<T>(name: string): Promise<T | undefined> {
    return (await readJson(join(this.#folder, name)).catch(error => {
      if (error.code !== 'state/broken') throw error
    })) as T | undefined
  }

  #writeJson(name: string, record: PodRecord | ServiceRecord): Promise<void> {
    return this.#write(name, JSON.stringify(record))
  }

  /** `writeWhole` would wait for a busy disk, and create the folder of a removed pod again. */
  async #write(name: string, text: string): Promise<void> {
    const path = join(this.#folder, name)
    await writeFile(`${path}.new`, text, { mode: 0o600 })
    await rename(`${path}.new`, path)
  }
}
