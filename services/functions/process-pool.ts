// The running processes of functions: one for each site, started by a request, ended when idle or over a limit.
//
// An owner who exceeds a limit loses the process and has to wait, longer each time. Nobody else notices: processes
// share nothing, and one owner never takes the last free slots of an edge.

import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { CpuBudget, type CpuLimits } from './cpu-time-limit.ts'
import { endedForMemory, exceededMemory, type MemoryLimits } from './memory-limit.ts'
import type { SecretValues } from './options-file.ts'
import { RequestQueue } from './request-queue.ts'

export interface PooledProcess {
  usage(): { readonly cpuMs: number; readonly memoryBytes: number } | undefined
  /** Whether it uses much CPU time at the moment, so that others come first. */
  setBusy(isBusy: boolean): void
  /** Resolves when it has ended, to its last error. */
  readonly ended: Promise<string>
  end(): void
}

export interface FunctionSite {
  readonly label: string
  readonly root: string
  readonly owner: string
  /** The owner's data is stored under this key. It changes only with `owner`. */
  readonly tenure: string
  readonly secrets: SecretValues
  readonly isPreview?: boolean | undefined
  /** A version that is not the live one runs beside it. */
  readonly isBeside?: boolean
}

export interface PoolLimits extends CpuLimits, MemoryLimits {
  readonly processesMax: number
  /** A site may have this many concurrent requests. */
  readonly requestsMax: number
  readonly idleMs: number
}

export interface PoolOptions<Process extends PooledProcess> {
  readonly start: (site: FunctionSite) => Promise<Process>
  readonly limits: PoolLimits
  readonly clock: Clock
  /** Receives what a site has used since the last call. */
  readonly onUsage: (site: string, usage: { readonly cpuMs: number; readonly byteHours: number }) => void
  /** A site has exceeded a limit. */
  readonly onLimit?: (site: string, fault: Fault) => void
}

/** A request holds a lease on its process. */
export interface Lease<Process> {
  readonly running: Process
  release(): void
  /** Returns why the process ended during the request. */
  failure(): Promise<Fault>
}

interface Entry<Process> {
  readonly site: FunctionSite
  readonly started: Promise<Process>
  /** It is undefined until `started` has resolved. */
  running: Process | undefined
  active: number
  /** Counts the requests since the last measurement. */
  answered: number
  /** The slots are shared by client network, so that one client cannot take all of them. */
  readonly requests: RequestQueue
  usedAt: number
  /** The process is measured next at this time. `measureSoon` brings that forward. */
  sampleAt: number
  measureSoon: () => void
  budget: CpuBudget | undefined
  /** It is set when the process exceeds a limit. */
  fault: Fault | undefined
}

interface Pause {
  readonly fault: Fault
  /** Another version may run at once. */
  readonly version: string
  readonly untilAt: number
  readonly lastMs: number
}

const activeSampleMs = 100
const idleSampleMs = 1000
/** A process is busy above this share of a core. An endless loop takes all of it. */
const busyShare = 0.8
/** Requests that take less CPU time than this may fill a core without losing priority. */
const shortMs = 1
const pauseMs = 1000
const pauseMsMax = 60_000
const pausesMax = 1000

export class ProcessPool<Process extends PooledProcess> {
  readonly #options: PoolOptions<Process>
  /** Holds the current process of each site. */
  readonly #entries = new Map<string, Entry<Process>>()
  /** Also holds the processes that answer the last requests of an old version. */
  readonly #running = new Set<Entry<Process>>()
  readonly #pauses = new LRUCache<string, Pause>({ max: pausesMax })

  constructor(options: PoolOptions<Process>) {
    this.#options = options
  }

