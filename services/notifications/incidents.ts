// Decides when to report an incident, and when to report its end. Callers pass the time.
//
// Every edge follows all incidents, so any of them can send the next message without waiting again. What the webhook
// has been told is shared between the edges (notices.ts).

import { outagePrefix } from '../partners/api.ts'
import { type Ending, type Fact, keyOf, slowKinds } from './facts.ts'

/** The last notification sent about an incident. */
export interface Told extends Fact {
  readonly isOpen: boolean
  /** Wall-clock time. */
  readonly at: number
  /** Number of times that the incident recurred soon after it was resolved. */
  readonly returns: number
}

export interface News {
  readonly began: readonly Fact[]
  readonly ended: readonly Fact[]
  /** Notifications to store once the message is delivered. */
  readonly told: readonly Told[]
}

export interface View {
  readonly facts: readonly Fact[]
  /** Judges a fact that is absent. It may persist at an edge that is unreachable or has just started. */
  readonly endingOf: (fact: Fact) => Ending | 'over' | 'unknown'
  /** Neither another edge nor the webhook answers, so the fault is probably the connection of this edge. */
  readonly isCutOff: boolean
  /** Whether an edge has failed to deliver the pending message. */
  readonly isHeldUp: boolean
  /** Whether the facts may be those that the edge saved before it stopped. */
  readonly mayBeOutdated?: boolean
}

/** How soon one class of incidents is reported. */
export interface Pace {
  /** Duration without a break after which a fact is reported. */
  readonly lastingMs: number
  /** A fact of this age joins a message that is sent anyway, because it probably has the same cause. */
  readonly joiningMs: number
  /** An end that is due within this time joins such a message too. */
  readonly endJoiningMs: number
  readonly betweenMessagesMs: number
  /** An incident that begins within this time after its last end has recurred. */
  readonly returnMs: number
  readonly openMax: number
  /** Returns how long a fact must be absent. It grows with each recurrence, so that flapping is one incident. */
  quietMs(fact: Fact, returns: number, ending: Ending | undefined): number
}

interface Track {
  fact: Fact
  ending: Ending | undefined
  /** Sum of the durations of a flapping fact. */
  badMs: number
  /** Duration since the fact last appeared; undefined while it is absent. */
  presentMs: number | undefined
  /** Time since the fact was last seen; 0 while it is present. */
  quietMs: number
  /** How long the problem has had subjects not yet reported to the webhook. */
  grownMs: number
  /** Whether a notification is due even if the problem is resolved first. */
  isOwed: boolean
  /** Time since the fact was last seen or the webhook last failed. */
  idleMs: number
  wasCutOff: boolean
}

const minuteMs = 60_000
const hourMs = 60 * minuteMs
const betweenUpdatesMs = 15 * minuteMs
/** Time for which the durations of a fact that was not reported add up. */
const rememberedMs = 2 * minuteMs
/** Sum of durations after which a flapping fact is reported. */
const flappingMs = 2 * minuteMs
export const toldSubjectsMax = 100

export const problemPace: Pace = {
  // Longer than a restart or a reboot takes.
  lastingMs: 2 * minuteMs,
  joiningMs: 30_000,
  endJoiningMs: minuteMs,
  betweenMessagesMs: minuteMs,
  returnMs: hourMs,
  openMax: Number.POSITIVE_INFINITY,
  quietMs: ({ kind }, returns) =>
    Math.min(hourMs, (slowKinds.includes(kind) ? 5 : 2) * minuteMs * 4 ** returns),
}

/** A target flaps from its third failure in a row. */
const flappingReturns = 2
/** Publications and restarts can hide a target for a moment. */
const targetQuietMs = { healthy: 15_000, removed: 25_000, 'not-checked': 2 * minuteMs }

export const targetPace: Pace = {
  // A restart of 20 s, and the checks that confirm its end.
  lastingMs: 35_000,
  joiningMs: 25_000,
  endJoiningMs: 10_000,
  betweenMessagesMs: 0,
  returnMs: 15 * minuteMs,
  openMax: 500,
  quietMs(_, returns, ending) {
    const outcome = ending?.outcome ?? 'not-checked'
    if (returns < flappingReturns || outcome === 'removed') return targetQuietMs[outcome]
    return Math.min(hourMs, 5 * minuteMs * 4 ** (returns - flappingReturns))
  },
}

/** Problems that no restart explains (failing-sites.ts, disk-check.ts) wait only one round, for the other edges. */
const isConfirmed = ({ kind, subjects }: Fact): boolean =>
  kind === 'errors' ||
  kind === 'disk' ||
  (kind === 'partner' && subjects.some(one => one.startsWith(outagePrefix)))
const confirmedMs = 5000

const hasNewSubjects = ({ subjects }: Fact, told: Told): boolean =>
  told.subjects.length < toldSubjectsMax && subjects.some(one => !told.subjects.includes(one))

function withFlappingHint(fact: Fact, returns: number): Fact {
  if (fact.target === undefined || returns < flappingReturns) return fact
  const minutes = targetPace.quietMs(fact, returns, undefined) / minuteMs
  return {
    ...fact,
    hint: `${fact.hint} It keeps failing, so its end is reported after ${minutes} healthy minutes.`,
  }
}

/** The hint of a target describes a failure that goes on. */
const withPastHint = (fact: Fact, ending: Ending | undefined): Fact =>
  ending?.outcome === 'healthy' ? { ...fact, hint: 'This failure ended before it could be reported.' } : fact

