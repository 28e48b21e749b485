// The DNS queries for the domains of an owner: the sums of what all edges counted.

import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { allSites, type GrantHolder, statisticsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { type QueriesResponse, type QueryTotals, queriesApi } from '../../services/usage/api/queries.ts'
import { detailDaysMax, lastDays } from '../../services/usage/api/usage.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'
import { reportMissingEdges } from '../edges/incomplete-list.ts'
import { openWayToEdges, type SignedRequest } from '../operations/signed-request.ts'
import { collectFigures, type MissingEdge, requireDays } from '../usage/edge-figures.ts'

export interface QueriesBy {
  /** A type such as `MX`, or a response code such as `NXDOMAIN`. */
  readonly value: string
  readonly queries: number
}

export interface QueryCounts extends QueryTotals {
  readonly types: readonly QueriesBy[]
  readonly responseCodes: readonly QueriesBy[]
}

export interface AskedName {
  /** In lower case. Unusual octets are escaped as in zone files, so it is plain text in every format. */
  readonly name: string
  /** An estimate if the zone had many names or many queries. */
  readonly queries: number
}

export interface MissingName extends AskedName {
  readonly types: readonly string[]
  /** True if the name exists, but has no records of these types. */
  readonly exists: boolean
}

/** All lists but those of days and edges have the most frequent entry first. */
export interface DomainQueries extends QueryCounts {
  readonly domain: string
  /** UTC days, ending with today. */
  readonly days: readonly (QueryCounts & { readonly day: string })[]
  readonly names: readonly AskedName[]
  readonly missingNames: readonly MissingName[]
  /** Queries of edges and commands, which are in no other figure. */
  readonly checks: number
  readonly edges: readonly (QueryTotals & { readonly address: string })[]
  /** Edges whose figures are missing in the sums. */
  readonly missingEdges: readonly MissingEdge[]
}

export interface QueriesOfDomains {
  /** The busiest domain is first. */
  readonly domains: readonly (QueryTotals & { readonly domain: string })[]
  readonly missingEdges: readonly MissingEdge[]
}

export interface QueriesRequest extends SignedRequest {
  /** Number of days, ending with today; 31 at most. */
  readonly days: number
}

export interface DomainQueriesRequest extends QueriesRequest {
  readonly domain: string
}

/** What `openWayToEdges` returns. */
export interface QueriesWay {
  readonly wallet: Signer
  readonly edges: readonly EdgeEndpoint[]
  readonly holder: GrantHolder | undefined
}

/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000
const timeoutMs = 15_000
const listedMax = 100

/**
 * Returns the DNS queries for a domain by day, type, response code and name. Faults: input/invalid, name/invalid,
 * access/denied, net/*, and edge/failed if the edges are too old.
 */
export async function readDomainQueries(request: DomainQueriesRequest): Promise<DomainQueries> {
  requireDays(request.days, detailDaysMax)
  const domain = requireDomain(request.domain)
  await using stack = new AsyncDisposableStack()
  const found = await queriesOfDomain(await openWayToEdges(request, stack), domain, request.days)
  await reportMissingEdges(request, found.missingEdges)
  return found
}

/** Returns the number of DNS queries for each domain that the signer may see. Faults as `readDomainQueries`. */
export async function listDomainQueries(request: QueriesRequest): Promise<QueriesOfDomains> {
  requireDays(request.days, detailDaysMax)
  await using stack = new AsyncDisposableStack()
  const found = await queriesOfDomains(await openWayToEdges(request, stack), request.days)
  await reportMissingEdges(request, found.missingEdges)
  return found
}

export async function queriesOfDomain(way: QueriesWay, domain: string, days: number): Promise<DomainQueries> {
  const dates = lastDays(days, Date.now())
  const { answers, missingEdges } = await askEdges(
    way,
    async (edge, authorization) => {
      const call = { query: { domain, days }, authorization, timeoutMs }
      const figures = await callEdge(edge, queriesApi.ofDomain, call)
      return { ...figures, days: figures.days.filter(({ day }) => dates.includes(day)) }
    },
    figures => figures.days.every(isPlausible),
  )
  const all = answers.map(({ figures }) => figures)
  const allDays = all.flatMap(figures => figures.days)
  return {
    domain,
    ...countsOf(allDays),
    days: dates.map(day => ({ day, ...countsOf(allDays.filter(one => one.day === day)) })),
    names: ranked(
      all.flatMap(({ names }) => names),
      ({ name }) => name,
    ).slice(0, listedMax),
    missingNames: missingNamesOf(all.flatMap(({ missingNames }) => missingNames)).slice(0, listedMax),
    checks: allDays.reduce((sum, { checks }) => sum + checks, 0),
    edges: answers.map(({ address, figures }) => ({ address, ...totalsOf(figures.days) })),
    missingEdges,
  }
}

export async function queriesOfDomains(way: QueriesWay, days: number): Promise<QueriesOfDomains> {
  const { answers, missingEdges } = await askEdges(
    way,
    (edge, authorization) => callEdge(edge, queriesApi.totals, { query: { days }, authorization, timeoutMs }),
    ({ domains }) => domains.every(isPlausible),
  )
  const all = answers.flatMap(({ figures }) => figures.domains)
  const domains = Array.from(
    Map.groupBy(all, ({ domain }) => domain),
    ([domain, ofEdges]) => ({ domain, ...totalsOf(ofEdges) }),
  )
  return { domains: domains.sort((a, b) => b.queries - a.queries), missingEdges }
}

async function askEdges<Figures>(
  { wallet, edges, holder }: QueriesWay,
  ask: (edge: EdgeEndpoint, authorization: string) => Promise<Figures>,
  isPossible: (figures: Figures) => boolean,
) {
  const terms = { name: allSites, root: statisticsRoot, untilAt: Date.now() + grantMs, holder }
  const authorization = await signedGrant(wallet, terms)
  const { answers, missingEdges, fault } = await collectFigures(
    edges,
    edge => ask(edge, authorization),
    isPossible,
  )
  if (fault !== undefined) throw fault
  return { answers, missingEdges }
}

const isPlausible = ({ queries, missing }: QueryTotals): boolean => missing <= queries

function totalsOf(parts: readonly QueryTotals[]): QueryTotals {
  return {
    queries: parts.reduce((sum, { queries }) => sum + queries, 0),
    missing: parts.reduce((sum, { missing }) => sum + missing, 0),
  }
}

function countsOf(parts: readonly QueryCounts[]): QueryCounts {
  const sumsOf = (list: 'types' | 'responseCodes'): QueriesBy[] =>
    ranked(
      parts.flatMap(part => part[list]),
      ({ value }) => value,
    )
  return { ...totalsOf(parts), types: sumsOf('types'), responseCodes: sumsOf('responseCodes') }
}

/** Joins the types of a name, because a browser asks for several at once. */
function missingNamesOf(rows: QueriesResponse['missingNames']): MissingName[] {
  const byType = ranked(rows, ({ name, type, exists }) => `${name} ${type} ${exists}`)
  const byName = Map.groupBy(byType, ({ name, exists }) => `${name} ${exists}`)
  return Array.from(byName.values(), ofName => ({
    name: ofName[0]!.name,
    types: ofName.map(({ type }) => type),
    exists: ofName[0]!.exists,
    queries: ofName.reduce((sum, { queries }) => sum + queries, 0),
  })).sort((a, b) => b.queries - a.queries)
}

/** Adds up the rows with the same key. The most frequent is first. */
function ranked<Row extends { readonly queries: number }>(
  rows: readonly Row[],
  keyOf: (row: Row) => string,
): Row[] {
  return Array.from(Map.groupBy(rows, keyOf).values(), same => ({
    ...same[0]!,
    queries: same.reduce((sum, { queries }) => sum + queries, 0),
  })).sort((a, b) => b.queries - a.queries)
}