  /** Returns at once if the process runs and has a free slot. Faults: function/limited, function/failed. */
  acquire(site: FunctionSite, client: string): Lease<Process> | Promise<Lease<Process>> {
    const entry = this.#find(site) ?? this.#start(site)
    const network = networkOf(client, 32)
    const hasSlot = entry.requests.acquire(network)
    entry.active++
    entry.usedAt = this.#options.clock.now()
    if (entry.sampleAt - entry.usedAt > activeSampleMs) entry.measureSoon()
    const release = (): void => {
      entry.active--
      entry.answered++
      entry.requests.release(network)
      entry.usedAt = this.#options.clock.now()
    }
    const lease = (running: Process): Lease<Process> => {
      entry.budget?.addRequest()
      return { running, release, failure: () => this.#failureOf(entry, running) }
    }
    if (hasSlot === true && entry.running !== undefined) return lease(entry.running)
    return this.#awaitLease(entry, hasSlot, lease, release)
  }

  async #awaitLease(
    entry: Entry<Process>,
    hasSlot: true | Promise<boolean>,
    lease: (running: Process) => Lease<Process>,
    release: () => void,
  ): Promise<Lease<Process>> {
    if (!(await hasSlot)) {
      entry.active--
      const { requestsMax } = this.#options.limits
      throw limited(`${entry.site.label} answers ${requestsMax} requests at once, which all clients share`)
    }
    try {
      return lease(await entry.started)
    } catch (error) {
      release()
      throw error
    }
  }

  /** Ends all processes. */
  async close(): Promise<void> {
    this.#entries.clear()
    await Promise.all([...this.#running].map(entry => this.#end(entry)))
  }

  #find(site: FunctionSite): Entry<Process> | undefined {
    const entry = this.#entries.get(slotOf(site))
    if (entry === undefined || isSame(entry.site, site)) return entry
    // The old version answers its last requests; `#watch` ends it then.
    this.#entries.delete(slotOf(site))
    return undefined
  }

  #start(site: FunctionSite): Entry<Process> {
    const { clock, start } = this.#options
    const pause = this.#pauses.get(slotOf(site))
    if (pause?.version === versionOf(site) && clock.now() < pause.untilAt) throw pause.fault
    this.#makeRoom(site)
    const entry: Entry<Process> = {
      site,
      active: 0,
      answered: 0,
      usedAt: clock.now(),
      budget: undefined,
      fault: undefined,
      sampleAt: 0,
      measureSoon() {},
      running: undefined,
      requests: new RequestQueue(this.#options.limits.requestsMax, clock),
      started: start(site),
    }
    this.#entries.set(slotOf(site), entry)
    this.#running.add(entry)
    entry.started.then(
      running => {
        entry.running = running
        void this.#watch(entry, running)
      },
      error => {
        this.#running.delete(entry)
        this.#forget(entry)
        if (isFault(error)) this.#pause(site, error)
      },
    )
    return entry
  }

  /** Ends the idle process that was used least recently: the owner's own if they have their share. */
  #makeRoom({ owner }: FunctionSite): void {
    const { processesMax } = this.#options.limits
    const all = [...this.#entries.values()]
    const own = all.filter(entry => entry.site.owner === owner)
    const hasShare = own.length >= Math.max(1, Math.ceil(processesMax / 4))
    if (!hasShare && all.length < processesMax) return
    const idle = (hasShare ? own : all).filter(({ active }) => active === 0)
    const [oldest] = idle.sort((a, b) => a.usedAt - b.usedAt)
    if (oldest === undefined) {
      throw limited(
        hasShare
          ? `this edge runs the functions of ${own.length} sites of this owner already`
          : `this edge runs the functions of ${processesMax} sites already`,
      )
    }
    this.#forget(oldest)
    void this.#end(oldest)
  }

  /** Measures the process until it ends. */
  async #watch(entry: Entry<Process>, running: Process): Promise<void> {
    const { clock, limits, onUsage } = this.#options
    const { label } = entry.site
    let hasEnded = false
    void running.ended.then(text => {
      hasEnded = true
      this.#running.delete(entry)
      this.#forget(entry)
      entry.fault ??= endedForMemory(label, text, limits)
      if (entry.fault === undefined) return
      this.#options.onLimit?.(label, entry.fault)
      this.#pause(entry.site, entry.fault)
    })
    const first = running.usage()
    // What the start took is not charged to the first request.
    entry.budget = new CpuBudget(limits, first?.cpuMs ?? 0)
    let measuredAt = clock.now()
    let wasBusy = false
    while (!hasEnded) {
      await this.#awaitSample(entry)
      const usage = running.usage()
      if (usage === undefined) return
      const now = clock.now()
      const { newMs, isExceeded } = entry.budget.update(usage.cpuMs, now - measuredAt)
      onUsage(label, { cpuMs: newMs, byteHours: (usage.memoryBytes * (now - measuredAt)) / 3_600_000 })
      const isBusy = newMs > Math.max(busyShare * (now - measuredAt), shortMs * entry.answered)
      entry.answered = 0
      if (isBusy !== wasBusy) running.setBusy(isBusy)
      wasBusy = isBusy
      measuredAt = now
      const isCurrent = this.#entries.get(slotOf(entry.site)) === entry
      const isIdle = entry.active === 0 && (!isCurrent || now - entry.usedAt > limits.idleMs)
      if (isExceeded) {
        const { requestMs, reserveMs } = limits
        const used = `used more than ${reserveMs} ms of CPU time at once`
        entry.fault = limited(`${label} ${used}; the limit for a request is ${requestMs} ms on average`)
      } else entry.fault ??= exceededMemory(label, usage.memoryBytes, limits)
      if (entry.fault === undefined && !isIdle) continue
      this.#forget(entry)
      return running.end()
    }
  }

