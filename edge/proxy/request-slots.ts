// Limits concurrent requests to an origin, without letting long responses keep others out.
//
// Long polls, event streams, tunnels and downloads may last for hours. A request that lasts longer than a second, or
// that is known to be a stream, therefore leaves its slot to the next one. Long polls look like any other request, and
// thousands may arrive at once. So a request also counts as a stream from the start if several others below the same
// first path segment are being held by the origin, or if these fill half of the site's slots.
//
// The slots of a site are shared fairly among its clients, so one client cannot take all of them.

import type { Clock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { memoized } from '../semantics/memoized.ts'
import { fieldValue } from '../semantics/message.ts'
import { firstSegment } from '../semantics/request-target.ts'
import {
  isGrpc,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
} from './origin-messages.ts'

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
  const send = (request: OriginRequest, key: string, slot: Slot | undefined, isStream: boolean) => {
    if (slot === undefined) return Promise.resolve<OriginAnswer | OriginFailure>({ failure: 'busy', what })
    const running = new Running(groups, key, slot, after)
    // The group may have proved to be held while this request waited for its slot.
    if (isStream || running.group.held >= heldMin) running.prolong('stream')
    const outcome = origin.request(request)
    outcome.then(
      known => running.answered(known),
      () => running.release(),
    )
    return outcome
  }
  return {
    name: origin.name,
    request(request) {
      const key = firstSegment(request.path)
      const group = groups.get(key)
      const isCrowded = group !== undefined && (group.held >= heldMin || group.short >= crowdedAt)
      const isStream = isCrowded || isStreamRequest(request)
      const slot = acquire(request, isStream)
      return slot instanceof Promise
        ? slot.then(later => send(request, key, later, isStream))
        : send(request, key, slot, isStream)
    },
  }
}

/** A request that has its slot. */
class Running {
  readonly group: Group
  readonly #groups: Map<string, Group>
  readonly #key: string
  readonly #slot: Slot
  readonly #cancelTimer: () => void
  #state: 'short' | 'held' | 'stream' = 'short'
  #isAnswered = false

  constructor(groups: Map<string, Group>, key: string, slot: Slot, after: Clock['after']) {
    this.group = groups.get(key) ?? { all: 0, short: 0, held: 0 }
    if (this.group.all++ === 0) groups.set(key, this.group)
    this.group.short++
    this.#groups = groups
    this.#key = key
    this.#slot = slot
    this.#cancelTimer = after(streamAfterMs, () => this.prolong(this.#isAnswered ? 'stream' : 'held'))
  }

  answered(outcome: OriginAnswer | OriginFailure): void {
    this.#isAnswered = true
    if ('failure' in outcome || outcome.whole !== undefined) {
      this.release()
      return
    }
    if (this.#state === 'held' || isStreamResponse(outcome)) this.prolong('stream')
    void outcome.ended.then(() => this.release())
  }

  prolong(next: 'held' | 'stream'): void {
    this.#enter(next)
    this.#slot.becomeStream()
  }

  release(): void {
    this.#cancelTimer()
    this.#enter('stream')
    if (--this.group.all === 0) this.#groups.delete(this.#key)
    this.#slot.release()
  }

  #enter(next: 'held' | 'stream'): void {
    if (this.#state !== 'stream') this.group[this.#state]--
    if (next === 'held') this.group.held++
    this.#state = next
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

const clientOf = memoized(address => networkOf(address, 32))

/** Requests and streams of one site, each shared fairly among its clients. `onFull` is called for each refusal. */
export function siteSlots(
  { requestsMax, streamsMax }: { readonly requestsMax: number; readonly streamsMax: number },
  onFull: () => void,
): AcquireSlot {
  const requests = new FairShare(requestsMax)
  const streams = new FairShare(streamsMax)
  return ({ client: address }, isStream) => {
    const client = clientOf(address)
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
