// Resolves a question: from the cache, or by an upstream whose answer is validated and cached.
//
// Each step of a chain of aliases is an entry of its own. Clients that ask the same question share one look-up, which
// goes on when they have left. When servers do not answer, an expired entry is used for a while (RFC 8767).

import { boundedCache } from '../../base/cache-bound.ts'
import { within } from '../../base/concurrency/within.ts'
import type { Clock } from '../../base/io/clock.ts'
import { createTimeoutQueue, type StartTimeout } from '../../base/limits/timeout-queue.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { type Reason, reasons } from '../../resolver/wire/extended-dns-error.ts'
import { foldCase, type Name, nameText } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import type { Decision } from '../filter/blocked-names.ts'
import { filteredVerdict } from '../filter/filtered-answers.ts'
import { DenialCache } from './denial-cache.ts'
import { LookUpShares } from './lookup-shares.ts'
import type { Found, Upstream } from './query-zone-servers.ts'
import { targetOf, type ZoneAnswer } from './read-zone-answer.ts'
import { newSteps, sourcesMax, TrustChain, type TrustOptions } from './trust-chain.ts'
import { type UnvalidatedAnswer, UnvalidatedRecords } from './unvalidated-records.ts'
import { validate } from './validate-answer.ts'
import type { Security, StoredAnswer, ValidatedAnswers } from './validated-answer-cache.ts'

export interface Resolution {
  readonly rcode: number
  readonly answers: readonly Rrset[]
  readonly authorities: readonly Rrset[]
  readonly security: Security
  readonly reason?: Reason | undefined
  /** TTL of the whole answer. */
  readonly ttlS: number
  /** Source of the last step. */
  readonly source: string
  readonly isCached: boolean
  readonly isStale: boolean
  /** Proved by other means than DNSSEC, such as a chain. */
  readonly isProved?: boolean
  /** Answered by an edge of a private network, which gives proofs only to holders of a key. */
  readonly isFromPrivateNetwork?: boolean
  /** Depends on the address of the client, so that no other client may get it. */
  readonly isPersonal?: boolean
  /** Rule that blocked the name. */
  readonly rule?: Decision
}

export interface ResolveOptions {
  /** Returns bogus answers too (the flag CD). */
  readonly checksDisabled?: boolean
  /** Looks the name up although it is cached. */
  readonly isRefresh?: boolean
  /** The client's address. */
  readonly client?: string
}

export interface RecursorOptions extends Omit<TrustOptions, 'lookUp' | 'now'> {
  readonly store: ValidatedAnswers
  readonly upstream: Upstream
  /** Returns whether the same servers are asked for both names. By default they are. */
  readonly isSameUpstream?: (one: Name, other: Name) => boolean
  /** Returns whether the user has chosen the server, so that it may block names. By default none may. */
  readonly mayFilter?: (source: string) => boolean
  readonly clock: Clock
  /** Returns the system clock in ms, because signatures contain dates. */
  readonly wallNow: () => number
  /** How long stale answers are served when no server responds; 0 to disable. */
  readonly staleMaxS: number
  readonly ttlMaxS?: number
  /** Defers work that clients need not wait for. */
  readonly later: (work: () => void) => void
  /** Called when a look-up of this client has had to give up its place. */
  readonly onLimited?: ((client: string) => void) | undefined
}

/** Same limit as in unbound. */
const aliasesMax = 11
/** Clients of the C library give up after 5 s. */
const answerMs = 4500
const lookUpMs = 8000
const positiveMaxS = 86_400
/** As RFC 2308 §5 recommends. */
const negativeMaxS = 3 * 3600
/** RFC 9520 §3.2 requires 1 s at least; people retry after a few. */
const failureS = 5
const failuresMax = 10_000
const tooMany: Reason = {
  code: reasons.noReachableAuthority,
  text: 'this client has too many unanswered queries',
}
/** Wait before a client gets a stale answer, while the lookup continues (RFC 8767 §5). */
const staleAfterMs = 1800
/** From RFC 8767 §4. */
const staleTtlS = 30

interface Step {
  readonly answer: StoredAnswer
  readonly isCached: boolean
  readonly isStale: boolean
}

