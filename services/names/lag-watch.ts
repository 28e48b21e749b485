// Finds out whether the endpoints of this edge lag behind those of other edges, and has its names completed if so.
//
// One peer is asked at a time, and all only if that one is ahead. No number of peers overrules endpoints that
// deliver blocks of the last seconds. On a chain with regular blocks, an old block is evidence by itself, so fewer
// peers must be ahead: the others may share the frozen endpoint. Peers with such a fault do not answer, so a
// single dishonest one may be all that do. Without a quorum of the live ones, the edge therefore only doubts, and
// leaves a few sites.

import type { FollowStatus } from '../../registry-contract/io/follow-chain.ts'
import type { ChainView } from './api/attester.ts'
import type { AskAttester, Attester } from './io/attesters.ts'

export interface Standing {
  /** Whether the edge's own endpoints work and nobody is known to be ahead. Only then may it deny a name. */
  readonly isCurrent: boolean
  /** Whether other edges have blocks that its endpoints do not deliver. Rights may have changed in them. */
  readonly isBehind: boolean
  /** Whether it also lacks names or domains that they have, or could not get the next change from the P-Grid. */
  readonly isIncomplete: boolean
  /** Whether the cause is that its endpoints have omitted events (missed-events.ts). */
  readonly missesEvents?: boolean
  /** Sites that it leaves because peers without a quorum say that they have changed. */
  readonly disputedSites?: readonly string[] | undefined
  /** Set while it is behind, and dead attesters prevent a quorum. Names them. */
  readonly unattested?: string | undefined
}

export interface LagWatchOptions {
  readonly status: () => Pick<FollowStatus, 'height' | 'behindMs' | 'fault' | 'minedAt' | 'pace'>
  /** Makes the follower read the chain now. */
  readonly wake: () => void
  readonly digests: () => Promise<Digests>
  readonly attesters: () => readonly Attester[]
  /** Returns how many of the peers gossip knows to be alive. */
  readonly liveAttesters: () => number
  readonly ask: AskAttester
  /** Whether this many answering peers can attest a block. */
  readonly canAttest: (answers: number) => boolean
  /** Fetches from the P-Grid the names on which this edge and a peer differ. */
  readonly complete: (attester: Attester) => Promise<void>
  /** Returns `sites` and some of those on which this edge and a peer differ. */
  readonly dispute: (attester: Attester, sites: readonly string[]) => Promise<readonly string[]>
  readonly onChange: (standing: Standing) => void
  readonly now: () => number
  readonly date: () => number
}

type Digests = Pick<ChainView, 'names' | 'claims'>
type Report = ChainView & { readonly attester: Attester }

/** Age up to which a block shows that its endpoint is live: a slot of Ethereum, and time to spread. */
export const freshBlockMs = 15_000
export const askMs = 4000
/** Replaces `askMs` while blocks are fresh, when the answers can only reveal missed events. */
const freshAskMs = 8000
/** Time for the endpoints to deliver a block that others have, or to recover from an error. */
const graceMs = 4000
/** Replaces `graceMs` while a read is still running. */
const slowReadMs = 10_000
const wakeMs = 20_000
/** Age of the newest block at which the next is due. Rare reads would then make a live endpoint look frozen. */
const dueBlock = { ageMsMin: 12_000, ageMsMax: 30_000, wakeMs: 2000 }
/** Time to find missing records before the edge leaves DNS. */
const incompleteMs = 10_000
/** Interval at which an edge with an old block counts the peers that could attest the next change. */
const recountMs = 12_000
const triesMax = 3
/** Peers that must be ahead, if that is fewer than half of those that answer. */
const aheadMin = { fresh: Number.POSITIVE_INFINITY, late: 2, stalled: 1 }

/** Returns how many peers must be ahead before the edge counts as behind. */
const quorumOf = (live: number): number => Math.max(Math.min(2, live), Math.ceil(live / 3))

const isSame = (a: Digests, b: Digests): boolean => a.names === b.names && a.claims === b.claims

