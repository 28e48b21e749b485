// Keeps one site at the newest version of its source.
//
// Every edge looks the source up itself, so no edge can choose the version for another. The two edges that are
// responsible for a new version fetch it from IPFS; the others wait for their turn, and copy it from those two as any
// other site. An edge changes to a version only when some edge stores all of it. A source that fails therefore leaves
// the last version online.

import { backoffDelayMs } from '../../../base/backoff.ts'
import { type Fault, isFault } from '../../../base/fault.ts'
import type { FollowingState } from '../../../services/content/api/following.ts'
import type { Host } from '../../../services/host.ts'

/** The methods throw Faults. */
export interface Sources {
  /** Returns the root that the source names, or null if it says that there is no site. */
  lookUp(label: string, source: string): Promise<string | null>
  /** Fetches a version from IPFS, checks it (check-version.ts), and stores it. */
  fetch(label: string, source: string, root: string, signal: AbortSignal): Promise<void>
  /** Whether another edge stores all of a root and delivers its first block, and the site may use that copy. */
  isHeld(root: string, label: string): Promise<boolean>
  /** Returns the version that most of the other edges serve. */
  agreedVersion(label: string, source: string): Promise<string | undefined>
}

export type FollowingHost = Pick<Host, 'settings' | 'clock' | 'log' | 'content' | 'peers'>

const firstFetchers = 2
const firstPauseMs = 1000
/** Pauses after failures grow to this many intervals. */
const intervalsMax = 8
/** Faults caused by the version itself, which a retry cannot fix. */
const lastingCodes = [
  'bytes/too-large',
  'bytes/malformed',
  'content/unsupported',
  'content/denied',
  'publish/discloses',
  'config/invalid',
]

export class FollowedSite {
  readonly label: string
  readonly source: string
  readonly #host: FollowingHost
  readonly #sources: Sources
  /** Undefined until a look-up succeeds. */
  #wanted: string | null | undefined
  #wantedAt = 0
  #lookUpFault: Fault | undefined
  #fetchFault: Fault | undefined
  #lookUpAt = 0
  #lookUpFailures = 0
  #fetchAt = Number.POSITIVE_INFINITY
  #fetchPauseMs = firstPauseMs
  #fetching: AbortController | undefined
  #isChecking = false
  #skipsTurn = false
  #isClosed = false

  constructor(host: FollowingHost, sources: Sources, label: string, source: string) {
    this.#host = host
    this.#sources = sources
    this.label = label
    this.source = source
  }

  get root(): string | undefined {
    return this.#host.content.followedRoot(this.label, this.source)
  }

  /** The time at which `check` has work. */
  get dueAt(): number {
    return this.#isChecking ? Number.POSITIVE_INFINITY : Math.min(this.#lookUpAt, this.#fetchAt)
  }

  state(): Omit<FollowingState, 'url' | 'note'> {
    const fault = this.#lookUpFault ?? this.#fetchFault
    const root = this.root ?? null
    return {
      source: this.source,
      root,
      isCurrent: this.#lookUpFault === undefined && this.#wanted === root,
      isBusy: this.#fetching !== undefined || (this.#wanted === undefined && fault === undefined),
      problem: fault?.message ?? null,
    }
  }

  /** Returns why this edge could not fetch `root`, and whether that will stay so. */
  failureOf(root: string): { readonly what: string; readonly isLasting: boolean } | undefined {
    const fault = this.#wanted === root ? this.#fetchFault : undefined
    return fault && { what: fault.message, isLasting: lastingCodes.includes(fault.code) }
  }

