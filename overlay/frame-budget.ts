// Limits the number of frames that are decoded, because each needs a signature check of about 0.1 ms.
//
// Verified members and all other addresses have separate budgets, so a flood from outside never suppresses the
// frames of members. Within both, each sender has its own limit: a member by address, others by /24 network.

import { networkOf } from '../base/ip-address.ts'
import { RateLimiter } from '../base/limits/rate-limiter.ts'
import { TokenBucket } from '../base/limits/token-bucket.ts'
import type { Address } from './peer-address.ts'

export type FrameBudgetOptions = {
  /**
   * All members share one such budget, and all other senders another. 2500 frames of 0.1 ms take a quarter of a core.
   */
  framesPerS?: number
}

/** A member normally sends about four frames a second: probes, their answers, and updates. */
const memberFramesPerS = 50
/**
 * Rate limit for a network without verified members. The burst is five times as high, because peers that start
 * together can share a network.
 */
const networkFramesPerS = 200
const burstS = 5
/** Frames that an invalid one counts as. */
const invalidCost = 20

/** Senders with a limit of their own, about 200 bytes each. */
const sendersMax = 8192

export class FrameBudget {
  readonly #members: { readonly all: TokenBucket; readonly each: RateLimiter }
  readonly #others: { readonly all: TokenBucket; readonly each: RateLimiter }

  constructor(options: FrameBudgetOptions, now: number) {
    const { framesPerS = 2500 } = options
    const budget = (perS: number) => ({
      all: new TokenBucket(framesPerS, now),
      each: new RateLimiter({ perS, burst: burstS * perS, clientsMax: sendersMax }),
    })
    this.#members = budget(memberFramesPerS)
    this.#others = budget(networkFramesPerS)
  }

  /** Returns whether a frame from this address may be decoded. */
  take({ host, port }: Address, isMember: boolean, now: number): boolean {
    const { all, each } = isMember ? this.#members : this.#others
    return each.take(isMember ? `${host}:${port}` : networkOf(host, 24), now) && all.take(now)
  }

  /**
   * Charges an invalid frame twenty times to its network. The address may be forged, so this never counts against a
   * member.
   */
  chargeInvalid({ host }: Address, isMember: boolean): void {
    if (!isMember) this.#others.each.charge(networkOf(host, 24), invalidCost - 1)
  }
}
