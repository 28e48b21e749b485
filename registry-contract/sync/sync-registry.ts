// Updates a registry to the newest block: finds the common ancestor, undoes later blocks, reads the new ones.
//
// A node can switch to another fork while we read from it. If a block does not fit, the round ends as 'moved' and the
// next one starts with the common ancestor again. recent-blocks.ts reads the blocks that can still be undone; deeper
// ones are read here, in ranges.
//
// Without a common ancestor (a deeper reorganisation, another chain, the first start), a second registry is filled
// from the deployment block while the first one stays in use, and replaces it in one step when it is complete. That can
// take hours, so the caller can save the second one after each range, and pass it in again after a restart. Missing
// logs are read again in the same two ways (missing-logs.ts), or into a copy when the caller asks for it.

import { concatBytes } from '../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import type { Changes, Draft, Registry } from '../names/registry.ts'
import type { EdgeEntry } from '../names/registry-state.ts'
import type { Chain, FollowedChain } from './endpoint-quorum.ts'
import { Repair } from './missing-logs.ts'
import type { Header } from './parse-answers.ts'
import { applyRange, holds, RecentBlocks } from './recent-blocks.ts'
import { RefusedBlocks } from './refused-blocks.ts'

export interface SyncOptions {
  readonly chain: FollowedChain
  /** Block interval. */
  readonly blockMs?: number
  /** The registry that readers use. */
  readonly registry: Registry
  /** Called before a full resync. Throws a Fault if the chain is a different one. */
  readonly confirm: () => Promise<void>
  /** Throws a Fault if the endpoints lack the logs since the deployment. */
  readonly confirmHistory?: () => Promise<void>
  /** Returns whether the endpoints list the logs of the deployment. Otherwise they may omit later ones too. */
  readonly hasHistory?: () => Promise<boolean>
  readonly addresses: readonly string[]
  readonly deployedAtBlock: number
  /** Number of blocks in the registry's journal. */
  readonly depthMax?: number
  /** Maximum width of a range of old blocks. */
  readonly rangeMax?: number
  /** Rounds that an endpoint may lag behind the registry before the blocks that it lacks are undone. */
  readonly behindMax?: number
  /** Unfinished registry from an earlier run. */
  readonly draft?: Draft | undefined
  /** The registry of another edge replaces the history at the first start, and when the endpoints lack it. */
  readonly snapshots?: Snapshots | undefined
  /** Clock for sizing ranges so that each takes a few seconds. */
  readonly now?: () => number
  /** Awaited after each range of old blocks. */
  readonly onRange?: (progress: SyncProgress) => Promise<void>
  readonly onLatest?: (latest: Header) => void
  readonly onChanges?: (changes: Changes) => void
  /** Called for each block, even before readers see it. */
  readonly onBlock?: (changes: Changes) => void
  /** Called when logs are still missing after a reread, or may have been omitted. */
  readonly onGap?: (fault: Fault) => void
}

export interface Snapshots {
  /** Fills `draft` with the registry of the next edge that offers one; undefined if no edge is left. */
  next(draft: Draft, further: readonly EdgeEntry[]): Promise<Draft | undefined>
  /**
   * Returns whether `draft` agrees with the block `latest`, and has all of `known` that is still valid. After a Fault
   * of an endpoint, the next call continues where this one stopped.
   */
  isTrue(draft: Draft, latest: Header, known: Registry): Promise<boolean>
}

export interface SyncProgress {
  /** Newest block read. */
  readonly block: number
  readonly latest: number
}

/** `recent` begins with the oldest block that could be undone at the first request, `history` at the deployment. */
export type RereadDepth = 'recent' | 'history'

const defaults = { depthMax: 64, rangeMax: 50_000, now: () => 0, onRange: async () => {}, behindMax: 30 }
/** Width of the first range. Those that follow are wider or narrower, depending on how long each took. */
const firstRange = 2_000
const rangeMsMin = 1_000
const rangeMsMax = 5_000

/** Returns the newest common block, or undefined if the journal has none. */
async function commonAncestor(chain: Chain, registry: Registry, latest: Header): Promise<number | undefined> {
  const head = registry.head()
  if (head && latest.number === head.number + 1 && latest.parentHash === head.hash) return head.number
  for (const known of registry.known()) {
    if (known.number > latest.number) continue
    const there = known.number === latest.number ? latest : await chain.block(known.number)
    if (there?.hash === known.hash) return known.number
  }
  return undefined
}

export class RegistrySync {
  readonly #options: SyncOptions & Required<Pick<SyncOptions, keyof typeof defaults>>
  readonly #repair: Repair
  readonly #recent: RecentBlocks
  readonly #refused: RefusedBlocks
  /** Blocks per range, chosen so that a range takes a few seconds. */
  #rangeWidth: number
  #behindRounds = 0
  #draft: Draft | undefined
  /** Draft from another edge, to be verified before use. */
  #unchecked: Draft | undefined
  #wanted: RereadDepth | undefined
  /** Checkpoint from the first request to read again. It reaches back far enough, however long the fault lasts. */
  #rereadFrom: Uint8Array | undefined

