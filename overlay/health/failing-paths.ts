// Finds the sites that fail at this edge and work at others.
//
// Probes run no code of a site, so the errors that real visitors get raise the suspicion. These prove nothing: a
// visitor can choose a path that fails everywhere, or by chance. The edge therefore compares checks that no visitor has
// chosen, here and at other edges (docs/design/reputation.md).

import * as v from 'valibot'
import { type Random, shuffle } from '../../base/random.ts'
import type { Infer } from '../../base/schema.ts'
import type { FailedSite, RealAnswers } from './real-answers.ts'
import { failingSitesMax } from './verdicts.ts'

export const targetLengthMax = 1024

export const pathCheckSchema = v.object({
  label: v.pipe(v.string(), v.maxLength(63)),
  host: v.pipe(v.string(), v.regex(/^[a-z0-9.-]{1,253}$/)),
  target: v.pipe(v.string(), v.maxLength(targetLengthMax), v.regex(/^\/[\x21\x22\x24-\x7e]*$/)),
  /** `page` requests the target. `origin` only tests whether the origin of the target answers. */
  kind: v.picklist(['page', 'origin']),
})
export type PathCheck = Infer<typeof pathCheckSchema>

/** `unavailable` is status 503, which rate limits use too. `unclear` says nothing about the edge. */
export type CheckOutcome = 'works' | 'fails' | 'unavailable' | 'unclear'

export interface FailingPathsOptions<Edge> {
  readonly answers: RealAnswers
  /** Returns the checks of one round. */
  readonly checksOf: (site: FailedSite) => Promise<readonly PathCheck[]>
  /** Returns the other edges that should serve a site. */
  readonly othersFor: (label: string) => readonly Edge[]
  readonly checkHere: (check: PathCheck) => Promise<CheckOutcome>
  readonly checkAt: (edge: Edge, check: PathCheck) => Promise<CheckOutcome>
  readonly isPrivate: boolean
  /** Called when this edge leaves a site, and when it returns. */
  readonly onChange: (check: PathCheck, isFailing: boolean) => void
  readonly now: () => number
  readonly delay: (delayMs: number) => Promise<void>
  readonly random: Random
}

interface Failure {
  readonly check: PathCheck
  readonly since: number
  dueAt: number
  comparedAt: number
  passes: number
}

/** Requests on each side. In a random order, 1 in 2.7 million series looks like a fault of this edge by chance. */
const samples = 12
const sampleMs = 400
const startsPerTurn = 4
const runningMax = 32
/**
 * How often an edge answers the questions of another. A series fails at one refusal, so `byEdge` allows `runningMax`
 * series at once. `bySite` allows one, and protects the site's origin from a dishonest edge.
 */
export const questionLimits = {
  byEdge: { perS: 50, burst: 100, clientsMax: 4096 },
  bySite: { perS: 2, burst: 24, clientsMax: 4096 },
}
const askedMax = { private: 2, open: 7 }
/** Pauses between the checks of a known failure, which run the owner's code. */
const pauseMs = { passed: 1000, newFailure: 5000, oldFailure: 15_000, others: 60_000 }
const newFailureMs = 120_000
const passesMin = 2

/**
 * Asks edges in turn, and returns enough of them at which the check works. The report of one edge is enough only in a
 * team: another operator could otherwise make all others give up a site that fails everywhere.
 */
export async function findProbers<Edge>(
  edges: readonly Edge[],
  isPrivate: boolean,
  works: (edge: Edge) => Promise<boolean>,
): Promise<Edge[] | undefined> {
  const unasked = edges.slice(0, isPrivate ? askedMax.private : askedMax.open)
  const needed = isPrivate ? 1 : Math.floor(unasked.length / 2) + 1
  const probers: Edge[] = []
  while (probers.length < needed) {
    if (probers.length + unasked.length < needed) return undefined
    const asked = unasked.splice(0, needed - probers.length)
    const answers = await Promise.all(asked.map(works))
    probers.push(...asked.filter((_, i) => answers[i]))
  }
  return probers
}

export class FailingPaths<Edge> {
  readonly #options: FailingPathsOptions<Edge>
  readonly #failures = new Map<string, Failure>()
  /** Sites whose series of requests is running. */
  readonly #sampled = new Set<string>()
  #running = 0

  /** `restored` are the failures of the last run. They count until their checks pass. */
  constructor(options: FailingPathsOptions<Edge>, restored: readonly PathCheck[] = []) {
    this.#options = options
    for (const check of restored) this.#add(check, 0)
  }

