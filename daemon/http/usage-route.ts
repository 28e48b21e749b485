// GET /inxt/usage/<name>: the statistics of a site. They need a grant, since they tell
// competitors how well the site does.

import { publisherApi } from '../../base/api/publisher.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { UsageReader } from '../../base/usage.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { UsageStore } from '../usage/io/usage-store.ts'
import type { GrantCheck } from './check-grant.ts'

export interface UsageRouteOptions {
  readonly usage: UsageReader & Pick<UsageStore, 'readVisitors'>
  readonly trafficDetails: UsageReader & Pick<UsageStore, 'readInSteps'>
  /** Resolves when the workers have reported what they have counted. */
  readonly collectUsage?: () => Promise<unknown>
}

export function createUsageRoute(
  { usage, trafficDetails, collectUsage }: UsageRouteOptions,
  granted: GrantCheck,
): Routes {
  return serve(publisherApi.usage, granted, async ({ params, query }) => {
    await collectUsage?.()
    const days = usage.days().slice(-query.days)
    const rowsOf = (reader: UsageReader, ofDays = reader.days().slice(-query.days)) =>
      ofDays.flatMap(day =>
        reader.read(day, params.name).map(({ service, unit, amount }) => ({ day, service, unit, amount })),
      )
    // The rows for smoke tests repeat the paths, and would triple the answer.
    const details = query.details
      ? rowsOf(trafficDetails).filter(({ unit }) => !/^(worked|shared) /.test(unit))
      : []
    if (!query.details)
      await runInSlices(
        trafficDetails.readInSteps(days, [params.name], 'referrer ', ({ day, unit, amount }) => {
          details.push({ day, service: 'traffic', unit, amount })
        }),
      )
    const rows = rowsOf(usage, days).concat(details)
    const visitors = days.flatMap(day => {
      const sketch = usage.readVisitors(day, params.name)
      return sketch === undefined ? [] : { day, sketch: Buffer.from(sketch).toString('base64') }
    })
    return { usage: rows, visitors }
  })
}
