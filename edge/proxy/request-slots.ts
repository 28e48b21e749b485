// Limits concurrent requests to an origin, without letting long responses keep others out.
//
// Long polls, event streams, tunnels and downloads may last for hours. A request that lasts longer than a second, or
// that is known to be a stream, therefore leaves its slot to the next one. Long polls look like any other request, and
// thousands may arrive at once. So a request also counts as a stream from the start if several others below the same
// first path segment are being held by the origin, or if these fill half of the site's slots.
//
// The slots of a site are shared fairly among its clients, so one client cannot take all of them.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Clock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { fieldValue } from '../semantics/message.ts'
import { isGrpc, type Origin, type OriginAnswer, type OriginRequest } from './origin-messages.ts'

export interface Slot {
  /** The response takes long: it no longer counts as a request. */
  becomeStream(): void
  release(): void
}

/** Undefined if there is no room; rejects with the reason of the signal. */
export type AcquireSlot = (
  request: OriginRequest,
  isStream: boolean,
) => Promise<Slot | undefined> | Slot | undefined

/** After this time a request counts as a stream. */
const streamAfterMs = 1000
/** A few slow requests are no sign of long polls. */
const heldMin = 8

export interface SlotOptions {
  readonly after: Clock['after']
  /** Describes the failure if there is no room. */
  readonly what: string
  /** Further requests with the same first path segment count as streams. */
  readonly crowdedAt?: number
}

/** Counts the requests in progress that have the same first path segment. */
interface Group {
  all: number
  /** They count as requests, and not as streams. */
  short: number
  /** They have waited for more than a second, and their responses have not begun. */
  held: number
}

export function withSlots(origin: Origin, acquire: AcquireSlot, options: SlotOptions): Origin {
  const { after, what, crowdedAt = Number.POSITIVE_INFINITY } = options
  const groups = new Map<string, Group>()
  const send = (request: OriginRequest, key: string, slot: Slot, isStream: boolean) => {
    const group = groups.get(key) ?? { all: 0, short: 0, held: 0 }
    if (group.all++ === 0) groups.set(key, group)
    let state: 'short' | 'held' | 'stream' = 'short'
    let isAnswered = false
    group.short++
    const enter = (next: 'held' | 'stream'): void => {
      if (state !== 'stream') group[state]--
      if (next === 'held') group.held++
      state = next
    }
    const prolong = (next: 'held' | 'stream'): void => {
      enter(next)
      slot.becomeStream()
    }
    const cancel = after(streamAfterMs, () => prolong(isAnswered ? 'stream' : 'held'))
    const release = (): void => {
      cancel()
      enter('stream')
      if (--group.all === 0) groups.delete(key)
      slot.release()
    }
    // The group may have proved to be held while this request waited for its slot.
    if (isStream || group.held >= heldMin) prolong('stream')
    const outcome = origin.request(request)
    outcome.then(known => {
      isAnswered = true
      if ('failure' in known || known.whole !== undefined) return release()
      if (state === 'held' || isStreamResponse(known)) prolong('stream')
      void known.ended.then(release)
    }, release)
    return outcome
  }
  return {
    name: origin.name,
    request(request) {
      const key = /^\/?[^/?]*/.exec(request.path)![0]
      const { short = 0, held = 0 } = groups.get(key) ?? {}
      const isStream = held >= heldMin || short >= crowdedAt || isStreamRequest(request)
      return Promise.resolve(
        andThen(acquire(request, isStream), slot =>
          slot === undefined ? ({ failure: 'busy', what } as const) : send(request, key, slot, isStream),
        ),
      )
    },
  }
}

function isStreamRequest({ upgrade, fields, body }: OriginRequest): boolean {
  if (upgrade !== undefined) return true
  return body === undefined ? fieldValue(fields, 'accept') === 'text/event-stream' : isGrpc(fields)
}

function isStreamResponse({ fields }: OriginAnswer): boolean {
  return /^text\/event-stream\b/i.test(fieldValue(fields, 'content-type') ?? '')
}

/** A request needs a slot of both. `first` never waits. */
export function bothSlots(first: AcquireSlot, second: AcquireSlot): AcquireSlot {
  return (request, isStream) => {
    const one = first(request, isStream) as Slot | undefined
    if (one === undefined) return undefined
    const join = (other: Slot | undefined): Slot => ({
      becomeStream() {
        one.becomeStream()
        other?.becomeStream()
      },
      release() {
        one.release()
        other?.release()
      },
    })
    const other = second(request, isStream)
    if (!(other instanceof Promise)) return join(other)
    other.catch(one.release)
    return other.then(join)
  }
}

const noSlot: Slot = { becomeStream() {}, release() {} }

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
  return (request, isStream) => {
    if (isStream) return noSlot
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
  return ({ client: address }, isStream) => {
    const client = networkOf(address, 32)
    let share: FairShare | undefined = isStream ? streams : requests
    if (!share.acquire(client)) {
      onFull()
      return undefined
    }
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
