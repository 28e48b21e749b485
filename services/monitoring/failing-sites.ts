// Finds the sites whose visits fail, by watching the responses that visitors get. It makes no request.

import { LRUCache } from 'lru-cache'
import { pageFailures } from '../../base/pages/page-failure.ts'
import type { TargetHealth } from '../health/api/health.ts'
import { causesErrors } from '../health/api/target-text.ts'
import type { RequestDetails } from '../usage/traffic-counter.ts'

export interface FailingSite {
  readonly site: string
  /** Completes a sentence that begins with the site. */
  readonly cause: string
  readonly advice: string
  /** Whether the failure has outlasted a restart. */
  readonly isLasting: boolean
}

type Diagnosis = Pick<FailingSite, 'cause' | 'advice'>

interface Count {
  all: number
  failed: number
}

/** The evidence of one kind against one site. */
interface Suspect {
  /** Responses since the last verdict, by client. Without clients, the one key is ''. */
  readonly counts: Map<string, Count>
  diagnosis: Diagnosis
  /** Time of the first failure since the site was last healthy. */
  readonly firstAt: number
  lastAt: number
  /** Whether a good answer has followed the last failure. */
  hasRecovered?: boolean
  verdict: 'none' | 'failing' | 'lasting'
}

/** A verdict needs `countMin` failures that are this share of all, or `countMin` successes. */
const kinds = {
  startPage: { countMin: 3, share: 0.5 },
  responses: { countMin: 5, share: 0.2 },
  clients: { countMin: 3, share: 0.51 },
} as const

type Kind = keyof typeof kinds

const checkOrigin = 'Check its origin, function or application.'
const diagnoses = {
  errors: { cause: 'answers with server errors', advice: checkOrigin },
  broken: { cause: 'breaks off or stalls in the middle of its responses', advice: checkOrigin },
  missing: { cause: 'answers 404 for its start page, which worked before', advice: checkOrigin },
  limited: {
    cause: 'refuses most visitors with 429',
    advice: 'A rate limit at its origin may count all visitors as the edge: let it read X-Forwarded-For.',
  },
} as const

/** Twice as long as the errors of a restarting application last. */
const lastingMs = 40_000
/** A site without visitors gets no good answers either, so it counts as failing only this long after an error. */
const recentMs = { none: -1, failing: 30_000, lasting: 3 * 60_000 }
/** The errors of rare visitors add up within this time. */
const forgetMs = 15 * 60_000
/** After this time, a missing start page counts as intended. */
const workedMs = 86_400_000
const suspectsMax = 10_000
/** Further clients do not count until the next verdict. */
const clientsMax = 300

/** A broken preview or earlier version is no fault of the live site. `host` is as the client wrote it. */
export function isForVisitors(host: string, suffix: string): boolean {
  const name = host.toLowerCase().replace(/\.?(:\d*)?$/, '')
  return !name.endsWith(`.ipfs.${suffix}`)
}

export class FailingSites {
  readonly #suspects = new Map<string, Partial<Record<Kind, Suspect>>>()
  /** When the start page of a host last worked. */
  readonly #workedAt = new LRUCache<string, number>({ maxSize: suspectsMax, sizeCalculation: () => 1 })
  #explained = new Set<string>()

  /** Adds the totals of a few seconds. */
  add(site: string, requests: number, errors: number, now: number): void {
    this.#add(site, 'responses', '', { all: requests, failed: errors }, now)
  }

