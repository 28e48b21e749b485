// A lease that a majority of a few edges grants to one of them: Raft's election with pre-votes and leader leases
// (Ongaro, "Consensus: Bridging Theory and Practice", §3.4, §6.4.1, §9.6).
//
// A member that confirms a renewal promises not to vote for `leaseMs`. The holder counts from the moment when it sent
// the renewal, so two leases never overlap while monotonic clocks run within a tenth of each other. Each election has a
// higher epoch, by which members refuse a former holder. Only a member with the newest data can win.
//
// Members stand for election only while somebody wants a holder, so an unused lease costs no messages. A holder may
// pause its renewals. To the others, that is a long silence, after which one confirmed renewal restores the lease.

import * as v from 'valibot'
import type { Random } from '../base/random.ts'
import { type Infer, wholeNumber } from '../base/schema.ts'
import type { Effect, StateMachine } from '../overlay/state-machine.ts'

/** How recent a member's data is. Compared by epoch, then by index. */
export const position = v.object({ epoch: wholeNumber, index: wholeNumber })
export type Position = Infer<typeof position>

const epoch = wholeNumber
export const leaseMessages = [
  v.object({ kind: v.literal('ask'), epoch, position, isTrial: v.boolean() }),
  v.object({ kind: v.literal('vote'), epoch, isGranted: v.boolean(), isTrial: v.boolean() }),
  v.object({ kind: v.literal('renew'), epoch, sentAt: v.number() }),
  v.object({ kind: v.literal('renewed'), epoch, sentAt: v.number() }),
  v.object({
    kind: v.literal('release'),
    epoch,
    successor: v.optional(v.pipe(v.string(), v.maxLength(100))),
  }),
] as const
export type LeaseMessage = Infer<(typeof leaseMessages)[number]>
type Of<Kind> = Extract<LeaseMessage, { kind: Kind }>
type Effects = Effect<LeaseMessage, never>[]

export interface Vote {
  readonly epoch: number
  readonly candidate?: string | undefined
}

export interface LeaseOptions {
  readonly self: string
  readonly random: Random
  /** Start time of the process. Its predecessor may have made a promise just before. */
  readonly startedAt: number
  /** The list may change by one member at a time. */
  members(): readonly string[]
  position(): Position
  /** A member that has lost its data must not vote until it has caught up. */
  mayVote(): boolean
  mayHold(): boolean
  vote(): Vote
  /** Stores a vote so that it survives a power cut. Returns false if that fails. */
  save(vote: Vote): boolean
}

export const leaseMs = 2500
const heldMs = 0.9 * leaseMs
const renewMs = 400
/** A holder whose lease has run out tries for this long to renew it, because all members may have been busy. */
const graceMs = 2500
/** Members stand for election one after the other, so that votes are rarely split. */
const turnMs = 150
const electionMs = 700
const wantedMs = 10_000

export const isAtLeast = (a: Position, b: Position): boolean =>
  a.epoch === b.epoch ? a.index >= b.index : a.epoch > b.epoch

/** Returns the highest value that a majority of the values reaches. */
export function reachedByMajority(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[Math.floor(values.length / 2)] ?? Number.NEGATIVE_INFINITY
}

export class Lease implements StateMachine<LeaseMessage, never> {
  readonly #options: LeaseOptions
  #role: 'member' | 'trial' | 'candidate' | 'holder' = 'member'
  #votes = new Set<string>()
  /** Send time of the latest renewal that each member acknowledged. */
  readonly #confirmed = new Map<string, number>()
  #promisedUntil: number
  #wantedUntil = 0
  #standAt: number
  #electedAt = 0
  #renewAt = 0

  constructor(options: LeaseOptions) {
    this.#options = options
    this.#promisedUntil = options.startedAt + leaseMs
    this.#standAt = this.#promisedUntil
  }

  get epoch(): number {
    return this.#options.vote().epoch
  }

  /** Whether this member won the current epoch. It may act only while `holds` is true. */
  get isElected(): boolean {
    return this.#role === 'holder'
  }

  holds(now: number): boolean {
    return this.isElected && now < this.#heldUntil()
  }

