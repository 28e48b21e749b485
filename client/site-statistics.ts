// Statistics of a site for its owner: the sums of what all edges counted.
//
// Each edge reports what it counted itself, and nobody can check that. Impossible figures are left out, and their edge
// is named, like one that does not answer.

import type { UsageResponse } from '../base/api/publisher.ts'
import { publisherApi } from '../base/api/publisher.ts'
import { Fault, isFault } from '../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../base/io/edge-client.ts'
import { allSites, type GrantHolder, statisticsRoot } from '../registry-contract/signed/upload-grant.ts'
import { type Signer, signedGrant } from './signed-grant.ts'
import { labelOf, openWayToEdges, type SignedRequest } from './signed-request.ts'

export interface Traffic {
  readonly requests: number
  /** Only the bodies of responses count. */
  readonly bytes: number
  /** Requests served without another edge or an origin. */
  readonly cacheHits: number
  /** Functions of the site made these responses. */
  readonly functions: number
  /** `errors` counts the statuses 400 to 599, and `serverErrors` those from 500. */
  readonly errors: number
  readonly serverErrors: number
}

/**
 * Requests by country (ISO 3166-1), most first. An edge names a country only if several visitors came from it on the
 * day, so the sum is smaller than that of all requests.
 */
export type Countries = Readonly<Record<string, number>>

/** Each list has the most frequent value first. */
export interface TrafficDetails {
  /** Only hours with requests are listed, the oldest first. */
  readonly hours: readonly { readonly at: number; readonly requests: number; readonly errors: number }[]
  readonly statuses: readonly RequestsBy[]
  /** Requests by cache result as in the request log, such as `file`, `hit` and `miss`. */
  readonly cacheResults: readonly RequestsBy[]
  readonly countries: readonly RequestsBy[]
  /** Edges name frequent paths only. */
  readonly paths: readonly RequestsBy[]
  /** Paths that returned 404. */
  readonly missingPaths: readonly RequestsBy[]
}

export interface RequestsBy {
  readonly value: string
  readonly requests: number
}

export interface SiteStatistics {
  readonly name: string
  /** UTC days, ending with today. */
  readonly days: readonly (Traffic & { readonly day: string; readonly countries: Countries })[]
  /** DNS names an edge near the visitor, so the traffic of each edge shows where visitors are. */
  readonly edges: readonly (Traffic & { readonly address: string })[]
  /** Edges whose figures are missing in the sums. */
  readonly missingEdges: readonly { readonly address: string; readonly why: string }[]
  /** Totals of the services other than traffic. */
  readonly services: readonly { readonly service: string; readonly unit: string; readonly amount: number }[]
  /** Present only if requested. */
  readonly details?: TrafficDetails
}

export interface TrafficRequest extends SignedRequest {
  readonly sites: readonly string[]
  /** Number of days, ending with today; 400 at most. */
  readonly days: number
  /** Adds hours, statuses, cache results, countries and paths. */
  readonly details?: boolean
}

export interface StatisticsRequest {
  readonly wallet: Signer
  readonly edges: readonly EdgeEndpoint[]
  /** Grants name this holder. */
  readonly holder?: GrantHolder | undefined
  readonly name: string
  readonly days: number
  readonly details?: boolean | undefined
  /** System time in ms. */
  readonly now: number
}

type Usage = UsageResponse['usage']

/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000
const dayMs = 86_400_000
const timeoutMs = 5000
const concurrentMax = 8
const listedMax = 100
export const statisticsDaysMax = 400

/** Returns the traffic of each site, as its edges counted it. Faults: input/invalid, access/denied, net/*. */
export async function readStatistics(request: TrafficRequest): Promise<SiteStatistics[]> {
  const { days, details } = request
  if (!Number.isInteger(days) || days < 1 || days > statisticsDaysMax)
    throw new Fault('input/invalid', `days must be from 1 to ${statisticsDaysMax}, not ${days}`)
  const names = await Promise.all(request.sites.map(labelOf))
  await using stack = new AsyncDisposableStack()
  const asked = { ...(await openWayToEdges(request, stack)), days, details, now: Date.now() }
  if (names.length === 1) return [await siteStatistics({ ...asked, name: names[0]! })]
  return await statisticsOfSites(asked, names)
}

/** Fault of the first edge if no edge gives figures. */
export async function siteStatistics(request: StatisticsRequest): Promise<SiteStatistics> {
  return askEdges(request, await signGrant(request))
}

/** Asks the wallet once, unless the edges are of an earlier release. Faults as `siteStatistics`. */
export async function statisticsOfSites(
  request: Omit<StatisticsRequest, 'name'>,
  names: readonly string[],
): Promise<SiteStatistics[]> {
  const shared = request.holder && (await signGrant({ ...request, name: allSites }))
  const found: SiteStatistics[] = []
  const waiting = names.entries()
  const work = async (): Promise<void> => {
    for (const [i, name] of waiting)
      found[i] = await askEdges({ ...request, name }, shared ?? (await signGrant({ ...request, name })))
  }
  await Promise.all(Array.from({ length: concurrentMax }, work))
  return found
}

