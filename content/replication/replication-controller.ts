// Decides which sites this edge stores. The list is recomputed whenever something changes, and then applied.
//
// A root is stored for one of five reasons:
//   assigned      a name refers to it, and this edge is responsible for it by rendezvous hashing: a few edges store
//                 every site, whoever reads it
//   uploaded      its owner uploaded it here, and the chain may refer to it soon; this expires
//   cached        a visitor requested it here, a name still refers to it, and there is spare space: edges with visitors
//                 become providers, so popular sites have many
//   unreferenced  a name referred to it recently: visitors can finish the version that they began, while there is space
//   fallback      it is served in place of a newer version that cannot be fetched (served-versions.ts), or may be
//                 needed again, like the zone file of a released domain
// A root without a reason is released: its blocks lose their pins, and can be evicted or deleted. A root that a name
// refers to is released only when enough other edges have it. A failed fetch is retried after a pause, so that sites
// without providers do not delay the others.

import type { CID } from 'multiformats/cid'
import { backoffDelayMs } from '../../base/backoff.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Meter } from '../../base/meter.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { BlockStore } from '../store/block-store.ts'
import { createUnfinishedUploads } from '../store/unfinished-uploads.ts'
import type { PinnedSize } from './pinned-sites.ts'
import { type UnreferencedOptions, UnreferencedSites } from './unreferenced-sites.ts'

type Roots = { has(root: string): boolean }

export type ReplicationOptions = UnreferencedOptions & {
  readonly store: Pick<BlockStore, 'pin' | 'unpin' | 'usage'>
  /** Named roots that this edge is responsible for. */
  readonly assigned: Roots & Iterable<string>
  /** Returns the roots that stay without a name. */
  readonly dormantRoots?: () => Roots | undefined
  /** Denied roots are never stored. Partial roots are stored without their denied blocks. */
  readonly denied?: { hasRoot(root: string): boolean; partialRoots(): Roots }
  /** Announces to other edges that `root` is complete here, or being fetched. */
  readonly announce: (root: string, isComplete: boolean) => void
  /** Withdraws the announcement. */
  readonly retract: (root: string) => void
  readonly uploadTtlMs: number
  /**
   * Delay before a new root is fetched: hundreds of blocks at once would delay the first answers for the new version.
   * The edges with the upload have it meanwhile.
   */
  readonly startDelayMs: number
  /** Whether enough other edges are known to store all of a root. Never rejects with a Fault. */
  readonly hasOtherCopies: (root: string) => Promise<boolean>
  /** Nothing but denied sites is released while this is false, such as with a wrong clock or an old list of names. */
  readonly mayRelease?: () => boolean
  /** Delay before a failed fetch is retried. Doubles with each further failure. */
  readonly retryMs: number
  readonly meter: Meter
}

export interface ReplicationController {
  /**
   * A block of an upload is stored. It stays until `holdUploaded`, or until `uploadTtlMs` after the last call. Returns
   * false if it is not pinned, because the store is short of space.
   */
  blockUploaded(root: CID, cid: CID, now: number): boolean
  /** An uploader is told which blocks are stored. */
  uploadBegun(root: CID, now: number): void
  /** Whether no upload is unfinished, and every root that this edge should store is complete. */
  isSettled(): boolean
  /** Stores an uploaded site; resolves when it is complete. `admit` and Faults as for `PinnedSites.pin`. */
  holdUploaded(root: CID, now: number, admit?: (size: PinnedSize) => void): Promise<void>
  /** A visitor requested a part of the site. Never throws. */
  siteRequested(root: string): void
  /** Fetches missing sites and releases those without a reason. Cheap if nothing changed. */
  reconcile(now: number): void
  /** Resolves when nothing is being fetched or released. */
  idle(): Promise<void>
}

/** Maximum concurrent site fetches, excluding those for visitors. */
const fetchesMax = 2
/** Sites are cached while less than this share of the store is pinned. Their size is known only after the fetch. */
const cachedShareMax = 0.5
const cachedMax = 10_000
/** A first pause of 10 s grows to 80 s. */
const pauseFactorMax = 8
/** Maximum number of sites whose copies are counted concurrently. */
const countsMax = 16

