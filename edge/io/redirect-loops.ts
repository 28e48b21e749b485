// Notices a start page that redirects in a loop, by watching the redirects that one client follows from it.

import { LRUCache } from 'lru-cache'
import { redirectStatuses } from '../../base/pages/page-failure.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { fieldValue, hasField, type IngressRequest, type IngressResponse } from '../semantics/message.ts'

interface Trail {
  /** URLs that have redirected the client, beginning with the start page. */
  readonly passed: readonly string[]
  readonly at: number
}

/** Browsers follow a redirect at once. */
const followMs = 5000
const hopsMax = 5
const charactersMax = 1024 * 1024

export class RedirectLoops {
  /** By client and the URL to which it was sent. */
  readonly #trails = new LRUCache<string, Trail>({
    maxSize: charactersMax,
    sizeCalculation: ({ passed }, key) => key.length + passed.join().length,
  })

  /** Returns whether the response leads back to a URL that has just redirected the same client. */
  closesLoop(
    { method, target, fields }: Pick<IngressRequest, 'method' | 'target' | 'fields'>,
    response: Pick<IngressResponse, 'status' | 'fields'>,
    client: { readonly address: string; readonly isSecure: boolean },
    now: number,
  ): boolean {
    if (!redirectStatuses.includes(response.status) || (method !== 'GET' && method !== 'HEAD')) return false
    if ((target !== '/' && this.#trails.size === 0) || hasField(response.fields, 'set-cookie')) return false
    const host = fieldValue(fields, 'host')?.toLowerCase()
    const from = URL.parse(`${client.isSecure ? 'https' : 'http'}://${host}${target}`)
    // URLs drop a default port, but origins redirect "shop.example:443" to "shop.example".
    if (from === null || from.host !== host) return false
    // With other credentials, the same URL may get another answer.
    const visitor = `${client.address} ${fieldValue(fields, 'cookie')} ${fieldValue(fields, 'authorization')}`
    const trail = this.#trails.get(`${visitor} ${from.href}`)
    const isFollowed = trail !== undefined && now - trail.at <= followMs
    if (!isFollowed && target !== '/') return false
    const location = fieldValue(response.fields, 'location')
    const to = location ? URL.parse(location, from.href) : null
    if (to === null) return false
    to.hash = ''
    const passed = [...new Set(isFollowed ? trail.passed : []).add(from.href)]
    if (passed.length < hopsMax)
      this.#trails.set(detachedString(`${visitor} ${to.href}`), { passed, at: now })
    return passed.includes(to.href)
  }
}
