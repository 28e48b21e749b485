// What the edges counted for a site: visitors, and requests by time, path, status, cache result, country and edge.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { shareText } from '../../../base/text/share-text.ts'
import type { RequestsBy, SiteStatistics, Traffic as Sums } from '../../../client/usage/site-statistics.ts'
import {
  causeTables,
  type StatisticsTable,
  serverTable,
  siteTable,
} from '../../../client/usage/statistics-tables.ts'
import { Chart } from '../controls/chart.tsx'
import { Card, Choice, Table } from '../controls/layout.tsx'
import { Shares } from '../controls/lists.tsx'
import { Empty, Warnings } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { numberText, sentenceText } from '../format-text.ts'
import type { SiteProps } from '../sites/site-state.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { Countries } from './countries.tsx'
import { Visitors } from './visitors.tsx'

const periods = [
  [1, 'Today'],
  [7, '7 days'],
  [30, '30 days'],
] as const
const hourMs = 3_600_000

const cacheResults = new Map([
  ['file', 'a file of the site'],
  ['function', 'answered by a function'],
  ['hit', 'from the cache'],
  ['miss', 'fetched from the origin'],
  ['revalidated', 'confirmed by the origin'],
  ['stale', 'kept while the origin failed'],
  ['bypass', 'never cached'],
  ['blocked', 'refused by a rule or a limit'],
  ['abandoned', 'the visitor left before the response'],
  ['edge', 'a redirect or an error of the edge'],
])
const statusClasses = ['', 'interim', 'success', 'redirect or unchanged', 'client error', 'server error']

export function useTraffic(name: string, days: number) {
  const reading = useOperation(
    'site.statistics',
    { sites: [name], days, details: true },
    { signs: true, repeatMs: 60_000 },
  )
  return { ...reading, result: reading.result?.[0] }
}

export function Traffic({ site: { name } }: SiteProps) {
  const [days, setDays] = useState<number>(7)
  const traffic = useTraffic(name, days)
  const tools = (
    <>
      <Choice label="Period" choices={periods} value={days} choose={setDays} />
      <button type="button" onClick={traffic.reload}>
        Refresh
      </button>
    </>
  )
  return (
    <>
      <Card class="wide" title="Traffic" note="Days begin at midnight UTC." tools={tools}>
        <Read of={traffic} what="traffic">
          {statistics => <TrafficSummary statistics={statistics} />}
        </Read>
      </Card>
      {traffic.result && hasTraffic(traffic.result) && (
        <>
          <Visitors statistics={traffic.result} />
          <Countries statistics={traffic.result} />
          <Tables tables={causeTables(traffic.result, 10)} />
          <Breakdowns statistics={traffic.result} />
        </>
      )}
    </>
  )
}

const sumOf = ({ days }: SiteStatistics, key: keyof Sums | 'visitors'): number =>
  days.reduce((sum, day) => sum + day[key], 0)

/** A WebSocket counts as a request only when it ends. */
const hasTraffic = ({ days }: SiteStatistics): boolean => days.some(day => day.requests + day.bytes > 0)

/** Returns hours for a week or less, unless an edge has counted requests without them. */
function pointsOf(statistics: SiteStatistics) {
  const { days, details } = statistics
  const hours = new Map(details?.hours.map(hour => [hour.at, hour]))
  const hourly = [...hours.values()].reduce((sum, { requests }) => sum + requests, 0)
  if (days.length > 7 || hourly < 0.9 * sumOf(statistics, 'requests'))
    return { step: 'day' as const, points: days.map(day => ({ ...day, at: Date.parse(day.day) })) }
  const times = Array.from({ length: 24 * days.length }, (_, i) => Date.parse(days[0]!.day) + i * hourMs)
  const shown = days.length === 1 ? times : times.filter(at => at <= Date.now())
  return { step: 'hour' as const, points: shown.map(at => hours.get(at) ?? { at, requests: 0, errors: 0 }) }
}

