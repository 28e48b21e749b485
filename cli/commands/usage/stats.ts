// `inxt stats`: how many visitors and requests a site had, as its edges counted them.

import { sizeText } from '../../../base/bytes.ts'
import { counted } from '../../../base/text/counted.ts'
import { shareText } from '../../../base/text/share-text.ts'
import { readProject, siteLabel } from '../../../client/project/read-project.ts'
import { listSites } from '../../../client/team/team-requests.ts'
import type { CountryTraffic } from '../../../client/usage/country-traffic.ts'
import { requireDays } from '../../../client/usage/edge-figures.ts'
import {
  type DayStatistics,
  readStatistics,
  type SiteStatistics,
  statisticsDaysMax,
  type Traffic,
} from '../../../client/usage/site-statistics.ts'
import {
  causeTables,
  type StatisticsTable,
  serverTable,
  siteTable,
} from '../../../client/usage/statistics-tables.ts'
import { rankTraffic } from '../../../client/usage/traffic-ranking.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printNote, type Terminal } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'
import { printCountrySource } from './country-source.ts'

const barColumns = 30
const rowsShown = 20

export async function stats(
  typed: readonly string[],
  options: AccountOptions & { json: boolean; days: number; details: boolean },
): Promise<void> {
  const { days, details } = options
  requireDays(days, statisticsDaysMax, '--days')
  if (typed.length === 0 && (await readProject()).name === undefined) return printRanking(options)
  const sites = await Promise.all((typed.length === 0 ? [undefined] : typed).map(siteLabel))
  const request = await requestFor(options)
  const all = await readStatistics({ ...request, sites, days, details: details || !options.json })
  const isOne = sites.length === 1
  if (options.json) return printJson(isOne ? all[0]! : all)
  const terminal = createTerminal()
  for (const found of all) {
    if (!isOne) terminal.line(`\n  ${terminal.paint('bold', found.name)}`)
    printSite(terminal, found, details)
    if (details) printTables(terminal, detailTables(found))
  }
  const counts = all.flatMap(found => found.days.flatMap(({ countries }) => Object.keys(countries)))
  if (counts.length > 0) await printCountrySource(request.network)
}

async function printRanking(options: AccountOptions & { json: boolean; days: number }): Promise<void> {
  const request = await requestFor(options)
  const own = (await listSites(request)).filter(({ expiresAt }) => expiresAt > Date.now())
  const ranking = await rankTraffic({ ...request, sites: own.map(({ name }) => name), days: options.days })
  if (options.json) return printJson(ranking)
  const terminal = createTerminal()
  if (own.length === 0) return terminal.line('You have no sites yet.')
  printTables(terminal, [siteTable(ranking.sites), serverTable(ranking.sites)])
}

function printTables(terminal: Terminal, tables: readonly StatisticsTable[]): void {
  for (const [, heads, rows, note] of tables.filter(([, , rows]) => rows.length > 0)) {
    terminal.line()
    terminal.table(heads, rows)
    for (const line of note?.split('\n') ?? []) terminal.line(`  ${terminal.paint('dim', line)}`)
  }
}

function detailTables({ details, referrers }: SiteStatistics): StatisticsTable[] {
  const lists = {
    hour: details!.hours.slice(-24).map(({ at, requests }) => ({ value: timeText(at), requests })),
    status: details!.statuses,
    'cache result': details!.cacheResults,
    path: details!.paths.slice(0, rowsShown),
    'not found': details!.missingPaths.slice(0, rowsShown),
    referrer: referrers
      .slice(0, rowsShown)
      .map(({ host, pageViews }) => ({ value: host, requests: pageViews })),
  }
  return Object.entries(lists).map(([title, rows]) => [
    title,
    [title, title === 'referrer' ? 'page views' : 'requests'],
    rows.map(({ value, requests }) => [value, numberText(requests)]),
  ])
}

function printVisitors(terminal: Terminal, days: readonly DayStatistics[]): void {
  if (days.every(({ pageViews, botViews }) => pageViews + botViews === 0)) return
  terminal.table(
    ['day (UTC)', 'visitors', 'page views', 'bots', 'referrers'],
    days.map(({ day, visitors, pageViews, botViews, referrers }) => [
      day,
      numberText(visitors),
      numberText(pageViews),
      shareText(botViews, pageViews + botViews),
      referrers
        .slice(0, 3)
        .map(({ host, pageViews }) => `${host} ${numberText(pageViews)}`)
        .join(', '),
    ]),
  )
  const method = 'Visitors are estimated from IP address and browser. Bots are detected by User-Agent.'
  terminal.line(`  ${terminal.paint('dim', method)}\n`)
}

