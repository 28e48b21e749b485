// Serves the routes of services/usage/api/queries.ts from the units of query-usage.ts.

import { Fault } from '../../base/fault.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { Work } from '../../base/work-in-steps.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { refusalOf } from '../../registry-contract/names/rights.ts'
import { holderOf, type Team } from '../../registry-contract/names/team.ts'
import { statisticsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { checkMember } from '../access/check-member.ts'
import type { SiteAccess } from '../access/site-access.ts'
import { listedNamesMax, type QueriesResponse, queriesApi } from './api/queries.ts'
import { lastDays } from './api/usage.ts'
import type { DayUsage, UsageStore } from './io/usage-store.ts'
import { keyOfClaim, wholeTeam } from './query-usage.ts'

type Claim = Pick<ClaimEntry, 'name' | 'owner' | 'site' | 'holders'>

export interface QueryRouteParts {
  readonly store: Pick<UsageStore, 'readInSteps'>
  /** Resolves when the store has what the responders have counted. Undefined if they count nothing. */
  readonly collect: (() => Promise<void>) | undefined
  readonly access: Pick<SiteAccess, 'network' | 'caughtUp' | 'noteUse'>
  readonly registry: { claims(): readonly ClaimEntry[]; labelOf(site: string): string | undefined }
  readonly team: () => Team
  /** Only the suffix of a private network has somebody who may see all of its names. */
  readonly privateSuffix: string | undefined
  readonly now: () => number
}

export function queryRoutes(parts: QueryRouteParts): Routes {
  const { store, access, registry, privateSuffix, now } = parts
  const members = checkMember({ access, now }, statisticsRoot)
  const ofSuffix = privateSuffix === undefined ? [] : [{ name: privateSuffix, owner: wholeTeam, site: '' }]
  const collect = (): Promise<void> => {
    if (parts.collect !== undefined) return parts.collect()
    throw new Fault('edge/failed', 'this edge counts no DNS queries, because dns.statistics is off')
  }
  function* totalsFor(caller: string, days: readonly string[]) {
    const domains = new Map<string, string>()
    for (const claim of [...ofSuffix, ...registry.claims()]) {
      if (refusalFor(parts, caller, claim) === undefined) domains.set(keyOfClaim(claim), claim.name)
      yield
    }
    const totals = new Map(
      Array.from(domains.values(), domain => [domain, { domain, queries: 0, missing: 0 }]),
    )
    yield* store.readInSteps(days, [...domains.keys()], 'total ', ({ site, unit, amount }) => {
      const total = totals.get(domains.get(site)!)!
      if (unit === 'total queries') total.queries += amount
      if (unit === 'total missing') total.missing += amount
    })
    return [...totals.values()]
  }
  return {
    ...serve(queriesApi.totals, members, async ({ caller, query }) => {
      await collect()
      return { domains: await runInSlices(totalsFor(caller, lastDays(query.days, now()))) }
    }),
    ...serve(queriesApi.ofDomain, members, async ({ caller, query: { domain, days } }) => {
      const claims = domain === privateSuffix ? ofSuffix : claimsTo(registry.claims(), domain)
      const own = requireOwn(parts, caller, domain, claims)
      access.noteUse(holderOf(own[0]!), caller)
      await collect()
      return runInSlices(detailsOf(store, own.map(keyOfClaim), lastDays(days, now())))
    }),
  }
}

/** A team may have several claims to one domain. Faults: name/invalid, access/denied. */
function requireOwn(
  parts: QueryRouteParts,
  caller: string,
  domain: string,
  claims: readonly Claim[],
): Claim[] {
  if (claims.length === 0)
    throw new Fault('name/invalid', `${JSON.stringify(domain)} is not a domain of this network`, {
      meaning: 'Queries are counted for each zone, and nobody has added or claimed this one.',
      hint: 'List your domains with: inxt domain queries',
    })
  const own = claims.filter(claim => refusalFor(parts, caller, claim) === undefined)
  if (own.length === 0) throw new Fault('access/denied', refusalFor(parts, caller, claims[0]!)!)
  return own
}

/** Returns why the caller may not read the statistics of a claim, or undefined. */
function refusalFor(
  { team, registry, now }: QueryRouteParts,
  caller: string,
  claim: Claim,
): string | undefined {
  const target = { owner: holderOf(claim), domain: claim.name, label: registry.labelOf(claim.site) }
  return refusalOf(team(), caller, 'statistics', target, now())
}

function* detailsOf(
  store: QueryRouteParts['store'],
  keys: readonly string[],
  days: readonly string[],
): Work<QueriesResponse> {
  const counts: DayUsage[] = []
  const names = new Map<string, number>()
  yield* store.readInSteps(days, keys, '', row => {
    if (/^(total|type|code) /.test(row.unit)) counts.push(row)
    else names.set(row.unit, (names.get(row.unit) ?? 0) + row.amount)
  })
  const ranked = [...names].sort(([, a], [, b]) => b - a)
  yield
  const top = (kind: RegExp) =>
    ranked
      .filter(([unit]) => kind.test(unit))
      .slice(0, listedNamesMax)
      .map(([unit, queries]) => ({ words: unit.split(' '), queries }))
  return {
    days: Array.from(
      Map.groupBy(counts, ({ day }) => day),
      ([day, rows]) => ({ day, ...countsOf(rows) }),
    ),
    names: top(/^name /).map(({ words, queries }) => ({ name: words[1]!, queries })),
    missingNames: top(/^(nxdomain|nodata) /).map(({ words: [kind, type, name], queries }) => ({
      name: name!,
      type: type!,
      exists: kind === 'nodata',
      queries,
    })),
  }
}

function countsOf(rows: readonly DayUsage[]) {
  const total = (of: string): number =>
    rows.reduce((sum, { unit, amount }) => (unit === `total ${of}` ? sum + amount : sum), 0)
  const list = (kind: string) =>
    rows
      .filter(({ unit }) => unit.startsWith(kind))
      .map(({ unit, amount }) => ({ value: unit.slice(kind.length), queries: amount }))
  return {
    queries: total('queries'),
    missing: total('missing'),
    checks: total('checks'),
    types: list('type '),
    responseCodes: list('code '),
  }
}