export function createReplicationController(options: ReplicationOptions): ReplicationController {
  const { pinnedSites, meter, named, assigned, denied } = options
  const isWhole = (root: string): boolean => !denied?.partialRoots().has(root)
  const { announce, retract } = createAnnouncements(options)
  const uploaded = new Map<string, number>() // the expiry of each root
  const cached = createCachedSites(options)
  const unreferenced = new UnreferencedSites(options)
  const { uploadTtlMs: ttlMs } = options
  const uploads = createUnfinishedUploads({ ...options, ttlMs, isPinned: pinnedSites.isPinned })
  const running = new Map<string, Promise<void>>()
  const schedule = createSchedule(options)
  const surplus = createSurplusSites(options)
  const mayRelease = options.mayRelease ?? (() => true)

  const fetch = async (root: CID, admit = (_: PinnedSize): void => {}): Promise<void> => {
    const key = formatCid(root)
    try {
      await pinnedSites.pin(root, { admit, onProgress: () => announce(key, false) })
    } catch (error) {
      retract(key)
      if (isFault(error, 'store/full')) {
        const isRequired = assigned.has(key) || uploaded.has(key)
        cached.makeRoom(key, isRequired)
        if (isRequired && mayRelease()) unreferenced.giveWay()
      }
      throw error
    }
    announce(key, isWhole(key))
  }

  const start = (root: string, now: number, task: () => Promise<void>): void => {
    const done = task()
      .then(() => schedule.succeeded(root))
      .catch(error => {
        if (!isFault(error)) throw error
        schedule.failed(root, error, now)
        meter.count(`replication.failed.${error.code}`)
      })
      .finally(() => running.delete(root))
    running.set(root, done)
  }

  let dormant: Roots | undefined
  const hasReason = (root: string): boolean =>
    !denied?.hasRoot(root) &&
    ([uploaded, unreferenced, assigned, dormant].some(roots => roots?.has(root)) ||
      (cached.has(root) && named.has(root)))
  const isToStay = (root: string): boolean =>
    !denied?.hasRoot(root) && named.has(root) && pinnedSites.wasComplete(parseCid(root))
  const toFetch = (): string[] =>
    [...assigned, ...[...cached.all(), ...uploaded.keys()].filter(root => named.has(root))].filter(
      root => !running.has(root) && !pinnedSites.isComplete(parseCid(root)) && hasReason(root),
    )

  const release = async (root: string): Promise<void> => {
    retract(root)
    await pinnedSites.release(parseCid(root))
  }

  return {
    blockUploaded: uploads.blockArrived,
    uploadBegun: uploads.note,
    isSettled: () =>
      uploads.isEmpty() &&
      running.size === 0 &&
      toFetch().length === 0 &&
      pinnedSites.roots().pinned.every(pinnedSites.isComplete),
    async holdUploaded(root, now, admit) {
      uploaded.set(formatCid(root), now + ttlMs)
      try {
        await fetch(root, admit)
      } finally {
        uploads.end(root)
      }
      if (!isWhole(formatCid(root)))
        throw new Fault('content/denied', `a part of ${formatCid(root)} is on the deny list of this edge`)
    },
    siteRequested: cached.add,
    reconcile(now) {
      const isSure = mayRelease()
      for (const [root, expiresAt] of uploaded) if (isSure && expiresAt <= now) uploaded.delete(root)
      uploads.expire(now)
      unreferenced.update(now, isSure)
      cached.update()
      dormant = options.dormantRoots?.()
      const unneeded = pinnedSites
        .roots()
        .pinned.map(formatCid)
        .filter(root => !running.has(root) && !hasReason(root))
      for (const root of unneeded) if (!isToStay(root)) start(root, now, () => release(root))
      surplus.count(isSure ? unneeded.filter(isToStay) : [], now, root => {
        if (mayRelease() && !running.has(root) && !hasReason(root)) start(root, now, () => release(root))
      })
      for (const root of pinnedSites.roots().complete.map(formatCid))
        if (hasReason(root) || isToStay(root)) announce(root, isWhole(root))
      for (const root of schedule.due(toFetch(), now)) {
        if (running.size >= fetchesMax) break
        if (running.has(root)) continue
        unreferenced.watch(root)
        start(root, now, () => fetch(parseCid(root)))
      }
    },
    idle: async () => {
      await surplus.idle()
      while (running.size > 0) await Promise.all(running.values())
    },
  }
}

