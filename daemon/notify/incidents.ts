// Decides when a problem is worth a message, and when it is over. Time is an argument.
//
// Every edge follows all incidents, so any of them can send the next message without waiting again. What the webhook
// has been told is shared between the edges (notices.ts).

import type { EdgeProblem } from '../../base/api/edge.ts'

export interface Fact {
  readonly kind: string
  /** Address of the edge; undefined for a network-wide fault. */
  readonly edge?: string | undefined
  readonly what: string
  readonly hint: string
  /** Affected sites, hosts or domains. */
  readonly subjects: readonly string[]
}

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
  /** Reports of all edges that answered, this edge's first. */
  readonly reports: readonly { readonly address: string; readonly problems: readonly EdgeProblem[] }[]
  /** Edges that are unreachable or have just started, whose problems may therefore persist. */
  readonly unknown: readonly string[]
  /** Neither another edge nor the webhook answers, so the fault is probably the connection of this edge. */
  readonly isCutOff: boolean
}

interface Track {
  fact: Fact
  badMs: number
  /** Time since the problem was last seen; 0 while it is present. */
  quietMs: number
  /** How long the problem has had subjects not yet reported to the webhook. */
  grownMs: number
  /** Whether a notification is due even if the problem is resolved first. */
  isOwed: boolean
  wasCutOff: boolean
}

const minuteMs = 60_000
const hourMs = 60 * minuteMs
/** Longer than a restart or a reboot takes. The durations of a flapping problem add up. */
const lastingMs = 2 * minuteMs
/** A problem of this age joins a message that is sent anyway, because it probably has the same cause. */
const joiningMs = 30_000
const quietMs = 2 * minuteMs
/** An edge that restarts needs look-ups or readers to find these again. */
const slowKinds = ['certificate', 'signature', 'credential', 'delegation', 'errors']
const slowQuietMs = 5 * minuteMs
const networkKinds = ['changes', 'split', ...slowKinds]
const betweenMessagesMs = minuteMs
const betweenUpdatesMs = 15 * minuteMs
export const toldSubjectsMax = 100

export const keyOf = ({ kind, edge }: Pick<Fact, 'kind' | 'edge'>): string => `${kind} ${edge ?? ''}`

function factsOf({ reports }: View): Map<string, Fact> {
  const facts = new Map<string, Fact>()
  const add = (fact: Fact): void => {
    const first = facts.get(keyOf(fact)) ?? fact
    facts.set(keyOf(fact), { ...first, subjects: [...new Set([...first.subjects, ...fact.subjects])] })
  }
  for (const [i, { address, problems }] of reports.entries())
    for (const { kind, what, hint, subjects = [] } of problems) {
      if (kind === 'edge')
        for (const edge of i === 0 ? subjects : [])
          add({ kind, edge, what: 'it does not serve readers', hint, subjects: [] })
      else if (kind !== 'webhook')
        add({ kind, edge: networkKinds.includes(kind) ? undefined : address, what, hint, subjects })
    }
  return facts
}

/** Grows with each recurrence, so that a flapping fault becomes one incident. */
function quietMsOf(kind: string, returns = 0): number {
  return Math.min(hourMs, (slowKinds.includes(kind) ? slowQuietMs : quietMs) * 4 ** returns)
}

const hasNewSubjects = ({ subjects }: Fact, told: Told): boolean =>
  told.subjects.length < toldSubjectsMax && subjects.some(one => !told.subjects.includes(one))

export class Incidents {
  readonly #tracks = new Map<string, Track>()

  /** `passedMs` is the time since the last call. */
  observe(view: View, told: ReadonlyMap<string, Told>, passedMs: number): void {
    const facts = factsOf(view)
    for (const [key, fact] of [...facts, ...[...told].filter(([, { isOpen }]) => isOpen)])
      if (!this.#tracks.has(key))
        this.#tracks.set(key, {
          fact,
          badMs: -passedMs,
          quietMs: 0,
          grownMs: 0,
          isOwed: false,
          wasCutOff: false,
        })
    for (const [key, track] of this.#tracks) {
      const [fact, last] = [facts.get(key), told.get(key)]
      const { kind, edge } = track.fact
      if (fact !== undefined) {
        track.fact = fact
        track.badMs += passedMs
        track.quietMs = 0
        track.grownMs = last?.isOpen && hasNewSubjects(fact, last) ? track.grownMs + passedMs : 0
        track.isOwed ||= track.badMs >= lastingMs
      } else {
        const isUnknown = kind !== 'edge' && edge !== undefined && view.unknown.includes(edge)
        track.quietMs = isUnknown ? 1 : track.quietMs + passedMs
      }
      track.wasCutOff ||= view.isCutOff
      if (last?.isOpen || track.wasCutOff) track.isOwed = false
      if (fact !== undefined || last?.isOpen) continue
      if (!track.isOwed && track.quietMs >= quietMs) this.#tracks.delete(key)
    }
  }

  /** Call when any edge has reported the incident as resolved. */
  forget(key: string): void {
    this.#tracks.delete(key)
  }

  /** Returns undefined if no message is due. Dates of `told` may be in the future, after a clock was wrong. */
  news(told: ReadonlyMap<string, Told>, date: number): News | undefined {
    const ageOf = ({ at }: Told): number => Math.abs(date - at)
    if ([...told.values()].some(one => ageOf(one) < betweenMessagesMs)) return undefined
    const news = { began: [] as Fact[], ended: [] as Fact[], told: [] as Told[] }
    let isDue = false
    for (const [key, track] of [...this.#tracks].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const { fact } = track
      const last = told.get(key)
      const endMs = quietMsOf(fact.kind, last?.isOpen ? last.returns : 0)
      if (last?.isOpen && track.quietMs > 0) {
        if (track.quietMs < endMs - quietMs / 2) continue
        isDue ||= track.quietMs >= endMs
        news.ended.push(last)
        news.told.push({ ...last, isOpen: false, at: date })
      } else if (last?.isOpen) {
        if (track.grownMs < lastingMs || ageOf(last) < betweenUpdatesMs || !hasNewSubjects(fact, last))
          continue
        isDue = true
        news.began.push(fact)
        const subjects = [...new Set([...last.subjects, ...fact.subjects])]
        news.told.push({ ...last, ...fact, subjects, at: date })
      } else {
        const isOver = track.isOwed && track.quietMs >= endMs
        if (!isOver && (track.quietMs > 0 || track.badMs < joiningMs)) continue
        isDue ||= isOver || track.badMs >= lastingMs
        news.began.push(fact)
        if (isOver) news.ended.push(fact)
        const returns = last !== undefined && ageOf(last) < hourMs ? last.returns + 1 : 0
        news.told.push({ ...fact, isOpen: !isOver, at: date, returns })
      }
    }
    return isDue ? news : undefined
  }
}
