// Group membership with failure detection: SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar, Phillips,
// Currey 2018) as a state machine.
//
// In each period every member pings one other member. A member that does not answer is pinged through helpers,
// then suspected, and declared dead if it does not refute the suspicion in time. Updates are piggybacked on the
// same frames. Neither the load per member nor the time to the first detection depends on the size of the
// group. This file lists the steps for a received frame and for a timer; the other files of the folder
// implement them.
//
// Beyond the papers: members sign their own state (`member.ts`), frames cannot be replayed
// (`replay-protection.ts`), reports of others only lead to a suspicion (`member-state.ts`), flapping members
// are damped (`flap-damping.ts`), and a late timer is blamed on this machine first. An unknown peer is admitted only
// if a member announces it or if it answers a request of this peer. Rejected: all-to-all heartbeats (load grows
// with n²), and failure detection over TCP (it would measure retransmissions).

import { sample } from '../../base/random.ts'
import { type Address, sameAddress } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { StateMachine } from '../state-machine.ts'
import { AntiEntropy } from './anti-entropy.ts'
import { FailureDetector } from './failure-detector.ts'
import { emit, FrameBuilder, type MembershipEffect } from './frame-builder.ts'
import { frameBytes, frameBytesMax, type Message } from './frame-format.ts'
import { Awareness } from './local-health.ts'
import { incarnationMax, type Member } from './member.ts'
import { MemberState } from './member-state.ts'
import type { MembershipEvent, Refusal } from './membership-event.ts'
import type { MembershipOptions, MembershipTuning } from './membership-options.ts'

/**
 * Replies to a member at an unverified address have at most three times the size of the request, as in QUIC
 * (RFC 9000 §8.1). In a large group most members are unverified to each other; without this room their frames
 * carry no updates, and a suspected member does not learn of the suspicion in time.
 */
export const unverifiedFactor = 3
/** Members that a `synced` frame leaves out to make room for a bare ping, which is smaller than two members. */
const sparedForPing = 2

/** Gossip skips departed members, so the latest ones are told of a departure directly. */
const departedToldMax = 16

/** A member that stops answering is found silent in about this time. Suspecting it takes up to 2.5 periods. */
const silentWithinMs = 3000

export class Membership implements StateMachine<Message, MembershipEvent, Address> {
  readonly #options: MembershipOptions
  readonly #tuning: MembershipTuning
  readonly #awareness: Awareness
  readonly #state: MemberState
  readonly #frames: FrameBuilder
  readonly #detector: FailureDetector
  readonly #antiEntropy: AntiEntropy
  #isExcused = false
  /** Earliest time at which the next refutation may be announced. */
  #announceAt = 0

  constructor(options: MembershipOptions, now: number) {
    const { tuning, random } = options
    this.#options = options
    this.#tuning = tuning
    this.#awareness = new Awareness(tuning.awarenessMax)
    this.#state = new MemberState(options, this.#awareness, now)
    this.#frames = new FrameBuilder(this.#state, options, random)
    this.#detector = new FailureDetector(options, this.#state, this.#frames, this.#awareness, now)
    this.#antiEntropy = new AntiEntropy(options, this.#state, this.#frames, now)
  }

  /** Returns this peer as other members see it. */
  self(): Member {
    return this.#state.self
  }

  /** Returns every known member except this peer. Dead ones are included for a while. */
  members(): readonly Member[] {
    return this.#state.table.all()
  }

  /** Returns whether a member answered from this address. Its frames then have a budget of their own. */
  isMemberAddress(address: Address): boolean {
    return this.#state.table.isVerifiedAddress(address)
  }

  /** Returns the alive and suspected members without this peer. The array stays the same until something changes. */
  live(): readonly Member[] {
    return this.#state.table.live()
  }

  /** Returns the members of `live` that do not flap. The array stays the same until something changes. */
  routable(): readonly Member[] {
    return this.#state.routable()
  }

