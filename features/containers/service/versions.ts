// Brings the containers of an application to its published version, and back to the previous one if that fails.

import { isFault } from '../../../base/fault.ts'
import type { Host } from '../../../services/host.ts'
import type { ServiceOrder } from '../api.ts'
import { needsOf, volumesOf } from './application.ts'
import type { Deployment, Running } from './deployment.ts'
import type { ExitHistory } from './exit-history.ts'
import { type Hosted, isReady, noRoom, retryMs, unpaid } from './hosted-application.ts'

export interface Room {
  readonly processors: number
  readonly memoryBytes: number
}

export interface VersionOptions {
  readonly containers: {
    /**
     * Calls `makeRoom` once the images are here. If it `isInPlace`, the result has the instance of `before`, whose
     * unchanged services go on. With `mustReplace`, both cannot run at once. Faults: app/failed, bytes/*, content/*.
     */
    start(
      deployment: Deployment,
      makeRoom: (isInPlace?: boolean) => Promise<void>,
      before: Running | undefined,
      mustReplace: boolean,
      spareBytes: number,
    ): Promise<Running>
    /** Removes the images that no container uses. */
    prune(): Promise<void>
  }
  /** Returns the owner's orders for the published version, the newest one last. */
  readonly orders: (name: string) => readonly ServiceOrder[]
  readonly exits: Pick<ExitHistory, 'add' | 'of' | 'delete'>
  /** Called when an instance must get no further requests, before it is stopped. */
  readonly onStopping?: () => void
}

interface Machine {
  free(): Room
  /** Called when the free capacity may have changed. */
  changed(): Promise<void>
}

export class Versions {
  readonly #host: Host
  readonly #options: VersionOptions
  readonly #machine: Machine

  constructor(host: Host, options: VersionOptions, machine: Machine) {
    this.#host = host
    this.#options = options
    this.#machine = machine
  }

  /** Call it about once a second while this machine is to run the application. It waits for no program. */
  async run(one: Hosted, deployment: Deployment): Promise<void> {
    const { sites, clock } = this.#host
    if (sites.isUnpaid(one.name)) {
      one.why = unpaid
      return this.stop(one)
    }
    if (one.running !== undefined) await this.#watch(one, one.running, deployment)
    if (one.next !== undefined) await this.#watchNext(one, one.next, deployment)
    const { running, previous } = one
    const hasFailed = one.failedRoot === deployment.root
    const fallback = isSame(previous, deployment) ? undefined : previous
    const fallsBack = hasFailed && fallback !== undefined
    // Without a version to return to, the services that have started go on, as with Compose.
    const isSettled = isSame(running, deployment) ? !fallsBack : running !== undefined && hasFailed
    if (isSettled || one.next !== undefined || clock.now() < one.retryAt) return
    one.fallsBack = fallback !== undefined
    if (!fallsBack) await this.start(one, deployment)
    if (one.failedRoot === deployment.root && fallback !== undefined && !isSame(one.running, fallback))
      await this.start(one, fallback)
    one.fallsBack = false
    if (one.running === undefined && one.replica?.holds) one.yieldsUntil = clock.now() + retryMs
  }

