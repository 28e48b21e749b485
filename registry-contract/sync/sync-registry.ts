// Updates a registry to the newest block: finds the common ancestor, undoes later blocks, reads the new ones.
//
// A node can switch to another fork while we read from it. If a block does not fit, the round ends as 'moved' and the
// next one starts with the common ancestor again. recent-blocks.ts reads the blocks that can still be undone; deeper
// ones are read here, in ranges.
//
// Without a common ancestor (a deeper reorganisation, another chain, the first start), a second registry is filled
// from the deployment block while the first one stays in use, and replaces it in one step when it is complete. That can
// take hours, so the caller can save the second one after each range, and pass it in again after a restart. Missing
// logs are read again in the same two ways (missing-logs.ts).

import { Fault, isFault } from '../../base/fault.ts'
import type { Changes, Draft, Registry } from '../names/registry.ts'
import type { Chain, FollowedChain } from './endpoint-quorum.ts'
import { createRepair } from './missing-logs.ts'
import type { Header, MinedLog } from './parse-answers.ts'
import { applyRange, holds, RecentBlocks } from './recent-blocks.ts'

export interface SyncOptions {
  readonly chain: FollowedChain
  /** The chain has a block at this interval. */
  readonly blockMs?: number
  /** Readers use this registry. */
  readonly registry: Registry
  /** It is called before everything is read again, and throws a Fault for another chain. */
  readonly confirm: () => Promise<void>
  /** It throws a Fault if the endpoints lack the logs since the deployment. */
  readonly confirmHistory?: () => Promise<void>
  readonly addresses: readonly string[]
  readonly deployedAtBlock: number
  /** The registry's journal has this many blocks. */
  readonly depthMax?: number
  /** A range of old blocks is at most this wide. */
  readonly rangeMax?: number
  /** An endpoint may be behind the registry for this many rounds. Then the blocks that it lacks are undone. */
  readonly behindMax?: number
  /** An earlier run left this registry unfinished. */
  readonly draft?: Draft | undefined
  /** The registry of another edge replaces the history at the first start, and when the endpoints have deleted it. */
  readonly snapshots?: Snapshots | undefined
  /** The clock sets the width of ranges, each of which should take some seconds. */
  readonly now?: () => number
  /** It is awaited after each range of old blocks. */
  readonly onRange?: (progress: SyncProgress) => Promise<void>
  readonly onChanges?: (changes: Changes) => void
  /** It is called for each block, even before readers see the block. */
  readonly onBlock?: (changes: Changes) => void
  /** It is called if logs are missing and reading them again did not help. */
  readonly onGap?: (fault: Fault) => void
}

export interface Snapshots {
  /** Fills `draft` with the registry of the next edge that offers one; undefined if no edge is left. */
  next(draft: Draft): Promise<Draft | undefined>
  /**
   * Returns whether `draft` agrees with the block `latest`. After a Fault of an endpoint, the next call continues where
   * this one stopped.
   */
  isTrue(draft: Draft, latest: Header): Promise<boolean>
}

export interface SyncProgress {
  /** This is the newest block that was read. */
  readonly block: number
  readonly latest: number
}

export interface Sync {
  /** Returns the registry that is being filled and serves nobody yet. */
  draft(): Draft | undefined
  /** Returns `level` if the registry has the newest block, and `moved` if the chain changed meanwhile. */
  round(): Promise<'level' | 'moved'>
}

const defaults = { depthMax: 64, rangeMax: 50_000, now: () => 0, onRange: async () => {}, behindMax: 30 }
/** Width of the first range. Those that follow are wider or narrower, depending on how long each took. */
const firstRange = 2_000
const rangeMsMin = 1_000
const rangeMsMax = 5_000

/** The newest common block; undefined if there is none within the journal. */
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

