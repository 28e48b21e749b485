// One application that runs on this machine: its containers, the way in, and steady health checks.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { type Application, needsOf } from '../application.ts'
import type { Instance } from '../deployment.ts'
import type { Launch } from '../engine.ts'
import type { FullService } from '../sealed-services.ts'
import { type Containers, Supervisor } from '../supervisor.ts'
import { followLog } from './container-log.ts'
import { readCpuMs } from './cpu-time.ts'
import { probeEntrance, slowMs } from './entrance-check.ts'
import { type Holding, holdResponses } from './hold-responses.ts'
import { proxyPort, proxyVariables, serveInternet } from './internet-proxy.ts'
import { linksOf, type Outside, serveWaysOut, type WayOut } from './links.ts'
import { bridgeAddress, connectService, createBridge, serviceAddress } from './pod-bridge.ts'
import type { Podman } from './podman.ts'
import { extractCopies } from './sealed-files.ts'
import { WritableLayers } from './writable-layers.ts'

export interface InstanceOptions extends Launch, Outside {
  readonly podman: Podman
  readonly services: readonly (FullService & { readonly imageId: string })[]
  /** The containers may write this much outside their volumes. */
  readonly writtenBytesMax: number
  readonly layersFolder: string
  /** The limit applies to each direction. */
  readonly bytesPerSMax: number
  readonly volumeFolders: ReadonlyMap<string, string>
  /** It is undefined if responses wait for nothing. */
  readonly holding: Holding | undefined
  readonly now: () => number
}

const program = fileURLToPath(new URL('./port-forwarder.ts', import.meta.url))
const startMs = 10_000
const checkIntervalMs = 1000
const diskIntervalMs = 10_000

/** Faults app/failed, bytes/malformed. Nothing is left then. */
export async function startInstance(options: InstanceOptions): Promise<Instance> {
  const instance = new PodInstance(options)
  try {
    await instance.open()
    return instance
  } catch (error) {
    await instance.stop()
    throw error
  }
}

class PodInstance implements Instance {
  readonly socket: string
  /** Health checks use this socket, at which responses do not wait for a copy. */
  readonly #direct: string
  /** This process is in the network namespace and the user namespace of the application. */
  #pid = 0
  readonly #options: InstanceOptions
  readonly #names: readonly string[]
  readonly #isSealed: boolean
  readonly supervisor: Supervisor
  #failure = ''
  /** These end with the process of the edge, while the files and logs end with the containers. */
  readonly #connections = new DisposableStack()
  readonly #files = new AsyncDisposableStack()
  readonly #stopped = new AbortController()
  #load: ReturnType<typeof measureLoad> | undefined

