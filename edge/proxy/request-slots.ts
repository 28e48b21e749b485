// Limits concurrent requests to an origin, without letting long responses keep others out.
//
// Event streams, tunnels and long downloads may last for hours. A response that lasts longer than a second, or that is
// known to be a stream, therefore leaves its slot to the next request. The slots of a site are shared fairly among
// its clients, so one client cannot take all of them.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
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
    request: request =>
      Promise.resolve(
        andThen(acquire(request), slot => {
          if (slot === undefined) return { failure: 'busy', what } as const
          const outcome = origin.request(request)
          outcome.then(known => {
            if ('failure' in known || known.whole !== undefined) slot.release()
            else follow(known, slot, after)
          }, slot.release)
          return outcome
        }),
      ),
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

/** At most `max` requests run at a time. The others wait in order. */
export function queueSlots(max: number): AcquireSlot {
  const waiting = new Set<() => void>()
  let used = 0
  /** The slot goes to the next one that waits. */
  const leave = (): void => {
    if (waiting.size === 0) used--
    else waiting.values().next().value!()
  }
  const slot = (): Slot => {
    let isCounted = true
    const release = (): void => {
      if (isCounted) leave()
      isCounted = false
    }
    return { becomeStream: release, release }
  }
  return request => {
    if (used < max) {
      used++
      return slot()
    }
    const { signal } = request
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        waiting.delete(start)
        reject(signal.reason)
      }
      const start = (): void => {
        waiting.delete(start)
        signal.removeEventListener('abort', stop)
        resolve(slot())
      }
      signal.addEventListener('abort', stop, { once: true })
      waiting.add(start)
    })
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
