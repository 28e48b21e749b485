// Notices events that the endpoints did not list, and has the chain read again until the registry is right.
//
// A peer with other digests at the same height only says where to look. The state of the contracts at the edge's own
// endpoints decides, so one honest peer is enough, and a dishonest one costs a few requests an hour.

import { withoutFault } from '../../base/fault.ts'
import type { RegistryParts } from '../../registry-contract/io/compare-with-contracts.ts'
import type { RereadDepth } from '../../registry-contract/sync/sync-registry.ts'
import type { ChainView } from './api/attester.ts'
import type { Attester } from './io/attesters.ts'

export interface MissedEventsOptions {
  /** Returns the blocks after which the registry was as it is now. */
  readonly unchanged: () => { readonly from: number; readonly to: number }
  readonly digests: () => Promise<Pick<ChainView, 'names' | 'claims' | 'edges'>>
  /** Returns a few names that the peer has in another state. */
  readonly differingNames: (attester: Attester) => Promise<readonly string[]>
  /** Returns the parts that the contracts contradict. Faults: chain/*. */
  readonly wrongParts: (parts: RegistryParts) => Promise<RegistryParts>
  readonly follower: {
    wake(): void
    reread(depth: RereadDepth): void
    isRereading(): boolean
    endRereading(): void
  }
  readonly deployedAtBlock: number
  /** Parts that were wrong when the edge last ran. */
  readonly restored: RegistryParts | undefined
  readonly onChange: () => void
  readonly now: () => number
}

/** Pause after a peer has reported a difference that the contracts did not confirm. It doubles each time. */
const ignoreMs = { min: 30_000, max: 3_600_000, forgotten: 86_400_000 }
/** Between two attempts, the edge waits a quarter of the time that the fault has lasted. */
const retryMs = { share: 0.25, min: 5000, max: 1_800_000 }
/** Limit of that pause while no fault is proven, so that the doubt ends soon after the endpoints answer again. */
const unprovenMsMax = 60_000
/** The whole history is read at an average of 2,000 blocks a minute, which is one request at most endpoints. */
const historyMs = { perBlock: 30, min: 30_000, firstMax: 600_000, max: 86_400_000 }
/** Time for the first attempt before the edge leaves DNS. */
const graceMs = 5000

const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max)
const isAny = ({ labels, hasEntries }: RegistryParts): boolean => labels.length > 0 || hasEntries

interface Inquiry {
  /** Undefined after a restart. */
  readonly attester: Attester | undefined
  readonly hasOtherNames: boolean
  readonly since: number
  parts: RegistryParts
  /** Whether the contracts have contradicted `parts`. */
  isProven: boolean
  next: 'compare' | 'read'
  dueAt: number
  historyReadAt?: number
}

export class MissedEvents {
  readonly #options: MissedEventsOptions
  readonly #ignored = new Map<string, { readonly pauseMs: number; readonly until: number }>()
  #inquiry: Inquiry | undefined
  /** The lowest view of a block that the edge has not read yet. A peer may be ahead whenever it is asked. */
  #ahead: { readonly attester: Attester; readonly view: ChainView } | undefined

  constructor(options: MissedEventsOptions) {
    this.#options = options
    const { restored: parts, now } = options
    if (parts === undefined) return
    const known = { attester: undefined, hasOtherNames: false, parts, isProven: true }
    this.#inquiry = { ...known, since: now() - graceMs, next: 'compare', dueAt: 0 }
  }

  isInDoubt(): boolean {
    return this.#inquiry !== undefined
  }

  /** Returns the parts of the registry that the contracts contradict, if there are any. */
  wrong(): RegistryParts | undefined {
    return this.#inquiry?.isProven ? this.#inquiry.parts : undefined
  }

  /** Whether the registry has been wrong for longer than a repair should take. */
  isLasting(): boolean {
    return this.#inquiry?.isProven === true && this.#options.now() >= this.#inquiry.since + graceMs
  }

