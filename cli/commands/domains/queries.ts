// `inxt domain queries`: the DNS queries for a domain, as the edges counted them.

import { counted } from '../../../base/text/counted.ts'
import {
  type DomainQueries,
  listDomainQueries,
  type QueriesOfDomains,
  readDomainQueries,
} from '../../../client/domains/domain-queries.ts'
import { requireDays } from '../../../client/usage/edge-figures.ts'
import { detailDaysMax } from '../../../services/usage/api/usage.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printNote, type Terminal } from '../../terminal.ts'

const barColumns = 30
const rowsShown = 20

export async function domainQueries(
  domain: string | undefined,
  options: AccountOptions & { json: boolean; days: number },
): Promise<void> {
  const { days } = options
  requireDays(days, detailDaysMax, '--days')
  const request = { ...(await requestFor(options)), days }
  const found = await (domain === undefined
    ? listDomainQueries(request)
    : readDomainQueries({ ...request, domain }))
  if (options.json) return printJson(found)
  const terminal = createTerminal()
  terminal.line()
  if ('domains' in found) printDomains(terminal, found, days)
  else printDomain(terminal, found)
  for (const { address, why } of found.missingEdges) printNote(terminal, `without edge ${address}: ${why}`)
  terminal.line()
}

function printDomains(terminal: Terminal, { domains }: QueriesOfDomains, days: number): void {
  if (domains.length === 0) {
    terminal.line('  There is no domain whose statistics you may read.')
    return
  }
  terminal.table(
    ['domain', `queries in ${counted(days, 'day')}`, 'missing'],
    domains.map(({ domain, queries, missing }) => [domain, numberText(queries), numberText(missing)]),
  )
}

function printDomain(terminal: Terminal, found: DomainQueries): void {
  const { domain, days, queries, checks } = found
  if (queries === 0) terminal.line(`  ${domain} had no DNS queries in ${counted(days.length, 'day')}`)
  else {
    printDays(terminal, days)
    printLists(terminal, found)
  }
  if (checks === 0) return
  terminal.line()
  printNote(terminal, `not counted: ${counted(checks, 'check')} by edges and commands`)
}

function printDays(terminal: Terminal, days: DomainQueries['days']): void {
  const busiest = Math.max(...days.map(({ queries }) => queries))
  const sinceFirstQuery = days.slice(days.findIndex(({ queries }) => queries > 0))
  terminal.table(
    ['day (UTC)', 'queries', 'missing', ''],
    sinceFirstQuery.map(({ day, queries, missing }) => [
      day,
      numberText(queries),
      numberText(missing),
      terminal.paint('cyan', '█'.repeat(Math.ceil((barColumns * queries) / busiest))),
    ]),
  )
}

function printLists(terminal: Terminal, found: DomainQueries): void {
  const table = (head: string[], rows: string[][]): void => {
    if (rows.length === 0) return
    terminal.line()
    terminal.table(head, rows)
  }
  table(
    ['edge', 'queries'],
    found.edges.map(({ address, queries }) => [address, numberText(queries)]),
  )
  table(
    ['type', 'queries'],
    found.types.map(({ value, queries }) => [value, numberText(queries)]),
  )
  table(
    ['response code', 'queries'],
    found.responseCodes.map(({ value, queries }) => [value, numberText(queries)]),
  )
  table(
    ['most queried name', 'queries'],
    found.names.slice(0, rowsShown).map(({ name, queries }) => [name, numberText(queries)]),
  )
  table(
    ['missing', 'queries', 'asked for', 'answer'],
    found.missingNames
      .slice(0, rowsShown)
      .map(({ name, queries, types, exists }) => [
        name,
        numberText(queries),
        types.join(', '),
        exists ? 'no record of this type' : 'no such name',
      ]),
  )
}

const numberText = (value: number): string => value.toLocaleString('en')
