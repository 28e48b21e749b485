// Turns observations of a devnet into events: how gossip, DNS and the site react after an edge has exited or started.

import type { DevnetEvent, Visit } from '../../dashboard/server/devnet-api.ts'
import { type EdgeView, listsInDns, type Observation, standingIn } from './observe.ts'
import type { EdgePlan } from './plan.ts'

type Edge = Pick<EdgePlan, 'number' | 'address'>

/** `at` is a time of `realClock`. */
type Report = (event: DevnetEvent) => void

interface Milestone {
  readonly text: string
  readonly tone: DevnetEvent['tone']
  /** What to report if the milestone is not reached in time. */
  readonly missed: string
  isReached(others: readonly EdgeView[], own: EdgeView): boolean
}

/** The reaction of the network to one exit or start. */
interface Reaction {
  readonly edge: Edge
  readonly kind: 'exit' | 'start'
  /** Time of the exit or start, from which events are measured. */
  readonly causedAt: number
  /** Observations that began earlier saw the previous state. */
  readonly observedFrom: number
  pending: readonly Milestone[]
  readonly visits: Visit[]
}

export const reactionMsMax = 120_000

function afterExit({ number, address }: Edge): Milestone[] {
  return [
    {
      text: `gossip suspects edge ${number}`,
      tone: 'warning',
      missed: `no edge suspects edge ${number}`,
      isReached: others => others.some(view => view.status && standingIn(view, address) !== 'alive'),
    },
    {
      text: `gossip declares edge ${number} dead`,
      tone: 'plain',
      missed: `not all edges have declared edge ${number} dead`,
      isReached: others => others.every(view => standingIn(view, address) === 'dead'),
    },
    {
      text: `DNS no longer returns edge ${number}`,
      tone: 'plain',
      missed: `DNS may still name edge ${number}`,
      isReached: others => others.every(view => view.status && view.named && !listsInDns(view, address)),
    },
  ]
}

function afterStart({ number, address }: Edge): Milestone[] {
  return [
    {
      text: `gossip sees edge ${number} alive`,
      tone: 'plain',
      missed: `not all edges see edge ${number} alive`,
      isReached: others => others.every(view => standingIn(view, address) === 'alive'),
    },
    {
      text: `DNS returns edge ${number} again`,
      tone: 'good',
      missed: `not all edges name edge ${number} in DNS; \`inxt why\` gives the reason`,
      isReached: (others, own) =>
        others.every(view => listsInDns(view, address)) &&
        [own, ...others].some(({ named }) => named?.includes(address)),
    },
  ]
}

export class Timeline {
  readonly #host: string
  readonly #report: Report
  /** For events that any experiment may have caused. */
  readonly #reportSite: Report
  /** By the number of the edge. */
  readonly #reactions = new Map<number, Reaction>()
  readonly #startedAt = new Map<number, number>()
  #isSiteDown = false

  constructor(host: string, report: Report) {
    this.#host = host
    this.#reportSite = report
    this.#report = event => report({ ...event, experiment: 'gossip' })
  }

  /** Whether further observations are needed. */
  get isWaiting(): boolean {
    return this.#reactions.size > 0
  }

  exited(edge: Edge, reason: string, at: number): void {
    this.#report({ at, text: `edge ${edge.number} (${edge.address}) exited (${reason})`, tone: 'bad' })
    const reaction = { edge, causedAt: at, observedFrom: at, pending: afterExit(edge), visits: [] }
    this.#reactions.set(edge.number, { ...reaction, kind: 'exit' })
  }

  starting({ number, address }: Edge, at: number): void {
    this.#report({ at, text: `edge ${number} (${address}) is starting`, tone: 'plain' })
    this.#reactions.delete(number)
    this.#startedAt.set(number, at)
  }

  ready(edge: Edge, pid: number, at: number): void {
    const causedAt = this.#startedAt.get(edge.number) ?? at
    const text = `edge ${edge.number} runs as process ${pid}`
    this.#report({ at, afterMs: at - causedAt, text, tone: 'plain' })
    const reaction = { edge, causedAt, observedFrom: at, pending: afterStart(edge), visits: [] }
    this.#reactions.set(edge.number, { ...reaction, kind: 'start' })
  }

  /** `isRunning` tells which edges must agree, even if they were too slow for this observation. */
  observed(observation: Observation, isRunning: (edge: number) => boolean): void {
    const { at, visit } = observation
    const isDown = visit.edge === undefined
    if (isDown && !this.#isSiteDown)
      this.#reportSite({ at, text: `${this.#host} is down: ${visit.problem}`, tone: 'bad' })
    if (!isDown && this.#isSiteDown) this.#reportSite({ at, text: `${this.#host} is up again`, tone: 'good' })
    this.#isSiteDown = isDown
    for (const [number, reaction] of this.#reactions) {
      if (observation.startedAt < reaction.observedFrom) continue
      if (this.#advance(reaction, observation, isRunning)) this.#reactions.delete(number)
    }
  }

  /** Returns true if the reaction is over. */
  #advance(reaction: Reaction, { at, views, visit }: Observation, isRunning: (edge: number) => boolean) {
    const { edge, kind, visits } = reaction
    const own = views.find(({ number }) => number === edge.number)!
    const others = views.filter(view => view !== own && (view.status || isRunning(view.number)))
    // Either no edge is left to react, or somebody has started this one by hand.
    if (others.length === 0 || (kind === 'exit' && own.status)) return true
    const afterMs = at - reaction.causedAt
    visits.push(visit)
    const reached = reaction.pending.filter(({ isReached }) => isReached(others, own))
    for (const { text, tone } of reached) this.#report({ at, afterMs, text, tone })
    reaction.pending = reaction.pending.filter(milestone => !reached.includes(milestone))
    if (reaction.pending.length > 0 && at - reaction.observedFrom < reactionMsMax) return false
    for (const { missed } of reaction.pending) this.#report({ at, afterMs, text: missed, tone: 'warning' })
    if (kind === 'exit') this.#report({ at, afterMs, ...this.#outcomeOf(visits) })
    return true
  }

  #outcomeOf(visits: readonly Visit[]): Pick<DevnetEvent, 'text' | 'tone'> {
    const served = visits.filter(({ edge }) => edge !== undefined)
    const count = `${served.length} of ${visits.length} visits worked`
    if (served.length < visits.length) return { text: `${this.#host} was interrupted: ${count}`, tone: 'bad' }
    const retried = served.filter(({ skipped }) => skipped > 0).length
    const note = retried === 0 ? '' : `, ${retried} after a retry`
    return { text: `${this.#host} stayed up: ${count}${note}`, tone: 'good' }
  }
}