  /** Forgets earlier failures, and looks the source up at once. With `skipsTurn`, this edge fetches the version. */
  refresh(skipsTurn = false): void {
    this.#lookUpAt = 0
    this.#lookUpFault = undefined
    this.#fetchFault = undefined
    this.#fetchPauseMs = firstPauseMs
    this.#skipsTurn = skipsTurn
    if (this.#fetching === undefined) this.#wanted = undefined
  }

  /** Does what is due. A fetch from IPFS continues in the background. */
  async check(): Promise<void> {
    this.#isChecking = true
    try {
      if (this.#lookUpAt <= this.#host.clock.now()) await this.#lookUp()
      if (this.#fetchAt <= this.#host.clock.now()) await this.#advance()
      await this.#adoptIfEmpty()
    } finally {
      this.#isChecking = false
    }
  }

  close(): void {
    this.#isClosed = true
    this.#fetching?.abort()
  }

  async #lookUp(): Promise<void> {
    const { clock, settings } = this.#host
    const intervalMs = settings['ipfs.intervalMs']
    // `refresh` may set the time back during the look-up.
    this.#lookUpAt = Number.POSITIVE_INFINITY
    let pauseMs = intervalMs
    try {
      this.#want(await this.#sources.lookUp(this.label, this.source))
      this.#lookUpFault = undefined
      this.#lookUpFailures = 0
    } catch (error) {
      if (!isFault(error)) throw error
      this.#lookUpFault = this.#report(error, this.#lookUpFault)
      pauseMs = backoffDelayMs(intervalMs / 4, this.#lookUpFailures++, intervalsMax * intervalMs)
    } finally {
      this.#lookUpAt = Math.min(this.#lookUpAt, clock.now() + pauseMs)
    }
  }

  #want(root: string | null): void {
    if (root !== this.#wanted) {
      this.#fetching?.abort()
      this.#fetching = undefined
      this.#fetchFault = undefined
      this.#fetchPauseMs = firstPauseMs
      this.#wanted = root
      this.#wantedAt = this.#host.clock.now()
    }
    if (this.#fetchFault === undefined) this.#fetchAt = 0
  }

  async #advance(): Promise<void> {
    const { clock, peers, settings } = this.#host
    const root = this.#wanted
    this.#fetchAt = Number.POSITIVE_INFINITY
    if (root === undefined || this.#fetching !== undefined) return
    if (root === null) return this.#serve(undefined)
    const order = peers.responsibleFor(root, peers.live().length)
    const place = order.findIndex(({ peer }) => peer === peers.self)
    const turn = Math.floor((place < 0 ? order.length : place) / firstFetchers)
    // The responsible edges fetch a version again if all of its copies were lost.
    if (root === this.root && turn > 0) return
    if (await this.#sources.isHeld(root, this.label)) return this.#serve(root)
    const turnAt = this.#skipsTurn ? 0 : this.#wantedAt + turn * settings['ipfs.intervalMs']
    if (clock.now() < turnAt) return this.#retryLater(turnAt - clock.now())
    this.#fetch(root).catch(err =>
      this.#host.log.error({ err }, 'fetching from IPFS failed because of a bug'),
    )
  }

  async #fetch(root: string): Promise<void> {
    if (this.#isClosed) return
    const fetching = new AbortController()
    this.#fetching = fetching
    try {
      await this.#sources.fetch(this.label, this.source, root, fetching.signal)
      if (!fetching.signal.aborted) this.#serve(root)
    } catch (error) {
      if (fetching.signal.aborted) return
      if (!isFault(error)) throw error
      this.#fetchFault = this.#report(error, this.#fetchFault)
      if (lastingCodes.includes(error.code)) this.#fetchPauseMs = Number.POSITIVE_INFINITY
      this.#retryLater(intervalsMax * this.#host.settings['ipfs.intervalMs'])
    } finally {
      if (this.#fetching === fetching) this.#fetching = undefined
    }
  }

  #retryLater(pauseMsMax: number): void {
    this.#fetchAt = this.#host.clock.now() + Math.min(this.#fetchPauseMs, pauseMsMax)
    this.#fetchPauseMs *= 1.5
  }

  /** An edge that is new while the source fails would have no site at all. It never replaces a version in this way. */
  async #adoptIfEmpty(): Promise<void> {
    const { label, source } = this
    const isEmpty = (): boolean => this.root === undefined && this.#wanted !== null && !this.#isClosed
    if (!isEmpty() || this.#host.content.sourceOf(label) !== source) return
    const root = await this.#sources.agreedVersion(label, source)
    if (isEmpty()) this.#host.content.setFollowedRoot(label, source, root)
  }

  #serve(root: string | undefined): void {
    const { label, source } = this
    this.#fetchFault = undefined
    this.#skipsTurn = false
    if (this.#isClosed || root === this.root) return
    this.#host.content.setFollowedRoot(label, source, root)
    this.#host.log.info({ site: label, source, root }, 'a followed source has a new version')
  }

  /** Logs only the first of several failures in a row. */
  #report(fault: Fault, before: Fault | undefined): Fault {
    const fields = { site: this.label, source: this.source, what: fault.message }
    if (before === undefined && !this.#isClosed) this.#host.log.warn(fields, 'following a source failed')
    return fault
  }
}