  constructor(options: SyncOptions) {
    this.#options = { ...defaults, ...options }
    this.#repair = new Repair(options)
    this.#recent = new RecentBlocks(this.#options)
    this.#refused = new RefusedBlocks(this.#options.now)
    this.#rangeWidth = Math.min(firstRange, this.#options.rangeMax)
    this.#draft = options.draft
  }

  /** Returns the registry that is being filled and serves nobody yet, unless it still has to be checked. */
  draft(): Draft | undefined {
    return this.#draft === this.#unchecked ? undefined : this.#draft
  }

  /** Makes the next round read blocks again. The registry stays in use until the result is complete. */
  reread(depth: RereadDepth): void {
    this.#wanted = depth
  }

  isRereading(): boolean {
    return this.#wanted !== undefined || this.#draft !== undefined
  }

  /** Frees the copy that further attempts would begin with. */
  endRereading(): void {
    this.#wanted = this.#rereadFrom = undefined
  }

  /** Returns `level` if the registry has the newest block, and `moved` if the chain changed meanwhile. */
  async round(): Promise<'level' | 'moved'> {
    const { chain, registry, deployedAtBlock } = this.#options
    const latest = await chain.block('latest')
    if (!latest) throw new Fault('chain/unreachable', 'The endpoint has no latest block.')
    this.#options.onLatest?.(latest)
    if (this.#wanted !== undefined)
      await this.#beginReread(this.#wanted).finally(() => {
        this.#wanted = undefined
      })
    if (!this.#draft && (registry.head()?.hash === latest.hash || this.#isBehind(latest))) return 'level'
    if (latest.number < deployedAtBlock)
      throw new Fault('chain/mismatch', 'The chain is shorter than when the contracts were deployed.')
    const isLevel = await this.#catchUp(latest).catch(async error => {
      if ((await this.#isRefused(error, latest)) && (await this.#skipAhead())) return false
      throw error
    })
    if ((await this.#readMissingLogs(this.#target(), latest)) || !isLevel) return 'moved'
    if (this.#draft && !(await this.#install(this.#draft, latest))) return 'moved'
    this.#repair.level()
    return 'level'
  }

  /** One of many nodes behind a URL may only know fewer blocks of the same chain. Then nothing is undone. */
  #isBehind(latest: Header): boolean {
    const { registry, behindMax } = this.#options
    const isLower = latest.number < (registry.head()?.number ?? 0)
    // Of a range, the registry knows only the blocks with logs and the last one.
    const nearest = isLower ? registry.known().find(({ number }) => number <= latest.number) : undefined
    const mayFit = nearest !== undefined && (nearest.number < latest.number || nearest.hash === latest.hash)
    this.#behindRounds = mayFit ? this.#behindRounds + 1 : 0
    return mayFit && this.#behindRounds <= behindMax
  }

  #target(): Registry {
    return this.#draft ?? this.#options.registry
  }

  #height(): number {
    return this.#target().head()?.number ?? this.#options.deployedAtBlock - 1
  }

  /** Returns false if the round must be repeated. */
  async #catchUp(latest: Header): Promise<boolean> {
    const { depthMax, onGap } = this.#options
    const target = await this.#prepare(latest)
    if (latest.number - this.#height() > depthMax && (await this.#mayOmit())) {
      if (await this.#skipAhead()) return false
      const what = `Events after block ${this.#height()} may be missing: endpoints omit them, and no edge is ahead.`
      onGap?.(new Fault('chain/unreachable', what, { hint: 'Set an endpoint with an archive in chain.rpc.' }))
    }
    return this.#readUpTo(target, latest)
  }

  /** An endpoint that refuses the question does not omit silently. */
  async #mayOmit(): Promise<boolean> {
    return (await this.#options.hasHistory?.().catch(withoutFault)) === false
  }

