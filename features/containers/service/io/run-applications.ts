// Connects the reconciler to an engine and to the disk: starts containers, measures them, and remembers their names.

import { randomBytes } from 'node:crypto'
import { mkdir, mkdtempDisposable, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import { openStateFile } from '../../../../base/io/state-file.ts'
import { parseCid } from '../../../../content/dag/cid.ts'
import type { Host } from '../../../../services/host.ts'
import type { AppResponse, CommandResponse, SessionRequest } from '../../api.ts'
import { needsOf, volumesOf } from '../application.ts'
import type { Deployment, Running } from '../deployment.ts'
import type { Engine, Launch, Reports } from '../engine.ts'
import { engineProblem } from '../engine-choice.ts'
import { imageArchitecture } from '../placement.ts'
import { Reconciler, type ReconcilerOptions, type Room } from '../reconciler.ts'
import { type FullService, sealingPurpose, withDefaults } from '../sealed-services.ts'
import { watchApplications } from '../watch-applications.ts'
import { applicationsFileIn, type Kept } from './applications-file.ts'
import { exportFolder } from './export-folder.ts'
import { openFiles } from './sealed-files.ts'
import type { PrepareSession } from './sessions.ts'

export interface RunnerOptions
  extends Pick<ReconcilerOptions, 'find' | 'states' | 'orders' | 'exits' | 'onListed' | 'onStopping'> {
  readonly folder: string
  readonly engine: Engine
  /** Called when the free room has changed. */
  readonly onFree: (free: Room) => void
}

const usageIntervalMs = 30_000
const imageFilesMax = 2000
const imagesPrefix = 'images-'

export class Runner {
  readonly #host: Host
  readonly #options: RunnerOptions
  readonly #engine: Engine
  readonly #reconciler: Reconciler
  /** Pruning must not remove an image that no container uses yet, so it waits until no start is under way. */
  #starts = 0
  #isPruningDue = false
  #pruning: Promise<unknown> = Promise.resolve()
  #measuredAt: number

  static async open(host: Host, options: RunnerOptions): Promise<Runner> {
    const { folder, engine } = options
    // The sockets of an earlier run would keep the same application from starting.
    await rm(join(folder, 'sockets'), { recursive: true, force: true })
    await mkdir(join(folder, 'sockets'), { recursive: true })
    // An edge that was killed during a start has left the decrypted files of the application.
    for (const name of await readdir(folder))
      if (name.startsWith(imagesPrefix)) await rm(join(folder, name), { recursive: true, force: true })
    let kept: Kept | undefined
    const file = await openStateFile(
      applicationsFileIn(folder),
      {
        parse: json => [json as Kept | undefined],
        text: () => `${JSON.stringify({ version: 1, ...kept })}\n`,
        damage: host.damage,
      },
      host.log,
    )
    const runner = new Runner(host, options, next => {
      kept = next
      file.write()
      return file.saved()
    })
    const [restored] = file.restored
    const adopted = (await engine.adopt?.(one => runner.#reportsOf(one))) ?? []
    for (const name of restored?.names ?? [])
      runner.#reconciler.learn(
        name,
        restored?.proven?.find(one => one.name === name),
      )
    for (const running of adopted) runner.#reconciler.adopt(running)
    host.beforeLeaving(signal => runner.#reconciler.handOver(signal))
    host.stack.defer(async () => {
      runner.#reconciler.close()
      await engine.close()
    })
    host.every(usageIntervalMs, 'measuring applications', () => runner.#measure())
    watchApplications(host, runner.#reconciler)
    return runner
  }

  private constructor(host: Host, options: RunnerOptions, save: (kept: Kept) => Promise<void>) {
    const { engine } = options
    this.#host = host
    this.#options = options
    this.#engine = engine
    this.#measuredAt = host.clock.now()
    this.#reconciler = new Reconciler(host, {
      ...options,
      copies: engine.copies,
      containers: {
        start: async (deployment, makeRoom, before, mustReplace, spareBytes) => {
          this.#starts++
          try {
            await this.#pruning
            return await this.#start({ deployment, makeRoom, before, mustReplace, spareBytes })
          } finally {
            this.#starts--
          }
        },
        prune: () => this.#prune(),
      },
      async onChange(names, free, versions) {
        const proven = versions.map(({ name, tenure, root, application }) => ({
          name,
          tenure,
          root,
          application,
        }))
        await save({ names, proven })
        options.onFree(free)
      },
    })
  }

  answer(name: string): AppResponse {
    const architecture = imageArchitecture(process.arch)
    return { ...this.#reconciler.answer(name), engine: this.#engine.name, architecture }
  }

  free(): Room {
    return this.#reconciler.free()
  }

  visited(name: string, edge: string, count = 1): void {
    this.#reconciler.visited(name, edge, count)
  }

  socketOf(name: string): string | undefined {
    return this.#reconciler.serving(name)?.instance.socket
  }

  /** Runs a command in a container, in the first one if `service` is empty. Faults: app/failed, input/invalid. */
  async execute(name: string, service: string, command: readonly string[]): Promise<CommandResponse> {
    const running = this.#running(name)
    const barrier = this.#reconciler.barrierOf(name)
    return this.#engine.execute(running, serviceOf(running, service), command).finally(barrier)
  }

  prepareSession(name: string, task: SessionRequest['task']): ReturnType<PrepareSession> {
    const running = this.#running(name)
    if (task.kind === 'command') {
      const service = serviceOf(running, task.service)
      const barrier = this.#reconciler.barrierOf(name)
      return session => this.#engine.attach(running, { ...task, service }, session).finally(barrier)
    }
    const { kind, volume } = task
    const all = volumesOf(running.application)
    if (!all.includes(volume))
      throw new Fault(
        'input/invalid',
        `${name} has no volume ${volume}, but ${all.join(', ') || 'none at all'}`,
      )
    return async ({ input, send }) => {
      const volumes = this.#engine.volumes!
      if (kind === 'export') await volumes.export(running, volume, archive => send('output', archive))
      else await volumes.import(running, volume, input, action => this.#reconciler.restart(name, action))
      return 0
    }
  }

  #running(name: string): Running {
    const running = this.#reconciler.running(name)
    if (running === undefined) throw new Fault('app/failed', `${name} is not running here`)
    return running
  }

  async #prune(): Promise<void> {
    this.#isPruningDue = this.#starts > 0
    if (this.#isPruningDue) return
    const pruned = this.#pruning.then(() => this.#engine.prune())
    this.#pruning = pruned.catch(() => {})
    await pruned
  }

  #reportsOf({ name, tenure }: Deployment): Reports {
    const { sites, date, log } = this.#host
    return {
      onStopping: this.#options.onStopping,
      onBug: err => log.error({ err, application: name }, 'watching an application failed because of a bug'),
      onLine: (service, level, text, at = date()) =>
        sites.logs.add(tenure, { at, level, text: `${service}: ${text}` }),
    }
  }

  async #start(
    wanted: Pick<Launch, 'deployment' | 'makeRoom' | 'before' | 'mustReplace' | 'spareBytes'>,
  ): Promise<Running> {
    const { settings, sites } = this.#host
    const { deployment, before } = wanted
    const { folder } = this.#options
    const { name, root, application } = deployment
    const problem = engineProblem(application, this.#engine.name)
    if (problem !== undefined) throw new Fault('app/failed', problem)
    // The name is part of the paths of sockets, which have at most 107 bytes.
    const pod = `${name.slice(0, 24)}-${randomBytes(4).toString('hex')}`
    const bytesMax = settings['hosting.imageBytesMax']
    await using images = await mkdtempDisposable(join(folder, imagesPrefix))
    const limits = { bytesMax, filesMax: imageFilesMax }
    await exportFolder(cid => sites.getBlock(cid, parseCid(root)), root, 'images', images.path, limits)
    const instance = await this.#engine.start({
      ...wanted,
      ...this.#reportsOf(deployment),
      pod,
      services: await this.#servicesOf(deployment, images.path),
      folder: images.path,
      stateFolder: join(folder, 'sockets'),
    })
    return { ...deployment, instance, pod: instance === before?.instance ? before.pod : pod }
  }

  /** Decrypts the private part in `folder`. Faults: app/failed, bytes/malformed, bytes/too-large. */
  async #servicesOf({ name, application }: Deployment, folder: string): Promise<readonly FullService[]> {
    const { peers, tenures, settings } = this.#host
    if (application.serviceKeys === undefined) return application.services.map(withDefaults)
    const box = Buffer.from(application.serviceKeys[peers.self] ?? '', 'base64url')
    const key = peers.open(box, sealingPurpose(name))
    const { owner, services } = await openFiles(folder, key, application, settings['hosting.imageBytesMax'])
    if (tenures.mayUseDataOf(name, owner)) return services
    throw new Fault('app/failed', 'its private values belong to a former owner of the name: deploy it again')
  }

  async #measure(): Promise<void> {
    const { clock, usage, tenures } = this.#host
    const names = new Map(this.#reconciler.allRunning().map(({ pod, name }) => [pod, name]))
    const hours = (clock.now() - this.#measuredAt) / 3_600_000
    this.#measuredAt = clock.now()
    for (const { name: site, application } of this.#reconciler.allRunning()) {
      const { processors, memoryBytes } = needsOf(application)
      usage.add({ service: 'hosting', site, unit: 'reserved-cpu-ms', amount: processors * hours * 3_600_000 })
      usage.add({ service: 'hosting', site, unit: 'reserved-byte-hours', amount: memoryBytes * hours })
    }
    if (this.#isPruningDue) await this.#prune()
    // Without these files, the volumes would count as unused.
    if (!this.#host.damage.has('hosting/applications.json', 'tenures.json'))
      await this.#engine.volumes?.clean(
        new Set(this.#reconciler.knownNames().map(name => tenures.keyOf(name))),
      )
    for (const { pod, cpuMs, memoryBytes } of names.size === 0 ? [] : await this.#engine.usage()) {
      const site = names.get(pod)
      if (site === undefined) continue
      usage.add({ service: 'hosting', site, unit: 'cpu-ms', amount: cpuMs })
      usage.add({ service: 'hosting', site, unit: 'byte-hours', amount: memoryBytes * hours })
    }
  }
}

/** An empty name selects the first service. Fault input/invalid. */
function serviceOf({ name, application }: Running, service: string): string {
  const found = application.services.find(one => service === '' || one.name === service)
  if (found === undefined) throw new Fault('input/invalid', `${name} has no service ${service}`)
  return found.name
}