  /** Call it with every view of a peer. */
  async note(attester: Attester, view: ChainView): Promise<void> {
    const { digests, unchanged, now, onChange } = this.#options
    const own = await digests()
    const { from, to } = unchanged()
    if (view.height > to && view.height < (this.#ahead?.view.height ?? Number.POSITIVE_INFINITY))
      this.#ahead = { attester, view }
    if (this.#inquiry !== undefined || view.height < from || view.height > to) return
    if (now() < (this.#ignored.get(attester.peer)?.until ?? 0)) return
    const hasOtherNames = view.names !== own.names
    const hasEntries = view.claims !== own.claims || view.edges !== own.edges
    if (!hasOtherNames && !hasEntries) return
    const reported = { attester, hasOtherNames, parts: { labels: [], hasEntries }, isProven: false }
    this.#inquiry = { ...reported, since: now(), next: 'compare', dueAt: 0 }
    onChange()
  }

  /** Call it every second. */
  async check(): Promise<void> {
    const { follower, unchanged, now, onChange } = this.#options
    const ahead = this.#ahead
    if (ahead !== undefined && ahead.view.height <= unchanged().to) {
      this.#ahead = undefined
      await this.note(ahead.attester, ahead.view)
    }
    const inquiry = this.#inquiry
    if (inquiry === undefined) return
    if (!follower.isRereading() && now() >= inquiry.dueAt) {
      if (inquiry.next === 'compare') await this.#compare(inquiry)
      if (inquiry.next === 'read' && now() >= inquiry.dueAt) this.#read(inquiry)
    }
    onChange()
  }

  async #compare(inquiry: Inquiry): Promise<void> {
    const { follower, now } = this.#options
    const wrong = await this.#findWrong(inquiry).catch(withoutFault)
    const pauseMs = clamp(retryMs.share * (now() - inquiry.since), retryMs.min, retryMs.max)
    if (wrong === undefined) {
      // The endpoint may have dropped the state of the registry's newest block.
      follower.wake()
      inquiry.dueAt = now() + (inquiry.isProven ? pauseMs : Math.min(pauseMs, unprovenMsMax))
    } else if (isAny(wrong)) {
      inquiry.dueAt = now() + (inquiry.isProven && inquiry.dueAt > 0 ? pauseMs : 0)
      inquiry.parts = wrong
      inquiry.isProven = true
      inquiry.next = 'read'
    } else {
      if (!inquiry.isProven) this.#ignore(inquiry.attester!)
      follower.endRereading()
      this.#inquiry = undefined
    }
  }

  /** The peer is asked again after a repair, because the first names were only a sample. */
  async #findWrong({ attester, hasOtherNames, parts, isProven }: Inquiry): Promise<RegistryParts> {
    const { wrongParts, differingNames } = this.#options
    const wrong = isAny(parts) ? await wrongParts(parts) : parts
    if (isAny(wrong) || attester === undefined || !(hasOtherNames || isProven)) return wrong
    const labels = await differingNames(attester)
    return labels.length > 0 ? wrongParts({ labels, hasEntries: false }) : wrong
  }

  #read(inquiry: Inquiry): void {
    const { follower, unchanged, deployedAtBlock, now } = this.#options
    const { since, historyReadAt } = inquiry
    const costMs = historyMs.perBlock * (unchanged().to - deployedAtBlock)
    const historyDueAt =
      historyReadAt === undefined
        ? since + clamp(costMs, historyMs.min, historyMs.firstMax)
        : historyReadAt + clamp(Math.max(costMs, historyReadAt - since), historyMs.min, historyMs.max)
    const isHistoryDue = now() >= historyDueAt
    if (isHistoryDue) inquiry.historyReadAt = now()
    follower.reread(isHistoryDue ? 'history' : 'recent')
    inquiry.next = 'compare'
  }

  #ignore({ peer }: Attester): void {
    const now = this.#options.now()
    for (const [other, { until }] of this.#ignored)
      if (now > until + ignoreMs.forgotten) this.#ignored.delete(other)
    const pauseMs = clamp(2 * (this.#ignored.get(peer)?.pauseMs ?? 0), ignoreMs.min, ignoreMs.max)
    this.#ignored.set(peer, { pauseMs, until: now + pauseMs })
  }
}