const missingTexts = ({ missingEdges }: Pick<SiteStatistics, 'missingEdges'>): string[] =>
  missingEdges.map(({ address, why }) => `The figures of ${address} are missing: ${why}`)

export function TrafficSummary({ statistics }: { readonly statistics: SiteStatistics }) {
  const sum = (key: keyof Sums): number => sumOf(statistics, key)
  const admitted = sum('requests') - sum('blocked')
  const { step, points } = pointsOf(statistics)
  return (
    <>
      <Warnings texts={[...missingTexts(statistics), ...statistics.notes]} />
      {!hasTraffic(statistics) ? (
        <Empty title="No requests in this period">
          <p>Open the site, and its first figures appear here.</p>
        </Empty>
      ) : (
        <>
          <Figures
            rows={[
              ['Visitors', numberText(sumOf(statistics, 'visitors')), 'sum of the days'],
              ['Requests', numberText(sum('requests'))],
              ['Sent', sizeText(sum('bytes'))],
              [
                'From the edge',
                shareText(sum('cacheHits'), admitted),
                'files, cache hits and its own answers',
              ],
              ['Blocked', numberText(sum('blocked')), 'by a rule or a limit'],
              [
                'Errors',
                shareText(sum('errors'), admitted),
                `${numberText(sum('serverErrors'))} with status 5xx`,
              ],
            ]}
          />
          <Chart
            label={`Requests and errors per ${step}`}
            step={step}
            times={points.map(({ at }) => at)}
            series={[
              { label: 'Requests', colour: 'accent', values: points.map(({ requests }) => requests) },
              { label: 'Errors', colour: 'bad', values: points.map(({ errors }) => errors) },
            ]}
          />
        </>
      )}
    </>
  )
}

/** Reads only on demand, because each edge sums up all sites. */
export function TrafficRanking({ days }: { readonly days: number }) {
  const [isOpen, setOpen] = useState(false)
  const ranking = useOperation('site.rankTraffic', isOpen ? { days } : undefined, {
    signs: true,
    repeatMs: Infinity,
  })
  return isOpen ? (
    <Read of={ranking} what="traffic">
      {found => (
        <>
          <Warnings texts={missingTexts(found)} />
          <Tables tables={[siteTable(found.sites), serverTable(found.sites)]} />
        </>
      )}
    </Read>
  ) : (
    <button type="button" onClick={() => setOpen(true)}>
      Rank all sites by their traffic in {days} days
    </button>
  )
}

function Tables({ tables }: { readonly tables: readonly StatisticsTable[] }) {
  return tables.map(([title, heads, rows, note]) => (
    <Card key={title} class="wide" title={title} note={note}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboards scroll the table */}
      <div class="result" tabIndex={0}>
        <Table heads={heads.map(sentenceText)}>
          {rows.map(cells => (
            <tr key={cells[0]}>
              {cells.map((cell, i) => (
                <td key={i}>{cell}</td>
              ))}
            </tr>
          ))}
        </Table>
      </div>
    </Card>
  ))
}

function Breakdowns({ statistics: { details } }: { readonly statistics: SiteStatistics }) {
  const card = (
    title: string,
    rows: readonly RequestsBy[] = [],
    none = 'None so far.',
    noteOf?: (value: string) => string | undefined,
  ) => (
    <Card title={title}>
      <Shares
        none={none}
        rows={rows.map(({ value, requests }) => ({
          title: value,
          note: noteOf?.(value),
          amount: requests,
          text: numberText(requests),
        }))}
      />
    </Card>
  )
  const rare = 'A path is listed after two requests on a day.'
  return (
    <>
      {card('Paths', details?.paths, rare)}
      {card('Not found', details?.missingPaths, rare)}
      {card('Status', details?.statuses, undefined, status => statusClasses[Number(status[0])])}
      {card('Cache result', details?.cacheResults, undefined, result => cacheResults.get(result))}
    </>
  )
}
