// One process of a site's functions, from its start to its end: admits requests, measures it, and ends it.
//
// A limit delays or refuses new requests. Running requests and `waitUntil` work end early only with a runaway.

import { Fault } from '../../../base/fault.ts'
import type { Clock } from '../../../base/io/clock.ts'
import type { SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import type { LimitReports, LimitUse } from '../../../base/limits/limit-monitor.ts'
import { backgroundMs } from '../../../config/function-settings.ts'
import type { ProcessMemory } from '../../../services/process-memory.ts'
import { type CpuLimits, CpuWatch } from './cpu-time-limit.ts'
import type { FunctionSite } from './function-site.ts'
import { isHeapError, type MemoryLimits, memoryLoad, outOfMemory, runawayFactor } from './memory-limit.ts'
import { Gate, openPerSlot, type PassMemory } from './process-gate.ts'
import { RequestQueue } from './request-queue.ts'

export interface BackgroundWork {
  readonly count: number
  /** Method and path of some of the requests that started the work. */
  readonly requests: readonly string[]
}

export interface PooledProcess {
  usage(): { readonly cpuMs: number; readonly memoryBytes: number } | undefined
  /** Lowers or restores its priority. */
  setBusy(isBusy: boolean): void
  /** Asks for its unfinished `waitUntil` work. Resolves to undefined if it does not answer. */
  probe(): Promise<BackgroundWork | undefined>
  /** Resolves when it has ended, to its last error. */
  readonly ended: Promise<string>
  /** Resolves if it has lost a binding or keeps scarce memory, so that new requests need another process. */
  readonly impaired?: Promise<void>
  end(): void
}

export interface ProcessLimits extends CpuLimits, MemoryLimits {
  /** Concurrent requests whose response has not begun. */
  readonly requestsMax: number
  readonly idleMs: number
  /** Whether owners do not trust each other, as on an open network. */
  readonly hasShares: boolean
}

type FunctionLimit = `functions.${'requestsMax' | 'memoryBytesMax' | 'processorMs'}`

export interface SupervisorOptions {
  readonly limits: ProcessLimits
  readonly clock: Clock
  readonly memory: ProcessMemory
  /** Requests by process and client, for all threads. */
  readonly counts: SharedCounts
  /** Receives what a site has used since the last call. */
  readonly onUsage: (site: string, usage: { readonly cpuMs: number; readonly byteHours: number }) => void
  readonly reports: LimitReports
  /** Receives lines for the log of a site. */
  readonly onLog: (site: FunctionSite, text: string) => void
}

/** A request's hold on its process. */
export interface Lease<Process> {
  readonly running: Process
  /** Notes that the response has begun, which frees the request's slot. */
  answered(): void
  release(): void
  /** Returns why the process ended during the request. */
  failure(): Promise<Fault>
}

export interface SupervisedLease<Process extends PooledProcess> extends Lease<Process> {
  readonly supervisor: ProcessSupervisor<Process>
}

export interface IssuedPass {
  readonly memory: PassMemory
  /** Handles a notification from its thread. */
  read(): void
  /** Call it when its thread has ended. */
  cancel(): void
}

const activeSampleMs = 100
const idleSampleMs = 1000
/** Share of a core above which a process counts as busy. An infinite loop uses all of it. */
const busyShare = 0.8
/** Requests that take less CPU time than this may fill a core without losing priority. */
const shortMs = 1
/** Time above the memory limit after which new requests get a new process. */
const oversizedMsMax = 10_000
const startingMs = 1000
const noWork: BackgroundWork = { count: 0, requests: [] }

export class ProcessSupervisor<Process extends PooledProcess> {
  readonly site: FunctionSite
  /** Resolves at the end, to a fault if the process was a runaway. */
  readonly ended: Promise<Fault | undefined>
  usedAt: number
  memoryBytes = 0
  /** Requests that wait, run, or send their response. */
  open = 0
  #firstAnswerAt = Infinity
  readonly #options: SupervisorOptions
  readonly #started: Promise<Process>
  readonly #cpu: CpuWatch
  readonly #slots: RequestQueue
  readonly #gate: Gate
  /** Requests that have a slot, and wait for a blocked or oversized process. */
  readonly #held: (() => void)[] = []
  #running: Process | undefined
  #state: 'current' | 'retired' | 'ended' = 'current'
  #closeAt = Infinity
  #fault: Fault | undefined
  #unanswered = 0
  #answeredInSample = 0
  #sent = 0
  /** Value of `#sent` when a probe last found the process without any work. */
  #finished = 0
  #work = noWork
  #isProbing = false
  #lacksMemory = false
  #oversizedMs = 0
  /** Most concurrent requests since the process was last within its memory limit. */
  #burst = 0
  #isBusy = false
  #wokenAt = 0
  #last = { at: 0, cpuMs: 0 }
  #nextSample = { at: 0, ms: 0, cancel() {} }

  constructor(site: FunctionSite, started: Promise<Process>, options: SupervisorOptions) {
    const { limits, clock } = options
    this.site = site
    this.usedAt = clock.now()
    this.#options = options
    this.#started = started
    this.#cpu = new CpuWatch(limits)
    this.#gate = new Gate(options.counts, limits.requestsMax)
    this.#slots = new RequestQueue(this.#gate.shares.slots, limits.answerMs, clock)
    this.ended = started.then(
      running => this.#supervise(running),
      () => void (this.#state = 'ended'),
    )
  }

  get takesRequests(): boolean {
    return this.#state === 'current'
  }

  /** Whether the site may be about to start its stores. */
  get isStarting(): boolean {
    return this.open > 0 && this.#options.clock.now() - this.#firstAnswerAt < startingMs
  }

  /** Whether the process can end now without loss, or its background work is overdue. */
  get isIdle(): boolean {
    this.#readPasses()
    if (this.#running === undefined || this.#state === 'ended' || this.#hasRequests) return false
    return this.#finished === this.#sent || this.#options.clock.now() - this.usedAt > backgroundMs
  }

  get uses(): LimitUse[] {
    const { requestsMax, memoryBytesMax: max, runtimeBytes } = this.#options.limits
    const site = this.site.label
    return [
      { name: 'functions.requestsMax', site, used: this.#unanswered, max: requestsMax },
      { name: 'functions.requestsMax', site, used: this.open, max: requestsMax * openPerSlot },
      { name: 'functions.memoryBytesMax', site, used: this.memoryBytes - runtimeBytes, max, unit: 'bytes' },
    ]
  }

  /** Resolves to undefined if the process ended before it got the request. Faults: function/*. */
  acquire(client: string): SupervisedLease<Process> | Promise<SupervisedLease<Process> | undefined> {
    if (!this.#gate.shares.open.acquire(client))
      throw this.#refuse(`may have ${this.#options.limits.requestsMax * openPerSlot} open requests`)
    this.open++
    const wasEmpty = this.#slots.isEmpty
    const hasSlot = this.#slots.acquire(client)
    this.#setGate()
    // A thread may have freed a slot just before the gate closed.
    if (wasEmpty) this.#slots.admitWaiting()
    if (hasSlot === true && this.#running !== undefined && !this.#holdsRequests) return this.#lease(client)
    return this.#awaitLease(client, hasSlot)
  }

  /** Lets a worker admit requests by itself. */
  issuePass(): IssuedPass {
    const memory = this.#gate.issue()
    const read = (): void => {
      this.#readPasses()
      this.#admit()
    }
    return { memory, read, cancel: () => this.#gate.cancel(memory) }
  }

  /** Lets the process finish its requests and background work, and then end. */
  retire(): void {
    if (this.#state === 'current') this.#state = 'retired'
    this.#setGate()
  }

  /** Like `retire`, but with a deadline, and without waiting for streams. */
  close(): Promise<unknown> {
    this.retire()
    this.#closeAt = this.#options.clock.now() + backgroundMs
    this.#check()
    return this.ended
  }

  /** Ends an idle process, unless a worker has just sent it a request. */
  end(): void {
    this.#gate.set('closed')
    if (this.isIdle) this.#kill()
    this.#setGate()
  }

  #kill(): void {
    if (this.#state === 'ended') return
    this.#state = 'ended'
    this.#setGate()
    this.#running?.end()
  }

  /** While any request has to wait, all of them come here, so that none overtakes it. */
  #setGate(): void {
    const mustWait = this.#cpu.isBlocked || this.#lacksMemory || this.#held.length > 0 || !this.#slots.isEmpty
    const isDozing = this.#finished === this.#sent || this.#nextSample.ms === idleSampleMs
    if (mustWait || !this.takesRequests) this.#gate.set('closed')
    else this.#gate.set(isDozing ? 'dozing' : 'open')
  }

  #readPasses(): void {
    if (this.#state === 'ended') return
    const { entered, answered, freed, left, peak } = this.#gate.read()
    if (entered > 0) this.#wake()
    if (answered > 0) this.#countAnswers(answered)
    if (left > 0) this.usedAt = this.#options.clock.now()
    this.#sent += entered
    this.open += entered - left
    this.#unanswered += entered - freed
    this.#burst = Math.max(this.#burst, this.#unanswered, peak)
  }

  #countAnswers(count: number): void {
    this.#firstAnswerAt = Math.min(this.#firstAnswerAt, this.#last.at)
    this.#answeredInSample += count
    this.#cpu.requestAnswered()
  }

  #admit(): void {
    this.#slots.admitWaiting()
    this.#admitHeld()
    this.#setGate()
  }

  get #hasRequests(): boolean {
    return (this.#closeAt === Infinity ? this.open : this.#unanswered) > 0
  }

  get #holdsRequests(): boolean {
    return this.#state !== 'ended' && (this.#cpu.isBlocked || (this.#lacksMemory && this.#unanswered > 0))
  }

  async #awaitLease(
    client: string,
    hasSlot: true | Promise<boolean>,
  ): Promise<SupervisedLease<Process> | undefined> {
    if (!(await hasSlot)) {
      this.#leave(client)
      if (this.#state === 'ended') return undefined
      throw this.#refuse(`answers ${this.#options.limits.requestsMax} requests at once`)
    }
    let lease: SupervisedLease<Process> | undefined
    try {
      await this.#started
      if (this.#holdsRequests) await new Promise<void>(resolve => this.#held.push(resolve))
      if (this.#state !== 'ended') lease = this.#lease(client)
      return lease
    } finally {
      if (lease === undefined) {
        this.#slots.release(client)
        this.#leave(client)
      }
    }
  }

  #lease(client: string): SupervisedLease<Process> {
    const running = this.#running!
    this.#wake()
    this.#sent++
    this.#burst = Math.max(this.#burst, ++this.#unanswered)
    let hasSlot = true
    const freeSlot = (): void => {
      if (!hasSlot) return
      hasSlot = false
      this.#unanswered--
      this.#slots.release(client)
      this.#admitHeld()
    }
    return {
      running,
      supervisor: this,
      answered: () => {
        this.#countAnswers(1)
        freeSlot()
      },
      release: () => {
        freeSlot()
        this.#leave(client)
      },
      failure: async () =>
        (await this.ended) ??
        new Fault('function/failed', `the process of ${this.site.label} exited`, {
          hint: `The site's owner can find its output in the log: inxt logs ${this.site.label}`,
        }),
    }
  }

  #leave(client: string): void {
    this.open--
    this.#gate.shares.open.release(client)
    this.usedAt = this.#options.clock.now()
  }

  /** Without memory, one request passes for each response or measurement: a running one may be waiting for it. */
  #admitHeld(): void {
    if (this.#held.length === 0 || this.#cpu.isBlocked) return
    for (const admit of this.#held.splice(0, this.#lacksMemory ? 1 : Infinity)) admit()
  }

  #refuse(what: string): Fault {
    this.#options.reports.refused({ name: 'functions.requestsMax', site: this.site.label })
    return new Fault('function/limited', `${this.site.label} ${what}, which all clients share`)
  }

  async #supervise(running: Process): Promise<Fault | undefined> {
    const { clock, limits, onLog } = this.#options
    const first = running.usage()
    this.#running = running
    this.memoryBytes = first?.memoryBytes ?? 0
    // What the start took is not charged to the first request.
    this.#last = { at: clock.now(), cpuMs: first?.cpuMs ?? 0 }
    this.#sampleAfter(activeSampleMs)
    void running.impaired?.then(() => this.retire())
    const text = await running.ended
    this.#readPasses()
    if (isHeapError(text)) this.#endRunaway('functions.memoryBytesMax', outOfMemory(this.site.label, limits))
    const hasCrashed = this.#state !== 'ended'
    this.#state = 'ended'
    this.#setGate()
    this.#nextSample.cancel()
    this.#slots.dismiss()
    for (const admit of this.#held.splice(0)) admit()
    const cause = hasCrashed ? 'the process exited unexpectedly' : this.#fault?.message
    if (cause !== undefined) onLog(this.site, cause)
    if (this.#finished !== this.#sent) onLog(this.site, cutOffText(cause === undefined ? this.#work : noWork))
    return this.#fault
  }

  /** Brings the next measurement of an idle process forward. */
  #wake(): void {
    const now = this.#options.clock.now()
    if (this.#finished === this.#sent) this.#wokenAt = now
    if (this.#nextSample.at - now > activeSampleMs) this.#sampleAfter(activeSampleMs)
  }

  #sampleAfter(ms: number): void {
    const { clock } = this.#options
    this.#nextSample.cancel()
    const cancel = clock.after(ms, () => {
      if (this.#state === 'ended') return
      this.#sampleAfter(this.isIdle ? idleSampleMs : activeSampleMs)
      this.#measure(this.#running!)
      this.#admit()
      this.#check()
    })
    this.#nextSample = { at: clock.now() + ms, ms, cancel }
    this.#setGate()
  }

  #measure(running: Process): void {
    const { clock, onUsage } = this.#options
    const { label } = this.site
    const usage = running.usage()
    if (usage === undefined) return
    const at = clock.now()
    const cpuMs = Math.max(0, usage.cpuMs - this.#last.cpuMs)
    const elapsedMs = at - this.#last.at
    this.#last = { at, cpuMs: usage.cpuMs }
    this.memoryBytes = usage.memoryBytes
    onUsage(label, { cpuMs, byteHours: (usage.memoryBytes * elapsedMs) / 3_600_000 })
    const awakeMs = Math.min(elapsedMs, at - this.#wokenAt)
    const isBusy = cpuMs > Math.max(busyShare * awakeMs, shortMs * this.#answeredInSample)
    this.#answeredInSample = 0
    if (isBusy !== this.#isBusy) running.setBusy(isBusy)
    this.#isBusy = isBusy
    const excess = this.#cpu.add(cpuMs, elapsedMs, this.#unanswered + this.#work.count)
    if (excess === undefined) this.#limitMemory(elapsedMs)
    else this.#endRunaway('functions.processorMs', new Fault('function/limited', `${label} ${excess}`))
  }

  #limitMemory(elapsedMs: number): void {
    const { limits, memory, onLog } = this.#options
    const { label } = this.site
    const load = memoryLoad(this.memoryBytes, limits)
    this.#lacksMemory = load > 1 || memory.isCritical
    this.#oversizedMs = load > 1 ? this.#oversizedMs + elapsedMs : 0
    if (load <= 1) this.#burst = this.#unanswered
    const loadMax = Math.max(runawayFactor, limits.hasShares ? 0 : this.#burst)
    if (load > (memory.isCritical ? 1 : loadMax))
      this.#endRunaway('functions.memoryBytesMax', outOfMemory(label, limits))
    else if (this.#oversizedMs > oversizedMsMax && this.takesRequests) {
      onLog(this.site, `${outOfMemory(label, limits).message}; new requests get a new process`)
      this.retire()
    }
    if (memory.isCritical) memory.endIdle()
  }

  #endRunaway(limit: FunctionLimit, fault: Fault): void {
    if (this.#state === 'ended') return
    this.#fault = fault
    this.#options.reports.refused({ name: limit, site: this.site.label })
    this.#kill()
  }

  #check(): void {
    if (this.#running === undefined) return
    this.#endIfDue()
    const mayHaveWork = !this.#hasRequests && this.#finished !== this.#sent
    if (this.#state !== 'ended' && !this.#isProbing && (mayHaveWork || this.#cpu.needsProbe))
      void this.#probe(this.#running)
  }

  #endIfDue(): void {
    const { isIdle } = this
    const now = this.#options.clock.now()
    const isUnwanted = !this.takesRequests || now - this.usedAt > this.#options.limits.idleMs
    if (now > this.#closeAt) this.#kill()
    else if (isUnwanted && isIdle) this.end()
  }

  async #probe(running: Process): Promise<void> {
    // A running request can add work after the process has answered.
    const finished = this.#hasRequests ? this.#finished : this.#sent
    this.#isProbing = true
    const work = await running.probe()
    this.#isProbing = false
    if (work === undefined) return
    this.#work = work
    if (work.count === 0) this.#finished = finished
    this.#cpu.probeAnswered()
    this.#setGate()
    this.#endIfDue()
  }
}

function cutOffText({ count, requests }: BackgroundWork): string {
  if (count === 0) return 'running requests and any waitUntil() work were cut off'
  const tasks = count === 1 ? '1 waitUntil() task was' : `${count} waitUntil() tasks were`
  const origins = requests.length === 0 ? '' : `: ${[...new Set(requests)].join(', ')}`
  return `${tasks} cut off after ${backgroundMs / 1000} s or more${origins}`
}
