// One application that runs on this machine: its containers, the way in, and steady health checks.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../../base/fault.ts'
import { http } from '../../../base/io/node-http.ts'
import { type Application, needsOf } from '../application.ts'
import { followLog } from './container-log.ts'
import { readCpuMs } from './cpu-time.ts'
import { type Internet, proxyPort, proxyVariables, serveInternet } from './internet-proxy.ts'
import type { Pod, Podman } from './podman.ts'

export interface Instance {
  /** The application answers HTTP at this Unix socket. */
  readonly socket: string
  /** This process is in the network namespace and the user namespace of the application. */
  readonly pid: number
  /** `starting` until the first check has passed. */
  state(): 'starting' | 'running' | 'failing'
  /**
   * Of the last seconds: the CPU time as a share of what is allowed, or the time of a health check as a share of
   * `slowMs` if that is more. Measured if `countMax` is set.
   */
  load(): number
  /** Returns how long the state has lasted. */
  stateMs(): number
  /** Ends everything but the containers. */
  detach(): void
  stop(): Promise<void>
}

export interface InstanceOptions {
  readonly podman: Podman
  /** The name is unique among the pods of this machine. */
  readonly pod: string
  readonly application: Application
  /** This folder has the published images. */
  readonly folder: string
  /** Each image may take this much disk space. */
  readonly imageBytesMax: number
  /** The socket and the logs go into this folder, which must exist. */
  readonly stateFolder: string
  /** It is undefined if the application may not reach the Internet. */
  readonly internet: Internet | undefined
  /** The limit applies to each direction. */
  readonly bytesPerSMax: number
  readonly volumePrefix: string
  readonly prepare: Pod['prepare']
  readonly onLine: (service: string, stream: string, text: string) => void
  readonly now: () => number
}

const program = fileURLToPath(new URL('./port-forwarder.ts', import.meta.url))
const startMs = 10_000
const checkIntervalMs = 1000
const checkMs = 3000
/** An application that answers so slowly is busy, whatever it waits for. */
const slowMs = 1000
/** An instance counts as failing after this many failed checks in a row. */
const failuresMax = 3

/** Faults app/failed, bytes/too-large. Nothing is left then. */
export async function startInstance(options: InstanceOptions): Promise<Instance> {
  const { podman, pod, application, folder, stateFolder, now } = options
  const names = application.services.map(({ name }) => name)
  const variables = options.internet === undefined ? {} : proxyVariables(names)
  const services: Pod['services'][number][] = []
  for (const { image, ...service } of application.services) {
    const imageId = await podman.importImage(folder, image, options.imageBytesMax)
    const logFile = join(stateFolder, `${pod}.${service.name}.log`)
    const environment = { ...variables, ...service.environment }
    services.push({ ...service, environment, imageId, logFile })
  }
  const socket = join(stateFolder, `${pod}.sock`)
  const hostsFile = join(stateFolder, `${pod}.hosts`)
  await writeFile(hostsFile, `127.0.0.1 localhost ${services.map(({ name }) => name).join(' ')}\n`)
  const logs = services.map(({ name, logFile }) =>
    followLog(logFile, (stream, text) => options.onLine(name, stream, text)),
  )
  const proxySocket = options.internet === undefined ? '' : join(stateFolder, `${pod}.out`)
  const endInternet = options.internet && (await serveInternet(proxySocket, options.internet))
  let endForwarder = (): void => {}
  const removeAll = async (): Promise<void> => {
    endForwarder()
    endInternet?.()
    await podman.remove(pod)
    for (const end of logs) end()
    await Promise.all(
      [socket, hostsFile, ...services.map(({ logFile }) => logFile)].map(file => rm(file, { force: true })),
    )
  }
  let pid: number
  try {
    const { volumePrefix, prepare } = options
    pid = await podman.start({ name: pod, hostsFile, services, volumePrefix, prepare })
    const ways = [socket, `${application.entrance.port}`, proxySocket, `${proxyPort}`]
    endForwarder = await forward(pid, [`${options.bytesPerSMax}`, ...ways], podman.removal(pod))
  } catch (error) {
    await removeAll()
    throw error
  }
  const { end: endWatch, ...status } = watchState(socket, pid, application, now)
  return {
    socket,
    pid,
    ...status,
    detach() {
      endWatch()
      endForwarder()
      endInternet?.()
    },
    async stop() {
      endWatch()
      await removeAll()
    },
  }
}

/** Checks the application once a second. */
function watchState(
  socket: string,
  pid: number,
  application: Application,
  now: () => number,
): Pick<Instance, 'state' | 'load' | 'stateMs'> & { end(): void } {
  const load = application.countMax === undefined ? undefined : measureLoad(pid, application, now)
  let state: ReturnType<Instance['state']> = 'starting'
  let since = now()
  let failures = 0
  const check = async (): Promise<void> => {
    const askedAt = now()
    const isHealthy = await answers(socket, application.entrance.health)
    await load?.measure(now() - askedAt)
    failures = isHealthy ? 0 : failures + 1
    const next = isHealthy ? 'running' : state === 'running' && failures >= failuresMax ? 'failing' : state
    if (next !== state) since = now()
    state = next
  }
  let isStopped = false
  const watch = async (): Promise<void> => {
    while (!isStopped) {
      await check()
      await new Promise(resolve => setTimeout(resolve, checkIntervalMs).unref())
    }
  }
  void watch()
  return {
    state: () => state,
    load: () => load?.value() ?? 0,
    stateMs: () => now() - since,
    end() {
      isStopped = true
    },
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
async function forward(
  pid: number,
  ways: readonly string[],
  removal: ReturnType<Podman['removal']>,
): Promise<() => void> {
  const words = [`--net=/proc/${pid}/ns/net`, process.execPath, program, ...ways, ...removal.words]
  const child = spawn('nsenter', words, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'], env: removal.env })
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

/** Without a path, any response is enough. */
function answers(socketPath: string, health: string): Promise<boolean> {
  return new Promise(resolve => {
    const options = {
      socketPath,
      path: health || '/',
      agent: false,
      timeout: checkMs,
      headers: { host: 'localhost' },
    }
    const request = http.request(options, response => {
      response.destroy()
      resolve(health === '' || response.statusCode! < 400)
    })
    request.once('timeout', () => request.destroy())
    request.once('error', () => resolve(false))
    request.end()
  })
}
