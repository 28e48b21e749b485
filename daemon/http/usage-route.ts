// GET /inxt/usage/<name>: the statistics of a site. They need a grant, since they tell
// competitors how well the site does.

import { publisherApi } from '../../base/api/publisher.ts'
import type { UsageReader } from '../../base/usage.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { GrantCheck } from './check-grant.ts'

export interface UsageRouteOptions {
  readonly usage: UsageReader
  readonly trafficDetails: UsageReader
  /** Resolves when the reader threads have reported what they have counted. */
  readonly collectUsage?: () => Promise<unknown>
}

export function createUsageRoute(
  { usage, trafficDetails, collectUsage }: UsageRouteOptions,
  granted: GrantCheck,
): Routes {
  return serve(publisherApi.usage, granted, async ({ params, query }) => {
    await collectUsage?.()
    const rowsOf = (reader: UsageReader) =>
      reader
        .days()
        .slice(-query.days)
        .flatMap(day =>
          reader.read(day, params.name).map(({ service, unit, amount }) => ({ day, service, unit, amount })),
        )
    // The rows for smoke tests repeat the paths, and would triple the answer.
    const details = query.details
      ? rowsOf(trafficDetails).filter(({ unit }) => !/^(worked|shared) /.test(unit))
      : []
    return { usage: rowsOf(usage).concat(details) }
  })
}