function failed(reason: Reason): Resolution {
  const nothing = { answers: [], authorities: [], source: '', isCached: false, isStale: false }
  return { ...nothing, rcode: rcodes.SERVFAIL, security: 'bogus', reason, ttlS: failureS }
}

export class Recursor {
  readonly #options: RecursorOptions
  readonly #clock: Clock
  readonly #limitTime: StartTimeout
  readonly #trust: TrustChain
  readonly #hints: UnvalidatedRecords
  readonly #denials = new DenialCache()
  readonly #shares: LookUpShares
  readonly #flights = new Map<string, Promise<StoredAnswer | Reason>>()
  readonly #failures = boundedCache<string, { readonly reason: Reason; readonly endsAt: number }>(failuresMax)
  /** Cutoff before which bogus answers are ignored. */
  #bogusUntil = Number.NEGATIVE_INFINITY

  constructor(options: RecursorOptions) {
    this.#options = options
    this.#clock = options.clock
    this.#limitTime = createTimeoutQueue(options.clock, answerMs)
    this.#shares = new LookUpShares(options.clock.now)
    this.#hints = new UnvalidatedRecords(options.clock.now)
    this.#trust = new TrustChain({
      ...options,
      now: options.wallNow,
      lookUp: async (name, type, avoided) => {
        const found = await this.#ask(name, type, avoided)
        return typeof found === 'string' ? undefined : found
      },
    })
  }

  /** Resolves within `answerMs`, and never rejects for an error of others. */
  resolve(name: Name, type: number, wanted: ResolveOptions = {}): Promise<Resolution> {
    return new Promise((finish, reject) => {
      const cancel = this.#limitTime(() => {
        const text = `no answer for ${nameText(name)} in time`
        finish(failed({ code: reasons.noReachableAuthority, text }))
      })
      const end = (resolution: Resolution): void => {
        cancel()
        finish(resolution)
      }
      this.#followAliases(name, type, wanted).then(end, reject)
    })
  }

  /** Returns what a question gets at once if the client has used up its share of look-ups. `name` is in lower case. */
  refusal(name: Name, type: number, client: string): Resolution | undefined {
    if (!this.#shares.isUsedUp(client, name) || this.#flights.has(`${type} ${name}`)) return undefined
    const known = this.#options.store.get(name, type) ?? this.#denial(name, type, this.#clock.now())
    return known === undefined ? failed(tooMany) : undefined
  }

  /** Takes the DS answer of a referral, and looks up the keys of `zone` ahead of their use. */
  expectKeys(zone: Name, ds: UnvalidatedAnswer): void {
    this.#hints.add(zone, types.DS, ds)
    void this.#trust.trustOf(foldCase(zone), newSteps())
  }

  /** Returns the number of removed answers. */
  flush(matches: (name: Name) => boolean): number {
    this.#failures.clear()
    this.#trust.clear()
    this.#denials.clear()
    this.#hints.clear()
    return this.#options.store.flush(matches)
  }

  /** What failed in one network may work in the next one. */
  forgetFailures(): void {
    this.#failures.clear()
    this.#trust.forgetBroken()
    this.#bogusUntil = this.#clock.now()
  }

  async #followAliases(first: Name, type: number, wanted: ResolveOptions): Promise<Resolution> {
    const steps: Step[] = []
    const seen = new Set<Name>()
    for (let name = foldCase(first); ;) {
      if (seen.has(name) || seen.size > aliasesMax) {
        const what = seen.has(name) ? 'its aliases form a loop' : `more than ${aliasesMax} aliases`
        return failed({ code: reasons.invalidData, text: `${nameText(first)}: ${what}` })
      }
      seen.add(name)
      const found = this.#find(name, type, wanted)
      const step = found instanceof Promise ? await found : found
      if ('code' in step) return failed(step)
      const { answer } = step
      if (answer.security === 'bogus' && wanted.checksDisabled !== true) return failed(reasonOf(answer))
      steps.push(step)
      const target = answer.kind === 'alias' ? targetOf(answer) : undefined
      if (target === undefined) return joined(steps, this.#clock.now())
      name = foldCase(target)
    }
  }

  /** Finds one step: a cached answer, or that of a look-up that all clients share. */
  #find(name: Name, type: number, { isRefresh, client = '' }: ResolveOptions): Step | Promise<Step | Reason> {
    const stored = this.#options.store.get(name, type)
    const kept = stored?.security === 'bogus' && stored.storedAt <= this.#bogusUntil ? undefined : stored
    const now = this.#clock.now()
    const known = kept !== undefined && kept.endsAt > now ? kept : this.#denial(name, type, now)
    if (known !== undefined && !isRefresh) return { answer: known, isCached: true, isStale: false }
    const flight = this.#share(name, type, client)
    if (kept === undefined || !this.#isUsable(kept)) return flight.then(fresh)
    return within(this.#clock, staleAfterMs, flight).then(result => {
      if (result !== undefined && !('code' in result) && result.security !== 'bogus') return fresh(result)
      return { answer: kept, isCached: true, isStale: kept.endsAt <= this.#clock.now() }
    })
  }

  /** Returns whether `kept` may be served if there is no valid new answer. */
  #isUsable(kept: StoredAnswer | undefined): boolean {
    if (kept === undefined || kept.security === 'bogus') return false
    return kept.endsAt + 1000 * this.#options.staleMaxS > this.#clock.now()
  }

  #denial(name: Name, type: number, now: number): StoredAnswer | undefined {
    const found = this.#denials.find(name, type, now)
    // The public parent of a private domain denies it.
    return found === undefined || this.#trust.isUnchecked(name) ? undefined : found
  }

  #share(name: Name, type: number, client: string): Promise<StoredAnswer | Reason> {
    const key = `${type} ${name}`
    const before = this.#failures.size === 0 ? undefined : this.#failures.peek(key)
    if (before !== undefined && before.endsAt > this.#clock.now()) return Promise.resolve(before.reason)
    const shared = this.#flights.get(key)
    if (shared !== undefined) return shared
    if (this.#shares.isUsedUp(client, name)) return Promise.resolve(tooMany)
    const { promise: flight, resolve, reject } = Promise.withResolvers<StoredAnswer | Reason>()
    const givenUp = new AbortController()
    const release = this.#shares.take(client, name, () => {
      end()
      givenUp.abort(tooMany)
      resolve(tooMany)
      if (client !== '') this.#options.onLimited?.(client)
    })
    const end = (): void => {
      if (givenUp.signal.aborted) return
      this.#flights.delete(key)
      release()
    }
    const finish = (result: StoredAnswer | Reason): void => {
      if (givenUp.signal.aborted) return
      end()
      this.#failures.delete(key)
      const reason = 'code' in result ? result : this.#keep(name, type, result)
      if (reason === undefined) return
      this.#failures.set(key, { reason, endsAt: this.#clock.now() + 1000 * failureS })
    }
    // Until it is stored, the answer is found here.
    this.#flights.set(key, flight)
    this.#lookUp(name, type, givenUp.signal).then(resolve, reject)
    flight.then(result => this.#options.later(() => finish(result)), end)
    return flight
  }

  /** Returns a reason if the answer counts as a failure. */
  #keep(name: Name, type: number, answer: StoredAnswer): Reason | undefined {
    const { store } = this.#options
    // A bogus answer may be forged, and then the old one is better (RFC 8767 §4).
    if (answer.security === 'bogus' && this.#isUsable(store.get(name, type))) return reasonOf(answer)
    if (answer.endsAt > answer.storedAt) store.set(name, type, answer)
    if (answer.security === 'secure') this.#denials.add(answer.authorities, answer.endsAt)
    return undefined
  }

  /** Queries the upstream, and validates its answer. */
  async #lookUp(name: Name, type: number, signal: AbortSignal): Promise<StoredAnswer | Reason> {
    const { wallNow, ttlMaxS = positiveMaxS } = this.#options
    let found = await this.#ask(name, type, undefined, signal)
    if (typeof found === 'string') return { code: reasons.noReachableAuthority, text: found }
    const checked = validate(found.answer, name, type, this.#trust, wallNow)
    let verdict = checked instanceof Promise ? await checked : checked
    if (verdict.security === 'bogus' && this.#options.mayFilter?.(found.source))
      verdict = filteredVerdict(found, type, verdict) ?? verdict
    // One server of a zone may be out of date, or its answer may be forged.
    for (const avoided = [found.source]; verdict.security === 'bogus' && avoided.length < sourcesMax;) {
      const other = await this.#ask(name, type, avoided, signal)
      if (typeof other === 'string') break
      found = other
      verdict = await validate(other.answer, name, type, this.#trust, wallNow)
      if (avoided.includes(other.source)) break
      avoided.push(other.source)
    }
    const { answer, source } = found
    const { sets, zone } = answer
    const { security, reason, authorities = answer.authorities } = verdict
    const ttlS = security === 'bogus' ? failureS : Math.min(lifeOf(answer), verdict.ttlS, ttlMaxS)
    const storedAt = this.#clock.now()
    const endsAt = storedAt + 1000 * ttlS
    const kind = verdict.isNodata === true ? 'nodata' : answer.kind
    return { kind, sets, authorities, zone, security, reason, source, storedAt, endsAt }
  }

  #ask(
    name: Name,
    type: number,
    avoided?: readonly string[],
    signal?: AbortSignal,
  ): UnvalidatedAnswer | Promise<UnvalidatedAnswer | string> {
    return (
      this.#hints.take(name, type) ??
      this.#options
        .upstream(name, type, this.#clock.now() + lookUpMs, avoided, signal)
        .then(found => (typeof found === 'string' ? found : this.#read(found, name, type)))
    )
  }

  #read({ answers, server: source }: Found, name: Name, type: number): UnvalidatedAnswer | string {
    for (const [other, answer] of answers) {
      // An alias may lead into a private domain, for which only its own servers may answer.
      if (other !== name && this.#options.isSameUpstream?.(name, other) !== false)
        this.#hints.add(other, type, { answer, source })
    }
    const answer = answers.get(name)
    return answer === undefined ? `${source} gave no usable answer` : { answer, source }
  }
}

function reasonOf({ reason }: StoredAnswer): Reason {
  return reason ?? { code: reasons.bogus, text: '' }
}

/** Joins the steps of a chain of aliases. */
function joined(steps: readonly Step[], now: number): Resolution {
  const last = steps.at(-1)!
  const answers: Rrset[] = []
  const authorities: Rrset[] = []
  let ttlS = positiveMaxS
  for (const { answer, isStale } of steps) {
    const leftS = isStale ? staleTtlS : Math.max(0, Math.ceil((answer.endsAt - now) / 1000))
    ttlS = Math.min(ttlS, leftS)
    const aged = (set: Rrset): Rrset => (set.ttlS <= leftS ? set : { ...set, ttlS: leftS })
    for (const set of answer.sets) answers.push(aged(set))
    for (const set of answer.authorities) authorities.push(aged(set))
  }
  const stale = steps.find(({ isStale }) => isStale)
  const isMissing = last.answer.kind === 'nxdomain'
  const staleReason = { code: isMissing ? reasons.staleMissing : reasons.staleAnswer, text: '' }
  const unsafe = steps.find(({ answer }) => answer.security !== 'secure')?.answer
  return {
    rcode: isMissing ? rcodes.NXDOMAIN : rcodes.NOERROR,
    answers,
    authorities,
    security: steps.some(({ answer }) => answer.security === 'bogus')
      ? 'bogus'
      : (unsafe?.security ?? 'secure'),
    reason: stale === undefined ? unsafe?.reason : staleReason,
    ttlS,
    source: last.answer.source,
    isCached: steps.every(step => step.isCached),
    isStale: stale !== undefined,
  }
}

function fresh(result: StoredAnswer | Reason): Step | Reason {
  return 'code' in result ? result : { answer: result, isCached: false, isStale: false }
}

function lifeOf({ sets, authorities }: ZoneAnswer): number {
  if (sets.length > 0) return Math.min(positiveMaxS, ...sets.map(({ ttlS }) => ttlS))
  const soa = authorities.find(({ data }) => data[0]?.kind === 'authority')
  const data = soa?.data[0]
  return data?.kind === 'authority' ? Math.min(negativeMaxS, soa!.ttlS, data.negativeS) : failureS
}
