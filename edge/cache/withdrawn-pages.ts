// Ends the stored copies of a page that the origin has removed, moved, forbidden or made private (RFC 9111 §4.3.3).
// Every response to GET and HEAD is examined, also if the cache does not store it.
//
// 404 and 410 speak for all visitors. Other answers may be meant for one visitor, who must not be able to keep a page
// out of the cache. The other edges are told which of the two it was (page-notices.ts).

import { within } from '../../base/concurrency/within.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../semantics/message.ts'
import { controlOf } from './cdn-cache-control.ts'
import { hasCredentials } from './credentials.ts'
import { variantOf } from './match-vary.ts'
import type { PageNotice } from './page-notices.ts'
import { freshForMs, freshnessOf, type Heuristic } from './response-age.ts'
import { withDate } from './revalidation.ts'
import type { FallbackOptions } from './stale-fallback.ts'
import { forbidsStoring, isOffered, storable } from './storable.ts'
import { type Head, matches, variantNames } from './stored-response.ts'

interface Options extends Pick<FallbackOptions, 'store' | 'hints' | 'now' | 'after'> {
  readonly heuristic: Heuristic
  readonly sharesCookies: boolean
  readonly tell: (kind: PageNotice['kind'], keys: readonly string[], request: IngressRequest) => void
}

/** The keys of one page: for the scheme of the request, and for the other one. */
export type PageKeys = readonly [own: string, otherScheme: string]

const isRemoval = (status: number): boolean => status === 404 || status === 410
const isRedirect = (status: number): boolean => status > 300 && status <= 308 && status !== 304
const isRefusal = (status: number): boolean =>
  status === 401 || status === 403 || status === 451 || isRedirect(status)
const isSuccess = (status: number): boolean => (status >= 200 && status < 300) || status === 304

/** Answers other than 404 and 410 end a fresh copy at most once in this time. */
const repeatMs = 60_000
/** Time in which a further 404 or 410 is no news for the other edges, unless it ends a copy. */
const retellMs = 1000
/** Longest wait of a response for the deletion of saved records. */
const flushMs = 1000

export class WithdrawnPages {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Returns when the page was last withdrawn, or 0. */
  withdrawnAt(key: string): number {
    return this.#options.hints.get(this.#noteName(key, 'time'))
  }

  /**
   * Call it before the response is stored. `before` is the store's `withdrawals` when the request was sent. Returns a
   * promise if a copy has ended, which resolves when a crash can no longer bring it back.
   */
  examine(
    [key, otherKey]: PageKeys,
    request: IngressRequest,
    response: IngressResponse,
    before: number,
  ): Promise<void> | undefined {
    const { store, tell, now } = this.#options
    const { status, fields } = response
    if (!isSuccess(status) && !isRefusal(status) && !isRemoval(status)) return undefined
    if (isSuccess(status) && this.#isWithdrawnSince(key, before)) store.invalidate(key)
    if (isSuccess(status) && isPersonal(request)) return undefined
    const isToHttps =
      !request.secure && isRedirect(status) && /^https:/i.test(fieldValue(fields, 'location') ?? '')
    const keys = isToHttps ? [key] : [key, otherKey]
    const isRecent =
      !isSuccess(status) && now() - this.withdrawnAt(key) < (isRemoval(status) ? retellMs : repeatMs)
    const ended = keys.filter(one => this.#withdraw(one, request, response))
    if (ended.length > 0 || !(isSuccess(status) || isRecent)) {
      const isForAll = !isPersonal(request)
      if (isForAll || isRemoval(status))
        tell(isForAll && isRemoval(status) ? 'removed' : 'doubted', keys, request)
    }
    return ended.length > 0 ? within(this.#options, flushMs, store.flush()) : undefined
  }

  /** Whether a response was overtaken by one that withdrew the page. The count usually saves the look-up. */
  #isWithdrawnSince(key: string, before: number): boolean {
    const { store, hints } = this.#options
    return store.withdrawals > before && hints.get(this.#noteName(key, 'count')) > before
  }

  /** Returns whether a copy has ended. */
  #withdraw(key: string, request: IngressRequest, response: IngressResponse): boolean {
    const { store, hints, now } = this.#options
    const { status } = response
    const isOfUser = isPersonal(request)
    // A copy that is kept only for revalidation needs no lifetime.
    const isTaken = (copy: Head): boolean =>
      !isSuccess(status) || isOffered(copy, request) || forbidsStoring(controlOf(response.fields))
    const copies = store.copiesOf(key).filter(isTaken)
    const isSaved = store.hasUnloadedRecords(key)
    if (isSuccess(status) && ((copies.length === 0 && !isSaved) || !this.#isUnstorable(request, response)))
      return false
    const endsFresh = isRemoval(status) || (!isOfUser && now() - this.withdrawnAt(key) >= repeatMs)
    const isEnded = (copy: Head): boolean => {
      if (copy.status === status && !isSuccess(status)) return false
      if (isRemoval(status)) return true
      if (!endsFresh && freshForMs(copy.freshness, now()) > 0) return false
      if (request.proxied?.bypassesCache) return false
      // A user's refusal also ends a copy that only strangers may get.
      return (
        matches({ ...copy, isPublic: true }, request.fields) ||
        !(isOfUser || isForOtherVariant(copy, request, response))
      )
    }
    const hasEnded = (isSaved && endsFresh) || copies.some(isEnded)
    if (hasEnded || endsFresh) {
      hints.set(this.#noteName(key, 'time'), now())
      hints.set(this.#noteName(key, 'count'), store.countWithdrawal())
    }
    if (hasEnded) store.invalidate(key)
    return hasEnded
  }

  /** Only a complete response to GET has all fields. What the request forbids says nothing about the page. */
  #isUnstorable({ method, target, proxied }: IngressRequest, { status, fields }: IngressResponse): boolean {
    const { now, heuristic, sharesCookies } = this.#options
    const receivedAt = now()
    const response = { status, fields: withDate(fields, receivedAt) }
    const freshness = freshnessOf(response, { requestedAt: receivedAt, receivedAt }, heuristic)
    const request = { method, target, fields: [], ...(proxied && { proxied }) }
    if (method === 'GET' && status !== 206 && status !== 304)
      return !storable({ request, response, freshness, sharesCookies })
    const statesLifetime = freshness.explicit || freshness.directives.has('no-cache')
    return (
      forbidsStoring(freshness) ||
      (statesLifetime && !isOffered({ ...response, status: 200, freshness }, request))
    )
  }

  #noteName(key: string, kind: 'time' | 'count'): string {
    return `withdrawn ${kind} ${this.#options.store.hashOf(key)}`
  }
}

const isPersonal = ({ fields, proxied }: IngressRequest): boolean =>
  hasCredentials(fields) || proxied?.bypassesCache === true

/** Whether the response was chosen by a field in which the copy differs, like a redirect by language. */
function isForOtherVariant(copy: Head, request: IngressRequest, { fields }: IngressResponse): boolean {
  const values = copy.variant.split('\n')
  return variantNames(fields, request.fields)
    .filter(name => name !== 'accept-encoding' && copy.names.includes(name))
    .some(name => !values.includes(variantOf([name], request.fields)))
}