  /** Returns when the containers exist. A failure is noted in `one`. */
  async start(one: Hosted, deployment: Deployment): Promise<void> {
    const { log, clock } = this.#host
    const { name: application, root: version } = deployment
    const before = one.running
    const sharesVolumes = [deployment, before ?? deployment].some(
      ({ application }) => volumesOf(application).length > 0,
    )
    if (!this.fits(deployment, before)) {
      one.why = noRoom
      // The next machine cannot take the new version while this one has the data.
      if (sharesVolumes && before !== undefined) one.failedRoot = version
      else await this.stop(one)
      return
    }
    // With room for both, the old version answers until the new one does.
    const mustReplace = sharesVolumes || version !== one.root || !this.fits(deployment)
    const spareBytes = this.#left(deployment, before).memoryBytes
    let isPrepared = false
    const makeRoom = async (isInPlace = false): Promise<void> => {
      isPrepared = true
      if (before === undefined) return
      // The instance is no longer the old version, even if the update breaks off.
      if (isInPlace) one.running = { ...before, application: { ...before.application, build: '' } }
      else if (mustReplace) await this.end(one)
    }
    one.starting = deployment
    try {
      const started = await this.#options.containers.start(
        deployment,
        makeRoom,
        before,
        mustReplace,
        spareBytes,
      )
      if (one.running === undefined || one.running.instance === started.instance) {
        one.running = started
        one.orders = this.#options.orders(one.name)
      } else one.next = started
      if (version === one.root) [one.why, one.failedRoot] = ['', '']
      this.supervise(one, started)
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code === undefined) log.error({ err: error, application }, 'a start failed because of a bug')
      // Errors such as a full disk are not Faults. Their messages contain paths, and the reason is public.
      const why = isFault(error) ? message : `the machine has failed: ${code ?? 'its log says why'}`
      const isMixed = one.running?.application.build === ''
      if (isMixed && (version !== one.root || !one.fallsBack)) await this.end(one)
      // The version is not to blame if the lease has ended meanwhile.
      if (one.replica?.holds !== false) {
        one.why = why
        one.retryAt = clock.now() + retryMs
        if (isPrepared && version === one.root) one.failedRoot = version
      }
      log.warn({ application, what: message }, 'an application could not be started')
    } finally {
      one.starting = undefined
    }
    // The previous version starts sooner if its images are still here.
    if (one.fallsBack && version === one.root) await this.#machine.changed()
    else await this.tidy()
  }

  /** Lets an instance pass traffic, and its services start. Further calls do nothing. */
  supervise(one: Hosted, { instance, tenure }: Running): void {
    instance.resume?.()
    instance.supervisor?.follow({
      orders: () => (one.running?.instance === instance ? one.orders : this.#options.orders(one.name)),
      onExit: (exit, isFound) => this.#options.exits.add(one.name, tenure, exit, isFound),
    })
  }

  /** Whether the machine has room for a version, if `replaced` ends. */
  fits(deployment: Deployment, replaced?: Running): boolean {
    return Object.values(this.#left(deployment, replaced)).every(left => left >= 0)
  }

  #left({ application }: Deployment, replaced?: Running): Room {
    const free = this.#machine.free()
    const needs = needsOf(application)
    const more = needsOf(replaced?.application ?? { services: [] })
    return {
      processors: free.processors + more.processors - needs.processors,
      memoryBytes: free.memoryBytes + more.memoryBytes - needs.memoryBytes,
    }
  }

  /** Removes the containers and their images. */
  async stop(one: Hosted): Promise<void> {
    if (one.running === undefined && one.next === undefined) return
    await this.end(one)
    await this.tidy()
  }

  /** Removes the containers. */
  async end(one: Hosted): Promise<void> {
    const all = [one.running, one.next]
    one.running = one.next = undefined
    if (all.some(Boolean)) this.#options.onStopping?.()
    await Promise.all(all.map(running => running?.instance.stop()))
  }

  async tidy(): Promise<void> {
    await this.#options.containers.prune()
    await this.#machine.changed()
  }

  async #watch(one: Hosted, running: Running, deployment: Deployment): Promise<void> {
    const { clock, log } = this.#host
    const { instance } = running
    const isPublished = isSame(running, deployment)
    if (isPublished) one.running = { ...running, ...deployment }
    // A new version ends the orders, but a stopped service must not start just before its update.
    const orders = this.#options.orders(one.name)
    if (isPublished || one.failedRoot === deployment.root || orders.length > 0) one.orders = orders
    this.supervise(one, running)
    const isNew = isPublished && !isSame(one.previous, deployment)
    const failure = instance.failure()
    if (failure !== '') {
      log.warn({ application: one.name, what: failure }, 'an application is being restarted')
      one.why = failure
      if (isNew) one.failedRoot = deployment.root
      one.fallsBack = isNew && one.previous !== undefined
      // No other machine takes over from a writer, so it starts again at once, unless it has done so just now.
      const isWriter = volumesOf(running.application).length > 0
      const isAtOnce = one.fallsBack || (isWriter && !isNew && clock.now() >= one.retryAt + retryMs)
      one.retryAt = clock.now() + (isAtOnce ? 0 : retryMs)
      if (!isAtOnce && one.replica !== undefined) one.yieldsUntil = one.retryAt
      return isAtOnce ? this.end(one) : this.stop(one)
    }
    if (!isPublished) return
    if (isReady(instance)) {
      one.previous = deployment
      one.why = one.failedRoot = ''
      if (!isNew) return
      log.info({ application: one.name, version: deployment.root }, 'an application was started')
      return this.tidy()
    }
    const startFailure = instance.supervisor?.startFailure()
    if (startFailure && one.failedRoot !== deployment.root) this.#failed(one, startFailure)
  }

  async #watchNext(one: Hosted, next: Running, deployment: Deployment): Promise<void> {
    const { instance } = next
    const isWanted = isSame(next, deployment)
    const failure = instance.failure() || instance.supervisor?.startFailure()
    if (isWanted && !failure && !isReady(instance)) return
    const ended = isWanted && !failure ? one.running : next
    one.next = undefined
    if (ended !== next) {
      one.running = { ...next, ...deployment }
      one.orders = this.#options.orders(one.name)
      one.previous = deployment
      this.#host.log.info({ application: one.name, version: deployment.root }, 'an application was started')
    } else if (isWanted) this.#failed(one, failure!)
    this.#options.onStopping?.()
    await ended?.instance.stop()
    await this.tidy()
  }

  #failed(one: Hosted, why: string): void {
    one.failedRoot = one.root
    one.why = why
    this.#host.log.warn({ application: one.name, what: why }, 'an application could not be started')
  }
}

/** A change of the number of machines keeps the build, and starts nothing again. */
function isSame(one: Deployment | undefined, other: Deployment): boolean {
  return one?.application.build === other.application.build
}