  /** Returns one check for each site that this edge has left. */
  failing(): PathCheck[] {
    return [...this.#failures.keys()].sort().map(label => this.#failures.get(label)!.check)
  }

  /** Call it every second, without waiting for the last call. */
  async turn(): Promise<void> {
    const now = this.#options.now()
    const due = [...this.#failures.values()].filter(({ dueAt }) => dueAt <= now)
    const reviews = due.sort((a, b) => a.dueAt - b.dueAt).slice(0, 4 * startsPerTurn)
    const suspects = this.#options.answers.takeDue(
      Math.min(startsPerTurn, runningMax - this.#running),
      label => !this.#failures.has(label) && !this.#sampled.has(label),
    )
    const round = (site: FailedSite): Promise<void> => {
      this.#running++
      return this.#round(site).finally(() => this.#running--)
    }
    await Promise.all([...reviews.map(failure => this.#review(failure)), ...suspects.map(round)])
  }

  async #round(site: FailedSite): Promise<void> {
    if (this.#options.othersFor(site.label).length === 0) return
    const checks = await this.#options.checksOf(site)
    await Promise.all(checks.map(check => this.#compare(check)))
  }

  async #compare(check: PathCheck): Promise<void> {
    const { label } = check
    if (!(await this.#failsHere(check))) return
    const { probers } = await this.#askOthers(check)
    if (probers === undefined || this.#sampled.has(label) || this.#failures.has(label)) return
    this.#sampled.add(label)
    const differs = await this.#alwaysDiffers(check, probers).finally(() => this.#sampled.delete(label))
    if (!differs || this.#failures.size >= failingSitesMax) return
    this.#add(check, pauseMs.newFailure)
    this.#options.onChange(check, true)
  }

  /** A visitor can exhaust an origin's rate limit for this edge, but then some requests still succeed. */
  async #failsHere(check: PathCheck): Promise<boolean> {
    const outcome = await this.#options.checkHere(check)
    return (
      outcome === 'fails' || (outcome === 'unavailable' && !this.#options.answers.hasSucceeded(check.label))
    )
  }

  async #askOthers(check: PathCheck): Promise<{ probers: Edge[] | undefined; failsThere: boolean }> {
    const { othersFor, checkAt, isPrivate, random } = this.#options
    let failsThere = false
    const probers = await findProbers(shuffle(random, [...othersFor(check.label)]), isPrivate, async edge => {
      const outcome = await checkAt(edge, check)
      failsThere ||= outcome === 'fails' || outcome === 'unavailable'
      return outcome === 'works'
    })
    return { probers, failsThere }
  }

  /** The order is random, so that no pattern over time resembles a difference between edges. */
  async #alwaysDiffers(check: PathCheck, probers: readonly Edge[]): Promise<boolean> {
    const { checkAt, delay, random } = this.#options
    const series = Array.from({ length: samples }, (_, i) => [
      () => this.#failsHere(check),
      async () => (await checkAt(probers[i % probers.length]!, check)) === 'works',
    ])
    let differs = true
    const send = async (request: () => Promise<boolean>, i: number): Promise<void> => {
      await delay(i * sampleMs)
      if (differs && !(await request())) differs = false
    }
    await Promise.all(shuffle(random, series.flat()).map(send))
    return differs
  }

  async #review(failure: Failure): Promise<void> {
    const { checkHere, onChange, now } = this.#options
    const { check } = failure
    failure.dueAt = Number.POSITIVE_INFINITY
    try {
      const outcome = await checkHere(check)
      if (outcome !== 'unclear') failure.passes = outcome === 'works' ? failure.passes + 1 : 0
      if (failure.passes < passesMin && !(await this.#hasSpread(failure))) return
      this.#failures.delete(check.label)
      onChange(check, false)
    } finally {
      const failingMs = now() - failure.since < newFailureMs ? pauseMs.newFailure : pauseMs.oldFailure
      failure.dueAt = now() + (failure.passes > 0 ? pauseMs.passed : failingMs)
    }
  }

  /** Whether the check now fails at other edges too. Silent edges do not end a verdict. */
  async #hasSpread(failure: Failure): Promise<boolean> {
    const now = this.#options.now()
    if (now - failure.comparedAt < pauseMs.others) return false
    failure.comparedAt = now
    // The second round keeps a single error at another edge from ending the verdict.
    for (let round = 0; round < 2; round++) {
      const { probers, failsThere } = await this.#askOthers(failure.check)
      if (probers !== undefined || !failsThere) return false
    }
    return true
  }

  #add(check: PathCheck, afterMs: number): void {
    const now = this.#options.now()
    this.#failures.set(check.label, { check, since: now, dueAt: now + afterMs, comparedAt: now, passes: 0 })
  }
}
