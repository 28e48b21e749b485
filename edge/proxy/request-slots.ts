// Takes a request through its slots: first that of the origin, which protects the origin, then that of the site, which
// protects the edge.
//
// Long polls, event streams, tunnels and downloads may last for hours. A request that lasts longer than a second, or
// that is known to be a stream, therefore leaves its slot of the site to the next one. Long polls look like any other
// request, and thousands may arrive at once. So a request also counts as a stream from the start if the origin holds
// several like it, or if many below the same first path segment crowd the site's slots.
//
// All counts are those of the whole edge. A request that need not wait locks them twice, and has no timer.

import { collect, discard, noBody } from '../semantics/body.ts'
import { type Cancellation, Canceller, cancellationOf, type Watcher } from '../semantics/cancellation.ts'
import { fieldValue, withChanges } from '../semantics/message.ts'
import { firstSegment } from '../semantics/request-target.ts'
import {
  isGrpc,
  type Origin,
  type OriginAnswer,
  type OriginRequest,
  type Outcome,
} from './origin-messages.ts'
import { type OriginSlot, type OriginSlotOptions, OriginSlots } from './origin-slots.ts'
import type { AcquireSlot, Refusal, Slot } from './site-slots.ts'

export interface SlotOptions extends OriginSlotOptions {
  /**
   * Number of unanswered requests above which further ones are counted by their first path segment. A segment that
   * reaches a quarter of this number is treated as a burst of long polls.
   */
  readonly crowdedAt?: number
  /** Called for each refusal. */
  readonly onFull?: () => void
}

type Admission = Running | Refusal

/** Duration after which a request counts as a stream. */
const streamAfterMs = 1000
/** One timer of this interval serves all requests of an origin. */
const tickMs = 200

export function withSlots(origin: Origin, acquire: AcquireSlot, options: SlotOptions): Origin {
  const { counts, scope, now, onFull, crowdedAt = Number.POSITIVE_INFINITY } = options
  const slots = new OriginSlots(options)
  const shared = { options, slots, aging: new Aging(options) }
  const groups = counts.keyOf('groups', scope)
  const enterSite = (request: OriginRequest, turn: OriginSlot | Refusal): Admission | Promise<Admission> => {
    if (typeof turn === 'string') return turn
    const group = turn.load > crowdedAt ? counts.keyOf(firstSegment(request.path), groups) : 0
    const isCrowded = group !== 0 && counts.get(group) >= crowdedAt / 4
    const isStream = turn.isLikelyPoll || isCrowded || isStreamRequest(request)
    const slot = acquire(request, isStream)
    if (!(slot instanceof Promise)) return begin(turn, slot, isStream ? 0 : group)
    return slot.then(
      later => {
        // Such requests may have proved to be long polls meanwhile.
        if (typeof later !== 'string' && slots.looksLikePoll(turn)) later.becomeStream()
        return begin(turn, later, group)
      },
      error => {
        slots.release(turn)
        throw error
      },
    )
  }
  const begin = (turn: OriginSlot, slot: Slot | Refusal, group: number): Admission => {
    if (typeof slot !== 'string') return new Running(shared, turn, slot, group)
    slots.release(turn)
    return slot
  }
  const admit = (request: OriginRequest, at: number): Admission | Promise<Admission> => {
    const turn = slots.acquire(request, at)
    if (!(turn instanceof Promise)) return enterSite(request, turn)
    if (request.trace) request.trace.wasQueued = true
    return turn.then(later => enterSite(request, later))
  }
  const send = (request: OriginRequest, admission: Admission, at: number): Promise<Outcome> => {
    if (typeof admission !== 'string') return admission.send(origin, request, at)
    onFull?.()
    return Promise.resolve({ failure: 'busy', what: admission })
  }
  return {
    name: origin.name,
    request(request) {
      // Visitors can fill the slots. Edges limit the rate of checks themselves.
      if (request.check !== undefined) return origin.request(request)
      const at = now()
      const admission = counts.atomically(() => admit(request, at))
      return admission instanceof Promise
        ? admission.then(later => send(request, later, now()))
        : send(request, admission, at)
    },
  }
}

/** The requests of one thread whose slots may still change with time. */
class Aging {
  readonly #clock: SlotOptions
  readonly #requests: Running[] = []
  #hasTimer = false

  constructor(clock: SlotOptions) {
    this.#clock = clock
  }

