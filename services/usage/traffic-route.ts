// POST /inxt/traffic: the sums by which `inxt stats` ranks any number of sites.

import { runInSlices } from '../../base/io/yield.ts'
import type { Work } from '../../base/work-in-steps.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { requireValid, serve, type UncheckedRequest } from '../../edge/serve-route.ts'
import type { GrantCheck, Granted } from '../access/check-grant.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { lastDays } from './api/usage.ts'
import { addCount } from './api/waits.ts'
import type { UsageStore } from './io/usage-store.ts'
import { maySeePaths, type UsageRouteOptions } from './usage-route.ts'

const pathsMax = 10

type TopUnits = Map<string, [unit: string, amount: number][]>

export function createTrafficRoute(options: UsageRouteOptions, granted: GrantCheck): Routes {
  const check = (request: UncheckedRequest) => (name: string) =>
    granted.check({ ...request, route: publisherApi.usage, params: { name } })
  return serve(publisherApi.traffic, { caller: 'member', check }, async ({ body, caller: checkFor }) => {
    const callers: Granted[] = []
    const withPaths: string[] = []
    const names = [...new Set(body.names)]
    for (const name of names) {
      const caller = await checkFor(name)
      callers.push(caller)
      if (await maySeePaths(options, caller)) withPaths.push(name)
    }
    await options.collectUsage?.()
    const days = lastDays(body.days, options.now())
    const sites: TopUnits = new Map(names.map(name => [name, []]))
    for (const unit of ['bytes', 'check-bytes', 'edge-bytes'])
      await runInSlices(addTopUnits(sites, options.usage, days, names, unit))
    for (const kind of ['sent ', 'slow '])
      await runInSlices(addTopUnits(sites, options.trafficDetails, days, withPaths, kind))
    for (const caller of callers) requireValid(caller)
    return { sites: Object.fromEntries(sites), link: options.linkFor?.(callers[0]!.account, body.days) }
  })
}

/** One read serves all sites, because each read first collects the counts of all. Holds the sums of one at a time. */
function* addTopUnits(
  sites: TopUnits,
  store: Pick<UsageStore, 'readInSteps'>,
  days: readonly string[],
  names: readonly string[],
  prefix: string,
): Work<void> {
  const sums = new Map<string, number>()
  let current = ''
  const finishSite = (): void => {
    sites.get(current)?.push(...[...sums].sort(([, a], [, b]) => b - a).slice(0, pathsMax))
    sums.clear()
  }
  yield* store.readInSteps(days, names, prefix, ({ site, unit, amount }) => {
    if (site !== current) finishSite()
    current = site
    addCount(sums, unit, amount)
  })
  finishSite()
}
