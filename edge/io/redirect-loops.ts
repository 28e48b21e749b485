// Notices a start page that redirects in a loop, by watching the redirects that one client follows from it.

import { LRUCache } from 'lru-cache'
import { detachedString } from '../semantics/detached-string.ts'
import { fieldValue, hasField, type IngressRequest, type IngressResponse } from '../semantics/message.ts'

interface Trail {
  /** URLs that have redirected the client, beginning with the start page. */
  readonly passed: readonly string[]
  readonly next: string
  readonly at: number
}

const redirectStatuses = [301, 302, 303, 307, 308]
/** Browsers follow a redirect at once. */
const followMs = 5000
const hopsMax = 5
const charactersMax = 1024 * 1024

export class RedirectLoops {
  readonly #trails = new LRUCache<string, Trail>({
    maxSize: charactersMax,
    sizeCalculation: ({ passed, next }, key) => key.length + passed.join().length + next.length,
  })

  /** Returns whether the response leads back to a URL that has just redirected the same client. */
  closesLoop(
    { method, target, fields }: Pick<IngressRequest, 'method' | 'target' | 'fields'>,
    response: Pick<IngressResponse, 'status' | 'fields'>,
    client: { readonly address: string; readonly isSecure: boolean },
    now: number,
  ): boolean {
    if (!redirectStatuses.includes(response.status) || (method !== 'GET' && method !== 'HEAD')) return false
    // With other credentials, the same URL may get another answer.
    const key = `${client.address} ${fieldValue(fields, 'cookie')} ${fieldValue(fields, 'authorization')}`
    const trail = this.#trails.get(key)
    if (trail === undefined && target !== '/') return false
    const from = URL.parse(`${client.isSecure ? 'https' : 'http'}://${fieldValue(fields, 'host')}${target}`)
    const location = fieldValue(response.fields, 'location')
    const to = from && location ? URL.parse(location, from.href) : null
    if (from === null || to === null) return false
    const isFollowed = trail?.next === from.href && now - trail.at <= followMs
    if (!isFollowed && target !== '/') return false
    this.#trails.delete(key)
    if (hasField(response.fields, 'set-cookie')) return false
    to.hash = ''
    const passed = [...(isFollowed ? trail.passed : []), from.href]
    if (passed.includes(to.href)) return true
    if (passed.length < hopsMax) this.#trails.set(detachedString(key), { passed, next: to.href, at: now })
    return false
  }
}