  async #isRefused(error: unknown, { number }: Header): Promise<boolean> {
    const { chain, addresses, snapshots } = this.#options
    if (snapshots === undefined || !isFault(error) || error.code === 'chain/mismatch') return false
    return this.#refused.isLasting(this.#height(), () => chain.logsBetween(number, number, addresses))
  }

  /** Returns the registry to fill, rewound to the common ancestor. */
  async #prepare(latest: Header): Promise<Registry> {
    const target = this.#target()
    const ancestor = await commonAncestor(this.#options.chain, target, latest)
    if (ancestor !== undefined && this.#rewind(target, ancestor)) return target
    const begun = await this.#beginDraft()
    return begun.head() === undefined ? begun : this.#prepare(latest)
  }

  /** Reads the blocks after the target's head. Returns false if the chain changed meanwhile. */
  async #readUpTo(target: Registry, latest: Header): Promise<boolean> {
    const { depthMax, deployedAtBlock, rangeMax, now, onRange } = this.#options
    const recentFrom = latest.number - depthMax + 1
    const next = (): number => (target.head()?.number ?? deployedAtBlock - 1) + 1
    while (next() < recentFrom) {
      const from = next()
      const startedAt = now()
      const to = Math.min(from + this.#rangeWidth - 1, recentFrom - 1)
      try {
        await this.#readRange(target, from, to)
      } catch (error) {
        if (!isFault(error, 'bytes/too-large') || from === to) throw error
        this.#rangeWidth = Math.ceil((to - from + 1) / 2)
        continue
      }
      if (target.head()?.number !== to) return false
      const tookMs = now() - startedAt
      if (tookMs < rangeMsMin) this.#rangeWidth = Math.min(2 * this.#rangeWidth, rangeMax)
      else if (tookMs > rangeMsMax) this.#rangeWidth = Math.ceil(this.#rangeWidth / 2)
      await onRange({ block: to, latest: latest.number })
    }
    await this.#recent.read(target, latest, next(), changes => this.#notify(target, changes))
    return target.head()?.hash === latest.hash
  }

  /** Applies old blocks, if both ends of the range are the same before and after reading their logs. */
  async #readRange(target: Registry, from: number, to: number): Promise<void> {
    const { chain, addresses } = this.#options
    const before = target.head()
    const last = await chain.block(to)
    if (last?.number !== to) return
    const logs = await chain.logsBetween(from, to, addresses)
    if (logs.some(({ blockNumber }) => blockNumber < from || blockNumber > to))
      throw new Fault('bytes/malformed', 'The endpoint answered with logs of other blocks.')
    const [isLast, isBefore] = await Promise.all([holds(chain, last), !before || holds(chain, before)])
    if (isLast && isBefore) this.#notify(target, applyRange(target, last, logs))
  }

  /** Prepares to read missing logs again, as far back as necessary. Returns false if nothing more can be done. */
  async #readMissingLogs(target: Registry, latest: Header): Promise<boolean> {
    const action = this.#repair.nextAction(latest.number)
    if (action === 'none') return false
    const floor = target.known().at(-1)
    if (!(action === 'reread' && floor && this.#rewind(target, floor.number))) await this.#beginDraft()
    return true
  }

  /** Returns false if the journal is too short. */
  #rewind(target: Registry, number: number): boolean {
    const undone = target.rewindTo(number)
    if (undone) this.#notify(target, [undone])
    return undone !== undefined
  }

  async #beginReread(depth: RereadDepth): Promise<void> {
    const { registry } = this.#options
    if (this.#draft !== undefined || registry.head() === undefined) return
    if (depth === 'history') {
      const hasHistory = (await this.#options.hasHistory?.().catch(() => false)) ?? true
      return void ((await this.#takeOver(hasHistory ? [] : registry.edges())) ?? (await this.#beginDraft()))
    }
    const draft = registry.draft()
    draft.restore((this.#rereadFrom ??= concatBytes([...registry.checkpoint()])))
    draft.rewindTo(draft.known().at(-1)!.number)
    this.#draft = draft
  }

  async #beginDraft(): Promise<Draft> {
    const { registry, confirm, confirmHistory } = this.#options
    await confirm()
    const offered = registry.head() === undefined ? await this.#takeOver() : undefined
    if (offered !== undefined) return offered
    await confirmHistory?.()
    return (this.#draft = registry.draft())
  }

  /** The configured edges may be long gone, so the registered ones are asked too. */
  #skipAhead(): Promise<Draft | undefined> {
    return this.#takeOver(this.#options.registry.edges(), this.#height())
  }

  /** Returns undefined if no edge offers a registry that is beyond the block `after`. */
  async #takeOver(further: readonly EdgeEntry[] = [], after = -1): Promise<Draft | undefined> {
    const offered = await this.#options.snapshots?.next(this.#options.registry.draft(), further)
    if (offered !== undefined && (offered.head()?.number ?? -1) <= after)
      return this.#takeOver(further, after)
    if (offered !== undefined) this.#draft = this.#unchecked = offered
    return offered
  }

  /** Activates the draft. Returns false if it lacks known events, or came from another edge and fails verification. */
  async #install(draft: Draft, latest: Header): Promise<boolean> {
    const { chain, registry, snapshots } = this.#options
    // On the same chain, fewer events mean that the endpoints have omitted logs.
    const isWorse = draft.lacksEvents() && (await holds(chain, registry.head()!))
    // The contracts never forget a name.
    const isTrue =
      !isWorse &&
      (draft !== this.#unchecked ||
        (draft.nameCount() >= registry.nameCount() && (await snapshots!.isTrue(draft, latest, registry))))
    this.#draft = this.#unchecked = undefined
    if (isTrue) this.#notify(registry, [draft.install()])
    return isTrue
  }

  #notify(target: Registry, changes: readonly Changes[]): void {
    const { registry, onBlock, onChanges } = this.#options
    for (const one of changes) {
      this.#repair.note(one.gaps)
      onBlock?.(one)
    }
    // Readers do not use an incomplete table.
    if (target !== registry) return
    for (const one of changes) if (one.labels.length > 0 || one.edges || one.claims) onChanges?.(one)
  }
}
