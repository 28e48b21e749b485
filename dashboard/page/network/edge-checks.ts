// The health of an edge: the checks of `inxt doctor` that its status allows, and what only other edges know of it.

import coerce from 'semver/functions/coerce.js'
import compare from 'semver/functions/compare.js'
import type { WhyResponse } from '../../../base/api/edge.ts'
import { type CheckResult, failed, ok, warning } from '../../../client/checks/check-result.ts'
import { type EdgeOverview, isUp } from '../../overviews/edge-summaries.ts'

export type Reputation = WhyResponse['candidates'][number]['reputation']

/** Score of an unknown edge. Edges with a lower score get fewer requests. */
const neutralScore = 0.6

export function checksOf(
  edge: EdgeOverview,
  all: readonly EdgeOverview[],
  reputation?: Reputation,
): CheckResult[] {
  const { report, seen } = edge
  if (report === undefined) {
    if (isUp(edge)) return [ok('edge', 'is alive, as another edge sees it')]
    const others = seen.by === 0 ? '' : `; ${seen.alive} of ${seen.by} edges think that it is alive`
    return [failed('edge', `does not answer${others}`, 'Run `sudo inxt doctor` on its server.')]
  }
  const checks = [...report.checks]
  const wrong = reputation?.evidence.find(({ kind }) => kind === 'reported-wrong-data')?.count ?? 0
  if (wrong > 0 && !report.isExcluded)
    checks.push(
      warning('data', `${Math.round(wrong)} other edges report wrong data`, 'Check its disk and memory now.'),
    )
  if (reputation !== undefined && !reputation.excluded && reputation.score < neutralScore)
    checks.push(
      warning(
        'reputation',
        'other edges miss answers, and ask it less',
        'Check its load and its connection.',
      ),
    )
  const newest = all
    .flatMap(other => other.report?.version ?? [])
    .sort(byVersion)
    .at(-1)!
  if (byVersion(report.version, newest) < 0)
    checks.push(warning('version', `other edges run version ${newest}`, 'Upgrade this edge.'))
  return checks
}

/** Returns the first check that has failed, or else the first warning. */
export function worstOf(checks: readonly CheckResult[]): CheckResult | undefined {
  return checks.find(({ state }) => state === 'failed') ?? checks.find(({ state }) => state === 'warning')
}

function byVersion(a: string, b: string): number {
  return compare(coerce(a) ?? '0.0.0', coerce(b) ?? '0.0.0')
}