/** Returns undefined if there are too many logs for one answer, and fewer blocks would have fewer. */
async function logsBetween(options: SyncOptions, from: number, to: number): Promise<MinedLog[] | undefined> {
  const logs = await options.chain.logsBetween(from, to, options.addresses).catch(error => {
    if (isFault(error, 'bytes/too-large') && from < to) return undefined
    throw error
  })
  if (logs === undefined) return undefined
  if (logs.every(log => log.blockNumber >= from && log.blockNumber <= to)) return logs
  throw new Fault('bytes/malformed', 'The endpoint answered with logs of other blocks.')
}

/**
 * Applies old blocks: those with logs, and the last one, which the next blocks must follow. The logs are accepted if
 * both ends of the range are the same before and after reading them; otherwise nothing is applied. Undefined if the
 * range has too many.
 */
async function readRange(
  options: SyncOptions,
  target: Registry,
  from: number,
  to: number,
): Promise<Changes[] | undefined> {
  const { chain } = options
  const before = target.head()
  const last = await chain.block(to)
  if (last?.number !== to) return []
  const logs = await logsBetween(options, from, to)
  if (logs === undefined) return undefined
  const [isLast, isBefore] = await Promise.all([holds(chain, last), !before || holds(chain, before)])
  return isLast && isBefore ? applyRange(target, last, logs) : []
}

interface RangeWidth {
  width(): number
  took(ms: number): void
  /** Reports that `count` blocks have more logs than an answer may have. */
  hadTooMany(count: number): void
}

/** Number of blocks in a range, so that each takes some seconds. */
function createRangeWidth(widthMax: number): RangeWidth {
  let width = Math.min(firstRange, widthMax)
  return {
    width: () => width,
    hadTooMany(count) {
      width = Math.ceil(count / 2)
    },
    took(ms) {
      if (ms < rangeMsMin) width = Math.min(2 * width, widthMax)
      else if (ms > rangeMsMax) width = Math.ceil(width / 2)
    },
  }
}

/**
 * Whether an endpoint only knows fewer blocks of the same chain, as one of many nodes behind a URL may: then nothing
 * happened to the others.
 */
function createBehindCheck({
  registry,
  behindMax,
}: Required<Pick<SyncOptions, 'registry' | 'behindMax'>>): (latest: Header) => boolean {
  let rounds = 0
  return latest => {
    const isLower = latest.number < (registry.head()?.number ?? 0)
    // Of a range, the registry knows only the blocks with logs and the last one.
    const nearest = isLower ? registry.known().find(({ number }) => number <= latest.number) : undefined
    const mayFit = nearest !== undefined && (nearest.number < latest.number || nearest.hash === latest.hash)
    rounds = mayFit ? rounds + 1 : 0
    return rounds > 0 && rounds <= behindMax
  }
}

/** The registry that is being filled and serves nobody yet. One of another edge is checked before it does. */
function createDrafts({ registry, confirm, confirmHistory, snapshots, draft }: SyncOptions) {
  let current = draft
  let unchecked: Draft | undefined
  /** Returns undefined if no edge offers a registry. */
  const takeOver = async (): Promise<Draft | undefined> => {
    const offered = await snapshots?.next(registry.draft())
    if (offered !== undefined) [current, unchecked] = [offered, offered]
    return offered
  }
  return {
    current: () => current,
    /** Only a checked draft may be saved. */
    checked: () => (current === unchecked ? undefined : current),
    async begin(): Promise<Draft> {
      await confirm()
      const offered = registry.head() === undefined ? await takeOver() : undefined
      if (offered !== undefined) return offered
      await confirmHistory?.()
      return (current = registry.draft())
    },
    takeOver,
    /** Puts the draft in use. Returns undefined if it came from another edge and is false. */
    async install(latest: Header): Promise<Changes | undefined> {
      const draft = current!
      // The contracts never forget a name.
      const isTrue =
        draft !== unchecked ||
        (draft.nameCount() >= registry.nameCount() && (await snapshots!.isTrue(draft, latest)))
      current = undefined
      unchecked = undefined
      return isTrue ? draft.install() : undefined
    },
  }
}

/** geth and reth refuse with "pruned history unavailable" (EIP-4444). A quorum gives that Fault as its cause. */
function isPruned(error: unknown): boolean {
  return isFault(error) && (/\bpruned\b/i.test(error.message) || isPruned(error.cause))
}

