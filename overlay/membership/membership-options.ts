// Options of the membership protocol, with the reason for each value.

import type { Random } from '../../base/random.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { Sign, Verify } from '../signature.ts'
import type { DampingTuning } from './flap-damping.ts'

export type MembershipTuning = DampingTuning & {
  /** Time between a member's probes. Detection time and load (2 frames per interval) scale with it. */
  probeIntervalMs: number
  /**
   * Helpers are asked after this time if the round trip is unknown. Use at least a high percentile of the round trips,
   * and at most half of the interval: the indirect probe (two round trips and a nack) must end before the period does.
   */
  probeTimeoutMs: number
  /** Lower bound, whatever round trip is predicted. */
  probeTimeoutMinMs: number
  /** SWIM's k. Each helper divides the probability of a false suspicion by about (1 - p⁴). */
  helpersMax: number
  /** The minimum suspicion timeout is α·log10(n) intervals (Lifeguard). 0 declares a silent member dead at once. */
  suspicionAlpha: number
  /** The maximum suspicion timeout is β times the minimum (Lifeguard). */
  suspicionBeta: number
  /** Further accusers that reduce the timeout from its maximum to its minimum (Lifeguard's K; 0 in SWIM). */
  confirmationsMax: number
  /**
   * The health score reaches at most this (S of Lifeguard). Interval and timeout are multiplied by the score plus one.
   * SWIM has 0.
   */
  awarenessMax: number
  /** A frame to a suspected member carries the suspicion first (Lifeguard's buddy rule). */
  notifiesSuspect: boolean
  /**
   * Enables what goes beyond the papers: a death reported by others is a suspicion, suspects with few accusers
   * are pinged once more, late timers are excused, and helpers without an answer are confirmations that end a probe
   * early.
   */
  isExtended: boolean
  /** λ: a member sends an update λ·ceil(ln(n + 1)) times. The paper uses 3. */
  transmitFactor: number
  /** The paper uses 6. */
  updatesPerFrameMax: number
  /** The peer compares its table with that of a random member at this interval. */
  syncIntervalMs: number
  /** Share of syncs that go to a dead member or a bootstrap address, so that partitions heal. */
  syncLostShare: number
  /** The peer tries to join at this interval while it knows no member. */
  joinRetryMs: number
  /** How long dead members are remembered. */
  forgetMs: number
  /** Dead members count too. Each takes about 500 bytes. */
  membersMax: number
  bootstrapsMax: number
  /** Maximum pending pings outside the probe order: on behalf of others, for admission, and for measurement. */
  indirectPingsMax: number
}

export type MembershipOptions = {
  tuning: MembershipTuning
  /** Other members reach this peer at this address. The first incarnation is the seconds since 1970 at the start. */
  self: Address & { id: PeerId; incarnation: number }
  random: Random
  sign: Sign
  verify: Verify
  /** Returns 0 to 64 bytes to piggyback on every ping and ack. */
  coordinate?: () => Uint8Array
  /** The predicted round trip determines the probe timeout. */
  predictRttMs?: (id: PeerId) => number | undefined
}

/** For up to a few thousand members in different data centres. */
export const wideTuning: MembershipTuning = {
  probeIntervalMs: 1000,
  probeTimeoutMs: 300, // above most round trips; a longer predicted one raises it
  probeTimeoutMinMs: 50, // covers a pause of the receiver's event loop
  helpersMax: 3,
  suspicionAlpha: 4, // with β 6 the paper's faster setting: 83 % of SWIM's time to detect, 3 % of its false positives
  suspicionBeta: 6,
  confirmationsMax: 3,
  awarenessMax: 8,
  notifiesSuspect: true,
  isExtended: true,
  transmitFactor: 3,
  updatesPerFrameMax: 6,
  syncIntervalMs: 30_000,
  syncLostShare: 0.25,
  joinRetryMs: 1000,
  forgetMs: 600_000,
  membersMax: 32_768,
  bootstrapsMax: 16,
  indirectPingsMax: 64,
  dampingHigh: 6, // one crash yields at most 4, which then decay
  dampingLow: 2,
  dampingHalfLifeMs: 60_000,
}