export class Incidents {
  readonly #pace: Pace
  readonly #tracks = new Map<string, Track>()
  /** Times of the reported ends, by incident. */
  #ends = new Map<string, number>()

  constructor(pace: Pace) {
    this.#pace = pace
  }

  /** `passedMs` is the time since the last call. */
  observe(view: View, told: ReadonlyMap<string, Told>, passedMs: number): void {
    this.#forgetEnded(told)
    const facts = new Map(view.facts.map(fact => [keyOf(fact), fact]))
    for (const [key, fact] of [...facts, ...[...told].filter(([, { isOpen }]) => isOpen)])
      if (!this.#tracks.has(key))
        this.#tracks.set(key, {
          fact,
          ending: undefined,
          badMs: -passedMs,
          presentMs: undefined,
          quietMs: 0,
          grownMs: 0,
          isOwed: false,
          idleMs: 0,
          wasCutOff: false,
        })
    for (const [key, track] of this.#tracks) {
      const fact = facts.get(key)
      const last = told.get(key)
      if (fact === undefined) observeAbsent(track, view, passedMs)
      else this.#observePresent(track, fact, last, passedMs)
      track.wasCutOff ||= view.isCutOff
      if (last?.isOpen || track.wasCutOff || view.mayBeOutdated) track.isOwed = false
      if (fact !== undefined || last?.isOpen) continue
      // The sender has not seen this failure of a target, or it would have reported it by now.
      if (track.fact.target !== undefined && track.idleMs > 2 * rememberedMs) track.isOwed = false
      if (!track.isOwed && track.quietMs >= rememberedMs) this.#tracks.delete(key)
    }
  }

  #observePresent(track: Track, fact: Fact, last: Told | undefined, passedMs: number): void {
    track.fact = fact
    track.badMs += passedMs
    track.presentMs = track.presentMs === undefined ? 0 : track.presentMs + passedMs
    track.quietMs = track.idleMs = 0
    track.grownMs = last?.isOpen && hasNewSubjects(fact, last) ? track.grownMs + passedMs : 0
    track.isOwed ||= this.#hasLasted(track)
  }

  #lastingMs(fact: Fact): number {
    return isConfirmed(fact) ? confirmedMs : this.#pace.lastingMs
  }

  #hasLasted({ fact, badMs, presentMs = 0 }: Track): boolean {
    return presentMs >= this.#lastingMs(fact) || badMs >= flappingMs
  }

  #forgetEnded(told: ReadonlyMap<string, Told>): void {
    const ends = new Map([...told].flatMap(([key, { isOpen, at }]) => (isOpen ? [] : [[key, at] as const])))
    for (const [key, at] of ends) if (this.#ends.get(key) !== at) this.#tracks.delete(key)
    this.#ends = ends
  }

  /** Returns undefined if no message is due. Dates of `told` may be in the future, after a clock was wrong. */
  news(told: ReadonlyMap<string, Told>, date: number): News | undefined {
    const pace = this.#pace
    const ageOf = ({ at }: Told): number => Math.abs(date - at)
    const isTooSoon = [...told.values()].some(one => ageOf(one) < pace.betweenMessagesMs)
    const news = { began: [] as Fact[], ended: [] as Fact[], told: [] as Told[] }
    let room = pace.openMax - [...told.values()].filter(({ isOpen }) => isOpen).length
    let isDue = false
    for (const [key, track] of [...this.#tracks].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const { fact, ending } = track
      const last = told.get(key)
      if (isTooSoon && !(isConfirmed(fact) && track.quietMs === 0)) continue
      if (last?.isOpen && track.quietMs > 0) {
        const endMs = pace.quietMs(fact, last.returns, ending)
        if (track.quietMs < endMs - pace.endJoiningMs) continue
        isDue ||= track.quietMs >= endMs
        news.ended.push({ ...last, ...ending })
        news.told.push({ ...last, isOpen: false, at: date })
      } else if (last?.isOpen) {
        const isRecent = ageOf(last) < betweenUpdatesMs && !isConfirmed(fact)
        if (track.grownMs < this.#lastingMs(fact) || isRecent || !hasNewSubjects(fact, last)) continue
        isDue = true
        news.began.push(fact)
        const subjects = [...new Set([...last.subjects, ...fact.subjects])]
        news.told.push({ ...last, ...fact, subjects, at: date })
      } else {
        const returns = last !== undefined && ageOf(last) < pace.returnMs ? last.returns + 1 : 0
        const isOver = track.isOwed && track.quietMs >= pace.quietMs(fact, fact.target ? returns : 0, ending)
        const hasLasted = this.#hasLasted(track)
        if (!isOver && (track.quietMs > 0 || (!hasLasted && track.badMs < pace.joiningMs))) continue
        if (room-- <= 0) continue
        isDue ||= isOver || hasLasted
        news.began.push(isOver ? withPastHint(fact, ending) : withFlappingHint(fact, returns))
        if (isOver) news.ended.push({ ...fact, ...ending })
        news.told.push({ ...fact, isOpen: !isOver, at: date, returns })
      }
    }
    return isDue ? news : undefined
  }
}

function observeAbsent(track: Track, view: View, passedMs: number): void {
  const found = view.endingOf(track.fact)
  const ending = typeof found === 'string' ? undefined : found
  if (ending?.outcome !== track.ending?.outcome) track.quietMs = 0
  track.ending = ending
  track.presentMs = undefined
  track.quietMs = found === 'unknown' ? 1 : track.quietMs + passedMs
  track.idleMs = view.isHeldUp ? 0 : track.idleMs + passedMs
}
