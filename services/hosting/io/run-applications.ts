// Runs applications on this machine: starts those that it is chosen for, replaces old versions, and stops the others.
//
// The machine learns of an application when somebody asks it about the name. It then reads the published description
// itself, so nobody can make it run anything that is not published with this machine in the list.

import { access, mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { AppResponse } from '../../../base/api/hosting.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { isApplicationName, needsOf, volumesOf } from '../application.ts'
import type { FindApplication, PublishedApplication } from '../applications.ts'
import type { Autoscaling } from '../autoscaling.ts'
import { isChosen } from '../placement.ts'
import { Visitors } from '../requests-by-edge.ts'
import { fetchVolumes, openAppVolumes, saveVolumes, type VolumeContext } from './application-volumes.ts'
import { isGrowing } from './decide-autoscaling.ts'
import type { Internet } from './internet-proxy.ts'
import { type ExecuteResult, openPodman, type Podman } from './podman.ts'
import type { Volumes } from './replicate-volumes.ts'
import { type Instance, startInstance } from './run-application.ts'

export interface RunnerOptions extends Omit<VolumeContext, 'volumes'> {
  readonly settings: Settings
  readonly stack: AsyncDisposableStack
  readonly folder: string
  readonly find: FindApplication
  /** The owner of a name has no funds for this edge. */
  readonly isUnpaid: (name: string) => boolean
  /** Writes the images of a version to a folder. */
  readonly exportImages: (root: string, folder: string, bytesMax: number) => Promise<void>
  /** What applications may reach; undefined if the operator allows nothing. */
  readonly internet: Internet | undefined
  /** Between two machines; undefined if unknown. */
  readonly distanceMs: (from: string, to: string) => number | undefined
  readonly onLine: (name: string, stream: string, text: string) => void
  readonly onUsage: (name: string, unit: 'cpu-ms' | 'byte-hours', amount: number) => void
  /** Free processors or memory have changed. */
  readonly onFree: (free: ReturnType<Runner['free']>) => void
}

export interface Runner {
  answer(name: string): AppResponse
  /** A copy of a volume. Fault content/missing. */
  readVolume: Volumes['read']
  /** Runs a command in a container of the application. Fault app/failed. */
  execute(name: string, service: string, command: readonly string[]): Promise<ExecuteResult>
  socketOf(name: string): string | undefined
  /** An edge sent a request, or a part of it. */
  visited(name: string, edge: string): void
  free(): { readonly processors: number; readonly memoryBytes: number }
}

interface Hosted {
  running: (PublishedApplication & { readonly instance: Instance; readonly pod: string }) | undefined
  /** What a new version takes until it has replaced the old one. */
  starting: PublishedApplication | undefined
  /** The version that is to run, and why it does not. */
  root: string
  why: string
  retryAt: number
  /** When the machines before this one are queried again. */
  lookAt: number
  isBusy: boolean
  /** Until this machine knows whether it has to run the application, the next ones must not start it. */
  undecidedUntil: number
  growth: Autoscaling | undefined
  /** The name is in the file of names. */
  isKept: boolean
}

const nothing: Hosted = {
  running: undefined,
  starting: undefined,
  root: '',
  why: '',
  retryAt: 0,
  lookAt: 0,
  undecidedUntil: 0,
  isBusy: false,
  isKept: false,
  growth: undefined,
}
const intervalMs = 1000
/** A machine that does not run an application asks this often whether it has to. */
const spareIntervalMs = 3000
const decisionMs = 15_000
const usageIntervalMs = 30_000
/** After a failed start, and after a restart because of failed health checks. */
const retryMs = 30_000
/** Machines with copies of volumes, beside the one that runs the application. */
const copiesMax = 3
/** An image of a large program may take this long to begin. */
const startMs = 120_000
const namesMax = 1000

/** Containers of an earlier run are removed first. Faults tool/missing, app/failed. */
export async function openRunner(options: RunnerOptions): Promise<Runner> {
  const { settings, log, stack, folder } = options
  // Sockets of an earlier run would keep the same application from starting.
  await rm(join(folder, 'sockets'), { recursive: true, force: true })
  await mkdir(join(folder, 'sockets'), { recursive: true })
  const isUsed = () =>
    access(join(folder, 'store')).then(
      () => true,
      () => false,
    )
  const podman = await openPodman(folder)
  if (await isUsed()) await podman.removeAll()
  const namesFile = join(folder, 'applications.json')
  const kept = (await readJson(namesFile)) as { names?: string[] } | undefined
  const hosted = new Map<string, Hosted>()
  const visitors = new Visitors()
  /** An edge without applications does not wake up for them. */
  let intervals: readonly (() => void)[] = []
  const learn = (name: string): void => {
    if (hosted.has(name) || hosted.size >= namesMax || !isApplicationName(name)) return
    hosted.set(name, { ...nothing, undecidedUntil: realClock.now() + decisionMs })
    if (intervals.length > 0) return
    const usage = measureUsage(context, hosted)
    intervals = [startInterval(intervalMs, round, logError), startInterval(usageIntervalMs, usage, logError)]
  }
  const free = () => freeOf(settings, hosted)
  const save = async (): Promise<void> => {
    const names = [...hosted].flatMap(([name, { isKept }]) => (isKept ? [name] : []))
    await writeWhole(namesFile, `${JSON.stringify({ version: 1, names })}\n`)
    options.onFree(free())
  }
  const volumes = await openAppVolumes(options, podman)
  const context = { ...options, podman, free, save, volumes, exclusively: createExclusively() }
  let isEnding = false
  const round = async (): Promise<void> => {
    for (const [name, one] of hosted) {
      if (one.isBusy || realClock.now() < one.lookAt) continue
      one.isBusy = true
      void reconcile(context, name, one)
        .then(isKnown => {
          if (!isKnown) hosted.delete(name)
        })
        .catch(error => {
          if (!isEnding)
            log.error({ err: error, application: name }, 'managing an application failed because of a bug')
        })
        .finally(() => {
          one.isBusy = false
        })
    }
  }
  const logError = (err: unknown): void => log.error({ err }, 'managing applications failed')
  for (const name of kept?.names ?? []) learn(name)
  stack.defer(async () => {
    isEnding = true
    for (const end of intervals) end()
    for (const { running } of hosted.values()) running?.instance.detach()
    if (await isUsed()) await podman.close()
  })
  return {
    free,
    readVolume: volumes.read,
    execute: (name, service, command) => execute(podman, name, hosted.get(name)?.running, service, command),
    visited: (name, edge) => visitors.add(name, edge, realClock.now()),
    socketOf: name => hosted.get(name)?.running?.instance.socket,
    answer(name) {
      learn(name)
      const snapshot = volumes.snapshotOf(name)
      const answer = answerOf(hosted.get(name), visitors.of(name, realClock.now()))
      return { ...answer, ...(snapshot && { snapshot }) }
    },
  }
}

function answerOf(one: Hosted = nothing, visitors: AppResponse['visitors'] = {}): AppResponse {
  const { running, starting, root, why, undecidedUntil } = one
  if (running !== undefined) {
    const { instance, application } = running
    const load = application.countMax === undefined ? {} : { load: instance.load(), visitors }
    return { why, ...load, state: instance.state(), root: running.root }
  }
  if (starting !== undefined) return { state: 'starting', root: starting.root, why: '' }
  if (why !== '') return { state: 'refused', root, why }
  if (realClock.now() < undecidedUntil) return { state: 'starting', root, why }
  // The next machines do not wait for this one then.
  if (root === '') return { state: 'refused', root, why: 'the machine cannot read what is published' }
  return { state: 'none', root, why }
}

function freeOf(settings: Settings, hosted: ReadonlyMap<string, Hosted>): ReturnType<Runner['free']> {
  const used = [...hosted.values()].flatMap(({ running, starting }) =>
    [running, starting].flatMap(one => (one === undefined ? [] : [needsOf(one.application)])),
  )
  const sum = (key: 'processors' | 'memoryBytes'): number => used.reduce((total, one) => total + one[key], 0)
  const processors = Math.max(0, settings['hosting.processors'] - sum('processors'))
  return {
    processors: Math.round(1000 * processors) / 1000,
    memoryBytes: Math.max(0, settings['hosting.memoryBytesMax'] - sum('memoryBytes')),
  }
}

/** The first service if none is named. */
function execute(
  podman: Podman,
  name: string,
  running: Hosted['running'],
  service: string,
  command: readonly string[],
): ReturnType<Runner['execute']> {
  if (running === undefined) throw new Fault('app/failed', `${name} does not run here`)
  const found = running.application.services.find(one => service === '' || one.name === service)
  if (found === undefined) throw new Fault('input/invalid', `${name} has no service ${service}`)
  return podman.execute(running.pod, found.name, command)
}

interface Context extends RunnerOptions, VolumeContext {
  readonly podman: Podman
  readonly free: Runner['free']
  readonly save: () => Promise<void>
  /** An image that no container uses yet must not be removed. */
  readonly exclusively: <T>(action: () => Promise<T>) => Promise<T>
}

function createExclusively(): Context['exclusively'] {
  let last: Promise<unknown> = Promise.resolve()
  return action => {
    const next = last.then(action)
    last = next.catch(() => {})
    return next
  }
}

/** Returns false if this machine has nothing to do with the name. */
async function reconcile(context: Context, name: string, one: Hosted): Promise<boolean> {
  const { self, find, states } = context
  const found = await find(name, new AbortController().signal).catch(error => {
    if (isFault(error)) return 'unknown' as const
    throw error
  })
  if (found === 'unknown') {
    one.root = ''
    return true
  }
  const machines = found?.application.machines ?? []
  if (found === undefined || !machines.includes(self)) {
    await stop(context, one)
    return false
  }
  if (one.root !== found.root) {
    one.root = found.root
    one.why = ''
    one.retryAt = 0
  }
  if (!one.isKept) {
    one.isKept = true
    await context.save()
  }
  const hasVolumes = volumesOf(found.application).length > 0
  // The next machine learns of the application by the question.
  const { countMax = 1 } = found.application
  await states().refresh(
    name,
    hasVolumes || countMax > 1 ? machines : machines.slice(0, machines.indexOf(self) + 2),
  )
  const stateOf = (peer: string) => states().stateOf(name, peer)
  const isRunning = one.running?.instance.state() === 'running'
  const isOurs =
    isChosen(self, found.application, stateOf, isRunning, hasVolumes) ||
    isGrowing(context, name, one, found.application)
  if (hasVolumes && one.running === undefined) {
    const next = machines.filter(peer => stateOf(peer) !== 'running').slice(0, copiesMax)
    if (isOurs || next.includes(self)) await fetchVolumes(context, name, machines)
  }
  if (!isOurs) {
    one.undecidedUntil = 0
    one.lookAt = realClock.now() + spareIntervalMs
    await stop(context, one)
  } else if (realClock.now() >= one.retryAt) await run(context, name, one, found)
  return true
}

async function run(context: Context, name: string, one: Hosted, found: PublishedApplication): Promise<void> {
  const { running } = one
  if (context.isUnpaid(name)) {
    one.why = 'its owner has no funds'
    return stop(context, one)
  }
  if (running !== undefined && running.application.build === found.application.build) {
    const { instance } = running
    one.running = { ...running, ...found }
    const state = instance.state()
    if (state === 'running') one.why = await saveVolumes(context, name, one.running)
    if (one.why !== '') return stop(context, one)
    if (state === 'running' || instance.stateMs() < (state === 'starting' ? startMs : retryMs)) return
    one.why = 'it does not answer its health check'
    one.retryAt = realClock.now() + retryMs
    return stop(context, one)
  }
  const needs = needsOf(found.application)
  const fits = (): boolean => {
    const { processors, memoryBytes } = context.free()
    return processors >= needs.processors && memoryBytes >= needs.memoryBytes
  }
  // With room for both, the old version answers until the new one does. Two programs cannot share volumes.
  if (!fits() || volumesOf(found.application).length > 0) await stop(context, one)
  if (!fits()) {
    one.why = 'the machine has no room for it'
    return
  }
  one.starting = found
  try {
    const next = await context.exclusively(() => start(context, name, found))
    await untilRunning(next.instance)
    const before = one.running
    one.running = next
    one.why = ''
    await before?.instance.stop()
    context.log.info({ application: name, version: found.root }, 'an application was started')
  } catch (error) {
    if (!isFault(error)) throw error
    one.why = error.message
    one.retryAt = realClock.now() + retryMs
    context.log.warn({ application: name, what: error.message }, 'an application could not be started')
  } finally {
    one.starting = undefined
  }
  await context.exclusively(() => context.podman.prune())
  await context.save()
}

async function start(
  { podman, volumes, internet, settings, folder, exportImages, onLine }: Context,
  name: string,
  found: PublishedApplication,
): Promise<NonNullable<Hosted['running']>> {
  const bytesPerSMax = settings['hosting.bytesPerSMax']
  const pod = `${name}-${found.root.slice(-8).toLowerCase()}`
  const bytesMax = settings['hosting.imageBytesMax']
  const images = await mkdtemp(join(folder, 'images-'))
  try {
    await exportImages(found.root, images, bytesMax)
    const instance = await startInstance({
      podman,
      pod,
      application: found.application,
      folder: images,
      imageBytesMax: bytesMax,
      stateFolder: join(folder, 'sockets'),
      now: realClock.now,
      volumePrefix: `${name}.`,
      internet,
      bytesPerSMax,
      prepare: pid => volumes.prepare(name, found.application, pid),
      onLine: (service, stream, text) => onLine(name, stream, `${service}: ${text}`),
    })
    return { ...found, instance, pod }
  } finally {
    await rm(images, { recursive: true, force: true })
  }
}

/** Fault app/failed, with the instance stopped. */
async function untilRunning(instance: Instance): Promise<void> {
  while (instance.state() !== 'running') {
    if (instance.stateMs() > startMs) {
      await instance.stop()
      throw new Fault('app/failed', `it has answered no health check for ${startMs / 1000} s`)
    }
    await delay(200)
  }
}

async function stop(context: Context, one: Hosted): Promise<void> {
  const { running } = one
  if (running === undefined) return
  one.running = undefined
  await running.instance.stop()
  await context.exclusively(() => context.podman.prune())
  await context.save()
}

/** Podman counts from the start of each container. */
function measureUsage({ podman, volumes, onUsage }: Context, hosted: ReadonlyMap<string, Hosted>) {
  let counted: ReadonlyMap<string, number> = new Map()
  let measuredAt = realClock.now()
  return async (): Promise<void> => {
    const pods = new Map([...hosted].flatMap(([name, { running }]) => (running ? [[running.pod, name]] : [])))
    const now = realClock.now()
    const hours = (now - measuredAt) / 3_600_000
    measuredAt = now
    await volumes.clean(new Set(hosted.keys()))
    const next = new Map<string, number>()
    for (const { container, cpuMs, memoryBytes } of pods.size === 0 ? [] : await podman.usage()) {
      const name = pods.get(container.slice(0, container.lastIndexOf('.')))
      if (name === undefined) continue
      next.set(container, cpuMs)
      onUsage(name, 'cpu-ms', Math.max(0, cpuMs - (counted.get(container) ?? 0)))
      onUsage(name, 'byte-hours', memoryBytes * hours)
    }
    counted = next
  }
}
