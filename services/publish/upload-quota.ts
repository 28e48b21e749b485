// Limits the space that one name can use in the store before the chain refers to the content.
//
// Uploads, and content that the edge fetches for the owner, stay pinned until `uploadTtlMs` after the last block of
// their root. So bytes are counted by root while they arrive, and forgotten together. One root may bring a site of the
// maximum size, all roots of a name two of them: the previous version and the next one. A new version counts only the
// blocks that changed. Rejected: a token bucket, because a client that renews a root now and then would get more and
// more; and a limit on versions, which small ones do not need.

import { boundedCache } from '../../base/cache-bound.ts'
import { Fault } from '../../base/fault.ts'

export interface UploadQuotaOptions {
  readonly siteBytesMax: number
  /** How long a root is stored after its last block arrived. */
  readonly uploadTtlMs: number
}

export interface UploadQuota {
  /** Whether this many more bytes fit. */
  hasRoom(name: string, root: string, bytes: number, now: number): boolean
  /** Counts bytes that are stored already, whether they fit or not. */
  count(name: string, root: string, bytes: number, now: number): void
  /**
   * Counts bytes before they are stored. Throws Fault bytes/too-large above the size of a site, and publish/refused
   * with the time to wait if they do not fit.
   */
  admit(name: string, root: string, bytes: number, now: number): void
  /** Records bytes that were admitted but are not pinned yet. */
  notPinned(name: string, root: string, bytes: number): void
  /**
   * The fetch of `root` has pinned `addedBytes` in all. Counts those that neither an upload nor an earlier attempt
   * counted; throws as `admit`.
   */
  admitFetched(name: string, root: string, addedBytes: number, now: number): void
}

/** Sites of the maximum size, for one name. */
const sitesMax = 2
/** Versions of one name: one every three seconds. */
const rootsMax = 200
/** Table capacity. Names cost rent, and in a private network only the team can fill it. */
const namesMax = 5000

interface RootUse {
  readonly bytes: number
  /** Part of `bytes` that a fetch may pin without counting it again. */
  readonly countedBytes: number
  readonly at: number
}

/** Roots, ordered by the arrival of their last block. */
type Roots = Map<string, RootUse>

export function createUploadQuota({ siteBytesMax, uploadTtlMs }: UploadQuotaOptions): UploadQuota {
  const names = boundedCache<string, Roots>(namesMax)
  const nameBytesMax = sitesMax * siteBytesMax

  const rootsOf = (name: string, now: number): Roots => {
    const roots: Roots = names.get(name) ?? new Map()
    for (const [root, { at }] of roots) {
      if (at + uploadTtlMs > now) break
      roots.delete(root)
    }
    return roots
  }
  /** Time until this many more bytes and one more root fit, in ms. */
  const waitMs = (roots: Roots, root: string, bytes: number, now: number): number => {
    let sumBytes = bytes
    for (const one of roots.values()) sumBytes += one.bytes
    let count = roots.has(root) ? roots.size : roots.size + 1
    let wait = 0
    for (const one of roots.values()) {
      if (sumBytes <= nameBytesMax && count <= rootsMax) break
      sumBytes -= one.bytes
      count--
      wait = one.at + uploadTtlMs - now
    }
    return wait
  }
  const isSiteTooLarge = (roots: Roots, root: string, bytes: number): boolean =>
    (roots.get(root)?.bytes ?? 0) + bytes > siteBytesMax

  const count = (name: string, root: string, bytes: number, now: number): void => {
    const roots = rootsOf(name, now)
    const before = roots.get(root)
    roots.delete(root)
    const countedBytes = before?.countedBytes ?? 0
    roots.set(root, { bytes: (before?.bytes ?? 0) + bytes, countedBytes, at: now })
    names.set(name, roots)
  }
  const requireRoom = (name: string, root: string, bytes: number, now: number): void => {
    const roots = rootsOf(name, now)
    if (bytes > 0 && isSiteTooLarge(roots, root, bytes))
      throw new Fault('bytes/too-large', `${name} exceeds content.siteBytesMax`)
    const wait = waitMs(roots, root, bytes, now)
    if (wait > 0) {
      throw new Fault('publish/refused', `too much content of ${name} arrived recently`, {
        hint: `Try again in ${Math.ceil(wait / 1000)} s, when the space is free again.`,
      })
    }
  }
  const setCounted = (name: string, root: string, countedBytes: number): void => {
    const use = names.get(name)?.get(root)
    if (use !== undefined) names.get(name)!.set(root, { ...use, countedBytes })
  }
  const countedOf = (name: string, root: string): number => names.get(name)?.get(root)?.countedBytes ?? 0

  return {
    count,
    admit(name, root, bytes, now) {
      requireRoom(name, root, bytes, now)
      count(name, root, bytes, now)
    },
    notPinned: (name, root, bytes) => setCounted(name, root, countedOf(name, root) + bytes),
    admitFetched(name, root, addedBytes, now) {
      const before = countedOf(name, root)
      if (addedBytes <= before) return
      try {
        requireRoom(name, root, addedBytes - before, now)
      } finally {
        // The bytes have arrived. Above the quota they prevent the next fetch from starting.
        count(name, root, addedBytes - before, now)
        setCounted(name, root, addedBytes)
      }
    },
    hasRoom(name, root, bytes, now) {
      const roots = rootsOf(name, now)
      return !isSiteTooLarge(roots, root, bytes) && waitMs(roots, root, bytes, now) === 0
    },
  }
}
