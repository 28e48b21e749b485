// GET /inxt/usage/<name>: the statistics of a site. Only its owner and its deploy key may read them, since they tell
// competitors how well the site does.

import { publisherApi } from '../../base/api/publisher.ts'
import type { UsageReader } from '../../base/usage.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { GrantCheck } from './check-grant.ts'

export interface UsageRouteOptions {
  readonly usage: UsageReader
}

export function createUsageRoute({ usage }: UsageRouteOptions, granted: GrantCheck): Routes {
  return serve(publisherApi.usage, granted, ({ params, query }) => ({
    usage: usage
      .days()
      .slice(-query.days)
      .flatMap(day =>
        usage.read(day, params.name).map(({ service, unit, amount }) => ({ day, service, unit, amount })),
      ),
  }))
}
