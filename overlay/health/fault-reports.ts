// One edge's part in the verdicts: it probes the edges that it observes or is a juror of, sends the faults that it
// finds to all others, and counts their reports. A healthy network sends no reports.
//
// A restart clears no verdict. Faults of an absent edge are still reported, the reports of an absent edge still count
// when it returns, and a starting edge assumes its last verdicts until the jurors have reported.

import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { memoize } from '../../base/memoize.ts'
import type { Infer } from '../../base/schema.ts'
import type { Draw } from '../daily-draw.ts'
import type { PeerId } from '../peer-id.ts'
import { createRing } from '../reputation/port-observers.ts'
import { EdgeProbes, type Prober } from './edge-probes.ts'
import {
  type Faults,
  faultsSchema,
  hasFaults,
  juryOf,
  looksStopped,
  noFaults,
  verdictOf,
} from './verdicts.ts'

/** An edge is on fifteen juries on average. */
const reportedMax = 48

const faultsOfEdges = v.array(v.object({ peer: v.pipe(v.string(), v.maxLength(100)), faults: faultsSchema }))
export const faultReportSchema = v.pipe(faultsOfEdges, v.maxLength(reportedMax))
export type FaultReport = Infer<typeof faultReportSchema>

const savedVerdict = v.object({
  peer: v.string(),
  faults: faultsSchema,
  leftSites: faultsSchema.entries.sites,
})
type SavedVerdict = Infer<typeof savedVerdict>
export const savedReportsSchema = v.object({ own: faultsOfEdges, verdicts: v.array(savedVerdict) })
type SavedReports = Infer<typeof savedReportsSchema>

export interface FaultReportsOptions {
  readonly self: PeerId
  /** Returns the live registered edges, as the same array until one changes. */
  readonly members: () => readonly PeerId[]
  /** Returns the edges that get reports, if these are more than `members`. */
  readonly receivers?: () => readonly PeerId[]
  /** Whether an edge has finished starting, and serves. */
  readonly isReady: (peer: PeerId) => boolean
  readonly draw: () => Draw
  readonly proberOf: (peer: PeerId) => Prober
  /** Passes a report to `receive` of another edge. Throws Faults. */
  readonly send: (peer: PeerId, report: FaultReport) => Promise<unknown>
  /** Returns the sites that this edge has found to fail here. An edge needs no jury to give up a site. */
  readonly ownSites: () => readonly string[]
  /** The result of `save` in the last run. */
  readonly restored?: SavedReports | undefined
  readonly now: () => number
}

/** Reports are repeated for restarted edges, and expire if their sender has forgotten them. */
const repeatMs = 20_000
const expiryMs = 90_000
/** Limit on reports per turn, so large networks repeat them less often. */
const sentPerTurn = 64
const retryMs = 5000
/** Time for which the faults and the reports of an absent edge are remembered. */
const absentMs = 3_600_000
/** Time after a restart within which current reports replace the remembered ones. */
const assumedMs = 40_000

type Received = { readonly faults: ReadonlyMap<PeerId, Faults>; expiresAt: number }
type Absent = { readonly faults: Faults; readonly since: number }
type Sent = { readonly report: FaultReport; dueAt: number; isRunning: boolean; wasReady: boolean }

export class FaultReports {
  readonly #options: FaultReportsOptions
  readonly #probes = new Map<PeerId, EdgeProbes>()
  readonly #received = new Map<PeerId, Received>()
  readonly #sent = new Map<PeerId, Sent>()
  readonly #absent = new Map<PeerId, Absent>()
  readonly #assumed: Map<PeerId, SavedVerdict>
  readonly #startedAt: number
  readonly #roles
  readonly #alive: () => ReadonlySet<PeerId>
  #members: ReadonlySet<PeerId> = new Set()
  #own: FaultReport = []