  /** Asks for an election, unless there is a holder. A `favourite` stands at once, and the others wait for it. */
  want(now: number, favourite?: string): void {
    if (now >= this.#wantedUntil) this.#standAt = Math.max(this.#standAt, now + this.#turnMs(favourite))
    this.#wantedUntil = now + wantedMs
  }

  /** Stops the renewals until `resume`, and keeps the epoch. */
  pause(): void {
    this.#renewAt = Number.POSITIVE_INFINITY
  }

  /**
   * Continues an epoch that this member won before it paused or restarted. It holds the lease again once a majority
   * confirms, and a member that has voted in a later epoch does not.
   */
  resume(now: number): void {
    this.#role = 'holder'
    this.#confirmed.clear()
    this.#electedAt = this.#renewAt = now
  }

  /** Gives the lease up, and leaves the next election to the others for `abstainMs`. A `successor` stands first. */
  release(now: number, abstainMs: number, successor?: string): Effects {
    const wasElected = this.isElected
    this.#role = 'member'
    this.#wantedUntil = 0
    this.#standAt = now + abstainMs
    return wasElected
      ? this.#toOthers({ kind: 'release', epoch: this.epoch, ...(successor && { successor }) })
      : []
  }

  /** Accepts the sender of a message as the holder. Returns false if its epoch is over. */
  follow(holder: string, epoch: number, now: number): boolean {
    if (epoch < this.epoch || (epoch === this.epoch && this.isElected)) return false
    this.#role = 'member'
    const isKnown = epoch === this.epoch && this.#options.vote().candidate !== undefined
    if (!isKnown && !this.#options.save({ epoch, candidate: holder })) return false
    this.#promisedUntil = now + leaseMs
    this.#standAt = this.#promisedUntil + this.#turnMs()
    return true
  }

  /** Call it with the epoch of every reply. A higher one ends the lease. */
  observe(epoch: number): void {
    if (epoch <= this.epoch) return
    this.#role = 'member'
    this.#options.save({ epoch })
  }

  receive(message: LeaseMessage, from: string, now: number): Effects {
    switch (message.kind) {
      case 'ask':
        return [{ do: 'send', to: from, message: this.#answer(message, from, now) }]
      case 'vote':
        return this.#count(message, from, now)
      case 'renew': {
        const isFollowed = this.follow(from, message.epoch, now)
        if (!isFollowed && message.epoch >= this.epoch) return []
        return [{ do: 'send', to: from, message: { ...message, kind: 'renewed', epoch: this.epoch } }]
      }
      case 'renewed':
        this.observe(message.epoch)
        // A reply to an earlier term of this member may carry the present epoch.
        if (message.epoch === this.epoch && message.sentAt >= this.#electedAt && message.sentAt <= now)
          this.#confirmed.set(from, Math.max(message.sentAt, this.#confirmed.get(from) ?? 0))
        return []
      case 'release':
        if (message.epoch !== this.epoch || this.isElected) return []
        this.#promisedUntil = now
        this.#standAt = now + this.#turnMs(message.successor)
        // No holder is left that a pre-vote could spare (Ongaro, §3.10).
        return message.successor === this.#options.self ? this.#stand('candidate', now) : []
    }
  }

  wakeAt(): number {
    if (this.isElected) return this.#renewAt
    return this.#standAt < this.#wantedUntil ? this.#standAt : Number.POSITIVE_INFINITY
  }

  wake(now: number): Effects {
    if (now < this.wakeAt()) return []
    if (!this.isElected) return this.#stand('trial', now)
    if (now > Math.max(this.#heldUntil(), this.#electedAt) + graceMs) return this.release(now, 0)
    this.#renewAt = now + renewMs
    return this.#toOthers({ kind: 'renew', epoch: this.epoch, sentAt: now })
  }

  /** A pre-vote changes no epoch, so a member that was cut off does not depose the holder when it returns. */
  #stand(role: 'trial' | 'candidate', now: number): Effects {
    const { self, members, mayHold, mayVote, random, save, position } = this.#options
    const [epoch, isTrial] = [this.epoch + 1, role === 'trial']
    this.#role = 'member'
    this.#standAt = now + electionMs * (1 + random.next() / 2)
    if (!members().includes(self) || !mayVote() || !mayHold()) return []
    if (!isTrial && !save({ epoch, candidate: self })) return []
    this.#role = role
    this.#votes = new Set()
    const asked = this.#toOthers({ kind: 'ask', epoch, position: position(), isTrial })
    return [...asked, ...this.#count({ kind: 'vote', epoch, isTrial, isGranted: true }, self, now)]
  }

  #answer({ epoch, position, isTrial }: Of<'ask'>, from: string, now: number): Of<'vote'> {
    const { mayVote, save, vote } = this.#options
    const refusal = { kind: 'vote', epoch: this.epoch, isTrial, isGranted: false } as const
    if (this.isElected || now < this.#promisedUntil || !mayVote()) return refusal
    const isFree =
      epoch > this.epoch || (!isTrial && epoch === this.epoch && (vote().candidate ?? from) === from)
    if (!isFree || !isAtLeast(position, this.#options.position())) return refusal
    if (!isTrial && !save({ epoch, candidate: from })) return refusal
    this.#role = 'member'
    this.#standAt = Math.max(this.#standAt, now + electionMs)
    return { kind: 'vote', epoch, isTrial, isGranted: true }
  }

  #count({ epoch, isGranted, isTrial }: Of<'vote'>, from: string, now: number): Effects {
    if (!isGranted) this.observe(epoch)
    const isAwaited =
      this.#role === (isTrial ? 'trial' : 'candidate') && epoch === this.epoch + Number(isTrial)
    if (!isGranted || !isAwaited) return []
    this.#votes.add(from)
    if (reachedByMajority(this.#options.members().map(one => Number(this.#votes.has(one)))) < 1) return []
    if (isTrial) return this.#stand('candidate', now)
    this.resume(now)
    return this.wake(now)
  }

  #heldUntil(): number {
    const { self, members } = this.#options
    const confirmedAt = (member: string): number =>
      member === self ? Number.POSITIVE_INFINITY : (this.#confirmed.get(member) ?? Number.NEGATIVE_INFINITY)
    return reachedByMajority(members().map(confirmedAt)) + heldMs
  }

  #turnMs(favourite?: string): number {
    const { self, members } = this.#options
    if (favourite === self) return 0
    return (favourite === undefined ? 0 : electionMs) + turnMs * Math.max(0, members().indexOf(self))
  }

  #toOthers(message: LeaseMessage): Effects {
    const { self, members } = this.#options
    return members().flatMap(to => (to === self ? [] : { do: 'send', to, message }))
  }
}