  /** Waits until the next measurement is due. A request to an idle process shortens the wait. */
  #awaitSample(entry: Entry<Process>): Promise<void> {
    const { clock } = this.#options
    return new Promise(resolve => {
      const wait = (ms: number): (() => void) => {
        entry.sampleAt = clock.now() + ms
        return clock.after(ms, resolve)
      }
      const cancel = wait(entry.active > 0 ? activeSampleMs : idleSampleMs)
      entry.measureSoon = () => {
        cancel()
        wait(activeSampleMs)
      }
    })
  }

  async #failureOf(entry: Entry<Process>, running: Process): Promise<Fault> {
    const text = await running.ended
    return entry.fault ?? new Fault('function/failed', `${entry.site.label} ended: ${text.slice(0, 500)}`)
  }

  #forget(entry: Entry<Process>): void {
    if (this.#entries.get(slotOf(entry.site)) === entry) this.#entries.delete(slotOf(entry.site))
  }

  async #end({ started }: Entry<Process>): Promise<void> {
    const running = await started.catch(() => undefined)
    running?.end()
    await running?.ended
  }

  /** Each pause is twice as long as the last one, unless that was long ago. */
  #pause(site: FunctionSite, fault: Fault): void {
    const slot = slotOf(site)
    const now = this.#options.clock.now()
    const last = this.#pauses.get(slot)
    const isRepeated = last !== undefined && now - last.untilAt < pauseMsMax
    const lastMs = isRepeated ? Math.min(pauseMsMax, 2 * last.lastMs) : pauseMs
    this.#pauses.set(slot, { fault, version: versionOf(site), untilAt: now + lastMs, lastMs })
  }
}

/** A new process replaces the one in the same slot. */
function slotOf({ label, root, isPreview, isBeside }: FunctionSite): string {
  return isBeside ? `${label} ${root} ${isPreview}` : label
}

/** A process keeps the code, the owner and the secrets that it was started with. */
function versionOf({ root, owner, secrets }: FunctionSite): string {
  return `${root} ${owner} ${secrets.version}`
}

function isSame(one: FunctionSite, other: FunctionSite): boolean {
  return one.root === other.root && one.owner === other.owner && one.secrets.version === other.secrets.version
}

function limited(what: string): Fault {
  return new Fault('function/limited', what)
}
