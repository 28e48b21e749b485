// Limits concurrent requests to an origin, without letting long responses keep others out.
//
// Long polls, event streams, tunnels and downloads may last for hours. A request that lasts longer than a second, or
// that is known to be a stream, therefore leaves its slot to the next one. Long polls look like any other request, and
// thousands may arrive at once. So a request also counts as a stream from the start if several others below the same
// first path segment are being held by the origin, or if these fill half of the site's slots.
//
// All counts are those of the whole edge.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { SharedCounts } from '../../base/io/threads/joint-counts.ts'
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

/** Why there is no room. */
export type Refusal = string

/** Rejects with the reason of the signal. */
export type AcquireSlot = (
  request: OriginRequest,
  isStream: boolean,
) => Promise<Slot | Refusal> | Slot | Refusal

/** Duration after which a request counts as a stream. */
const streamAfterMs = 1000
/** A few slow requests are no sign of long polls. */
const heldMin = 8

/** Threads that use the same scope share its slots. */
export interface SlotScope {
  readonly counts: SharedCounts
  readonly scope: number
}

export interface SlotOptions extends SlotScope {
  readonly after: Clock['after']
  /** Further requests with the same first path segment count as streams. */
  readonly crowdedAt?: number
}

/** Keys of the counts of the requests in progress that have the same first path segment. */
interface Group {
  /** Ordinary requests, without streams. */
  readonly short: number
  /** Requests that have waited for more than a second for their responses to begin. */
  readonly held: number
}

export function withSlots(origin: Origin, acquire: AcquireSlot, options: SlotOptions): Origin {
  const { counts, scope, crowdedAt = Number.POSITIVE_INFINITY } = options
  const groups = counts.keyOf('groups', scope)
  const isHeld = (group: Group): boolean => counts.get(group.held) >= heldMin
  const send = (request: OriginRequest, running: Running | Refusal) => {
    if (typeof running === 'string')
      return Promise.resolve<OriginAnswer | OriginFailure>({ failure: 'busy', what: running })
    const outcome = origin.request(request)
    outcome.then(
      known => running.answered(known),
      () => running.release(),
    )
    return outcome
  }
  const admit = (request: OriginRequest, group: Group, isKnownStream: boolean) => {
    const isStream = isKnownStream || isHeld(group) || counts.get(group.short) >= crowdedAt
    const slot = acquire(request, isStream)
    if (!(slot instanceof Promise))
      return typeof slot === 'string' ? slot : new Running(options, group, slot, isStream)
    // The group may have proved to be held while this request waited for its slot.
    return slot.then(later =>
      typeof later === 'string' ? later : new Running(options, group, later, isStream || isHeld(group)),
    )
  }
  return {
    name: origin.name,
    request(request) {
      // Visitors can fill the slots. Edges limit the rate of checks themselves.
      if (request.check !== undefined) return origin.request(request)
      const short = counts.keyOf(firstSegment(request.path), groups)
      const running = admit(request, { short, held: -short }, isStreamRequest(request))
      return running instanceof Promise ? running.then(later => send(request, later)) : send(request, running)
    },
  }
}

/** A request that has its slot. */
class Running {
  readonly #counts: SharedCounts
  readonly #group: Group
  readonly #slot: Slot
  readonly #cancelTimer: () => void
  #state: 'short' | 'held' | 'stream' = 'stream'
  #isAnswered = false

  constructor({ counts, after }: SlotOptions, group: Group, slot: Slot, isStream: boolean) {
    this.#counts = counts
    this.#group = group
    this.#slot = slot
    this.#cancelTimer = after(streamAfterMs, () => this.prolong(this.#isAnswered ? 'stream' : 'held'))
    if (isStream) slot.becomeStream()
    else this.#enter('short')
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
    this.#counts.atomically(() => {
      this.#enter('stream')
      this.#slot.release()
    })
  }

  #enter(next: 'short' | 'held' | 'stream'): void {
    if (this.#state !== 'stream') this.#counts.add(this.#group[this.#state], -1)
    if (next !== 'stream') this.#counts.add(this.#group[next], 1)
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

/** A request needs a slot of both. */
export function bothSlots(first: AcquireSlot, second: AcquireSlot): AcquireSlot {
  return (request, isStream) =>
    andThen(first(request, isStream), one => {
      if (typeof one === 'string') return one
      const other = second(request, isStream)
      if (other instanceof Promise) other.catch(one.release)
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
