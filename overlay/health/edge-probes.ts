// Decides when one other edge is probed, and when failed probes become a fault that is reported.
//
// An observer probes regularly. A juror probes only after an observer's report, and for as long as it sees the fault
// itself. Resolvers keep an answer for 30 s, so a verdict must take less than another 30 s.

import { type Faults, failingSitesMax, failsVisitors, looksStopped } from './verdicts.ts'

export type PortFaults = Pick<Faults, 'closed' | 'failing'>

/** `unclear` is a probe that says nothing about the edge, for example because the prober was busy. */
export type Outcome = 'passed' | 'failed' | 'unclear'

/** Requests to one edge. None rejects because of that edge. */
export interface Prober {
  /** Checks all ports, and requests some site on the way. `isHinted` forbids leaving out the costly checks. */
  ports(isHinted: boolean): Promise<PortFaults & { readonly failedSite?: string | undefined }>
  site(label: string): Promise<Outcome>
  speed(): Promise<Outcome>
}

interface Pace {
  readonly healthyMs: number
  /** Pause between two probes while a fault is new, and after `settledAfterMs`. */
  readonly faultyMs: number
  readonly settledMs: number
}

const portsPace: Pace = { healthyMs: 9000, faultyMs: 2000, settledMs: 9000 }
const sitePace: Pace = { healthyMs: Number.POSITIVE_INFINITY, faultyMs: 4000, settledMs: 20_000 }
/** Pace of the speed probes, which transfer 32 KiB each. */
const speedPace: Pace = { healthyMs: 120_000, faultyMs: 20_000, settledMs: 60_000 }

/** Longer than a restart of a front, a pause of the process, or the usual lag behind the chain. */
const lastingMs = 8000
const confirmMs = 2000
const settledAfterMs = 120_000
const passesMin = 2
const sitesPerTurn = 4

/** A series of probes of one kind. */
class Check {
  dueAt: number
  isFaulty = false
  readonly #pace: Pace
  #failingSince: number | undefined
  #passes = 0
  #isRunning = false
  /** End of the pause after a false alarm, which limits the traffic that a wrong observer causes. */
  #heedsAt = 0
  #hint: 'fault' | 'recovery' | undefined

  constructor(pace: Pace, dueAt: number) {
    this.#pace = pace
    this.dueAt = dueAt
  }

  get isOpen(): boolean {
    return this.#failingSince !== undefined || this.#hint !== undefined || this.#isRunning
  }

  isDue(now: number): boolean {
    return !this.#isRunning && now >= this.dueAt
  }

