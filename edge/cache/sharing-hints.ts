// What all threads have learned about which responses of an origin can be shared ("hit-for-miss" in Varnish).
//
// A page is often personal for visitors with cookies and public for the others, so each group has its own mark. A slow
// response also speaks for the URLs that differ only in the values of their query, such as the next long poll.

import type { Notes } from '../../base/io/threads/notes.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { hasCredentials } from './credentials.ts'
import type { Store } from './response-store.ts'

/** `paused`: not shared for a reason that may pass, such as an error or a full disk. */
export type Sharing = 'shared' | 'private' | 'paused'

type Request = Pick<IngressRequest, 'fields' | 'proxied'>

const pauseMs = 10_000
const slowMs = 1000
const untilShared = Number.POSITIVE_INFINITY

export class SharingHints {
  readonly #notes: Notes
  readonly #store: Store
  readonly #now: () => number

  constructor({ hints, store, now }: { hints: Notes; store: Store; now: () => number }) {
    this.#notes = hints
    this.#store = store
    this.#now = now
  }

  /** Returns why such requests are not coalesced, if they are not. */
  obstacle(key: string, request: Request): 'private' | 'paused' | undefined {
    const until = this.#notes.get(this.#markName(key, request))
    return until === untilShared ? 'private' : until > 0 && until > this.#now() ? 'paused' : undefined
  }

  /** Returns what the store, or an earlier slow response, suggests for a response that has not arrived. */
  expected(key: string, request: Request): 'shared' | 'private' | undefined {
    const pattern = patternOf(key)
    const { fields } = request
    const isStored = hasCredentials(fields)
      ? this.#store.find(key, fields) !== undefined
      : this.#store.has(key)
    if (isStored || this.#notes.get(`+${this.#nameOf(pattern, request)}`) > 0) return 'shared'
    return this.#notes.get(`-${this.#markName(pattern, request)}`) > 0 ? 'private' : undefined
  }

  note(key: string, request: Request, sharing: Sharing, tookMs = 0): void {
    const until = sharing === 'shared' ? 0 : sharing === 'private' ? untilShared : this.#now() + pauseMs
    this.#notes.set(this.#markName(key, request), until)
    if (tookMs < slowMs) return
    if (sharing === 'shared') this.#notes.set(`+${this.#nameOf(patternOf(key), request)}`, 1)
    else if (sharing === 'private') this.#notes.set(`-${this.#markName(patternOf(key), request)}`, 1)
  }

  #markName(key: string, request: Request): string {
    return `${this.#nameOf(key, request)}${hasCredentials(request.fields) ? 'c' : ''}`
  }

  /** A new cache rule with a lifetime outdates what was learned without one. */
  #nameOf(key: string, { proxied }: Request): string {
    return `${this.#store.hashOf(key)}${proxied?.lifetimeS ? 'l' : ''}`
  }
}

const patternOf = (key: string): string => key.replace(/\?.*/, query => query.replace(/=[^&]*/g, ''))