export class LagWatch {
  readonly #options: LagWatchOptions
  /** Block that enough of the answering peers have and this edge lacks, and the start of the lag. */
  #lag: { readonly height: number; readonly since: number } | undefined
  #reports: readonly Report[] = []
  #lastSurvey = { at: 0, answers: 0, hasQuorum: false }
  #disputedSites: readonly string[] = []
  #isBehind = false
  /** Newest block of this edge when it fell behind. */
  #stalledHeight = 0
  #differsSince: number | undefined
  #workedAt = Number.NEGATIVE_INFINITY
  #askedAt = Number.NEGATIVE_INFINITY
  #wokenAt = Number.NEGATIVE_INFINITY
  #turn = 0
  #tickedAt: number | undefined
  /** End of a pause of the process, until the edge has compared its names again. */
  #resumedAt: number | undefined

  constructor(options: LagWatchOptions) {
    this.#options = options
  }

  /** Compares with all peers. Call it before the edge answers its first query. */
  async start(): Promise<void> {
    await this.#survey()
    if (this.#blockAgeMs() < askMs) this.#endLag()
    this.#report()
  }

  /** Notices a pause of the process or the machine. Call it every second, also while `check` runs. */
  tick(): void {
    // The monotonic clock stands still while a machine is suspended.
    const date = this.#options.date()
    const pausedMs = date - (this.#tickedAt ?? date)
    this.#tickedAt = date
    if (pausedMs < askMs) return
    this.#resumedAt = date
    this.#report()
  }

  /** Call it every second. */
  async check(): Promise<void> {
    const { status, now, wake, complete, dispute } = this.#options
    const resumedAt = this.#resumedAt
    const hasReached = this.#lag !== undefined && status().height >= this.#lag.height
    const isFresh = this.#blockAgeMs() < askMs || (hasReached && this.#blockAgeMs() < freshBlockMs)
    if (isFresh) this.#endLag()
    else if (
      hasReached ||
      resumedAt !== undefined ||
      this.#differsSince !== undefined ||
      this.#isRecountDue() ||
      (await this.#isAnyAhead())
    )
      await this.#survey()
    if (this.#resumedAt === resumedAt) this.#resumedAt = undefined
    let isOverdue = false
    if (this.#lag !== undefined) {
      const isDue = this.#blockAgeMs() >= dueBlock.ageMsMin && this.#blockAgeMs() < dueBlock.ageMsMax
      if (now() >= this.#wokenAt + (isDue ? dueBlock.wakeMs : wakeMs)) {
        this.#wokenAt = now()
        wake()
      }
      const isLive = this.#blockAgeMs() < freshBlockMs
      const lagMs = now() - this.#lag.since
      const isReading = status().fault === undefined && status().behindMs > lagMs
      if (isLive && status().height > this.#stalledHeight) this.#isBehind = false
      isOverdue = !isLive && lagMs >= (isReading ? slowReadMs : graceMs)
      if (!this.#isBehind && isOverdue && this.#lastSurvey.hasQuorum) {
        this.#isBehind = true
        this.#stalledHeight = status().height
        this.#differsSince &&= now()
      }
    }
    this.#report()
    if (isFresh && now() >= this.#askedAt + freshAskMs) await this.#askOne()
    if (!(this.#isBehind || isOverdue) || this.#differsSince === undefined || this.#reports.length === 0)
      return
    const { attester } = this.#reports[this.#turn++ % this.#reports.length]!
    if (this.#isBehind) await complete(attester)
    else this.#disputedSites = await dispute(attester, this.#disputedSites)
    await this.#compare()
    this.#report()
  }

  /** Pause before the next `check`. The longer the lag lasts, the longer the pause. */
  pauseMs(): number {
    const differsMs = this.#options.now() - (this.#differsSince ?? Number.POSITIVE_INFINITY)
    return Math.min(Math.max(1000, differsMs / 20), 30_000)
  }

  #blockAgeMs(): number {
    return Math.abs(this.#options.date() - (this.#options.status().minedAt ?? 0))
  }

  /** The pace is that of the last request that worked, so it stays fresh while the endpoints fail. */
  #isFrozen(): boolean {
    const { pace, fault } = this.#options.status()
    return this.#isBehind && (pace !== 'fresh' || fault !== undefined)
  }

  #isRecountDue(): boolean {
    const sinceMs = this.#options.now() - this.#lastSurvey.at
    if (this.#isBehind) return this.#isFrozen() && sinceMs >= recountMs
    return this.#lag !== undefined && !this.#lastSurvey.hasQuorum && sinceMs >= askMs
  }

  #endLag(): void {
    this.#disputedSites = []
    this.#lag = this.#differsSince = undefined
    this.#isBehind = false
    this.#wokenAt = Number.NEGATIVE_INFINITY
  }

  /** Edges read the chain in turns, so a later block alone means nothing if the last read found a fresh one. */
  #isAhead(view: ChainView, own: Digests): boolean {
    const { height, behindMs, fault } = this.#options.status()
    const wasFresh = Number.isFinite(behindMs) && !fault && this.#blockAgeMs() - behindMs < freshBlockMs
    return view.height > height && (!wasFresh || !isSame(view, own))
  }

  async #isAnyAhead(): Promise<boolean> {
    const { status, digests, now } = this.#options
    if (now() < this.#askedAt + askMs) return false
    const view = await this.#askOne()
    if (view === undefined) return false
    // A peer that shares a frozen endpoint says nothing about the others.
    if (this.#lag === undefined && status().pace !== 'fresh') return true
    const own = await digests()
    return this.#lag === undefined ? this.#isAhead(view, own) : !isSame(view, own)
  }

  async #askOne(): Promise<ChainView | undefined> {
    const { attesters, ask, now } = this.#options
    this.#askedAt = now()
    const all = attesters()
    for (let tries = Math.min(triesMax, all.length); tries > 0; tries--) {
      const view = await ask(all[this.#turn++ % all.length]!)
      if (view !== undefined) return view
    }
    return undefined
  }

  async #survey(): Promise<void> {
    const { attesters, liveAttesters, ask, digests, status, now } = this.#options
    const asked = attesters().map(async attester => {
      const view = await ask(attester)
      return view === undefined ? [] : [{ ...view, attester }]
    })
    const reports = (await Promise.all(asked)).flat().sort((a, b) => b.height - a.height)
    const own = await digests()
    const hasReached = status().height >= (this.#lag?.height ?? 0)
    const ahead = reports.filter(view =>
      hasReached ? this.#isAhead(view, own) : view.height > status().height,
    )
    const decisive = ahead[Math.min(aheadMin[status().pace], Math.ceil(reports.length / 2)) - 1]
    this.#reports = ahead
    const hasQuorum = ahead.length >= quorumOf(Math.max(1, reports.length, liveAttesters()))
    this.#lastSurvey = { at: now(), answers: reports.length, hasQuorum }
    if (decisive === undefined) {
      if (hasReached || reports.length > 0) this.#endLag()
      return
    }
    this.#lag = { height: decisive.height, since: this.#lag?.since ?? now() }
    await this.#compare()
  }

  async #compare(): Promise<void> {
    const own = await this.#options.digests()
    const isComplete = 2 * this.#reports.filter(view => isSame(view, own)).length >= this.#reports.length
    this.#differsSince = isComplete ? undefined : (this.#differsSince ?? this.#options.now())
    if (isComplete) this.#disputedSites = []
  }

  #report(): void {
    const { status, now, canAttest, onChange } = this.#options
    const { fault, behindMs, pace } = status()
    if (fault === undefined && Number.isFinite(behindMs)) this.#workedAt = now()
    const isInDoubt = pace === 'stalled' || this.#differsSince !== undefined || this.#resumedAt !== undefined
    const lacksNames = this.#isBehind && now() - (this.#differsSince ?? now()) >= incompleteMs
    onChange({
      isCurrent: now() < this.#workedAt + graceMs && !this.#isBehind && !isInDoubt,
      isBehind: this.#isBehind,
      // Resolvers cache its address, so the edge leaves DNS before it misses a change.
      isIncomplete: lacksNames || (this.#isFrozen() && !canAttest(this.#lastSurvey.answers)),
      ...(this.#disputedSites.length > 0 && { disputedSites: this.#disputedSites }),
    })
  }
}