export function printSite(terminal: Terminal, statistics: SiteStatistics, isDetailed: boolean): void {
  const { name, days, edges, countries, missingEdges, notes, services } = statistics
  const busiest = Math.max(1, ...days.map(({ requests }) => requests))
  // A WebSocket counts as a request only when it ends.
  const first = days.findIndex(({ requests, bytes }) => requests + bytes > 0)
  terminal.line()
  if (first < 0) terminal.line(`  ${name} had no HTTP requests in ${counted(days.length, 'day')}`)
  else {
    const shown = days.slice(first)
    printVisitors(terminal, shown)
    const hasCountries = shown.some(({ countries }) => Object.keys(countries).length > 0)
    terminal.table(
      ['day (UTC)', ...columns, ...(hasCountries ? ['countries'] : []), ''],
      shown.map(day => [
        day.day,
        ...cells(day),
        ...(hasCountries ? [countriesText(day)] : []),
        terminal.paint('cyan', '█'.repeat(Math.ceil((barColumns * day.requests) / busiest))),
      ]),
    )
    terminal.line()
    terminal.table(
      ['edge', ...columns],
      edges.map(edge => [edge.address, ...cells(edge)]),
    )
    printCountries(terminal, countries, isDetailed ? countries.length : rowsShown)
    printTables(terminal, causeTables(statistics, isDetailed ? rowsShown : 5))
  }
  if (services.length > 0) {
    terminal.line()
    terminal.table(
      ['service', 'unit', 'amount'],
      services.map(({ service, unit, amount }) => [
        service === 'cache' ? 'cache (key-value store)' : service,
        ...amountText(unit, amount),
      ]),
    )
  }
  for (const { address, why } of missingEdges) printNote(terminal, `without edge ${address}: ${why}`)
  for (const note of notes) printNote(terminal, note)
  terminal.line()
}

export function printCountries(
  terminal: Terminal,
  countries: readonly CountryTraffic[],
  countMax: number,
): void {
  if (countries.length === 0) return
  terminal.line()
  terminal.table(
    ['country', 'requests', 'edge', 'share', 'median round trip'],
    countries
      .slice(0, countMax)
      .flatMap(({ country, requests: total, edges }) =>
        edges.map(({ address, requests, roundTripMs }, i) => [
          ...(i === 0 ? [country, numberText(total)] : ['', '']),
          address,
          shareText(requests, total),
          roundTripMs === undefined ? 'not measured' : `${Math.max(1, Math.round(roundTripMs))} ms`,
        ]),
      ),
  )
  const more = countries.length > countMax ? ` --details lists all ${countries.length} countries.` : ''
  terminal.line(`  ${terminal.paint('dim', `Round-trip times cover recent weeks and all sites.${more}`)}`)
  terminal.line(
    `  ${terminal.paint('dim', 'An edge lists a country once it has seen five IP addresses from it in a day.')}`,
  )
}

const columns = ['requests', 'sent', 'from cache', 'functions', 'blocked', 'errors', '5xx']

function cells({ requests, bytes, cacheHits, functions, blocked, errors, serverErrors }: Traffic): string[] {
  const shares = [cacheHits, functions].map(part => shareText(part, requests - blocked))
  return [
    numberText(requests),
    sizeText(bytes),
    ...shares,
    ...[blocked, errors, serverErrors].map(numberText),
  ]
}

/** The three countries with most requests. Those with few visitors are not reported, so the rest has no name. */
function countriesText({ requests, countries }: DayStatistics): string {
  return Object.entries(countries)
    .slice(0, 3)
    .map(([country, count]) => `${country} ${shareText(count, requests)}`)
    .join(', ')
}

/** Formats the unit and the amount for display. */
function amountText(unit: string, amount: number): [unit: string, amount: string] {
  if (unit.startsWith('reserved-')) {
    const [name, text] = amountText(unit.slice('reserved-'.length), amount)
    return [`reserved ${name}`, text]
  }
  if (unit === 'byte-hours') return ['size × hours', sizeText(Math.round(amount))]
  return [unit === 'cpu-ms' ? 'CPU time in ms' : unit, numberText(amount)]
}

function numberText(value: number): string {
  return value.toLocaleString('en', { maximumFractionDigits: 2 })
}