async function latestOf(chain: Chain): Promise<Header> {
  const latest = await chain.block('latest')
  if (latest) return latest
  throw new Fault('chain/unreachable', 'The endpoint has no latest block.')
}

/**
 * Reads from the block after the target's head up to `latest`. Returns false if the chain changed meanwhile. `notify`
 * is called with the changes.
 */
async function readUpTo(
  options: SyncOptions & Required<Pick<SyncOptions, keyof typeof defaults>>,
  { range, recent }: { range: RangeWidth; recent: RecentBlocks },
  target: Registry,
  latest: Header,
  notify: (changes: readonly Changes[]) => void,
): Promise<boolean> {
  const recentFrom = latest.number - options.depthMax + 1
  const next = (): number => (target.head()?.number ?? options.deployedAtBlock - 1) + 1
  while (next() < recentFrom) {
    const [from, startedAt] = [next(), options.now()]
    const to = Math.min(from + range.width() - 1, recentFrom - 1)
    const changes = await readRange(options, target, from, to)
    if (changes === undefined) {
      range.hadTooMany(to - from + 1)
      continue
    }
    notify(changes)
    if (target.head()?.number !== to) return false
    range.took(options.now() - startedAt)
    await options.onRange({ block: to, latest: latest.number })
  }
  await recent.read(target, latest, next(), notify)
  return target.head()?.hash === latest.hash
}

export function createSync(given: SyncOptions): Sync {
  const options = { ...defaults, ...given }
  const { chain, registry } = options
  const repair = createRepair(options)
  const drafts = createDrafts(options)
  const readers = { range: createRangeWidth(options.rangeMax), recent: new RecentBlocks(options) }
  const isBehind = createBehindCheck(options)
  const notify = (target: Registry, changes: readonly Changes[]): void => {
    for (const one of changes) repair.note(one.gaps)
    if (options.onBlock !== undefined) changes.forEach(options.onBlock)
    if (target !== registry) return // readers do not use an incomplete table
    for (const one of changes) if (one.labels.length > 0 || one.edges || one.claims) options.onChanges?.(one)
  }

  /** Returns the registry to fill, rewound to the common ancestor. */
  const prepare = async (latest: Header): Promise<Registry> => {
    const target = drafts.current() ?? registry
    if (target.head()) {
      const ancestor = await commonAncestor(chain, target, latest)
      const undone = ancestor === undefined ? undefined : target.rewindTo(ancestor)
      if (undone) {
        notify(target, [undone])
        return target
      }
    }
    const begun = await drafts.begin()
    return begun.head() === undefined ? begun : prepare(latest)
  }

  /** Reads missing logs again, as far back as necessary; false if nothing more can be done. */
  const readMissingLogs = async (target: Registry, latest: Header): Promise<boolean> => {
    const action = repair.nextAction(latest.number)
    if (action === 'none') return false
    const floor = target.known().at(-1)
    const undone = action === 'reread' && floor ? target.rewindTo(floor.number) : undefined
    if (undone) notify(target, [undone])
    else {
      await drafts.begin()
    }
    return true
  }

  return {
    draft: drafts.checked,
    async round() {
      const latest = await latestOf(chain)
      if (!drafts.current() && (registry.head()?.hash === latest.hash || isBehind(latest))) return 'level'
      if (latest.number < options.deployedAtBlock) {
        throw new Fault('chain/mismatch', 'The chain is shorter than when the contracts were deployed.')
      }
      const target = await prepare(latest)
      const isLevel = await readUpTo(options, readers, target, latest, changes =>
        notify(target, changes),
      ).catch(async error => {
        if (isPruned(error) && (await drafts.takeOver())) return false
        throw error
      })
      if (await readMissingLogs(target, latest)) return 'moved'
      if (!isLevel) return 'moved'
      if (drafts.current()) {
        const changes = await drafts.install(latest)
        if (changes === undefined) return 'moved'
        notify(registry, [changes])
      }
      repair.level()
      return 'level'
    },
  }
}
