// The tables that say what was slow and what used the traffic, for `inxt stats` and the dashboard.

import { sizeText } from '../../base/bytes.ts'
import type { ResponseTimes } from './response-times.ts'
import type { SiteStatistics } from './site-statistics.ts'
import type { SiteTraffic } from './traffic-ranking.ts'

export type StatisticsTable = readonly [title: string, heads: string[], rows: string[][], note?: string]

const numberText = (value: number): string => Math.round(value).toLocaleString('en')
const msText = (ms: number | undefined): string => (ms === undefined ? '–' : `${numberText(ms)} ms`)

const timeHeads = ['requests', 'median', '95th percentile', 'between edges', 'origin or function']
const timeNote = "Times to the first byte, without the visitor's round trip. The two parts are averages."
const errorNote = 'Paths that failed only once are not listed. The request log has them.'
const serverNote =
  '"Other" is the rest of what the interface sent: other sites, copies of files, uploads, headers, DNS and so on.\n' +
  'Removing a server removes its share of all statistics.'

function timeRow({ value, requests, medianMs, p95Ms, edgesMs, originMs }: ResponseTimes): string[] {
  return [value, numberText(requests), ...[medianMs, p95Ms, edgesMs, originMs].map(msText)]
}

/** Takes statistics with details. */
export function causeTables(site: SiteStatistics, pathsMax: number): StatisticsTable[] {
  const { times, waitedMsByPath, serverErrorsByPath, bytesByPath } = site.details!
  const top = (amounts: Readonly<Record<string, number>>, text: (amount: number) => string) =>
    Object.entries(amounts).flatMap(([path, amount], i) => (i < pathsMax ? [[path, text(amount)]] : []))
  const tables: StatisticsTable[] = [
    [
      'Response times by country',
      ['country', ...timeHeads],
      times.country.slice(0, 4 * pathsMax).map(timeRow),
    ],
    ['Response times by edge', ['edge', ...timeHeads], times.edge.map(timeRow)],
    ['Response times by hour', ['hour (UTC)', ...timeHeads], times.hour.slice(-24).map(timeRow), timeNote],
    ['Slow responses', ['slow path', 'total wait'], top(waitedMsByPath, msText)],
    ['Server errors', ['failing path', '5xx'], top(serverErrorsByPath, numberText), errorNote],
    ['Traffic by path', ['path', 'to visitors'], top(bytesByPath, sizeText)],
    serverTable([site]),
  ]
  return tables.filter(([, , rows]) => rows.length > 0)
}

/** Adds up the edges of each name, and puts the largest sum first. */
function ranked(groups: Iterable<readonly [string, SiteTraffic['edges']]>) {
  return Array.from(groups, ([name, edges]) => {
    const sumOf = (key: 'bytes' | 'edgeBytes'): number => edges.reduce((sum, edge) => sum + edge[key], 0)
    const cells = [name, sizeText(sumOf('bytes')), sizeText(sumOf('edgeBytes'))]
    return { name, cells, sum: sumOf('bytes') + sumOf('edgeBytes'), link: edges.at(-1)?.link }
  }).sort((a, b) => b.sum - a.sum)
}

export function serverTable(sites: readonly Pick<SiteTraffic, 'edges'>[]): StatisticsTable {
  const edges = sites.flatMap(site => site.edges)
  const rows = ranked(Map.groupBy(edges, ({ address }) => address)).map(({ cells, sum, link }) => {
    if (link === undefined) return [...cells, '–', '–', '–']
    const month = [link.monthBytes, link.allowanceBytes ?? []].flat().map(sizeText).join(' of ')
    return [...cells, link.bytes < sum ? '–' : sizeText(link.bytes - sum), sizeText(link.bytes), month]
  })
  const heads = ['server', 'to visitors', 'to edges', 'other', 'interface', 'this month']
  return ['Traffic by server', heads, rows, serverNote]
}

export function siteTable(sites: readonly SiteTraffic[]): StatisticsTable {
  const rows = ranked(sites.map(({ name, edges }) => [name, edges])).map(({ name, cells }) => {
    const { largestPath = '–', slowestPath = '–' } = sites.find(site => site.name === name)!
    return [...cells, largestPath, slowestPath]
  })
  return ['Traffic by site', ['site', 'to visitors', 'to edges', 'most traffic', 'slowest'], rows]
}
