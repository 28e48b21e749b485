// How much the stores in one file may grow. Three limits apply: that of each store, that of the edge, and in an open
// network the share of an owner. All count bytes in use, and only refuse growth (docs/design/stores.md).

import { sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { LimitUse } from '../../base/limits/limit-monitor.ts'
import type { Host } from '../host.ts'
import { isCachedSpace, labelOfSpace } from './value-spaces.ts'
import { siteIsFull } from './value-store.ts'

export type QuotaHost = Pick<Host, 'settings' | 'limits' | 'isPrivateNetwork'> & {
  readonly clock: Pick<Host['clock'], 'now'>
  readonly sites: Pick<Host['sites'], 'ownerOf'>
}

export interface StoredSpaces {
  spaces(): Iterable<string>
  bytesOf(space: string): number
}

const ownerShare = 1 / 4
/** Cached responses stop at this part of a shared limit, so that they never keep a secret from being stored. */
const cacheShare = 1 / 2
/** Interval of a full count, which finds sales of names and the changes of other leaders. */
const recountMs = 2000

export class StorageQuota {
  readonly #host: QuotaHost
  readonly #stored: StoredSpaces
  readonly #bySpace = new Map<string, { readonly owner: string; bytes: number }>()
  readonly #byOwner = new Map<string, number>()
  #totalBytes = 0
  #countedAt = Number.NEGATIVE_INFINITY

  constructor(host: QuotaHost, stored: StoredSpaces) {
    this.#host = host
    this.#stored = stored
    host.limits.watch(() => {
      this.#recount()
      return [{ name: 'functions.diskBytesMax', used: this.#totalBytes, max: this.#bytesMax, unit: 'bytes' }]
    })
  }

  /** Returns the bytes by which a space may grow within the limits that it shares with others; negative above them. */
  sharedRoom(space: string): number {
    const { edge, owner } = this.#roomOf(space)
    return Math.min(edge, owner)
  }

  /** Reports a write beyond `sharedRoom`, and returns its error. */
  refuseShared(space: string): Fault {
    const { edge, owner } = this.#roomOf(space)
    const hint = 'Delete stored data, or ask the operator to raise functions.diskBytesMax.'
    if (owner < edge) {
      const what = `the sites of this owner have used their ${sizeText(ownerShare * this.#bytesMax)} at this edge`
      return new Fault('store/full', `${what} (a quarter of functions.diskBytesMax)`, { hint })
    }
    if (!isCachedSpace(space)) this.#host.limits.refused({ name: 'functions.diskBytesMax' })
    const what = `the stores at this edge have used their ${sizeText(this.#bytesMax)} (functions.diskBytesMax)`
    return new Fault('store/full', what, { hint })
  }

  /** Reports a write beyond the limit of one store, and returns its error. */
  refuseOwn(space: string): Fault {
    const use = this.ownUse(space)
    if (!isCachedSpace(space)) this.#host.limits.refused(use)
    return siteIsFull(space, use.max)
  }

  ownUse(space: string): LimitUse {
    const name = 'functions.storeBytesMax'
    const site = labelOfSpace(space)
    const hint = `Delete values of ${site}, or raise ${name} on all servers.`
    return {
      name,
      site,
      hint,
      used: this.#stored.bytesOf(space),
      max: this.#host.settings[name],
      unit: 'bytes',
    }
  }

  /** Takes note of the present size of a space. */
  count(space: string): void {
    const label = labelOfSpace(space)
    const entry = this.#bySpace.get(space) ?? { owner: this.#host.sites.ownerOf(label) ?? label, bytes: 0 }
    const growth = this.#stored.bytesOf(space) - entry.bytes
    entry.bytes += growth
    this.#totalBytes += growth
    this.#bySpace.set(space, entry)
    this.#byOwner.set(entry.owner, (this.#byOwner.get(entry.owner) ?? 0) + growth)
  }

  get #bytesMax(): number {
    return this.#host.settings['functions.diskBytesMax']
  }

  #roomOf(space: string): { edge: number; owner: number } {
    this.#recount()
    this.count(space)
    const bytesMax = this.#bytesMax * (isCachedSpace(space) ? cacheShare : 1)
    const ownerBytes = this.#byOwner.get(this.#bySpace.get(space)!.owner)!
    return {
      edge: Math.floor(bytesMax - this.#totalBytes),
      owner: this.#host.isPrivateNetwork ? Infinity : Math.floor(ownerShare * bytesMax - ownerBytes),
    }
  }

  #recount(): void {
    const now = this.#host.clock.now()
    if (now - this.#countedAt < recountMs) return
    this.#countedAt = now
    this.#bySpace.clear()
    this.#byOwner.clear()
    this.#totalBytes = 0
    for (const space of this.#stored.spaces()) this.count(space)
  }
}

/** Room for a snapshot, as much again in changes, and the next snapshot. */
export const logBytesPerValueByte = 3