/** New roots are fetched after a short delay, failed ones again after growing pauses, and after all others. */
function createSchedule({
  retryMs,
  startDelayMs,
  named,
}: Pick<ReplicationOptions, 'retryMs' | 'startDelayMs' | 'named'>) {
  /** By root. */
  const planned = new Map<string, { readonly failures: number; readonly dueAt: number }>()
  return {
    succeeded: (root: string): void => void planned.delete(root),
    failed(root: string, fault: Fault, now: number): void {
      const failures = planned.get(root)?.failures ?? 0
      // A root never changes, so one that is too large stays so.
      const isFinal = fault.code === 'bytes/too-large'
      const pauseMs = isFinal
        ? Number.POSITIVE_INFINITY
        : backoffDelayMs(retryMs, failures, pauseFactorMax * retryMs)
      planned.set(root, { failures: failures + 1, dueAt: now + pauseMs })
    },
    /** Returns the roots that can be fetched now, in the order in which they should be. */
    due(roots: readonly string[], now: number): string[] {
      for (const root of planned.keys()) if (!named.has(root)) planned.delete(root)
      for (const root of roots)
        if (!planned.has(root)) planned.set(root, { failures: 0, dueAt: now + startDelayMs })
      const rank = (root: string): number => {
        const { failures, dueAt } = planned.get(root)!
        return failures === 0 ? 0 : dueAt
      }
      return roots.filter(root => planned.get(root)!.dueAt <= now).sort((a, b) => rank(a) - rank(b))
    },
  }
}

/** Counts the other copies of named sites that this edge need not store, and again after a pause. */
function createSurplusSites({
  hasOtherCopies,
  retryMs,
}: Pick<ReplicationOptions, 'hasOtherCopies' | 'retryMs'>) {
  let dueAt = new Map<string, number>()
  const counting = new Map<string, Promise<void>>()
  return {
    count(roots: readonly string[], now: number, onEnough: (root: string) => void): void {
      dueAt = new Map(roots.map(root => [root, dueAt.get(root) ?? now]))
      for (const [root, at] of [...dueAt].sort((a, b) => a[1] - b[1])) {
        if (at > now || counting.size >= countsMax) break
        if (counting.has(root)) continue
        dueAt.set(root, now + retryMs)
        const counted = hasOtherCopies(root).then(isEnough => (isEnough ? onEnough(root) : undefined))
        counting.set(
          root,
          counted.finally(() => counting.delete(root)),
        )
      }
    },
    idle: () => Promise.all(counting.values()),
  }
}

/** Sends each announcement once for each run of the process, so that a restart announces everything again. */
function createAnnouncements(options: Pick<ReplicationOptions, 'announce' | 'retract'>) {
  const announced = new Map<string, boolean>()
  return {
    announce(root: string, isComplete: boolean): void {
      if (announced.get(root) === isComplete) return
      announced.set(root, isComplete)
      options.announce(root, isComplete)
    },
    retract(root: string): void {
      if (announced.delete(root)) options.retract(root)
    },
  }
}

/** Tracks the roots that visitors requested. */
function createCachedSites({ store, named }: Pick<ReplicationOptions, 'store' | 'named'>) {
  const roots = new Set<string>()
  return {
    has: (root: string): boolean => roots.has(root),
    add(root: string): void {
      const { pinnedBytes, bytesMax } = store.usage()
      if (roots.has(root) || pinnedBytes > bytesMax * cachedShareMax) return
      roots.add(root)
      if (roots.size > cachedMax) roots.delete(roots.values().next().value!)
    },
    all: (): Iterable<string> => roots,
    /** There was no space for `root`. A required site replaces all cached ones. */
    makeRoom(root: string, isRequired: boolean): void {
      if (isRequired) roots.clear()
      else roots.delete(root)
    },
    update(): void {
      for (const root of roots) if (!named.has(root)) roots.delete(root)
    },
  }
}
