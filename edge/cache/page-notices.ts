// What one edge tells the others about a page, and what that does to their copies (docs/design/origins.md).
//
// Any visitor can cause a notice, since many origins answer a POST to any page with 200. So each client can outdate
// only a few copies. Beyond that, a withdrawal still keeps the copy from hiding an outage.

import * as v from 'valibot'
import type { Notes } from '../../base/io/threads/notes.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Infer } from '../../base/schema.ts'
import type { Store } from './response-store.ts'

export const noticeKeysMax = 8

export const pageNotice = v.object({
  /**
   * `changed`: a POST or another unsafe request has succeeded. `removed`: the page is gone for everybody. `doubted`:
   * one visitor was refused, or did not find the page.
   */
  kind: v.picklist(['changed', 'removed', 'doubted']),
  keys: v.pipe(v.array(v.string()), v.maxLength(noticeKeysMax)),
  /** The address or network of the visitor. */
  client: v.pipe(v.string(), v.maxLength(64)),
})

export type PageNotice = Infer<typeof pageNotice>

export interface SiteCache {
  readonly store: Store
  /** Notes for all origins of the site. */
  readonly siteHints: Notes
}

/** Cached pages that one client can outdate at another edge. */
const allowance = { burst: 10, perS: 0.2, clientsMax: 10_000 }

export function noticeReader(now: () => number): (cache: SiteCache, notice: PageNotice) => void {
  const limiter = new RateLimiter(allowance)
  return (cache, { kind, keys, client }) => {
    const { store } = cache
    const affected = keys.filter(
      key => store.knows(key) && !(kind !== 'changed' && isCachedAsMissing(store, key)),
    )
    // Scanners cause a withdrawal of every page that they do not find.
    for (const key of kind === 'changed' ? keys : affected) noteChange(cache, key, now())
    if (affected.length === 0) return
    const mayOutdate = limiter.take(client, now())
    for (const key of affected) {
      if (!mayOutdate) {
        if (kind !== 'changed') store.amend(key, { isDoubted: true })
      } else if (kind === 'removed') store.invalidate(key)
      else store.amend(key, { isChanged: true, ...(kind === 'doubted' && { isDoubted: true }) })
    }
  }
}

function isCachedAsMissing(store: Store, key: string): boolean {
  const copies = store.copiesOf(key)
  return copies.length > 0 && copies.every(({ status }) => status === 404 || status === 410)
}

const noteName = (store: Store, key: string): string => `changed ${store.hashOf(key)}`

export function noteChange({ store, siteHints }: SiteCache, key: string, now: number): void {
  siteHints.set(noteName(store, key), now)
}

/** Returns when this edge last learned that the page may have changed, or 0. */
export function changedAt({ store, siteHints }: SiteCache, key: string): number {
  return siteHints.get(noteName(store, key))
}
