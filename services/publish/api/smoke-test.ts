// The routes that tell a smoke test which pages of a site matter.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, type Infer, nonNegative } from '../../../base/schema.ts'
import { isPlainPath, namedPathsMax } from '../../../edge/sites/smoke-test-paths.ts'

export const visitedPagesMax = 200
export const testedSitesMax = 100

export const pageHost = v.pipe(v.string(), v.regex(/^[a-z0-9_.-]{1,253}$/))
export const pagePath = v.pipe(v.string(), v.check(isPlainPath, 'must be a path'))

const pages = v.pipe(
  v.array(
    v.object({ host: pageHost, path: pagePath, requests: nonNegative, hasSeveralVisitors: v.boolean() }),
  ),
  v.maxLength(visitedPagesMax),
)

const siteVisits = v.object({
  host: about(pageHost, 'The host of the site under the suffix.'),
  named: about(v.pipe(v.array(pagePath), v.maxLength(namedPathsMax)), 'The paths in `_smoke-test`.'),
  visited: about(
    pages,
    'Pages that several anonymous visitors got today or yesterday (UTC), and that no access rule covers.',
  ),
  seen: about(pages, 'Other files and start pages that visitors got.'),
})

export type SiteVisits = Infer<typeof siteVisits>
export type VisitedPage = SiteVisits['visited'][number]

export const smokeTestApi = defineRoutes({
  visitsOfSite: {
    method: 'GET',
    path: '/inxt/visits/<name>',
    summary:
      'Returns the pages that a smoke test may request. It also accepts a grant for a smoke test or for values. ' +
      'The grant must name its holder. Visited pages need a grant for a smoke test, or the right to logs.',
    caller: 'publisher',
    action: 'statistics',
    response: siteVisits,
  },
  visitsOfEdge: {
    method: 'GET',
    path: '/inxt/visits',
    summary: "Returns the same for the edge's busiest sites. It needs the local secret of the edge.",
    caller: 'anybody',
    response: v.object({ sites: v.pipe(v.array(siteVisits), v.maxLength(testedSitesMax)) }),
  },
})

export const byRequests = (a: VisitedPage, b: VisitedPage): number => b.requests - a.requests
