// Resolves a question: from the cache, or by an upstream whose answer is validated and cached.
//
// Each step of a chain of aliases is an entry of its own. Clients that ask the same question share one look-up, which
// goes on when they have left. When servers do not answer, an expired entry is used for a while (RFC 8767).

import type { Clock } from '../../base/io/clock.ts'
import { createTimeoutQueue } from '../../base/limits/timeout-queue.ts'
import { rcodes } from '../wire/codes.ts'
import { foldCase, type Name, nameText } from '../wire/name.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Decision } from './blocked-names.ts'
import type { DenialCache } from './denial-cache.ts'
import { DomainLimit, tooMany } from './domain-limit.ts'
import { type Reason, reasons } from './extended-dns-error.ts'
import type { Found, Upstream } from './query-zone-servers.ts'
import { targetOf, type ZoneAnswer } from './read-zone-answer.ts'
import { createServeStale, staleTtlS } from './serve-stale.ts'
import { createTrustChain, newSteps, sourcesMax, type TrustAnchor, type TrustOptions } from './trust-chain.ts'
import type { UnvalidatedAnswer, UnvalidatedRecords } from './unvalidated-records.ts'
import { validate } from './validate-answer.ts'
import type { StoredAnswer, ValidatedAnswers } from './validated-answer-cache.ts'

export interface Resolution {
  readonly rcode: number
  readonly answers: readonly Rrset[]
  readonly authorities: readonly Rrset[]
  readonly security: 'secure' | 'insecure' | 'bogus'
  readonly reason?: Reason | undefined
  /** The whole answer may be used for this long. */
  readonly ttlS: number
  /** The last step came from here. */
  readonly source: string
  readonly isCached: boolean
  readonly isStale: boolean
  /** Proved by other means than DNSSEC, such as a chain. */
  readonly isProved?: boolean
  /** This rule has blocked the name. */
  readonly rule?: Decision
}

export interface ResolveOptions {
  /** Returns bogus answers too (the flag CD). */
  readonly checksDisabled?: boolean
  /** Looks the name up although it is cached. */
  readonly isRefresh?: boolean
  /** This address has asked. */
  readonly client?: string
}

export interface Recursor {
  /** Resolves within `answerMs`, and never rejects for an error of others. */
  resolve(name: Name, type: number, options?: ResolveOptions): Promise<Resolution>
  /** Returns what a question gets at once while too many others of its domain are looked up, or else undefined. */
  refusal(name: Name, type: number): Resolution | undefined
  /** Looks up the keys of `zone`, whose DS records or their absence are known, ahead of their use. */
  expectKeys(zone: Name): void
  /** Returns the number of look-ups that are running. */
  running(): number
  flush(matches: (name: Name) => boolean): number
  /** What failed in one network may work in the next one. */
  forgetFailures(): void
}

export interface RecursorOptions {
  readonly store: ValidatedAnswers
  /** The cache has the proofs of earlier negative answers. */
  readonly denials: DenialCache
  readonly upstreamFor: (name: Name) => Upstream
  readonly hints: UnvalidatedRecords
  readonly anchors: readonly TrustAnchor[]
  readonly onKeys?: TrustOptions['onKeys']
  readonly negativeAnchors: readonly Name[]
  readonly clock: Clock
  /** Returns the system clock in ms, because signatures contain dates. */
  readonly wallNow: () => number
  /** Expired answers are used for this long when no server answers. 0 disables that. */
  readonly staleMaxS: number
  /** No answer is kept for longer. */
  readonly ttlMaxS?: number
  /** Runs what clients need not wait for. */
  readonly later: (work: () => void) => void
}

/** A chain of aliases may have as many steps as in unbound. */
const aliasesMax = 11
/** Clients of the C library give up after 5 s. */
const answerMs = 4500
const lookUpMs = 8000
const positiveMaxS = 86_400
/** RFC 2308 §5 recommends this maximum. */
const negativeMaxS = 3 * 3600
/** RFC 9520 §3.2 requires 1 s at least; people retry after a few. */
const failureS = 5
const failuresMax = 10_000
/** This many look-ups may run at once. Each takes some 20 kB with its sockets. */
const flightsMax = 2000

interface Step {
  readonly answer: StoredAnswer
  readonly isCached: boolean
  readonly isStale: boolean
}

function failed(reason: Reason): Resolution {
  const nothing = { answers: [], authorities: [], source: '', isCached: false, isStale: false }
  return { ...nothing, rcode: rcodes.SERVFAIL, security: 'bogus', reason, ttlS: failureS }
}

