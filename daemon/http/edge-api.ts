// The edge's own HTTP interface: status, provider records and uploads (base/api/edge.ts).

import { type EdgeStatus, edgeApi, type HoldersResponse, type RecordsResponse } from '../../base/api/edge.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { createGrantCheck } from '../../services/access/check-grant.ts'
import type { KeyCheck } from '../../services/access/key-check.ts'
import { createKeyUseRoute, type KeyUseRouteOptions } from '../../services/access/key-use-route.ts'
import { publicStatus, statusInView, unauthenticatedStatus } from '../../services/monitoring/public-status.ts'
import type { SeesDetails } from '../../services/monitoring/status-secret.ts'
import type { TeamPrivacy } from '../../services/privacy/team-privacy.ts'
import { createUploadRoutes, type UploadsOptions } from '../../services/publish/upload-routes.ts'
import { createTrafficRoute } from '../../services/usage/traffic-route.ts'
import { createUsageRoute, type UsageRouteOptions } from '../../services/usage/usage-route.ts'
import { createVisitsRoutes, type VisitsOptions } from '../../services/usage/visits-routes.ts'
import { listedBlocksRoute } from './block-batch-route.ts'
import { cacheStatus, reuseResult } from './cached-status.ts'
import { createLogRoute, type LogRouteOptions } from './log-route.ts'
import { createSignInTestRoute, type SignInTestOptions } from './sign-in-test-route.ts'

export interface RoutesOptions extends UploadsOptions, UsageRouteOptions, LogRouteOptions, SignInTestOptions {
  readonly access: UploadsOptions['access'] & KeyUseRouteOptions['access']
  readonly status: () => EdgeStatus
  /** Other clients get the `publicStatus`. */
  readonly seesDetails: SeesDetails
  readonly visits: Omit<VisitsOptions, keyof UsageRouteOptions>
  readonly isUnauthenticated: KeyCheck['isUnauthenticated']
  readonly viewOf: KeyCheck['viewOf']
  readonly isInView: TeamPrivacy['isInView']
  readonly holders: (cid: string) => Promise<HoldersResponse['holders']>
  readonly isPublic: (root: string) => Promise<boolean>
  readonly records: (key: string) => Promise<RecordsResponse['records']>
}

export function createRoutes(options: RoutesOptions): Routes {
  const limits = createClientLimits(options.steadyNow)
  const granted = createGrantCheck(options, limits)
  const status = cacheStatus(options.status, options.steadyNow)
  const reduced = cacheStatus(() => publicStatus(options.status()), options.steadyNow)
  const minimal = cacheStatus(() => unauthenticatedStatus(options.status()), options.steadyNow)
  const whole = reuseResult(options.status, options.steadyNow)
  return {
    ...serve(edgeApi.status, async request => {
      if (options.seesDetails(request)) return status()
      if (await options.isUnauthenticated(request)) return minimal()
      const view = await options.viewOf(request)
      if (view === undefined) return reduced()
      return statusInView(whole(), view, options.visits.suffix, root => options.isInView(view, root))
    }),
    ...serve(edgeApi.holders, async ({ params, client }) => {
      const cid = formatCid(parseCid(params.cid))
      const holders = await limits.lookUp(client, cid, () => options.holders(cid))
      return { holders, ...(!(await options.isPublic(cid)) && { isWithheld: true }) }
    }),
    ...serve(edgeApi.records, async ({ query: { key }, client }) => ({
      records: await limits.lookUp(client, `key ${key}`, () => options.records(key)),
    })),
    ...listedBlocksRoute(options.blocks),
    ...createUploadRoutes(options, granted),
    ...createUsageRoute(options, granted),
    ...createTrafficRoute(options, granted),
    ...createVisitsRoutes({ ...options, ...options.visits }, granted),
    ...createLogRoute(options, granted),
    ...createSignInTestRoute(options, granted),
    ...createKeyUseRoute(options),
  }
}
