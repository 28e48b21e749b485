// The routes that tell a smoke test which pages of a site matter.

import * as v from 'valibot'
import { about, type Infer, nonNegative } from '../schema.ts'
import { isPlainPath, namedPathsMax } from '../smoke-test-paths.ts'
import { defineRoutes } from './route.ts'

export const visitedPagesMax = 200
export const testedSitesMax = 100

export const pageHost = v.pipe(v.string(), v.regex(/^[a-z0-9_.-]{1,253}$/))
export const pagePath = v.pipe(v.string(), v.check(isPlainPath, 'must be a path'))

const siteVisits = v.object({
  host: about(pageHost, 'The host of the site under the suffix.'),
  named: about(v.pipe(v.array(pagePath), v.maxLength(namedPathsMax)), 'The paths in `_smoke-test`.'),
  visited: about(
    v.pipe(
      v.array(
        v.object({ host: pageHost, path: pagePath, requests: nonNegative, hasSeveralVisitors: v.boolean() }),
      ),
      v.maxLength(visitedPagesMax),
    ),
    'What a GET without a query got with success today or yesterday (UTC).',
  ),
})

export type SiteVisits = Infer<typeof siteVisits>
export type VisitedPage = SiteVisits['visited'][number]

export const smokeTestApi = defineRoutes({
  visitsOfSite: {
    method: 'GET',
    path: '/inxt/visits/<name>',
    summary:
      'Returns the pages that a smoke test may request. It also accepts a grant for a smoke test or for values. ' +
      'The grant must name its holder.',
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

/** Orders pages by importance. One client, such as a scanner, cannot outrank a page with several visitors. */
export const byImportance = (a: VisitedPage, b: VisitedPage): number =>
  Number(b.hasSeveralVisitors) - Number(a.hasSeveralVisitors) || b.requests - a.requests
