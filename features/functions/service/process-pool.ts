// The processes of functions: one for each site, started by a request as soon as the edge has room for it.
//
// Idle processes give way. On an open network, the last quarter of the room is reserved for owners who use less than an
// equal share, and a site pauses after a runaway, longer each time.

import { LRUCache } from 'lru-cache'
import { backoffDelayMs } from '../../../base/backoff.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { networkOf } from '../../../base/ip-address.ts'
import { roomCheckMs, roomWaitMs } from '../../../services/process-memory.ts'
import { type FunctionSite, isSame, slotOf, versionOf } from './function-site.ts'
import {
  type PooledProcess,
  type ProcessLimits,
  ProcessSupervisor,
  type SupervisedLease,
  type SupervisorOptions,
} from './process-supervisor.ts'

export interface PoolLimits extends ProcessLimits {
  readonly processesMax: number
  /** Memory that a site is expected to take at its start, with the processes of its stores. */
  readonly startBytes: number
}

export interface PoolOptions<Process extends PooledProcess> extends SupervisorOptions {
  readonly start: (site: FunctionSite) => Promise<Process>
  readonly limits: PoolLimits
}

interface Pause {
  readonly fault: Fault
  /** The paused version; another one may run at once. */
  readonly version: string
  readonly untilAt: number
  readonly repeats: number
}

type Shortage = 'share' | 'processes' | 'memory'

const unreservedShare = 0.75
/** Pause after which a store gives way to a new site; shorter than the wait for room. */
const storeIdleMs = 4000
const pauseMs = 1000
const pauseMsMax = 60_000
const pausesMax = 1000

export class ProcessPool<Process extends PooledProcess> {
  readonly #options: PoolOptions<Process>
  /** Newest process of each slot, which may still wait for room. */
  readonly #current = new Map<string, ProcessSupervisor<Process>>()
  /** Processes that got room, including retired ones. */
  readonly #running = new Set<ProcessSupervisor<Process>>()
  readonly #pauses = new LRUCache<string, Pause>({ max: pausesMax })
  #isClosed = false

