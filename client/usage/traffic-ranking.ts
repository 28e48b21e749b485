// The traffic of any number of sites, with one request to each edge.

import { callEdge } from '../../base/io/edge-client.ts'
import { allSites } from '../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { addCount } from '../../services/usage/api/waits.ts'
import { reportMissingEdges } from '../edges/incomplete-list.ts'
import { openWayToEdges } from '../operations/signed-request.ts'
import { collectFigures, type MissingEdge } from './edge-figures.ts'
import {
  type SiteStatistics,
  type StatisticsRequest,
  signGrant,
  type TrafficRequest,
} from './site-statistics.ts'

export interface SiteTraffic {
  readonly name: string
  readonly edges: readonly Pick<SiteStatistics['edges'][number], 'address' | 'bytes' | 'edgeBytes' | 'link'>[]
  /** Paths with the most bytes and the longest total wait. Undefined without the right to read logs. */
  readonly largestPath: string | undefined
  readonly slowestPath: string | undefined
}

export interface TrafficRanking {
  readonly sites: readonly SiteTraffic[]
  readonly missingEdges: readonly MissingEdge[]
}

const timeoutMs = 30_000

/** Takes the labels of sites. Faults: access/denied, net/*. */
export async function rankTraffic(request: Omit<TrafficRequest, 'details'>): Promise<TrafficRanking> {
  const { sites, days } = request
  if (sites.length === 0) return { sites: [], missingEdges: [] }
  await using stack = new AsyncDisposableStack()
  const ranking = await askForRanking(
    { ...(await openWayToEdges(request, stack)), days, now: Date.now() },
    sites,
  )
  await reportMissingEdges(request, ranking.missingEdges, sites)
  return ranking
}

export async function askForRanking(
  request: Omit<StatisticsRequest, 'name'>,
  names: readonly string[],
): Promise<TrafficRanking> {
  const authorization = await signGrant({ ...request, name: allSites })
  const call = { body: { names, days: request.days }, authorization, timeoutMs }
  const { answers, missingEdges, fault } = await collectFigures(
    request.edges,
    edge => callEdge(edge, publisherApi.traffic, call),
    ({ sites }) => names.every(name => Object.hasOwn(sites, name)),
  )
  if (fault !== undefined) throw fault
  const sites = names.map(name => {
    const sums = new Map<string, number>()
    const edges = answers.map(({ address, figures: { sites, link } }) => {
      for (const [unit, amount] of sites[name]!) addCount(sums, unit, amount)
      const {
        bytes = 0,
        'check-bytes': checks = 0,
        'edge-bytes': edgeBytes = 0,
      } = Object.fromEntries(sites[name]!)
      return { address, bytes: Math.max(0, bytes - checks), edgeBytes, ...(link && { link }) }
    })
    const units = [...sums].sort(([, a], [, b]) => b - a).map(([unit]) => unit)
    const first = (kind: string) => units.find(unit => unit.startsWith(kind))?.slice(kind.length)
    return { name, edges, largestPath: first('sent '), slowestPath: first('slow ') }
  })
  return { sites, missingEdges }
}