  /** Takes the state that an observer has begun to report. It has waited for a fault to last, so one probe suffices. */
  hint(isFaulty: boolean, now: number): void {
    if (isFaulty === this.isFaulty || this.#hint !== undefined) return
    this.#hint = isFaulty ? 'fault' : 'recovery'
    this.dueAt = Math.max(now, Math.min(this.dueAt, this.#heedsAt))
  }

  /** Takes over a fault from before a restart of either edge. It is probed at once, and as often as a new one. */
  resume(now: number): void {
    this.isFaulty = true
    this.#failingSince = now
    this.dueAt = now
  }

  async run(probe: (isHinted: boolean) => Promise<Outcome>, now: () => number): Promise<void> {
    const startedAt = now()
    let outcome: Outcome = 'unclear'
    this.#isRunning = true
    try {
      outcome = await probe(this.#hint !== undefined)
    } finally {
      this.#isRunning = false
      this.#add(outcome, startedAt, now())
    }
  }

  #add(outcome: Outcome, startedAt: number, now: number): void {
    const { healthyMs, faultyMs, settledMs } = this.#pace
    if (outcome === 'unclear') {
      this.dueAt = now + faultyMs
      return
    }
    if (outcome === 'failed') {
      this.isFaulty ||= this.#hint === 'fault' || now - (this.#failingSince ?? now) >= lastingMs
      this.#failingSince ??= startedAt
      this.#passes = 0
    } else if (!this.isFaulty || ++this.#passes >= passesMin) {
      this.isFaulty = false
      this.#failingSince = undefined
    }
    if (this.#hint === 'fault' && outcome === 'passed') this.#heedsAt = now + settledMs
    this.#hint = undefined
    if (this.#failingSince === undefined) this.dueAt = now + healthyMs
    else if (!this.isFaulty || this.#passes > 0) this.dueAt = now + confirmMs
    else this.dueAt = now + (now - this.#failingSince < settledAfterMs ? faultyMs : settledMs)
  }
}

export class EdgeProbes {
  readonly #prober: Prober
  readonly #now: () => number
  readonly #ports: Check
  readonly #speed: Check
  readonly #sites = new Map<string, Check>()
  #portFaults: PortFaults = { closed: [], failing: [] }
  /** The last faults of ports that were seen while the edge was running. */
  #lastingPortFaults: PortFaults | undefined

  /** `phase`, above 0 and up to 1, spreads the probes of an edge's observers over time. */
  constructor(prober: Prober, now: () => number, phase: number) {
    this.#prober = prober
    this.#now = now
    this.#ports = new Check(portsPace, now() + portsPace.healthyMs)
    this.#speed = new Check(speedPace, now() + phase * speedPace.healthyMs)
  }

  faults(): Faults {
    return {
      ...(this.#ports.isFaulty ? this.#portFaults : { closed: [], failing: [] }),
      isSlow: this.#speed.isFaulty,
      sites: [...this.#sites].flatMap(([label, { isFaulty }]) => (isFaulty ? label : [])).sort(),
    }
  }

  /** Returns the faults without those that only show that the edge has stopped. A restart must not clear these. */
  lastingFaults(): Faults {
    const ports = this.#ports.isFaulty ? this.#lastingPortFaults : undefined
    return { ...this.faults(), ...(ports ?? { closed: [], failing: [] }) }
  }

  /** Takes the `lastingFaults` of earlier probes. They count until probes pass. */
  resume({ closed, failing, isSlow, sites }: Faults): void {
    const now = this.#now()
    if (failsVisitors({ closed, failing })) {
      this.#portFaults = this.#lastingPortFaults = { closed, failing }
      this.#ports.resume(now)
    }
    if (isSlow) this.#speed.resume(now)
    for (const label of sites) this.#checkOf(label, now)?.resume(now)
  }

  /** Schedules probes where the new report of an observer differs from what this edge has seen. */
  hint(before: Faults, after: Faults): void {
    const now = this.#now()
    if (failsVisitors(before) || failsVisitors(after)) this.#ports.hint(failsVisitors(after), now)
    if (before.isSlow || after.isSlow) this.#speed.hint(after.isSlow, now)
    for (const label of after.sites) this.#checkOf(label, now)?.hint(true, now)
    for (const label of before.sites)
      if (!after.sites.includes(label)) this.#sites.get(label)?.hint(false, now)
  }

  /** Schedules a probe of a site that has changed or failed. */
  checkSite(label: string): void {
    this.#checkOf(label, this.#now() + confirmMs)
  }

  /** Runs the probes that are due. Call it every second, without waiting for the last call. */
  async turn(isObserver: boolean): Promise<void> {
    const now = this.#now()
    const isDue = (check: Check): boolean => check.isDue(now) && (isObserver || check.isOpen)
    const running: Promise<void>[] = []
    if (isDue(this.#ports)) running.push(this.#ports.run(isHinted => this.#probePorts(isHinted), this.#now))
    if (!this.#ports.isFaulty) {
      if (isDue(this.#speed)) running.push(this.#speed.run(() => this.#prober.speed(), this.#now))
      const due = [...this.#sites].filter(([, check]) => check.isDue(now))
      due.sort(([, a], [, b]) => a.dueAt - b.dueAt)
      running.push(...due.slice(0, sitesPerTurn).map(entry => this.#probeSite(...entry)))
    }
    await Promise.all(running)
  }

  async #probePorts(isHinted: boolean): Promise<Outcome> {
    const { failedSite, ...faults } = await this.#prober.ports(isHinted)
    if (failedSite !== undefined) this.checkSite(failedSite)
    if (!failsVisitors(faults)) {
      if (!this.#ports.isFaulty) this.#lastingPortFaults = undefined
      return 'passed'
    }
    this.#portFaults = faults
    if (!looksStopped(faults)) this.#lastingPortFaults = faults
    return 'failed'
  }

  async #probeSite(label: string, check: Check): Promise<void> {
    await check.run(() => this.#prober.site(label), this.#now)
    if (!check.isOpen) this.#sites.delete(label)
  }

  #checkOf(label: string, dueAt: number): Check | undefined {
    if (!this.#sites.has(label) && this.#sites.size < failingSitesMax)
      this.#sites.set(label, new Check(sitePace, dueAt))
    return this.#sites.get(label)
  }
}
