// Keeps an edge with an outdated chain from accepting a revoked credential.
//
// An edge cannot tell that it was paused or cut off, so it holds a lease: it accepts credentials only shortly after it
// has compared its chain with the others. If none of them answers, it goes on with what it knows.

import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Comparison } from '../../registry-contract/built-in/io/compare-copies.ts'
import { addressList } from '../../registry-contract/built-in/split.ts'
import type { FollowStatus } from '../../registry-contract/io/follow-chain.ts'

export interface CurrentRightsOptions {
  /** Resolves when what the other edges know is in force here, or says why it is not. */
  readonly compare: (patienceMs: number) => Promise<Comparison>
  /** Whether another edge has said that it has later blocks. That ends the lease. */
  readonly isOutrun: () => boolean
  /** Whether `confirm` must hear from the other edges. True on a private network with a team. */
  readonly isStrict: () => boolean
  readonly clock: Clock
  /** Returns wall-clock time, which unlike the monotonic clock advances while the machine is suspended. */
  readonly date: () => number
  readonly onBug: (error: unknown) => void
}

const leaseMs = 4000
/** Age at which the lease is renewed in the background, so that steady use never waits. */
const renewMs = 1000
/** Replaces `renewMs` for open connections, which never wait. An idle tunnel would cause a comparison each second. */
const renewOpenMs = 2500
const patienceMs = { usual: 3000, afterSilence: 1000, certain: 4000 }
const triesMax = 2
const meaning = 'The edge cannot tell whether the key was revoked.'

export class CurrentRights {
  readonly #options: CurrentRightsOptions
  readonly #renewals = createSingleFlight<Comparison>()
  #lease = { beganAt: Number.NEGATIVE_INFINITY, date: 0 }
  #hadSilence = false
  #isBehind = false
  #confirmation: Promise<Comparison> | undefined

  constructor(options: CurrentRightsOptions) {
    this.#options = options
  }

  /** Fault net/unreachable, so that commands try the next edge. */
  async caughtUp(): Promise<void> {
    if (this.#options.isOutrun() && (await this.#renew()).isBehind) throw behind()
    for (let tries = 0; this.#ageMs() >= leaseMs; tries++)
      if (tries === triesMax || (await this.#renew()).isBehind) throw behind()
    if (this.#ageMs() >= renewMs) this.#renewInBackground()
  }

  /** For open connections, which cannot wait for an answer. It is false once this edge has stayed behind. */
  holds(): boolean {
    const ageMs = this.#ageMs()
    if (ageMs >= renewOpenMs || (ageMs >= renewMs && this.#options.isOutrun())) this.#renewInBackground()
    return ageMs < leaseMs || !this.#isBehind
  }

  /** Works like `caughtUp`, but also refuses while silent edges may know of a revocation. */
  async confirm(): Promise<void> {
    if (!this.#options.isStrict()) return this.caughtUp()
    // A comparison that has begun already may be older than a revocation. Callers that arrive meanwhile share the next.
    await this.#confirmation?.catch(withoutFault)
    this.#confirmation ??= this.#compare(patienceMs.certain).finally(() => {
      this.#confirmation = undefined
    })
    const { isBehind, unheard } = await this.#confirmation
    if (isBehind) throw behind()
    if (unheard.length === 0) return
    throw new Fault(
      'net/unreachable',
      `nothing was changed: this edge is cut off from ${addressList(unheard)}`,
      {
        meaning,
        hint: 'Use an edge that reaches the sequencer. If that is permanently lost, run `inxt network take-over`.',
      },
    )
  }

  #renewInBackground(): void {
    this.#renew().catch(withoutFault).catch(this.#options.onBug)
  }

  #renew(): Promise<Comparison> {
    return this.#renewals.join('', () =>
      this.#compare(this.#hadSilence ? patienceMs.afterSilence : patienceMs.usual),
    )
  }

  async #compare(withinMs: number): Promise<Comparison> {
    const { compare, clock, date } = this.#options
    const lease = { beganAt: clock.now(), date: date() }
    const comparison = await compare(withinMs)
    this.#hadSilence = clock.now() - lease.beganAt >= patienceMs.afterSilence && !comparison.isBehind
    this.#isBehind = comparison.isBehind
    if (!comparison.isBehind && lease.beganAt > this.#lease.beganAt) this.#lease = lease
    return comparison
  }

  #ageMs(): number {
    const { clock, date } = this.#options
    return Math.max(clock.now() - this.#lease.beganAt, Math.abs(date() - this.#lease.date))
  }
}

function behind(): Fault {
  return new Fault('net/unreachable', 'this edge has not caught up with the chain', {
    meaning,
    hint: 'Try again in a few seconds, or use another edge.',
  })
}

/** An edge of an open network that has not read the chain for this long was absent. */
const absentMs = 30_000

/** An edge whose endpoints fail goes on until it finds that others are ahead (`names/lag-watch.ts`). */
export function isAbsent({ healthy, fault, behindMs }: FollowStatus): boolean {
  return !healthy && fault === undefined && behindMs > absentMs
}
