// Pins the blocks of unfinished uploads: in a store that is nearly full, the first blocks would be evicted before the
// last one arrives, and no other edge may have them yet.
//
// An upload ends when it is complete and `PinnedSites` has pinned it, or when no block arrived for `ttlMs`. Uploads
// cannot displace other content: above their share of the store, or if most of the store is pinned, their blocks are
// stored without a pin. Rejecting them instead would also end uploads that need no pin.

import type { CID } from 'multiformats/cid'
import { formatCid, parseCid } from '../dag/cid.ts'
import type { BlockStore } from './block-store.ts'

export interface UploadsOptions {
  readonly store: Pick<BlockStore, 'pin' | 'unpin' | 'usage'>
  /** Whether `PinnedSites` owns the pins of this canonical root. */
  readonly isPinned: (root: string) => boolean
  /** Lifetime after the last block. */
  readonly ttlMs: number
}

export interface UnfinishedUploads {
  /** A block of the site was stored, or had been stored before. Returns whether it is pinned. */
  blockArrived(root: CID, cid: CID, now: number): boolean
  /** An upload has begun or goes on. It may rely on any stored block, also without a pin. */
  note(root: CID, now: number): void
  isEmpty(): boolean
  /** `PinnedSites` owns the pins from now on. */
  end(root: CID): void
  /** Ends uploads that received no block for `ttlMs`. */
  expire(now: number): void
}

/** Share of the store for all uploads together. */
const uploadsShare = 0.5
/**
 * Share of the store for all pinned blocks. The rest is for assigned sites, which cannot wait for an upload to expire.
 */
const pinnedShare = 0.75

export function createUnfinishedUploads({ store, isPinned, ttlMs }: UploadsOptions): UnfinishedUploads {
  const uploads = new Map<string, { readonly pinnedBytes: number; readonly untilAt: number }>()
  let sumBytes = 0
  const remove = (root: string): void => {
    sumBytes -= uploads.get(root)?.pinnedBytes ?? 0
    uploads.delete(root)
  }
  const note = (root: CID, now: number, addedBytes = 0): void => {
    const key = formatCid(root)
    sumBytes += addedBytes
    uploads.set(key, { pinnedBytes: (uploads.get(key)?.pinnedBytes ?? 0) + addedBytes, untilAt: now + ttlMs })
  }
  return {
    note,
    isEmpty: () => uploads.size === 0,
    blockArrived(root, cid, now) {
      const { pinnedBytes: before, bytesMax } = store.usage()
      const hasRoom = sumBytes < uploadsShare * bytesMax && before < pinnedShare * bytesMax
      if (hasRoom) store.pin(root, cid)
      note(root, now, store.usage().pinnedBytes - before)
      return hasRoom
    },
    end: root => remove(formatCid(root)),
    expire(now) {
      for (const [root, { untilAt }] of uploads) {
        if (untilAt > now) continue
        remove(root)
        if (!isPinned(root)) store.unpin(parseCid(root))
      }
    },
  }
}