  add(running: Running): void {
    running.agingIndex = this.#requests.push(running) - 1
    if (!this.#hasTimer) this.#startTimer()
  }

  remove(running: Running): void {
    const index = running.agingIndex
    if (index < 0) return
    const last = this.#requests.pop()!
    if (last !== running) (this.#requests[index] = last).agingIndex = index
    running.agingIndex = -1
  }

  #startTimer(): void {
    this.#hasTimer = true
    this.#clock.after(tickMs, () => {
      const now = this.#clock.now()
      for (const running of [...this.#requests]) if (running.agingIndex >= 0) running.age(now)
      this.#hasTimer = false
      if (this.#requests.length > 0) this.#startTimer()
    })
  }
}

interface Shared {
  readonly options: SlotOptions
  readonly slots: OriginSlots
  readonly aging: Aging
}

/** A request that has its slots. */
class Running {
  agingIndex = -1
  readonly #shared: Shared
  readonly #turn: OriginSlot
  readonly #slot: Slot
  /** Key of the count of requests with the same first path segment; 0 if the request is not counted there. */
  #group: number
  #isAnswered = false
  /** Ends a request that has outlived its client. */
  #giveUp: (() => void) | undefined

  constructor(shared: Shared, turn: OriginSlot, slot: Slot, group: number) {
    this.#shared = shared
    this.#turn = turn
    this.#slot = slot
    this.#group = group
    if (group !== 0) shared.options.counts.add(group, 1)
  }

  send(origin: Origin, request: OriginRequest, now: number): Promise<Outcome> {
    this.#turn.sentAt = now
    if (this.#turn.isWatched || this.#turn.isOfBusyClient)
      this.#turn.idleMsBefore = this.#shared.options.threadIdleMs?.()
    this.#shared.aging.add(this)
    const cancellation = cancellationOf(request)
    if (cancellation.reason !== undefined) {
      this.#release()
      return Promise.reject(cancellation.reason)
    }
    if (this.#turn.isWatched) return this.#sendWatched(origin, request, cancellation)
    return this.#follow(origin.request(request))
  }

  age(now: number): void {
    const { slots, aging } = this.#shared
    const turn = this.#turn
    if (!this.#isAnswered) slots.age(turn, now)
    if (now - turn.sentAt < streamAfterMs) return
    this.#becomeStream()
    if (this.#isAnswered || turn.isHeld) aging.remove(this)
    if (!turn.isCounted) this.#giveUp?.()
  }

  /** Most origins finish a page whose client has left, so its slot stays taken until the response begins. */
  #sendWatched(origin: Origin, request: OriginRequest, cancellation: Cancellation): Promise<Outcome> {
    const canceller = new Canceller()
    const outcome = this.#follow(origin.request(withChanges(request, {}, canceller)))
    return new Promise((resolve, reject) => {
      const watcher: Watcher = {
        cancelled: reason => {
          reject(reason)
          this.#giveUp = () => canceller.cancel(reason!)
          if (this.#isAnswered || !this.#turn.isCounted) this.#giveUp()
          else this.#shared.slots.noteAbort(this.#turn)
        },
      }
      cancellation.watch(watcher)
      outcome.then(known => {
        if (cancellation.reason === undefined) return resolve(known)
        if (!('failure' in known)) close(known)
      }, reject)
    })
  }

  #follow(outcome: Promise<Outcome>): Promise<Outcome> {
    outcome.then(
      known => this.#shared.options.counts.atomically(() => this.#answered(known)),
      () => this.#aborted(),
    )
    return outcome
  }

  #answered(outcome: Outcome): void {
    const { slots, options } = this.#shared
    this.#isAnswered = true
    slots.headArrived(this.#turn, outcome, options.now())
    if ('failure' in outcome || outcome.whole !== undefined) this.#release()
    else this.#followBody(outcome)
  }

  #followBody(answer: OriginAnswer): void {
    if (answer.tunnel !== undefined || isStreamResponse(answer)) {
      this.#shared.slots.release(this.#turn)
      this.#becomeStream()
    }
    void answer.ended.then(() => this.#release())
  }

  #aborted(): void {
    const turn = this.#turn
    if (turn.isCounted && !turn.isWatched) this.#shared.slots.noteAbort(turn)
    this.#release()
  }

  #becomeStream(): void {
    this.#leaveGroup()
    this.#slot.becomeStream()
  }

  #release(): void {
    const { slots, aging } = this.#shared
    aging.remove(this)
    this.#leaveGroup()
    slots.release(this.#turn)
    this.#slot.release()
  }

  #leaveGroup(): void {
    if (this.#group !== 0) this.#shared.options.counts.add(this.#group, -1)
    this.#group = 0
  }
}

function close({ body, tunnel }: OriginAnswer): void {
  discard(body)
  // A tunnel closes its connection once it has been read.
  if (tunnel !== undefined) void collect(tunnel(noBody), 0).catch(() => {})
}

function isStreamRequest({ upgrade, fields, body }: OriginRequest): boolean {
  if (upgrade !== undefined) return true
  return body === undefined ? fieldValue(fields, 'accept') === 'text/event-stream' : isGrpc(fields)
}

function isStreamResponse({ fields }: OriginAnswer): boolean {
  return /^text\/event-stream\b/i.test(fieldValue(fields, 'content-type') ?? '') || isGrpc(fields)
}
