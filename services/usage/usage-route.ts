// GET /inxt/usage/<name>: the statistics of a site. They need a grant, since they tell
// competitors how well the site does.

import { withoutFault } from '../../base/fault.ts'
import type { Place } from '../../base/geography/globe.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { GrantCheck, Granted } from '../access/check-grant.ts'
import type { SiteAccess } from '../access/site-access.ts'
import { publisherApi, type UsageResponse } from '../publish/api/publisher.ts'
import { lastDays, type UsageReader } from './api/usage.ts'
import type { UsageStore } from './io/usage-store.ts'

export interface UsageRouteOptions {
  readonly access: Pick<SiteAccess, 'require'>
  readonly usage: UsageReader & Pick<UsageStore, 'readVisitors' | 'readInSteps'>
  readonly trafficDetails: UsageReader & Pick<UsageStore, 'readInSteps'>
  readonly now: () => number
  /** Resolves when the workers have reported what they have counted. */
  readonly collectUsage?: () => Promise<unknown>
  readonly geography?: EdgeGeography
  /** Returns what the whole machine has sent, if it is measured and this account may know. */
  readonly linkFor?: (account: string, days: number) => UsageResponse['link']
}

export interface EdgeGeography {
  readonly place: () => Place | undefined
  /** Returns the median round trip in ms between this edge and the visitors of all sites from a country. */
  readonly roundTripTo: (country: string) => number | undefined
}

/** The details for smoke tests are in neither list, because they repeat the paths. */
const plainUnits = /^(hour|hour-errors|status|result|miss|referrer|wait|hour-wait) /
const pathUnits = /^(path|missing|failed|sent|slow) /

/** Any path may be a one-time or share link, so it is as secret as the request log. */
export async function maySeePaths(
  { access }: Pick<UsageRouteOptions, 'access'>,
  { account, grant }: Granted,
): Promise<boolean> {
  return (await access.require(account, 'logs', grant.name).catch(withoutFault)) !== undefined
}

export function createUsageRoute(options: UsageRouteOptions, granted: GrantCheck): Routes {
  const { usage, trafficDetails, collectUsage, geography } = options
  return serve(publisherApi.usage, granted, async ({ params, query, caller }) => {
    const hidesPaths = query.details !== undefined && !(await maySeePaths(options, caller))
    await collectUsage?.()
    const days = usage.days().slice(-query.days)
    const rowsOf = (reader: UsageReader, ofDays = reader.days().slice(-query.days)) =>
      ofDays.flatMap(day =>
        reader.read(day, params.name).map(({ service, unit, amount }) => ({ day, service, unit, amount })),
      )
    const details = query.details
      ? rowsOf(trafficDetails).filter(
          ({ unit }) => plainUnits.test(unit) || (!hidesPaths && pathUnits.test(unit)),
        )
      : []
    for (const prefix of query.details ? [] : ['referrer ', 'miss '])
      await runInSlices(
        trafficDetails.readInSteps(days, [params.name], prefix, ({ day, unit, amount }) => {
          details.push({ day, service: 'traffic', unit, amount })
        }),
      )
    const rows = [...rowsOf(usage, days), ...withSummedWaits(details, lastDays(query.days, options.now()))]
    const visitors = days.flatMap(day => {
      const sketch = usage.readVisitors(day, params.name)
      return sketch === undefined ? [] : { day, sketch: Buffer.from(sketch).toString('base64') }
    })
    return {
      usage: rows,
      visitors,
      link: options.linkFor?.(caller.account, query.days),
      ...(hidesPaths && { hidesPaths }),
      ...(geography && geographyOf(geography, rows)),
    }
  })
}

/**
 * A month of histograms for each country would not fit into a response. The first and last day stay apart, because the
 * client's clock may show another date.
 */
function withSummedWaits(rows: UsageResponse['usage'], period: readonly string[]): UsageResponse['usage'] {
  const inner = new Set(period.slice(1, -1))
  const groups = Map.groupBy(rows, row =>
    row.unit.startsWith('wait ') && inner.has(row.day) ? row.unit : row,
  )
  return Array.from(groups.values(), same => ({
    ...same[0]!,
    amount: same.reduce((sum, { amount }) => sum + amount, 0),
  }))
}

/** Names only the countries of this site, because the others would tell where the visitors of other sites are. */
function geographyOf({ place, roundTripTo }: EdgeGeography, rows: readonly { unit: string }[]) {
  const roundTripsMs: Record<string, number> = {}
  for (const country of new Set(rows.flatMap(({ unit }) => /^requests-([A-Z]{2})$/.exec(unit)?.[1] ?? []))) {
    const ms = roundTripTo(country)
    if (ms !== undefined) roundTripsMs[country] = ms
  }
  const own = place()
  return { roundTripsMs, ...(own && { place: { latitude: own.latitude, longitude: own.longitude } }) }
}
