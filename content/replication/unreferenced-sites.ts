// Keeps sites pinned for a while after the last name has stopped referring to them.
//
// Usually a publication has replaced the site, and a few minutes let its visitors finish. But a name also seems to be
// gone while the edge has an old or empty copy of the chain, or a wrong date. Those states begin with a start or with a
// jump of the clock, so sites that lose their name then stay for a week, unless their space is needed.

import type { ClockHistory } from '../../base/clock-history.ts'
import { dayMs } from '../../base/time-units.ts'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { PinnedSites } from './pinned-sites.ts'

export interface UnreferencedOptions {
  readonly pinnedSites: PinnedSites
  readonly store: Pick<BlockStore, 'usage'>
  /** Canonical roots that names currently refer to. */
  readonly named: { has(root: string): boolean }
  /** How long a root is kept after the last name stopped referring to it. */
  readonly unreferencedTtlMs: number
  readonly clockHistory?: ClockHistory
}

export const doubtfulTtlMs = 7 * dayMs
/** named-roots.ts notices within a minute that a name has expired. */
const noticedMs = 120_000
/** Unreferenced sites are released while more than this share of the store is pinned. */
const pinnedShareMax = 0.75

export class UnreferencedSites {
  readonly #options: UnreferencedOptions
  /** Expiry of each root on the monotonic clock, here and in `#doubtful`. */
  readonly #replaced = new Map<string, number>()
  readonly #doubtful = new Map<string, number>()
  /** Named roots that are pinned or being fetched. */
  readonly #watched = new Set<string>()
  readonly #restored: string[]
  #isSpaceNeeded = false

  constructor(options: UnreferencedOptions) {
    this.#options = options
    const { pinnedSites } = options
    this.#restored = pinnedSites.roots().pinned.filter(pinnedSites.wasComplete).map(formatCid)
  }

  has(root: string): boolean {
    return this.#replaced.has(root) || this.#doubtful.has(root)
  }

  /** A name refers to `root`, and it will be pinned. */
  watch(root: string): void {
    this.#watched.add(root)
  }

  /** Releases nothing unless `mayRelease`. */
  update(now: number, mayRelease: boolean): void {
    const { pinnedSites, named, unreferencedTtlMs, clockHistory } = this.#options
    const pinned = pinnedSites.roots().pinned.map(formatCid)
    const hasJumped = clockHistory?.hasJumped(noticedMs)
    for (const root of this.#restored.splice(0)) this.#doubtful.set(root, now + doubtfulTtlMs)
    for (const root of this.#watched) {
      if (named.has(root)) continue
      this.#watched.delete(root)
      if (!pinnedSites.wasComplete(parseCid(root))) continue
      if (hasJumped) this.#doubtful.set(root, now + doubtfulTtlMs)
      else this.#replaced.set(root, now + unreferencedTtlMs)
    }
    for (const root of pinned) if (named.has(root)) this.#watched.add(root)
    for (const ends of [this.#replaced, this.#doubtful]) {
      for (const [root, endsAt] of ends)
        if (named.has(root) || (mayRelease && endsAt <= now)) ends.delete(root)
    }
    if (mayRelease) this.#makeRoom(now)
  }

  /** One site in each update, because the space that it frees shows in the next one. */
  #makeRoom(now: number): void {
    const { pinnedBytes, bytesMax } = this.#options.store.usage()
    if (pinnedBytes <= pinnedShareMax * bytesMax) this.#isSpaceNeeded = false
    else if (this.#replaced.size > 0) endOldest(this.#replaced)
    else {
      const [endsAt = now] = this.#doubtful.values()
      if (this.#isSpaceNeeded || endsAt - doubtfulTtlMs + dayMs <= now) endOldest(this.#doubtful)
    }
  }

  /** Makes room for a required site that did not fit. Nothing else releases doubtful sites on their first day. */
  giveWay(): void {
    this.#isSpaceNeeded = true
    if (this.#replaced.size === 0) endOldest(this.#doubtful)
  }
}

function endOldest(roots: Map<string, number>): void {
  const [oldest] = roots.keys()
  if (oldest !== undefined) roots.delete(oldest)
}