  constructor(options: FaultReportsOptions) {
    const { own = [], verdicts = [] } = options.restored ?? {}
    this.#options = options
    this.#startedAt = options.now()
    this.#assumed = new Map(verdicts.map(one => [one.peer, one]))
    this.#alive = memoize(options.receivers ?? options.members, peers => new Set(peers))
    for (const { peer } of verdicts) this.#absent.set(peer, { faults: noFaults, since: this.#startedAt })
    for (const { peer, faults } of own) this.#absent.set(peer, { faults, since: this.#startedAt })
    this.#roles = memoize(options.members, members => ({
      members: new Set(members),
      ring: createRing(members),
      juries: memoize(options.draw, () => new Map<PeerId, readonly PeerId[]>()),
    }))
  }

  /** The faults that this edge has seen itself, as the same array until one changes. */
  get own(): FaultReport {
    return this.#own
  }

  receive(from: PeerId, report: FaultReport): void {
    const { members, ring } = this.#roles()
    if (!members.has(from)) return
    const before = this.#received.get(from)?.faults
    const faults = new Map(report.map(one => [one.peer, one.faults]))
    this.#received.set(from, { faults, expiresAt: this.#options.now() + expiryMs })
    for (const peer of ring.observedBy(from))
      if (this.#juryOf(peer).includes(this.#options.self))
        this.#probesOf(peer).hint(before?.get(peer) ?? noFaults, faults.get(peer) ?? noFaults)
  }

  /** Returns what another edge has last reported about `peer`. */
  voteOf(juror: PeerId, peer: PeerId): Faults {
    return this.#received.get(juror)?.faults.get(peer) ?? noFaults
  }

  siteChanged(label: string): void {
    for (const peer of this.#roles().ring.observedBy(this.#options.self))
      this.#probesOf(peer).checkSite(label)
  }

  /** Takes an edge's request to probe one of its sites. */
  checkSite(peer: PeerId, label: string): void {
    if (this.#roles().ring.observedBy(this.#options.self).includes(peer))
      this.#probesOf(peer).checkSite(label)
  }

  observers(): readonly PeerId[] {
    return this.#roles().ring.observersOf(this.#options.self)
  }

  /** Probes and reports. Call it every second, without waiting for the last call. */
  async turn(): Promise<void> {
    const { ring } = this.#roles()
    this.#followMembers()
    const observed = new Set(ring.observedBy(this.#options.self))
    for (const peer of observed) this.#probesOf(peer)
    const all = Array.from(this.#probes, ([peer, probes]) => ({ peer, faults: probes.faults() }))
    all.unshift({ peer: this.#options.self, faults: { ...noFaults, sites: this.#options.ownSites() } })
    all.push(...this.#faultsOfAbsent())
    const own = all.filter(({ faults }) => hasFaults(faults)).slice(0, reportedMax)
    if (!isDeepStrictEqual(own, this.#own)) this.#own = own
    const probing = Array.from(this.#probes, ([peer, probes]) => probes.turn(observed.has(peer)))
    await Promise.all([...probing, ...this.#dueReceivers().map(peer => this.#send(peer))])
  }

  /** Returns the edges with faults, this one included. */
  verdicts(): ReadonlyMap<PeerId, Faults> {
    const { self, now } = this.#options
    const reports = new Map<PeerId, Received['faults']>()
    for (const [from, { faults, expiresAt }] of this.#received)
      if (now() < expiresAt) reports.set(from, faults)
    const own = new Map(this.#own.map(one => [one.peer, one.faults]))
    reports.set(self, own)
    const assumed = this.#assumptions()
    const accused = new Set([...reports.values(), assumed].flatMap(all => [...all.keys()]))
    const verdicts = new Map<PeerId, Faults>()
    for (const peer of accused) {
      // An absent edge keeps its verdict, so that it is not named in the second after its return.
      if (!this.#roles().members.has(peer) && !this.#absent.has(peer)) continue
      const voteOf = (juror: PeerId): Faults => {
        if (juror === self || this.#received.has(juror)) return reports.get(juror)?.get(peer) ?? noFaults
        return assumed.get(peer)?.faults ?? noFaults
      }
      const verdict = verdictOf(this.#juryOf(peer).map(voteOf))
      const sites = [...new Set([...verdict.sites, ...this.#sitesLeftBy(peer)])]
      const faults = { ...verdict, sites }
      if (hasFaults(faults)) verdicts.set(peer, faults)
    }
    return verdicts
  }

  /** Returns what the next run needs, except the result of `ownSites`. */
  save(verdicts: ReadonlyMap<PeerId, Faults>): SavedReports {
    const probed = Array.from(this.#probes, ([peer, probes]) => ({ peer, faults: probes.lastingFaults() }))
    return {
      own: [...probed, ...this.#faultsOfAbsent()].filter(({ faults }) => hasFaults(faults)),
      verdicts: Array.from(verdicts, ([peer, faults]) => {
        const leftSites = this.#sitesLeftBy(peer)
        const sites = faults.sites.filter(label => !leftSites.includes(label))
        return { peer, faults: { ...(looksStopped(faults) ? noFaults : faults), sites }, leftSites }
      }),
    }
  }

  /** Returns the sites that an edge has given up without a jury. */
  #sitesLeftBy(peer: PeerId): readonly string[] {
    if (peer === this.#options.self) return this.#own.find(one => one.peer === peer)?.faults.sites ?? []
    const received = this.#received.get(peer)
    if (received === undefined) return this.#assumptions().get(peer)?.leftSites ?? []
    return this.#options.now() < received.expiresAt ? (received.faults.get(peer)?.sites ?? []) : []
  }

  #assumptions(): ReadonlyMap<PeerId, SavedVerdict> {
    if (this.#options.now() - this.#startedAt >= assumedMs) this.#assumed.clear()
    return this.#assumed
  }

  #faultsOfAbsent(): FaultReport {
    return Array.from(this.#absent, ([peer, { faults }]) => ({ peer, faults }))
  }

  #followMembers(): void {
    const { members } = this.#roles()
    const now = this.#options.now()
    for (const peer of this.#members)
      if (!members.has(peer)) this.#absent.set(peer, { faults: noFaults, since: now })
    this.#members = members
    for (const [peer, probes] of this.#probes) {
      if (members.has(peer)) continue
      this.#probes.delete(peer)
      if (this.#absent.get(peer)?.since === now)
        this.#absent.set(peer, { faults: probes.lastingFaults(), since: now })
    }
    for (const [peer, { faults, since }] of this.#absent) {
      if (members.has(peer) && hasFaults(faults)) this.#probesOf(peer).resume(faults)
      // An edge that is alive and no member has given up the address that was probed.
      if (this.#alive().has(peer) || now - since > absentMs) this.#absent.delete(peer)
    }
    // An edge that has left gets no reports, and may serve for longer than they last.
    const hasLeft = this.#absent.has(this.#options.self)
    for (const [peer, received] of this.#received) {
      const isAbsent = this.#absent.has(peer)
      if (!members.has(peer) && !isAbsent) this.#received.delete(peer)
      else if ((hasLeft || isAbsent) && now < received.expiresAt) received.expiresAt = now + assumedMs
    }
  }

  #dueReceivers(): PeerId[] {
    const { self, members, receivers = members, isReady, now } = this.#options
    for (const [peer, sent] of this.#sent) {
      if (now() - sent.dueAt > absentMs) this.#sent.delete(peer)
      else if (!isReady(peer)) sent.wasReady = false
      // A restarted edge has lost all reports, and names faulty edges in DNS until it has them again.
      else if (!sent.wasReady) sent.dueAt = Math.min(sent.dueAt, now())
    }
    if (this.#own.length + this.#sent.size === 0) return []
    const dueAt = (peer: PeerId): number => {
      const sent = this.#sent.get(peer)
      const isNeedless = peer === self || (sent === undefined ? this.#own.length === 0 : sent.isRunning)
      if (isNeedless) return Number.POSITIVE_INFINITY
      return sent?.report === this.#own ? sent.dueAt : 0
    }
    const due = receivers().filter(peer => dueAt(peer) <= now())
    return due.sort((a, b) => dueAt(a) - dueAt(b)).slice(0, sentPerTurn)
  }

  async #send(peer: PeerId): Promise<void> {
    const { send, isReady, now } = this.#options
    const isRepeated = this.#sent.get(peer)?.report === this.#own
    const sent = { report: this.#own, dueAt: now(), isRunning: true, wasReady: isReady(peer) }
    this.#sent.set(peer, sent)
    // An edge may stay unreachable, so there is only one early retry.
    const isDone = (await send(peer, sent.report).then(() => true, withoutFault)) ?? isRepeated
    sent.isRunning = false
    sent.dueAt = now() + (isDone ? repeatMs : retryMs)
    if (isDone && sent.report.length === 0) this.#sent.delete(peer)
  }

  #juryOf(peer: PeerId): readonly PeerId[] {
    const juries = this.#roles().juries()
    return juries.getOrInsertComputed(peer, () => juryOf(peer, this.#options.members(), this.#options.draw()))
  }

  #probesOf(peer: PeerId): EdgeProbes {
    const { self, proberOf, now } = this.#options
    if (!this.#probes.has(peer)) {
      const observers = this.#roles().ring.observersOf(peer)
      const phase = 1 - Math.max(0, observers.indexOf(self)) / Math.max(1, observers.length)
      this.#probes.set(peer, new EdgeProbes(proberOf(peer), now, phase))
    }
    return this.#probes.get(peer)!
  }
}
