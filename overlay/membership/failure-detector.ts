// The failure detector: one probe per period, indirect probes through helpers, and the result (SWIM §3.1,
// Lifeguard §4.A).
//
// If a direct ping is not answered in time, helpers repeat it, because the fault can be on a single path. The
// timeout follows the predicted round trip, so the failure of a near member is detected sooner. If every helper
// reports that it has no answer either, the probe fails without further waiting. A member that enough others
// suspect already is pinged, so that it learns of the suspicion, but helpers are not asked: their result would
// change nothing.

import { type Address, sameAddress } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import { emit, type FrameBuilder, type MembershipEffect } from './frame-builder.ts'
import type { HelpFrame, Message, ProbeFrame } from './frame-format.ts'
import { IndirectPings } from './indirect-pings.ts'
import type { Awareness } from './local-health.ts'
import type { MemberState } from './member-state.ts'
import type { MembershipOptions, MembershipTuning } from './membership-options.ts'

/** Probe timeout in predicted round trips, before slack for the event loops of both peers. */
const rttFactor = 2
const rttSlackMs = 30
/** Share of its own timeout after which a helper reports that it has no answer; as in the paper. */
const nackShare = 0.8
/** A member can fake its distance, so that at most doubles `probeTimeoutMs`. */
const stretchMax = 2

type Probe = {
  readonly id: PeerId
  readonly address: Address
  readonly sequence: number
  readonly sentAt: number
  /** When to ask helpers; `Infinity` once they were asked. */
  helpAt: number
  helpers: readonly PeerId[]
  readonly nacks: Set<PeerId>
  /** A `skipped` probe had no answer, but helpers were not asked, so it does not count. */
  state: 'open' | 'answered' | 'failed' | 'skipped'
  /** Whether the process paused during the probe, which invalidates the round trip. */
  isInvalid: boolean
}

export class FailureDetector {
  readonly #state: MemberState
  readonly #frames: FrameBuilder
  readonly #awareness: Awareness
  readonly #indirectPings: IndirectPings
  readonly #options: MembershipOptions
  readonly #tuning: MembershipTuning
  #probe: Probe | undefined
  #periodAt: number

  /**
   * The first period starts at a random time within one interval after `now`, so that peers do not probe in
   * step.
   */
  constructor(
    options: MembershipOptions,
    state: MemberState,
    frames: FrameBuilder,
    awareness: Awareness,
    now: number,
  ) {
    this.#options = options
    this.#tuning = options.tuning
    this.#state = state
    this.#frames = frames
    this.#awareness = awareness
    this.#indirectPings = new IndirectPings(options.tuning.indirectPingsMax)
    this.#periodAt = now + options.random.next() * options.tuning.probeIntervalMs
  }

