// The operator's limits, which protect the edge: the requests, waiting requests and streams of one site, each shared
// fairly among the site's clients, and the connections to one origin.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import { networkOf } from '../../base/ip-address.ts'
import { cancellationOf } from '../semantics/cancellation.ts'
import { memoized } from '../semantics/memoized.ts'
import type { OriginRequest } from './origin-messages.ts'
import { type QueueOptions, SlotQueue, type SlotScope } from './slot-queue.ts'

export interface Slot {
  /** Counts a long response as a stream instead of a request. */
  becomeStream(): void
  release(): void
}

/** Why there is no room. */
export type Refusal = string

/** Rejects with the reason of the signal. */
export type AcquireSlot = (
  request: OriginRequest,
  isStream: boolean,
) => Promise<Slot | Refusal> | Slot | Refusal

export interface SiteLimits {
  /** Further requests wait. Streams are counted apart. */
  readonly requestsPerSiteMax: number
  readonly waitingPerSiteMax: number
  readonly streamsPerSiteMax: number
}

/** A slot is held for about a second at most, so with the default limits a full queue empties in less time. */
const waitSMax = 30

/** Returns the IPv4 address, or the network of an IPv6 customer. */
export const clientOf = memoized(address => networkOf(address, 32))

export const tooManyWaiting: Refusal = 'too many requests of the site are waiting'

/** Counts the requests of a site that wait in any queue. */
export function waitingRequests({ counts, scope }: SlotScope, max: number): SharedFairShare {
  return new SharedFairShare(counts, `waiting ${scope}`, max)
}

interface SitePools {
  readonly requests: SharedFairShare
  readonly streams: SharedFairShare
  readonly queue: SlotQueue
}

class SiteSlot implements Slot {
  readonly #pools: SitePools
  readonly #client: string
  #holder: SharedFairShare | undefined

  constructor(pools: SitePools, client: string, holder: SharedFairShare) {
    this.#pools = pools
    this.#client = client
    this.#holder = holder
  }

  becomeStream(): void {
    const { requests, streams } = this.#pools
    // Without room among the streams it still counts as a request.
    if (this.#holder !== requests || !streams.acquire(this.#client)) return
    this.release()
    this.#holder = streams
  }

  release(): void {
    const { requests, queue } = this.#pools
    this.#holder?.release(this.#client)
    if (this.#holder === requests) queue.wake(this.#client)
    this.#holder = undefined
  }
}

export function siteSlots(options: QueueOptions, limits: SiteLimits): AcquireSlot {
  const { counts, scope } = options
  const requests = new SharedFairShare(counts, `requests ${scope}`, limits.requestsPerSiteMax)
  const streams = new SharedFairShare(counts, `streams ${scope}`, limits.streamsPerSiteMax)
  const waiting = waitingRequests(options, limits.waitingPerSiteMax)
  const queue = new SlotQueue(options)
  const pools = { requests, streams, queue }
  const wait = async (client: string, request: OriginRequest): Promise<Slot | Refusal> => {
    const take = (reserved: number): boolean => requests.free() > reserved && requests.acquire(client)
    try {
      return (await queue.wait(client, take, cancellationOf(request), 1000 * waitSMax))
        ? new SiteSlot(pools, client, requests)
        : `the request has waited ${waitSMax} s for other requests of the site`
    } finally {
      waiting.release(client)
    }
  }
  return (request, isStream) => {
    const client = clientOf(request.client)
    if (isStream)
      return streams.acquire(client)
        ? new SiteSlot(pools, client, streams)
        : 'too many long requests of the site are in progress'
    if (!queue.isAwaited && requests.acquire(client)) return new SiteSlot(pools, client, requests)
    return waiting.acquire(client) ? wait(client, request) : tooManyWaiting
  }
}

const noSlot: Slot = { becomeStream() {}, release() {} }

/** Limits the requests to one origin. Streams do not count, and no request is refused. */
export function connectionSlots(options: QueueOptions, max: number): AcquireSlot {
  const { counts } = options
  const key = counts.keyOf('slots', options.scope)
  const queue = new SlotQueue({ ...options, scope: key })
  const take = (reserved: number): boolean => counts.get(key) + reserved < max && counts.add(key, 1)
  const slotOf = (client: string): Slot => {
    let isCounted = true
    const release = (): void => {
      if (!isCounted) return
      isCounted = false
      counts.add(key, -1)
      queue.wake(client)
    }
    return { becomeStream: release, release }
  }
  return (request, isStream) => {
    if (isStream) return noSlot
    const client = clientOf(request.client)
    if (counts.atomically(() => !queue.isAwaited && take(0))) return slotOf(client)
    return queue.wait(client, take, cancellationOf(request), Infinity).then(() => slotOf(client))
  }
}

/** A request needs a slot of both. */
export function bothSlots(first: AcquireSlot, second: AcquireSlot): AcquireSlot {
  return (request, isStream) =>
    andThen(first(request, isStream), one => {
      if (typeof one === 'string') return one
      const other = second(request, isStream)
      if (other instanceof Promise) other.catch(() => one.release())
      return andThen(other, known => joined(one, known))
    })
}

function joined(one: Slot, other: Slot | Refusal): Slot | Refusal {
  if (typeof other === 'string') {
    one.release()
    return other
  }
  return {
    becomeStream() {
      one.becomeStream()
      other.becomeStream()
    },
    release() {
      one.release()
      other.release()
    },
  }
}
