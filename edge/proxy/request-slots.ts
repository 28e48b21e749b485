// Limits concurrent requests to an origin, without letting long responses keep others out.
//
// Event streams, tunnels and long downloads may last for hours. A response that lasts longer than a second, or that is
// known to be a stream, therefore leaves its place to the next request. The places of a site are shared fairly among
// its clients, so one client cannot take all of them.

import type { Clock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { fieldValue } from '../semantics/message.ts'
import type { Origin, OriginAnswer, OriginRequest } from './origin-messages.ts'

export interface Slot {
  /** The response takes long: it no longer counts as a request. */
  becomeStream(): void
  release(): void
}

/** Undefined if there is no room; rejects with the reason of the signal. */
export type AcquireSlot = (request: OriginRequest) => Promise<Slot | undefined> | Slot | undefined

/** After this time a response counts as a stream. */
const streamAfterMs = 1000

/** `what` describes the failure if `acquire` finds no room. */
export function withSlots(
  origin: Origin,
  acquire: AcquireSlot,
  { after, what }: { readonly after: Clock['after']; readonly what: string },
): Origin {
  return {
    name: origin.name,
    async request(request) {
      const slot = await acquire(request)
      if (slot === undefined) return { failure: 'busy', what }
      try {
        const outcome = await origin.request(request)
        if ('failure' in outcome || outcome.whole !== undefined) slot.release()
        else follow(outcome, slot, after)
        return outcome
      } catch (error) {
        slot.release()
        throw error
      }
    },
  }
}

function follow(response: OriginAnswer, slot: Slot, after: Clock['after']): void {
  let cancel = (): void => {}
  const type = fieldValue(response.fields, 'content-type') ?? ''
  if (response.tunnel !== undefined || /^text\/event-stream\b/i.test(type)) slot.becomeStream()
  else cancel = after(streamAfterMs, slot.becomeStream)
  void response.ended.then(() => {
    cancel()
    slot.release()
  })
}

/** At most `max` requests at a time; the others wait in order. */
export function queueSlots(max: number): AcquireSlot {
  const waiting = new Set<() => void>()
  let used = 0
  /** The place goes to the next one that waits. */
  const leave = (): void => {
    const [next] = waiting
    if (next === undefined) used--
    else next()
  }
  return async ({ signal }) => {
    if (used < max) used++
    else {
      await new Promise<void>((resolve, reject) => {
        const stop = (): void => {
          waiting.delete(start)
          reject(signal.reason)
        }
        const start = (): void => {
          waiting.delete(start)
          signal.removeEventListener('abort', stop)
          resolve()
        }
        signal.addEventListener('abort', stop, { once: true })
        waiting.add(start)
      })
    }
    let isCounted = true
    const release = (): void => {
      if (isCounted) leave()
      isCounted = false
    }
    return { becomeStream: release, release }
  }
}

/** Requests and streams of one site, each shared fairly among its clients. `onFull` is called for each refusal. */
export function siteSlots(
  { requestsMax, streamsMax }: { readonly requestsMax: number; readonly streamsMax: number },
  onFull: () => void,
): AcquireSlot {
  const requests = new FairShare(requestsMax)
  const streams = new FairShare(streamsMax)
  return ({ client: address }) => {
    const client = networkOf(address, 32)
    if (!requests.acquire(client)) {
      onFull()
      return undefined
    }
    let share: FairShare | undefined = requests
    return {
      becomeStream() {
        // Without room among the streams it still counts as a request.
        if (share !== requests || !streams.acquire(client)) return
        requests.release(client)
        share = streams
      },
      release() {
        share?.release(client)
        share = undefined
      },
    }
  }
}