  addDetails(
    site: string,
    host: string,
    { symptoms, clients }: Pick<RequestDetails, 'symptoms' | 'clients'>,
    now: number,
  ): void {
    const { startPages, failedStartPages, lastStartFailure, brokenBodies, limited } = symptoms
    const key = `${site} ${host}`
    if (symptoms.hasStartPageWorked) this.#workedAt.set(key, now)
    const hasWorked =
      symptoms.missingStartPages > 0 && now - (this.#workedAt.get(key) ?? -workedMs) < workedMs
    const missing = hasWorked ? symptoms.missingStartPages : 0
    const count = {
      all: startPages - symptoms.missingStartPages + missing,
      failed: failedStartPages + missing,
    }
    const cause = lastStartFailure && `has a start page that ${pageFailures[lastStartFailure]}`
    this.#add(site, 'startPage', '', count, now, cause ? { cause, advice: checkOrigin } : diagnoses.missing)
    const { responses, clients: ofClients } = this.#suspects.get(site) ?? {}
    if (responses !== undefined && brokenBodies > 0) responses.diagnosis = diagnoses.broken
    if (ofClients === undefined && limited.size === 0) return
    // The refused clients begin the count, but must not be preferred when it is full.
    if (limited.size > 0) this.#suspect(site, 'clients', now, diagnoses.limited)
    for (const [client, all] of clients)
      this.#add(site, 'clients', client, { all, failed: limited.get(client) ?? 0 }, now)
  }

  #add(site: string, kind: Kind, client: string, added: Count, now: number, diagnosis?: Diagnosis): void {
    const suspect =
      added.failed > 0 ? this.#suspect(site, kind, now, diagnosis) : this.#suspects.get(site)?.[kind]
    if (suspect === undefined || added.all + added.failed === 0) return
    suspect.hasRecovered = added.failed === 0
    if (suspect.counts.size >= clientsMax && !suspect.counts.has(client)) return
    const { all = 0, failed = 0 } = suspect.counts.get(client) ?? {}
    suspect.counts.set(client, { all: all + added.all, failed: failed + added.failed })
  }

  /** Notes a failure. Returns undefined if there are too many suspects. */
  #suspect(site: string, kind: Kind, now: number, diagnosis?: Diagnosis): Suspect | undefined {
    const ofSite = this.#suspects.get(site) ?? {}
    if (this.#suspects.size >= suspectsMax && !this.#suspects.has(site)) return undefined
    this.#suspects.set(site, ofSite)
    ofSite[kind] ??= {
      counts: new Map(),
      diagnosis: diagnoses.errors,
      firstAt: now,
      lastAt: now,
      verdict: 'none',
    }
    return Object.assign(ofSite[kind], { lastAt: now }, diagnosis && { diagnosis })
  }

  /** Drops the errors of the sites for which a failure of a target has ended. */
  followTargets(targets: readonly TargetHealth[], failingOnlyHere: readonly TargetHealth[]): void {
    const causes = [
      ...targets.filter(one => one.state === 'failing' && causesErrors(one)),
      ...failingOnlyHere.filter(({ kind }) => kind === 'origin'),
    ]
    const explained = new Set(causes.flatMap(({ site }) => site ?? []))
    for (const site of this.#explained.difference(explained)) this.#suspects.delete(site)
    this.#explained = explained
  }

  /** Whether a failing target is the cause of the site's errors. */
  isExplained(site: string): boolean {
    return this.#explained.has(site)
  }

  /** Judges the responses since the last verdict about each site. */
  judge(now: number): FailingSite[] {
    const failing: FailingSite[] = []
    for (const [site, ofSite] of this.#suspects) {
      const found: Suspect[] = []
      for (const kind of Object.keys(kinds) as Kind[]) {
        const suspect = ofSite[kind]
        if (suspect === undefined) continue
        if (now - suspect.lastAt > forgetMs || isCleared(suspect, kind, now)) delete ofSite[kind]
        else if (now - suspect.lastAt <= recentMs[suspect.verdict]) found.push(suspect)
      }
      if (Object.keys(ofSite).length === 0) this.#suspects.delete(site)
      const isLasting = found.some(({ verdict }) => verdict === 'lasting')
      if (found[0] !== undefined) failing.push({ site, ...found[0].diagnosis, isLasting })
    }
    return failing
  }
}

/** Updates the verdict, and returns whether the site is healthy. */
function isCleared(suspect: Suspect, kind: Kind, now: number): boolean {
  const { countMin, share } = kinds[kind]
  const counts = [...suspect.counts.values()]
  const refused = counts.filter(one => 2 * one.failed >= one.all)
  const { all = 0, failed = 0 } =
    kind === 'clients' ? { all: counts.length, failed: refused.length } : (counts[0] ?? {})
  // One good answer shows that a restart is over, so that the next one does not prolong it.
  if (suspect.verdict === 'failing' && suspect.hasRecovered && now - suspect.lastAt > recentMs.failing)
    return true
  if (failed < share * all) return all - failed >= countMin
  if (failed < countMin) return false
  if (suspect.lastAt - suspect.firstAt >= lastingMs) suspect.verdict = 'lasting'
  else if (2 * failed > all) suspect.verdict = 'failing'
  // The clients of a few seconds are too small a sample.
  if (kind !== 'clients' || suspect.verdict === 'lasting') suspect.counts.clear()
  return false
}
