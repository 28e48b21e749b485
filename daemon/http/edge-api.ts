// The edge's own HTTP interface: status, provider records, certificates, and uploads (base/api/edge.ts).

import {
  certificatesPath,
  type EdgeStatus,
  type HoldersResponse,
  holdersPath,
  listedBlocksPath,
  type RecordsResponse,
  recordsPath,
  statusPath,
} from '../../base/api/edge.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Route, RouteRequest, Routes } from '../../edge/dependencies.ts'
import { createClientLimits } from './api-rate-limits.ts'
import { listedBlocksRoute } from './block-batch-route.ts'
import { cacheStatus } from './cached-status.ts'
import { createGrantCheck } from './check-grant.ts'
import { createLogRoute, type LogRouteOptions } from './log-route.ts'
import { createUploadRoutes, type UploadsOptions } from './upload-routes.ts'
import { createUsageRoute, type UsageRouteOptions } from './usage-route.ts'

export interface RoutesOptions extends UploadsOptions, UsageRouteOptions, LogRouteOptions {
  readonly status: () => EdgeStatus
  readonly holders: (cid: string) => Promise<HoldersResponse['holders']>
  readonly records: (key: string) => Promise<RecordsResponse['records']>
  /** The certificate of a host, encrypted for the edge that requests it. */
  readonly certificate: (host: string, question: string) => Promise<{ letter: string }>
}

export function createRoutes(options: RoutesOptions): Routes {
  const limits = createClientLimits(options.steadyNow)
  const granted = createGrantCheck(options, limits)
  const status = cacheStatus(options.status, options.steadyNow)
  const route = (answer: (request: RouteRequest) => Promise<unknown>): Route => ({
    bytesMax: 0,
    answer: async request => ({ status: 200, json: await answer(request) }),
  })
  return {
    [`GET ${statusPath}`]: { bytesMax: 0, answer: async () => ({ status: 200, encoded: status() }) },
    [`GET ${holdersPath}/<cid>`]: route(async ({ params, client }) => {
      const cid = formatCid(parseCid(params['cid']!))
      return { holders: await limits.lookUp(client, cid, () => options.holders(cid)) }
    }),
    [`GET ${recordsPath}`]: route(async ({ query, client }) => {
      const key = query.get('key') ?? ''
      return { records: await limits.lookUp(client, `key ${key}`, () => options.records(key)) }
    }),
    [`GET ${certificatesPath}/<host>`]: route(({ params, query }) =>
      options.certificate(params['host']!, query.get('for') ?? ''),
    ),
    [`POST ${listedBlocksPath}`]: listedBlocksRoute(options.blocks),
    ...createUploadRoutes(options, granted),
    ...createUsageRoute(options, granted),
    ...createLogRoute(options, granted),
  }
}