  wakeAt(): number {
    const helpAt = this.#probe?.helpAt ?? Number.POSITIVE_INFINITY
    return Math.min(this.#periodAt, helpAt, this.#indirectPings.nextAt())
  }

  wake(now: number): MembershipEffect[] {
    const effects: MembershipEffect[] = []
    for (const { requester, requesterSequence, target } of this.#indirectPings.unanswered(now))
      effects.push(this.#frames.send(requester, { kind: 'nack', sequence: requesterSequence, target }))
    if (this.#probe && this.#probe.helpAt <= now) effects.push(...this.#askHelpers(this.#probe, now))
    if (this.#periodAt <= now) effects.push(...this.#period(now))
    return effects
  }

  /** Marks the measurements in progress as invalid, because this process paused. */
  invalidate(): void {
    if (this.#probe) this.#probe.isInvalid = true
    this.#indirectPings.dropMeasurements()
  }

  postpone(byMs: number): void {
    this.#periodAt += byMs
    if (this.#probe) this.#probe.helpAt += byMs
  }

  /** Returns whether this frame answers a request of this peer. Such a frame is fresh whatever its stamp. */
  expects({ kind, sequence, sender }: Message, from: Address): boolean {
    if (kind !== 'ack') return false
    return (
      this.#isProbed(sequence, sender.id, from) ||
      this.#indirectPings.find(sequence, sender.id, from) !== undefined
    )
  }

  onAck(message: ProbeFrame, from: Address, now: number): MembershipEffect[] {
    const { sequence, sender, coordinate } = message
    const { table } = this.#state
    const probe = this.#probe
    let sentAt = Number.NaN
    const effects: MembershipEffect[] = []
    if (probe && this.#isProbed(sequence, sender.id, from)) {
      if (!probe.isInvalid) sentAt = probe.sentAt
      this.#succeed(probe)
      table.markVerified(sender.id)
      // A second copy of the answer must not be measured.
      probe.isInvalid = true
    }
    const ping = this.#indirectPings.find(sequence, sender.id, from)
    if (ping) {
      this.#indirectPings.end(sequence)
      table.markVerified(sender.id)
      if (ping.purpose === 'measure') sentAt = ping.sentAt
      if (ping.purpose === 'help') {
        const body = { kind: 'indirect-ack' as const, sequence: ping.requesterSequence, target: ping.target }
        effects.push(this.#frames.send(ping.requester, body))
      }
    }
    const member = table.get(sender.id)
    if (member && !Number.isNaN(sentAt))
      effects.push(emit({ kind: 'sampled', member, rttMs: now - sentAt, coordinate }))
    return effects
  }

  onHelperResult(message: HelpFrame, now: number): MembershipEffect[] {
    const probe = this.#probe
    const { kind, sequence, sender, target } = message
    if (probe?.sequence !== sequence || probe.id !== target || !probe.helpers.includes(sender.id)) return []
    if (kind === 'indirect-ack') {
      this.#succeed(probe)
      const member = this.#state.table.get(target)
      return member ? [emit({ kind: 'indirect', member })] : []
    }
    probe.nacks.add(sender.id)
    const haveAllFailed = this.#tuning.isExtended && probe.nacks.size === probe.helpers.length
    return haveAllFailed && this.#isRttKnown(target) ? this.#finishProbe(probe, now) : []
  }

  /** Pings the target of a `ping-req`, in frames of at most `bytesMax`. */
  help(query: HelpFrame, requester: Address, bytesMax: number, now: number): MembershipEffect[] {
    const { target, sequence: requesterSequence } = query
    const address = this.#state.table.get(target)
    if (!address || !this.#state.table.isLive(target)) return []
    const sequence = this.#frames.nextSequence()
    const nacks = this.#tuning.awarenessMax > 0
    const nackAt = nacks ? now + nackShare * this.#timeoutMs(target) : Number.POSITIVE_INFINITY
    const span = { sentAt: now, endsAt: now + this.#tuning.probeIntervalMs, nackAt }
    const ping = { purpose: 'help' as const, target, address, requester, requesterSequence, ...span }
    if (!this.#indirectPings.begin(sequence, ping)) return []
    return [this.#frames.gossip(target, address, { kind: 'ping', sequence }, bytesMax)]
  }

  /** Pings a member outside the probe order, unless too many such pings are open. */
  ping(id: PeerId, to: Address, purpose: 'admit' | 'measure', now: number): MembershipEffect[] {
    if (purpose === 'measure' && this.#indirectPings.isMeasuring(now)) return []
    const sequence = this.#frames.nextSequence()
    const span = { sentAt: now, endsAt: now + this.#tuning.probeIntervalMs }
    if (!this.#indirectPings.begin(sequence, { purpose, target: id, address: to, ...span })) return []
    const body = { kind: 'ping' as const, sequence }
    return [purpose === 'admit' ? this.#frames.bare(to, body) : this.#frames.gossip(id, to, body)]
  }

  #isProbed(sequence: number, id: PeerId, from: Address): boolean {
    const probe = this.#probe
    return probe?.sequence === sequence && probe.id === id && sameAddress(probe.address, from)
  }

  #succeed(probe: Probe): void {
    probe.helpAt = Number.POSITIVE_INFINITY
    if (probe.state === 'failed') this.#state.suspicions.excuse(probe.id)
    if (probe.state !== 'open') return
    probe.state = 'answered'
    this.#awareness.improve()
  }

  /** Ends a period: evaluates its probe and starts the next one. */
  #period(now: number): MembershipEffect[] {
    const effects = this.#probe ? this.#finishProbe(this.#probe, now) : []
    this.#probe = undefined
    this.#indirectPings.expire(now)
    effects.push(...this.#state.tick(now).map(emit))
    const lengthMs = this.#tuning.probeIntervalMs * this.#awareness.multiplier
    this.#periodAt = now - this.#periodAt < lengthMs ? this.#periodAt + lengthMs : now + lengthMs
    const { table, probeOrder } = this.#state
    const id = probeOrder.next(peer => table.isLive(peer))
    const address = id === undefined ? undefined : table.get(id)
    if (id === undefined || address === undefined) return effects
    const sequence = this.#frames.nextSequence()
    this.#probe = {
      id,
      address,
      sequence,
      sentAt: now,
      helpAt: now + this.#timeoutMs(id) * this.#awareness.multiplier,
      helpers: [],
      nacks: new Set<PeerId>(),
      state: 'open',
      isInvalid: false,
    }
    effects.push(this.#frames.gossip(id, address, { kind: 'ping', sequence }))
    return effects
  }

  /** While its round trip is unknown, a distant member can look silent to every helper and answer a moment later. */
  #isRttKnown(id: PeerId): boolean {
    const { predictRttMs } = this.#options
    return predictRttMs === undefined || predictRttMs(id) !== undefined
  }

  #finishProbe(probe: Probe, now: number): MembershipEffect[] {
    if (probe.state !== 'open') return []
    probe.state = 'failed'
    // If all helpers answered, the local network works and the fault is the target's. memberlist counts like
    // this; the paper does not.
    this.#awareness.worsen(probe.helpers.length === 0 ? 1 : probe.helpers.length - probe.nacks.size)
    // Each helper without an answer is an independent confirmation.
    const probers = this.#tuning.isExtended ? probe.nacks : []
    return this.#state.accuse(probe.id, now, probers).map(emit)
  }

  #askHelpers(probe: Probe, now: number): MembershipEffect[] {
    probe.helpAt = Number.POSITIVE_INFINITY
    if (probe.state !== 'open') return []
    const { probeOrder, table, suspicions } = this.#state
    if (suspicions.isConfirmed(probe.id)) {
      probe.state = 'skipped'
      return []
    }
    // The way to a helper and its ping take a round trip each, which a usual period lacks for a distant member.
    const timeoutMs = this.#timeoutMs(probe.id)
    if (timeoutMs > this.#tuning.probeTimeoutMs)
      this.#periodAt = Math.max(this.#periodAt, now + 2 * timeoutMs)
    const mayHelp = (id: PeerId): boolean => id !== probe.id && table.get(id)?.status === 'alive'
    probe.helpers = probeOrder.pick(this.#tuning.helpersMax, mayHelp)
    const body = { kind: 'ping-req' as const, sequence: probe.sequence, target: probe.id }
    return probe.helpers.map(id => this.#frames.gossip(id, table.get(id)!, body))
  }

  #timeoutMs(id: PeerId): number {
    const { probeTimeoutMs, probeTimeoutMinMs } = this.#tuning
    const rttMs = this.#options.predictRttMs?.(id)
    if (rttMs === undefined) return probeTimeoutMs
    const usualMs = Math.min(probeTimeoutMs, Math.max(probeTimeoutMinMs, rttFactor * rttMs + rttSlackMs))
    // A helper must not report silence before the answer of a distant member can have arrived.
    return Math.max(usualMs, Math.min(stretchMax * probeTimeoutMs, (rttMs + rttSlackMs) / nackShare))
  }
}