  routableMember(id: PeerId): Member | undefined {
    return this.#state.routableMember(id)
  }

  /** Returns whether a member is suspected, and has not answered this peer's own ping either. */
  isSilent(id: PeerId): boolean {
    return this.#state.suspicions.isSilent(id)
  }

  /** Returns the factor by which this peer's own health lengthens its timeouts. 1 is healthy. */
  awareness(): number {
    return this.#awareness.multiplier
  }

  /**
   * Requests the members of these addresses every `joinRetryMs` while no member is alive. Otherwise those that are no
   * members are asked now and then, which ends a partition that has outlasted the memory of the dead.
   */
  join(addresses: readonly Address[], now: number): MembershipEffect[] {
    this.#frames.tick(now)
    return this.#antiEntropy.join(addresses, now)
  }

  /**
   * Restores members that this peer saved earlier. Their signatures are not checked again, and they are not
   * broadcast.
   */
  addMembers(members: readonly Member[], now: number): void {
    const { table, probeOrder } = this.#state
    for (const member of members)
      if (member.id !== this.self().id && table.restore(member)) probeOrder.add(member.id)
    this.#antiEntropy.slowDown(now)
  }

  /**
   * Announces that this peer leaves, and stops. Most members learn of it immediately, the others within a few
   * periods. It still listens for departures, because an edge answers DNS queries for a while after its own.
   */
  leave(): MembershipEffect[] {
    if (this.#hasLeft()) return []
    this.#state.leave()
    const departed = this.#state.table.lost().filter(({ status }) => status === 'left')
    return [...this.#announceSelf(2), ...departed.slice(-departedToldMax).map(to => this.#pingOnce(to))]
  }

  /** Raises the incarnation, which tells all members that something about this peer has changed. */
  refresh(now: number): MembershipEffect[] {
    if (this.#hasLeft() || this.self().incarnation >= incarnationMax) return []
    this.#frames.tick(now)
    this.#state.refresh()
    return this.#announceSelf(1)
  }

  /**
   * Reports evidence from elsewhere, such as a failed request. The member is probed soon; if others suspect it
   * already, the report counts as this peer's accusation. It never declares a member dead.
   */
  reportUnreachable(id: PeerId, now: number): MembershipEffect[] {
    const member = this.#state.table.get(id)
    if (this.#hasLeft() || !member || !this.#state.table.isLive(id)) return []
    this.#state.probeOrder.prioritise(id)
    return member.status === 'suspect' ? this.#state.accuse(id, now).map(emit) : []
  }

  /**
   * Pings a live member to measure the round trip, which is emitted as `sampled`. Does nothing while another
   * measurement is open. A missing answer has no consequence.
   */
  measure(id: PeerId, now: number): MembershipEffect[] {
    const member = this.#state.table.get(id)
    if (this.#hasLeft() || !member || !this.#state.table.isLive(id)) return []
    this.#frames.tick(now)
    return this.#detector.ping(id, member, 'measure', now)
  }

  wakeAt(): number {
    if (this.#hasLeft()) return Number.POSITIVE_INFINITY
    const { suspicions } = this.#state
    return Math.min(this.#detector.wakeAt(), this.#antiEntropy.wakeAt(), suspicions.nextAt())
  }

  wake(now: number): MembershipEffect[] {
    if (this.#hasLeft()) return []
    this.#frames.tick(now)
    this.#checkLateness(now)
    const { suspicions } = this.#state
    const effects = [...this.#spreadSuspicions(this.#detector.wake(now)), ...this.#checkSuspects(now)]
    for (const id of suspicions.finalPings(now)) effects.push(...this.#pingSuspect(id))
    for (const id of suspicions.due(now)) effects.push(...this.#state.declareDead(id, now).map(emit))
    effects.push(...this.#antiEntropy.wake(now))
    return effects
  }

  receive(message: Message, from: Address, now: number): MembershipEffect[] {
    const { sender } = message
    if (sender.id === this.self().id || (this.#hasLeft() && sender.status !== 'left')) return []
    this.#frames.tick(now)
    // A sender must be at the address that it claims. Otherwise one signed frame could direct the probes of the
    // whole group at a third party.
    if (!sameAddress(sender, from)) return refused('source')
    if (!sameAddress(message.to, this.self())) return refused('misdirected')
    if (this.#hasLeft()) return this.#noteLaterDeparture(sender, now)
    const known = this.#state.table.get(sender.id)
    const isAnswer = this.#detector.expects(message, from) || this.#antiEntropy.expects(message, from)
    // Stamps are remembered for members only, because the number of other senders is unbounded.
    const isOfThisLife = known !== undefined && sender.incarnation >= known.incarnation
    const tick = isOfThisLife
      ? this.#state.replays.check(sender.id, sender.incarnation, message.stamp)
      : 'old'
    if (tick === 'replayed') return refused('replayed')
    if (tick === 'old' && !isAnswer) return this.#answerStranger(message, from, now)
    return this.#applyFrame(message, from, now)
  }

  /** The last other member stays: a peer that has left hears of no return, so it cannot know that it is alone. */
  #noteLaterDeparture(member: Member, now: number): MembershipEffect[] {
    if (this.routable().every(({ id }) => id === member.id)) return []
    return this.#state.apply(member, member.id, now).map(emit)
  }

  #applyFrame(message: Message, from: Address, now: number): MembershipEffect[] {
    const { sender, kind } = message
    // Must be read before the sender's state is applied, because a new address is not verified.
    const isVerified = this.#state.table.isVerified(sender.id)
    const bytesMax = isVerified
      ? frameBytesMax
      : Math.min(frameBytesMax, unverifiedFactor * frameBytes(message))
    const effects: MembershipEffect[] = this.#state.apply(sender, sender.id, now).map(emit)
    if (effects.some(isRefusal)) return effects
    const source = kind === 'sync' || kind === 'synced' ? undefined : sender.id
    for (const update of message.updates) {
      const result = this.#state.apply(update, source, now).map(emit)
      effects.push(...result)
      // One forged update discards the rest of the frame, because each would cost a signature check.
      if (result.some(isRefusal)) break
    }
    if ('accusations' in message)
      for (const accusation of message.accusations)
        effects.push(...this.#state.applyAccusation(accusation, now).map(emit))
    if (sender.status !== 'left') effects.push(...this.#answer(message, from, bytesMax, now))
    // Waiting for the next probe would leave the others too little time before they declare this peer dead.
    if (this.#tuning.isExtended && effects.some(isRefutation) && now >= this.#announceAt) {
      this.#announceAt = now + this.#tuning.probeIntervalMs
      // The answer to a ping has told its sender already, and may have used up the bytes for that address.
      const isTold = (one: MembershipEffect) =>
        kind === 'ping' && one.do === 'send' && sameAddress(one.to, from)
      effects.push(...this.#announceSelf(1).filter(one => !isTold(one)))
    }
    return effects
  }

  #answer(message: Message, from: Address, bytesMax: number, now: number): MembershipEffect[] {
    const { sequence, sender } = message
    switch (message.kind) {
      case 'ping': {
        const ack = this.#frames.gossip(sender.id, from, { kind: 'ack', sequence }, bytesMax)
        const member = this.#state.table.get(sender.id)
        const { coordinate } = message
        if (coordinate.length === 0 || !member) return [ack]
        return [ack, emit({ kind: 'placed', member, coordinate })]
      }
      case 'ack':
        return this.#detector.onAck(message, from, now)
      case 'ping-req':
        return this.#detector.help(message, from, bytesMax, now)
      case 'indirect-ack':
      case 'nack':
        return this.#spreadSuspicions(this.#detector.onHelperResult(message, now))
      case 'sync':
        return [this.#antiEntropy.answer(message, from)]
      case 'synced':
        return this.#antiEntropy.onAnswer(message, from, now)
    }
  }

  /**
   * Ignores the content of a frame from an unknown sender, because it may be a replay. A ping is answered. A
   * new peer that requests members is also pinged, and admitted when it answers.
   */
  #answerStranger(message: Message, from: Address, now: number): MembershipEffect[] {
    const { kind, sequence, sender } = message
    const refusal = refused('stranger')
    if (sender.status === 'left') return refusal
    if (kind === 'ping') return [...refusal, this.#frames.bare(from, { kind: 'ack', sequence })]
    if (kind !== 'sync') return refusal
    const ping = message.room < sparedForPing ? [] : this.#detector.ping(sender.id, from, 'admit', now)
    return [...refusal, this.#antiEntropy.answer(message, from, ping.length * sparedForPing), ...ping]
  }

  /**
   * Sends this peer's new state at once, to `factor` times as many members as each member passes an update to.
   */
  #announceSelf(factor: number, updates: readonly Member[] = []): MembershipEffect[] {
    const fanOut = factor * this.#tuning.transmitFactor * Math.ceil(Math.log(this.#state.size + 1))
    return sample(this.#options.random, this.live(), fanOut).map(to => this.#pingOnce(to, updates))
  }

  #pingOnce(to: Member, updates: readonly Member[] = []): MembershipEffect {
    return this.#frames.send(to, { kind: 'ping', sequence: this.#frames.nextSequence() }, updates)
  }

  /** Adds frames that tell others at once of the suspicions that this peer's probe has raised. */
  #spreadSuspicions(effects: MembershipEffect[]): MembershipEffect[] {
    const suspects = effects.flatMap(one =>
      one.do === 'emit' && one.event.kind === 'suspected' ? one.event.member : [],
    )
    if (suspects.length === 0 || !this.#state.checksSuspects) return effects
    return [...effects, ...this.#announceSelf(1, suspects)]
  }

  #checkSuspects(now: number): MembershipEffect[] {
    const { probeIntervalMs, probeTimeoutMs } = this.#tuning
    const waitMs = Math.max(probeTimeoutMs, silentWithinMs - 2.5 * probeIntervalMs)
    const { suspicions, table } = this.#state
    return suspicions
      .checks(now, waitMs)
      .flatMap(({ id, hasFallenSilent }) => [
        ...this.#pingSuspect(id),
        ...(hasFallenSilent ? [emit({ kind: 'silent', member: table.get(id)! })] : []),
      ])
  }

  /** The answer needs no matching: every frame of the suspected member carries its incarnation. */
  #pingSuspect(id: PeerId): MembershipEffect[] {
    const accused = this.#tuning.isExtended ? this.#state.table.get(id) : undefined
    if (!accused) return []
    const body = { kind: 'ping' as const, sequence: this.#frames.nextSequence() }
    return [this.#frames.send(accused, body, this.#state.suspicionAbout(id))]
  }

  /** A process that was frozen has unread answers in its socket; timers must not act before those are read. */
  #checkLateness(now: number): void {
    const lateMs = now - this.wakeAt()
    const isLate = lateMs >= this.#tuning.probeTimeoutMs
    if (isLate) this.#detector.invalidate()
    // Never twice in a row; otherwise nothing would become due on a machine that is always late.
    this.#isExcused = this.#tuning.isExtended && isLate && !this.#isExcused
    if (!this.#isExcused) return
    const graceMs = lateMs + this.#tuning.probeTimeoutMs
    this.#state.suspicions.postpone(graceMs)
    this.#detector.postpone(graceMs)
  }

  #hasLeft(): boolean {
    return this.self().status === 'left'
  }
}

function refused(reason: Refusal): MembershipEffect[] {
  return [emit({ kind: 'refused', reason })]
}

function isRefutation(effect: MembershipEffect): boolean {
  return effect.do === 'emit' && effect.event.kind === 'refuted'
}

function isRefusal(effect: MembershipEffect): boolean {
  return effect.do === 'emit' && effect.event.kind === 'refused'
}