export function createRecursor(options: RecursorOptions): Recursor {
  const { store, clock } = options
  const finder = createFinder(options)
  const limitTime = createTimeoutQueue(clock, answerMs)
  const resolve = async (first: Name, type: number, wanted: ResolveOptions): Promise<Resolution> => {
    const steps: Step[] = []
    const seen = new Set<Name>()
    for (let name = foldCase(first); ; ) {
      if (seen.has(name) || seen.size > aliasesMax) {
        const what = seen.has(name) ? 'its aliases form a loop' : `more than ${aliasesMax} aliases`
        return failed({ code: reasons.invalidData, text: `${nameText(first)}: ${what}` })
      }
      seen.add(name)
      const found = finder.find(name, type, wanted.isRefresh === true)
      const step = found instanceof Promise ? await found : found
      if ('code' in step) return failed(step)
      const { answer } = step
      if (answer.security === 'bogus' && wanted.checksDisabled !== true)
        return failed(answer.reason ?? { code: reasons.bogus, text: '' })
      steps.push(step)
      const target = answer.kind === 'alias' ? targetOf(answer) : undefined
      if (target === undefined) return joined(steps, clock.now())
      name = foldCase(target)
    }
  }
  return {
    resolve(name, type, wanted = {}) {
      return new Promise((finish, reject) => {
        const cancel = limitTime(() => {
          const text = `no answer for ${nameText(name)} in time`
          finish(failed({ code: reasons.noReachableAuthority, text }))
        })
        const end = (resolution: Resolution): void => {
          cancel()
          finish(resolution)
        }
        resolve(name, type, wanted).then(end, reject)
      })
    },
    refusal(name, type) {
      const reason = finder.refusal(name, type)
      return reason === undefined ? undefined : failed(reason)
    },
    expectKeys: finder.expectKeys,
    running: finder.running,
    forgetFailures: finder.forgetFailures,
    flush(matches) {
      finder.forget()
      return store.flush(matches)
    },
  }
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

type Find = (name: Name, type: number, isRefresh: boolean) => Step | Reason | Promise<Step | Reason>

interface Finder {
  readonly find: Find
  /** `name` is in lower case. */
  refusal(name: Name, type: number): Reason | undefined
  expectKeys(zone: Name): void
  running(): number
  forget(): void
  forgetFailures(): void
}

/** Finds one step: a cached answer, or that of a look-up that all clients share. */
function createFinder(options: RecursorOptions): Finder {
  const { store, clock, later } = options
  const stale = createServeStale(clock, options.staleMaxS)
  const lookUp = createLookUp(options)
  const flights = new Map<string, Promise<StoredAnswer | Reason>>()
  const domains = new DomainLimit()
  const failures = new Map<string, { readonly reason: Reason; readonly endsAt: number }>()
  /** Bogus answers from before this time do not count. */
  let bogusUntil = Number.NEGATIVE_INFINITY
  const fly = (name: Name, type: number): Promise<StoredAnswer | Reason> => {
    const key = `${type} ${name}`
    const before = failures.size === 0 ? undefined : failures.get(key)
    if (before !== undefined && before.endsAt > clock.now()) return Promise.resolve(before.reason)
    const shared = flights.get(key)
    if (shared !== undefined) return shared
    if (flights.size >= flightsMax || domains.isFull(name)) return Promise.resolve(tooMany(name))
    domains.add(name)
    const flight = lookUp.find(name, type)
    const end = (): void => {
      flights.delete(key)
      domains.remove(name)
    }
    const finish = (result: StoredAnswer | Reason): void => {
      end()
      failures.delete(key)
      if ('code' in result) {
        failures.set(key, { reason: result, endsAt: clock.now() + 1000 * failureS })
        if (failures.size > failuresMax) failures.delete(failures.keys().next().value!)
      } else keep(name, type, result)
    }
    // Until it is stored, the answer is found here.
    flights.set(key, flight)
    flight.then(result => later(() => finish(result)), end)
    return flight
  }
  const keep = (name: Name, type: number, answer: StoredAnswer): void => {
    if (answer.endsAt > answer.storedAt) store.set(name, type, answer)
    if (answer.security === 'secure') options.denials.add(answer.authorities, answer.endsAt)
  }
  const denial = (name: Name, type: number, now: number): StoredAnswer | undefined => {
    const found = options.denials.find(name, type, now)
    // The public parent of a private domain denies it.
    return found === undefined || lookUp.isUnchecked(name) ? undefined : found
  }
  const find: Find = (name, type, isRefresh) => {
    const stored = store.get(name, type)
    const kept = stored?.security === 'bogus' && stored.storedAt <= bogusUntil ? undefined : stored
    const now = clock.now()
    const known = kept !== undefined && kept.endsAt > now ? kept : denial(name, type, now)
    if (known !== undefined && !isRefresh) return { answer: known, isCached: true, isStale: false }
    const flight = fly(name, type)
    return kept !== undefined && stale.isUsable(kept, now) ? freshOr(kept, flight) : flight.then(fresh)
  }
  const freshOr = async (kept: StoredAnswer, flight: Promise<StoredAnswer | Reason>): Promise<Step> => {
    const answer = await stale.newOr(kept, flight)
    if (answer !== kept) return fresh(answer)
    return { answer: kept, isCached: true, isStale: kept.endsAt <= clock.now() }
  }
  return {
    find,
    refusal(name, type) {
      if (!domains.isFull(name) || flights.has(`${type} ${name}`)) return undefined
      const known = store.get(name, type) ?? denial(name, type, clock.now())
      return known === undefined ? tooMany(name) : undefined
    },
    expectKeys: lookUp.expectKeys,
    running: () => flights.size,
    forgetFailures() {
      failures.clear()
      lookUp.forgetBroken()
      bogusUntil = clock.now()
    },
    forget() {
      failures.clear()
      lookUp.forget()
      options.denials.clear()
    },
  }
}

function fresh(answer: StoredAnswer): Step
function fresh(result: StoredAnswer | Reason): Step | Reason
function fresh(result: StoredAnswer | Reason): Step | Reason {
  return 'code' in result ? result : { answer: result, isCached: false, isStale: false }
}

/** Queries an upstream, and validates its answer. */
function createLookUp({
  upstreamFor,
  hints,
  clock,
  wallNow,
  ttlMaxS = positiveMaxS,
  ...rest
}: RecursorOptions) {
  const ask = (
    name: Name,
    type: number,
    avoided?: readonly string[],
  ): UnvalidatedAnswer | Promise<UnvalidatedAnswer | string> =>
    hints.take(name, type) ??
    upstreamFor(name)(name, type, clock.now() + lookUpMs, avoided).then(found => read(found, name, type))
  const read = (found: Found | string, name: Name, type: number): UnvalidatedAnswer | string => {
    if (typeof found === 'string') return found
    for (const [other, answer] of found.answers) {
      if (other !== name) hints.add(other, type, { answer, source: found.server })
    }
    const answer = found.answers.get(name)
    return answer === undefined ? `${found.server} gave no usable answer` : { answer, source: found.server }
  }
  const trust = createTrustChain({
    anchors: rest.anchors,
    negativeAnchors: rest.negativeAnchors,
    onKeys: rest.onKeys,
    now: wallNow,
    async lookUp(name, type, avoided) {
      const found = await ask(name, type, avoided)
      return typeof found === 'string' ? undefined : found
    },
  })
  return {
    async find(name: Name, type: number): Promise<StoredAnswer | Reason> {
      let found = await ask(name, type)
      if (typeof found === 'string') return { code: reasons.noReachableAuthority, text: found }
      const checked = validate(found.answer, name, type, trust, wallNow)
      let verdict = checked instanceof Promise ? await checked : checked
      // One server of a zone may be out of date, or its answer may be forged.
      for (const avoided = [found.source]; verdict.security === 'bogus' && avoided.length < sourcesMax; ) {
        const other = await ask(name, type, avoided)
        if (typeof other === 'string') break
        found = other
        verdict = await validate(other.answer, name, type, trust, wallNow)
        if (avoided.includes(other.source)) break
        avoided.push(other.source)
      }
      const { answer, source } = found
      const ttlS = verdict.security === 'bogus' ? failureS : Math.min(lifeOf(answer), verdict.ttlS, ttlMaxS)
      const storedAt = clock.now()
      const { security, reason, authorities = answer.authorities } = verdict
      const endsAt = storedAt + 1000 * ttlS
      const kind = verdict.isNodata === true ? 'nodata' : answer.kind
      return {
        kind,
        sets: answer.sets,
        authorities,
        zone: answer.zone,
        security,
        reason,
        source,
        storedAt,
        endsAt,
      }
    },
    expectKeys: (zone: Name) => void trust.trustOf(zone, newSteps()),
    isUnchecked: trust.isUnchecked,
    forgetBroken: trust.forgetBroken,
    forget: () => trust.clear(),
  }
}

function lifeOf({ sets, authorities }: ZoneAnswer): number {
  if (sets.length > 0) return Math.min(positiveMaxS, ...sets.map(({ ttlS }) => ttlS))
  const soa = authorities.find(({ data }) => data[0]?.kind === 'authority')
  const data = soa?.data[0]
  return data?.kind === 'authority' ? Math.min(negativeMaxS, soa!.ttlS, data.negativeS) : failureS
}