  constructor(options: InstanceOptions) {
    const { podman, pod, services, deployment, now } = options
    this.#options = options
    this.#names = services.map(({ name }) => name)
    this.#direct = this.#file('sock')
    this.socket = options.holding === undefined ? this.#direct : this.#file('held')
    this.#isSealed = deployment.application.serviceKeys !== undefined
    const containers = containersOf(podman, pod, async (service, pid) => {
      if (this.#isSealed) await connectService(this.#pid, pid, this.#names.indexOf(service))
    })
    this.supervisor = new Supervisor(
      { services, healthPath: deployment.application.entrance.health },
      { ...containers, probe: path => probeEntrance(this.#direct, path) },
      now,
    )
  }

  async open(): Promise<void> {
    const { podman, pod, internet, holding, volumeFolders, now } = this.#options
    const { name, application } = this.#options.deployment
    const sharesLoopback = !this.#isSealed
    const hosts = this.#options.services.map(({ name, hostName, aliases, isEntrance }, i) => ({
      address: sharesLoopback ? '127.0.0.1' : serviceAddress(i),
      names: [...new Set([name, hostName, ...aliases])],
      isEntrance,
    }))
    // On a shared loopback interface, the links would take the ports of the application's own servers.
    const links = sharesLoopback ? [] : linksOf(name, this.#options.services, this.#options.links)
    const known = [...hosts, ...links]
    const proxyAddress = sharesLoopback ? '127.0.0.1' : bridgeAddress
    const direct = known.flatMap(({ names }) => names)
    const variables = internet && proxyVariables(proxyAddress, direct)
    const services = this.#options.services.map(service => {
      const logFile = this.#file(`${service.name}.log`)
      this.#files.defer(
        followLog(logFile, (stream, text) => this.#options.onLine(service.name, stream, text)),
      )
      return { ...service, environment: { ...variables, ...service.environment }, logFile }
    })
    const [hostsFile, outSocket] = [this.#file('hosts'), this.#file('out')]
    const lines = known.map(({ address, names }) => `${address} ${names.join(' ')}\n`)
    await writeFile(hostsFile, ['127.0.0.1 localhost\n', ...lines].join(''))
    const waysOut: WayOut[] = [...links]
    if (internet !== undefined)
      waysOut.push({ address: proxyAddress, port: proxyPort, accept: serveInternet(internet) })
    this.#connections.defer(await serveWaysOut(outSocket, waysOut))
    const layers = await WritableLayers.open(
      join(this.#options.layersFolder, pod),
      this.#options.writtenBytesMax,
    )
    this.#files.use(layers)
    const copies = services.flatMap(service => service.copies)
    const copiesFolder = join(layers.folder, 'copies')
    const prepare = async (pid: number): Promise<void> => {
      if (!sharesLoopback) await createBridge(pid, new Set(links.map(({ address }) => address)))
      if (copies.length > 0) await extractCopies(pid, this.#options.folder, copies, copiesFolder)
    }
    this.#pid = await podman.create({
      name: pod,
      hostsFile,
      sharesLoopback,
      copiesFolder,
      services,
      volumeFolders,
      prepare,
    })
    await layers.add(await podman.layersOf(pod, this.#names))
    const entrances = hosts.flatMap(({ address, isEntrance }) => (isEntrance ? address : [])).join()
    const listeners = waysOut.map(({ address, port }) => `${address}:${port}`).join()
    const ways = [this.#direct, entrances, `${application.entrance.port}`, outSocket, listeners]
    const words = [`${this.#options.bytesPerSMax}`, ...ways]
    this.#connections.defer(await forward(this.#pid, words))
    if (holding !== undefined)
      this.#connections.defer(await holdResponses(this.socket, this.#direct, holding))
    if (application.countMax !== undefined) this.#load = measureLoad(this.#pid, application, now)
    void this.#repeat(checkIntervalMs, () => this.supervisor.turn())
    void this.#repeat(checkIntervalMs, async () => this.#load?.measure(this.supervisor.answerMs))
    void this.#repeat(diskIntervalMs, () => this.#checkDisk(layers))
  }

  state(): ReturnType<Instance['state']> {
    return this.supervisor.state()
  }

  problem(): string {
    return this.supervisor.problem()
  }

  failure(): string {
    return this.#failure
  }

  load(): number {
    return this.#load?.value() ?? 0
  }

  detach(): void {
    this.#stopped.abort()
    this.supervisor.detach()
    this.#connections.dispose()
  }

  async stop(): Promise<void> {
    const { podman, pod } = this.#options
    this.#stopped.abort()
    try {
      await this.supervisor.stopAll()
    } finally {
      this.detach()
      await podman.remove(pod)
      await this.#files.disposeAsync()
    }
  }

  /** Returns the path of a file that is deleted with the containers. */
  #file(ending: string): string {
    const path = join(this.#options.stateFolder, `${this.#options.pod}.${ending}`)
    this.#files.defer(() => rm(path, { recursive: true, force: true }))
    return path
  }

  async #repeat(intervalMs: number, task: () => Promise<void>): Promise<void> {
    for (const { signal } = this.#stopped; !signal.aborted; await delay(intervalMs, signal))
      await task().catch(this.#options.onBug)
  }

  async #checkDisk(layers: WritableLayers): Promise<void> {
    const { writtenBytesMax } = this.#options
    if (await layers.areTooLarge())
      this.#failure = `its containers have written more than ${writtenBytesMax} bytes outside volumes`
  }
}

/** Podman is asked only when a process is gone, because each question takes 50 ms of CPU time. */
function containersOf(
  podman: Podman,
  pod: string,
  connect: (service: string, pid: number) => Promise<void>,
): Omit<Containers, 'probe'> {
  const pids = new Map<string, number>()
  const isAlive = (service: string): boolean => existsSync(`/proc/${pids.get(service)}`)
  return {
    start: async service =>
      void pids.set(service, await podman.start(pod, service, pid => connect(service, pid))),
    stop: service => podman.stop(pod, [service]),
    exitOf: async service => (isAlive(service) ? undefined : podman.exitOf(pod, service)),
    passes: async (service, { command, timeoutMs }) =>
      (await podman.execute(pod, service, command, timeoutMs)).code === 0,
  }
}

/** The load is the mean of about five measurements. */
function measureLoad(pid: number, application: Application, now: () => number) {
  const { processors } = needsOf(application)
  let [mean, usedMs, at] = [0, Number.NaN, now()]
  return {
    value: () => mean,
    async measure(answerMs: number): Promise<void> {
      const total = (await readCpuMs(pid)) ?? Number.NaN
      const used = (total - usedMs) / (now() - at) / processors
      const share = Math.max(used, answerMs / slowMs)
      if (share >= 0) mean = 0.8 * mean + 0.2 * share
      ;[usedMs, at] = [total, now()]
    },
  }
}

/** Returns the end of the process. Fault app/failed. */
async function forward(pid: number, ways: readonly string[]): Promise<() => void> {
  const words = [`--net=/proc/${pid}/ns/net`, process.execPath, program, ...ways]
  const child = spawn('nsenter', words, {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    env: { PATH: process.env['PATH'] },
  })
  let text = ''
  child.stderr!.on('data', chunk => (text = `${text}${chunk}`.slice(-2000)))
  const timer = setTimeout(() => child.kill('SIGKILL'), startMs)
  const ended = once(child, 'exit').then(() => {
    throw new Fault('app/failed', `the network of the application cannot be entered: ${text.trim()}`)
  })
  ended.catch(() => {})
  await Promise.race([once(child, 'message'), ended])
  clearTimeout(timer)
  return () => void child.kill('SIGKILL')
}