  constructor(options: PoolOptions<Process>) {
    this.#options = options
    options.memory.addIdle(() => this.#oldestIdle())
    options.reports.watch(() => [
      { name: 'functions.processesMax', used: this.#working.length, max: options.limits.processesMax },
      ...this.#working.flatMap(({ uses }) => uses),
    ])
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Processes that have requests or background work. */
  get #working(): ProcessSupervisor<Process>[] {
    return [...this.#running].filter(({ isIdle }) => !isIdle)
  }

  /** Returns at once if the process runs and has a free slot. Faults: function/*. */
  acquire(site: FunctionSite, client: string): SupervisedLease<Process> | Promise<SupervisedLease<Process>> {
    return this.#acquireIn(slotOf(site), site, networkOf(client, 32))
  }

  /** Ends all processes, each after its background work. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#running].map(one => one.close()))
  }

  #acquireIn(
    slot: string,
    site: FunctionSite,
    network: string,
  ): SupervisedLease<Process> | Promise<SupervisedLease<Process>> {
    const known = this.#current.get(slot)
    const supervisor = known?.takesRequests && isSame(known.site, site) ? known : this.#replace(slot, site)
    const acquired = supervisor.acquire(network)
    if (!(acquired instanceof Promise)) return acquired
    return acquired.then(async lease => {
      if (lease !== undefined) return lease
      await supervisor.ended
      // A request that has waited must not displace a newer version.
      const isOutdated = !isSame(this.#current.get(slot)?.site ?? site, site)
      return this.#acquireIn(isOutdated ? `${slot} ${versionOf(site)}` : slot, site, network)
    })
  }

  #replace(slot: string, site: FunctionSite): ProcessSupervisor<Process> {
    const { clock, limits } = this.#options
    this.#current.get(slot)?.retire()
    const pause = this.#pauses.get(slotOf(site))
    if (pause?.version === versionOf(site) && clock.now() < pause.untilAt) throw pause.fault
    const started = Promise.withResolvers<Process>()
    const supervisor = new ProcessSupervisor(site, started.promise, this.#options)
    this.#current.set(slot, supervisor)
    started.resolve(this.#start(supervisor))
    void supervisor.ended.then(fault => {
      this.#running.delete(supervisor)
      if (this.#current.get(slot) === supervisor) this.#current.delete(slot)
      if (fault !== undefined && limits.hasShares) this.#pause(site, fault)
    })
    return supervisor
  }

  async #start(supervisor: ProcessSupervisor<Process>): Promise<Process> {
    const { clock, limits, memory, start, onLog } = this.#options
    const { site } = supervisor
    const deadlineAt = clock.now() + roomWaitMs
    for (let shortage = this.#shortageFor(site); shortage; shortage = this.#shortageFor(site)) {
      const idle = shortage === 'processes' ? this.#oldestIdle() : undefined
      if (idle !== undefined) {
        idle.end()
        continue
      }
      // Sites release most of their reserved memory once they have started, so waiting longer may help.
      const isPromising = shortage === 'memory' && memory.spareBytes >= limits.startBytes
      if (clock.now() >= deadlineAt + (isPromising ? limits.answerMs : 0)) {
        const fault = this.#refuse(site, shortage)
        onLog(site, `requests were refused: ${fault.message}`)
        throw fault
      }
      if (shortage === 'memory')
        memory.makeRoom(one => one instanceof ProcessSupervisor || clock.now() - one.usedAt > storeIdleMs)
      await new Promise<void>(resolve => clock.after(roomCheckMs, resolve))
    }
    if (this.#isClosed) throw new Fault('function/unavailable', 'this edge is shutting down')
    this.#running.add(supervisor)
    return start(site).catch(error => {
      if (isFault(error)) this.#pause(site, error)
      throw error
    })
  }

  #shortageFor({ label, owner }: FunctionSite): Shortage | undefined {
    const { limits, memory } = this.#options
    const all = [...this.#running]
    const ofSite = all.filter(({ site }) => site.label === label)
    // A new version or secret must not take a running site offline because the old process still has a stream.
    const isSuccessor = ofSite.length === 1 && !ofSite[0]!.takesRequests
    if (limits.hasShares && !isSuccessor && this.#exceedsShare(owner)) return 'share'
    if (all.filter(one => one.takesRequests).length >= limits.processesMax) return 'processes'
    if (isSuccessor) return memory.isCritical ? 'memory' : undefined
    const starting = all.filter(one => one.isStarting).length
    return memory.spareBytes < (starting + 1) * limits.startBytes ? 'memory' : undefined
  }

  /** Counts only working processes, by their number and by their measured memory. */
  #exceedsShare(owner: string): boolean {
    const { limits, memory } = this.#options
    const working = this.#working
    const own = working.filter(({ site }) => site.owner === owner)
    const owners = new Set(working.map(({ site }) => site.owner)).size
    const exceeds = (owned: number, used: number, max: number): boolean =>
      owned > 0 && used >= unreservedShare * max && owned >= max / (owners + 1)
    const bytesOf = (some: typeof own): number => some.reduce((sum, one) => sum + one.memoryBytes, 0)
    return (
      exceeds(own.length, working.length, limits.processesMax) ||
      exceeds(bytesOf(own), bytesOf(working), bytesOf([...this.#running]) + memory.spareBytes)
    )
  }

  #oldestIdle(): ProcessSupervisor<Process> | undefined {
    return [...this.#running].filter(({ isIdle }) => isIdle).sort((a, b) => a.usedAt - b.usedAt)[0]
  }

  #refuse(site: FunctionSite, shortage: Shortage): Fault {
    const { limits, memory, reports } = this.#options
    if (shortage === 'memory') return memory.refuse()
    reports.refused({ name: 'functions.processesMax', ...(shortage === 'share' && { site: site.label }) })
    return new Fault(
      'function/limited',
      shortage === 'share'
        ? 'this edge is nearly full, and other sites of this owner use their share of it'
        : `this edge runs the functions of ${limits.processesMax} sites already`,
    )
  }

  /** Pauses the site with exponential backoff, which resets after a long time without a pause. */
  #pause(site: FunctionSite, fault: Fault): void {
    const slot = slotOf(site)
    const now = this.#options.clock.now()
    const last = this.#pauses.get(slot)
    const repeats = last !== undefined && now - last.untilAt < pauseMsMax ? last.repeats + 1 : 0
    const untilAt = now + backoffDelayMs(pauseMs, repeats, pauseMsMax)
    this.#pauses.set(slot, { fault, version: versionOf(site), untilAt, repeats })
  }
}
