// POST /inxt/traffic: the sums by which `inxt stats` ranks any number of sites.

import { runInSlices } from '../../base/io/yield.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { requireValid, serve, type UncheckedRequest } from '../../edge/serve-route.ts'
import type { GrantCheck, Granted } from '../access/check-grant.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { lastDays } from './api/usage.ts'
import { addCount } from './api/waits.ts'
import { maySeePaths, type UsageRouteOptions } from './usage-route.ts'

const pathsMax = 10

export function createTrafficRoute(options: UsageRouteOptions, granted: GrantCheck): Routes {
  const check = (request: UncheckedRequest) => (name: string) =>
    granted.check({ ...request, route: publisherApi.usage, params: { name } })
  return serve(publisherApi.traffic, { caller: 'member', check }, async ({ body, caller: checkFor }) => {
    const callers: Granted[] = []
    for (const name of new Set(body.names)) callers.push(await checkFor(name))
    await options.collectUsage?.()
    const days = lastDays(body.days, options.now())
    const sites = new Map<string, [string, number][]>()
    for (const caller of callers) {
      const top = async (store: 'usage' | 'trafficDetails', prefix: string) => {
        const sums = new Map<string, number>()
        const names = [caller.grant.name]
        await runInSlices(
          options[store].readInSteps(days, names, prefix, row => addCount(sums, row.unit, row.amount)),
        )
        return [...sums].sort(([, a], [, b]) => b - a).slice(0, pathsMax)
      }
      const rows = []
      for (const unit of ['bytes', 'check-bytes', 'edge-bytes']) rows.push(...(await top('usage', unit)))
      if (await maySeePaths(options, caller))
        for (const kind of ['sent ', 'slow ']) rows.push(...(await top('trafficDetails', kind)))
      sites.set(caller.grant.name, rows)
      requireValid(caller)
    }
    return { sites: Object.fromEntries(sites), link: options.linkFor?.(callers[0]!.account, body.days) }
  })
}