function signGrant({ wallet, holder, name, now }: StatisticsRequest): Promise<string> {
  return signedGrant(wallet, { name, root: statisticsRoot, untilAt: now + grantMs, holder })
}

async function askEdges(request: StatisticsRequest, authorization: string): Promise<SiteStatistics> {
  const { edges, name, days, now } = request
  const query = { days, details: request.details ? ('yes' as const) : undefined }
  const dates = Array.from({ length: days }, (_, i) => dateOf(now - (days - 1 - i) * dayMs))
  const ask = async (edge: EdgeEndpoint) => {
    const { address } = edge
    try {
      const call = { params: { name }, query, authorization, timeoutMs }
      const { usage } = await callEdge(edge, publisherApi.usage, call)
      if (!isPlausible(usage, dateOf(now + dayMs))) return { address, why: 'it reports impossible figures' }
      return { address, usage: usage.filter(({ day }) => dates.includes(day)) }
    } catch (error) {
      if (!isFault(error)) throw error
      return { address, why: error.message, fault: error }
    }
  }
  const answers = await Promise.all(edges.map(ask))
  const valid = answers.flatMap(({ address, usage }) => (usage === undefined ? [] : [{ address, usage }]))
  const failed = answers.find(({ fault }) => fault !== undefined)
  if (valid.length === 0 && failed !== undefined) throw failed.fault
  const all = valid.flatMap(({ usage }) => usage)
  return {
    name,
    days: dates.map(day => {
      const ofDay = all.filter(one => one.day === day)
      return { day, ...trafficOf(ofDay), countries: Object.fromEntries(countriesOf(ofDay)) }
    }),
    edges: valid.map(({ address, usage }) => ({ address, ...trafficOf(usage) })),
    missingEdges: answers.flatMap(({ address, why }) => (why === undefined ? [] : [{ address, why }])),
    services: servicesOf(all),
    ...(request.details && { details: detailsOf(all) }),
  }
}

/** The day in UTC. */
function dateOf(at: number): string {
  return new Date(at).toISOString().slice(0, 10)
}

/** Adds up the traffic in the units that begin with `kind`, by the rest of their names. */
function sumsOf(
  usage: Usage,
  kind: string,
  keyOf = (rest: string, _day: string) => rest,
): Map<string, number> {
  const sums = new Map<string, number>()
  for (const { day, service, unit, amount } of usage) {
    if (service !== 'traffic' || !unit.startsWith(kind)) continue
    const key = keyOf(unit.slice(kind.length), day)
    sums.set(key, (sums.get(key) ?? 0) + amount)
  }
  return sums
}

const ranked = (sums: Map<string, number>) => [...sums].sort(([, a], [, b]) => b - a)

function trafficOf(usage: Usage): Traffic {
  const sums = sumsOf(usage, '')
  const sum = (unit: string): number => sums.get(unit) ?? 0
  return {
    requests: sum('requests'),
    bytes: sum('bytes'),
    cacheHits: sum('cache-hits'),
    functions: sum('functions'),
    errors: sum('errors'),
    serverErrors: sum('server-errors'),
  }
}

function countriesOf(usage: Usage): [country: string, requests: number][] {
  return ranked(sumsOf(usage, 'requests-')).filter(([country]) => /^[A-Z]{2}$/.test(country))
}

function detailsOf(usage: Usage): TrafficDetails {
  const top = (kind: string): RequestsBy[] =>
    ranked(sumsOf(usage, kind))
      .slice(0, listedMax)
      .map(([value, requests]) => ({ value, requests }))
  const hourOf = (hour: string, day: string): string => `${day}T${hour.padStart(2, '0')}:00Z`
  const errors = sumsOf(usage, 'hour-errors ', hourOf)
  return {
    hours: [...sumsOf(usage, 'hour ', hourOf)]
      .map(([hour, requests]) => ({ at: Date.parse(hour), requests, errors: errors.get(hour) ?? 0 }))
      .filter(({ at, requests, errors }) => at > 0 && errors <= requests)
      .sort((a, b) => a.at - b.at),
    statuses: top('status '),
    cacheResults: top('result '),
    countries: top('requests-'),
    paths: top('path '),
    missingPaths: top('missing '),
  }
}

function servicesOf(usage: Usage): SiteStatistics['services'] {
  const sums = new Map<string, SiteStatistics['services'][number]>()
  for (const { service, unit, amount } of usage) {
    if (service === 'traffic') continue
    const key = `${service} ${unit}`
    sums.set(key, { service, unit, amount: amount + (sums.get(key)?.amount ?? 0) })
  }
  return [...sums.values()]
}

/** Returns false for figures that no edge can have counted. */
function isPlausible(usage: Usage, lastDay: string): boolean {
  return [...Map.groupBy(usage, ({ day }) => day)].every(([day, ofDay]) => {
    const { requests, cacheHits, functions, errors, serverErrors } = trafficOf(ofDay)
    return day <= lastDay && Math.max(cacheHits + functions, errors) <= requests && serverErrors <= errors
  })
}
