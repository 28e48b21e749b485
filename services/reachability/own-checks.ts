// Chooses and makes the checks of this edge. Every check, also one that another edge asks for or that an earlier run
// has saved, is first looked up among those that the live version permits.

import { type Random, sample } from '../../base/random.ts'
import type { CheckOutcome, PathCheck } from '../../overlay/health/failing-paths.ts'
import type { FailedSite, RealAnswers } from '../../overlay/health/real-answers.ts'
import type { SiteChecks } from './site-checks.ts'

export interface OwnChecksOptions {
  readonly answers: Pick<RealAnswers, 'msSince'>
  /** Returns the hosts that the owner has given a site, the most likely first. */
  readonly hostsOf: (label: string) => readonly string[]
  /** Resolves to undefined if the site has no live version. */
  readonly load: (label: string, host: string) => Promise<SiteChecks | 'unreadable' | undefined>
  readonly request: (check: PathCheck) => Promise<CheckOutcome>
  readonly random: Random
}

/** Age up to which a real answer replaces a check. */
const currentMs = 5000
/** An origin is checked only if a visitor has needed it within this time. */
const neededMs = 30_000
/** Time after which an edge tries again with visitors, if it may not check the origin. */
const ejectionMs = 120_000
const namedPerRoundMax = 3

export class OwnChecks {
  readonly #options: OwnChecksOptions

  constructor(options: OwnChecksOptions) {
    this.#options = options
  }

  /** Returns the checks of one round. */
  async choose({ label, host }: FailedSite): Promise<PathCheck[]> {
    const { answers, hostsOf, load, random } = this.#options
    // Below a wildcard, the host is the visitor's choice too.
    const hosts = hostsOf(label)
    const site = await load(label, hosts.includes(host) ? host : hosts[0]!)
    if (typeof site !== 'object') return []
    const isNeeded = (origin: string): boolean =>
      (['asked', 'unreachable'] as const).some(event => answers.msSince(label, origin, event) < neededMs)
    const named = site.pages.slice(1)
    return [
      ...site.origins.filter(({ origin }) => isNeeded(origin!)),
      ...site.pages.slice(0, 1),
      ...sample(random, named, Math.min(named.length, namedPerRoundMax)),
    ].map(({ check }) => check)
  }

  /** Resolves to undefined if nothing speaks for or against this edge, as for a check that is not permitted. */
  async outcomeOf(wanted: PathCheck): Promise<CheckOutcome | undefined> {
    const { answers, hostsOf, load, request } = this.#options
    const { label, host } = wanted
    if (!hostsOf(label).includes(host)) return undefined
    const site = await load(label, host)
    if (site === 'unreadable') return 'unclear'
    const { check, origin, isPassive } = site?.find(wanted) ?? {}
    if (check === undefined) return undefined
    if (origin !== undefined && answers.msSince(label, origin, 'answered') < currentMs) return 'works'
    if (!isPassive) return request(check)
    const unreachableMs = answers.msSince(label, origin!, 'unreachable')
    if (unreachableMs < currentMs) return 'fails'
    return unreachableMs < ejectionMs ? 'unclear' : undefined
  }
}
