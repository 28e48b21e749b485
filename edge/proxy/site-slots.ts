// The requests, waiting requests and streams of one site. Each kind is shared fairly among the site's clients.

import type { Clock } from '../../base/io/clock.ts'
import { SharedFairShare } from '../../base/io/threads/joint-fair-share.ts'
import { networkOf } from '../../base/ip-address.ts'
import { memoized } from '../semantics/memoized.ts'
import type { AcquireSlot, Refusal, Slot, SlotScope } from './request-slots.ts'
import { SlotQueue } from './slot-queue.ts'

export interface SiteLimits {
  /** Further requests wait. Streams are counted apart. */
  readonly requestsPerSiteMax: number
  readonly waitingPerSiteMax: number
  readonly streamsPerSiteMax: number
  readonly after: Clock['after']
}

/** A slot is held for a second at most, so with the default limits a full queue empties in about half this time. */
const waitSMax = 30

const clientOf = memoized(address => networkOf(address, 32))

/** `onFull` is called for each refusal. */
export function siteSlots({ counts, scope }: SlotScope, limits: SiteLimits, onFull: () => void): AcquireSlot {
  const requests = new SharedFairShare(counts, `requests ${scope}`, limits.requestsPerSiteMax)
  const waiting = new SharedFairShare(counts, `waiting ${scope}`, limits.waitingPerSiteMax)
  const streams = new SharedFairShare(counts, `streams ${scope}`, limits.streamsPerSiteMax)
  const queue = new SlotQueue({ counts, scope }, requests)
  const refuse = (why: Refusal): Refusal => {
    onFull()
    return why
  }
  const slotOf = (client: string, holder: SlotQueue | SharedFairShare | undefined): Slot => ({
    becomeStream() {
      // Without room among the streams it still counts as a request.
      if (holder !== queue || !streams.acquire(client)) return
      queue.release(client)
      holder = streams
    },
    release() {
      holder?.release(client)
      holder = undefined
    },
  })
  const wait = async (client: string, signal: AbortSignal): Promise<Slot | Refusal> => {
    const late = new AbortController()
    const cancel = limits.after(1000 * waitSMax, () => late.abort())
    try {
      await queue.wait(client, AbortSignal.any([signal, late.signal]))
      return slotOf(client, queue)
    } catch {
      signal.throwIfAborted()
      return refuse(`the request has waited ${waitSMax} s for other requests of the site`)
    } finally {
      cancel()
      waiting.release(client)
    }
  }
  return (request, isStream) => {
    const client = clientOf(request.client)
    if (isStream)
      return streams.acquire(client)
        ? slotOf(client, streams)
        : refuse('too many long requests of the site are in progress')
    if (queue.takeFree(client)) return slotOf(client, queue)
    return waiting.acquire(client)
      ? wait(client, request.signal)
      : refuse('too many requests of the site are waiting')
  }
}
