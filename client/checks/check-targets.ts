// The checks of `inxt doctor` for origins, records, services and applications. The edges have run them already.

import { isFault } from '../../base/fault.ts'
import { counted } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { SiteFailure, TargetHealth } from '../../services/health/api/health.ts'
import {
  changeTimeText,
  failsAtOneEdge,
  failsSite,
  isTroubled,
  stateWords,
  targetHint,
  targetText,
} from '../../services/health/api/target-text.ts'
import type { EdgeReport } from '../edges/status.ts'
import { type HealthFilter, readDomainHealth } from '../health/read-health.ts'
import { surveyHealth } from '../health/site-health.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { signsSilently } from '../wallet/signs-silently.ts'
import {
  type CheckResult,
  type Checks,
  notApplicable,
  notChecked,
  nothingFound,
  ok,
  orElse,
  warning,
} from './check-result.ts'
import { unknown, visitorsFail } from './verdict.ts'

interface TargetSource extends HealthFilter {
  readonly chain: OpenChain
  readonly reports: readonly EdgeReport[]
  /** Domains whose records are read if there is no key to sign with. */
  readonly domains: readonly string[]
}

const shownMax = 20
const changesShown = 4

/** Never asks for a passphrase. */
export async function checkTargets(source: TargetSource): Promise<Checks> {
  const { chain, reports, site, domain, domains } = source
  const able = reports.flatMap(({ edge, status }) => (status === undefined ? [] : edge))
  if (able.length === 0) return [notChecked('health checks', 'no edge reports them')]
  const isWhole = site === undefined && domain === undefined
  try {
    if (domain !== undefined || !(await signsSilently(chain))) {
      const ofDomains = await Promise.all(domains.map(one => readDomainHealth(able, one)))
      const unread = site === undefined ? [] : unreadFailures(reports)
      return orElse([...targetResults(ofDomains.flat(), isWhole), ...unread], nothingFound)
    }
    const channel = await PrivateEdges.open(chain)
    const { edges, holder } = channel.wayTo(able)
    const { targets, siteFailures } = await surveyHealth({ wallet: await chain.usedWallet(), edges, holder })
    const isWanted = (one: { site?: string | undefined }): boolean => isWhole || one.site === site
    const isExplained = (one: SiteFailure): boolean =>
      targets.some(target => target.site === one.site && isTroubled(target))
    const failures = siteFailures.filter(one => isWanted(one) && !isExplained(one)).slice(0, shownMax)
    const results = [...failures.map(resultOfFailure), ...targetResults(targets.filter(isWanted), isWhole)]
    return orElse(results, notApplicable)
  } catch (error) {
    if (!isFault(error)) throw error
    return [notChecked('health checks', error.message, error.hint)]
  }
}

/** Without a signature, edges say that a target fails, but not whose. Cached pages may hide that from other checks. */
export function unreadFailures(reports: readonly Pick<EdgeReport, 'status'>[]): Checks {
  const kinds = reports.flatMap(({ status }) => status?.problems ?? []).map(({ kind }) => kind)
  if (!kinds.includes('origin') && !kinds.includes('service')) return nothingFound
  const what = 'an origin or a service of this network is failing, and it may belong to this site'
  return [
    unknown(
      'readers',
      'health checks',
      what,
      '`inxt sites` opens your wallet, and shows the state of each site.',
    ),
  ]
}

/** For a whole network, the healthy targets share one line. */
export function targetResults(targets: readonly TargetHealth[], isWhole: boolean): CheckResult[] {
  const rank = (target: TargetHealth): number =>
    failsSite(target) ? -1 : isTroubled(target) ? 0 : target.state === 'healthy' ? 2 : 1
  const sorted = targets.toSorted((a, b) => rank(a) - rank(b))
  const shown = sorted.filter(one => !isWhole || rank(one) < 2).slice(0, shownMax)
  const others = Map.groupBy(sorted.slice(shown.length), ({ state }) => state)
  const summaries = [...others].map(([state, { length }]) => {
    const count = counted(length, shown.length === 0 ? 'target' : 'more target')
    const what = `${count} ${length === 1 ? 'is' : 'are'} ${stateWords[state]}`
    return state === 'healthy'
      ? ok('health checks', what)
      : warning(
          'health checks',
          what,
          '`inxt sites` lists the failing sites, and `inxt doctor SITE` their targets.',
        )
  })
  return [...shown.map(resultOf), ...summaries]
}

function resultOfFailure({ site, reason, isLasting }: SiteFailure): CheckResult {
  const hint = printableText(`\`inxt logs ${site} --requests --since 10m\` shows the failed requests.`)
  return (isLasting ? visitorsFail : warning)('errors', printableText(`${site}: ${reason}`), hint)
}

function resultOf(target: TargetHealth): CheckResult {
  const { kind, state, since, changes } = target
  // `since` belongs to the state, which a failure at one edge does not change.
  const what = targetText(target) + (failsAtOneEdge(target) ? '' : ` (since ${changeTimeText(since)})`)
  const history = changes
    .filter(({ at }) => at < since)
    .slice(0, changesShown)
    .map(({ at, state, reason }) => {
      const why = reason === '' ? '' : `: ${printableText(reason.slice(0, 200))}`
      return `From ${changeTimeText(at)}, it was ${stateWords[state]}${why}`
    })
  const hint = [...(isTroubled(target) ? [targetHint(target)] : []), ...history].join('\n')
  if (state === 'healthy' && !isTroubled(target)) return { ...ok(kind, what), hint }
  return (failsSite(target) ? visitorsFail : warning)(kind, what, hint)
}
