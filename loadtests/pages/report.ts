// The medians and ratios of a row, as a table or as JSON.

import { median } from '../median.ts'
import { peerNames } from './machines.ts'
import type { Row } from './rows.ts'
import type { Visit } from './visitor.ts'

/** Visits by server, or by state of the edge. */
export type Visits = ReadonlyMap<string, readonly Visit[]>

const titles = { firstPaint: 'first paint', largestPaint: 'largest paint', loaded: 'loaded', kB: 'kB' }
type Metric = keyof typeof titles

const references = {
  'best peer': peerNames,
  'best HTTP/2 peer': peerNames.filter(name => name !== 'caddy-h3'),
  baseline: ['baseline'],
  warm: ['warm'],
}

export function summaryOf(row: Row, visits: Visits) {
  const subject = row.state ?? 'inxt'
  const metrics = (Object.keys(titles) as Metric[]).filter(metric => metric in visits.get(subject)![0]!)
  const byMetric = <T>(figureOf: (metric: Metric) => T) =>
    Object.fromEntries(metrics.map(metric => [metric, figureOf(metric)]))
  const figuresOf = (name: string, metric: Metric) => {
    const rounds = visits.get(name)!.map(visit => Math.round(visit[metric]!))
    return { median: median(rounds), rounds }
  }
  const ratios: Record<string, Record<string, number>> = {}
  for (const [title, names] of Object.entries(references)) {
    const measured = names.filter(name => visits.has(name))
    if (measured.length === 0) continue
    ratios[title] = byMetric(metric => {
      const best = Math.min(...measured.map(name => figuresOf(name, metric).median))
      return Math.round((100 * figuresOf(subject, metric).median) / best) / 100
    })
  }
  const servers = Object.fromEntries(
    [...visits.keys()].map(name => [name, byMetric(metric => figuresOf(name, metric))]),
  )
  return { row: row.name, metrics, servers, ratios }
}

export function printSummary({ row, metrics, servers, ratios }: ReturnType<typeof summaryOf>): void {
  console.log()
  printLine(
    row,
    metrics.map(metric => titles[metric]),
  )
  for (const [name, figures] of Object.entries(servers)) {
    const cells = Object.values(figures).map(
      one => `${one.median} (${Math.min(...one.rounds)}-${Math.max(...one.rounds)})`,
    )
    printLine(`  ${name}`, cells)
  }
  for (const [title, figures] of Object.entries(ratios))
    printLine(
      `  to ${title}`,
      Object.values(figures).map(ratio => ratio.toFixed(2)),
    )
}

/** Prints the responses of each server's last visit. */
export function printWaterfalls(visits: Visits): void {
  for (const [name, all] of visits) {
    const { responses } = all.at(-1)!
    if (responses.length === 0) continue
    console.log()
    printLine(name, ['requested', 'first byte', 'last byte', 'bytes'])
    for (const one of responses) {
      const figures = [one.requestStart, one.responseStart, one.responseEnd, one.encodedBodySize]
      printLine(
        `  ${new URL(one.name).pathname}`,
        figures.map(figure => figure.toFixed(0)),
      )
    }
  }
}

function printLine(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(22) + cells.map(cell => cell.padStart(21)).join(''))
}
