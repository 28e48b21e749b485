// Parses a query, looks it up and selects edges: everything that decides about the answer before it is built.

import { foldCase, type Name } from '../wire/name.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'
import { rcodeFor } from './build-response.ts'
import { verifyClient } from './client-verification.ts'
import type { ServerCookies } from './cookie.ts'
import { extendedErrorOf, type OptOptions, optFor } from './opt.ts'
import type { QueryCounters } from './query-counters.ts'
import { type Query, readQuery } from './read-query.ts'
import { limitKeyOf } from './response-rate-limit.ts'
import type { ServedZones } from './served-zones.ts'
import { type EdgeOptions, siteAddresses } from './site-addresses.ts'
import type { Draft, Packet } from './step-values.ts'

export interface DraftContext {
  readonly authority: ServedZones
  readonly cookies: ServerCookies | undefined
  readonly counters: QueryCounters
  readonly edges: EdgeOptions
  readonly opt: OptOptions
}

/** Throws Fault `bytes/malformed`. */
export function draftAnswer(context: DraftContext, lookUp: (query: Query) => ZoneResult) {
  const { authority, cookies, counters, edges, opt } = context
  return (packet: Packet): Draft => {
    const query = readQuery(packet.bytes, packet.client, packet.transport)
    const client = verifyClient(query, cookies)
    const found = lookUp(query)
    const { decision, scopeBits } = siteAddresses(edges, query, found, client.address)
    const rcode = rcodeFor(query, decision)
    const apex = query.hasQuestion ? authority.apexOf(query.question.name) : undefined
    const optValues = {
      cookie: client.cookie,
      scopeBits: edges.usesSubnets ? scopeBits : undefined,
      isCompact: authority.isCompact(apex),
    }
    return {
      packet,
      query,
      client,
      found,
      decision,
      rcode,
      optValues,
      opt: optFor(query, rcode, extendedErrorOf(decision), optValues, opt),
      limitKey: limitKeyFor(query, found.kind === 'site' ? found : decision, apex),
      counters: counters.countersFor(query.hasQuestion ? query.question.type : undefined, rcode, apex),
    }
  }
}

/**
 * The missing names of a zone share one key, and so do all names that a wildcard, DNAME, delegation or site answers.
 * Otherwise random names would never reach the rate limit.
 */
function limitKeyFor({ question }: Query, decision: ZoneResult, apex: Name | undefined): number {
  switch (decision.kind) {
    case 'error':
      return limitKeyOf(0, '')
    case 'nxdomain':
      return limitKeyOf(1, apex ?? '')
    case 'nodata':
      return limitKeyOf(2, apex ?? '')
    case 'referral':
      return limitKeyOf(3, foldCase(decision.authorities[0]?.name ?? question.name))
    case 'site':
      return limitKeyOf(4, decision.site)
    case 'answer':
      return limitKeyOf(3, decision.through ?? foldCase(question.name))
  }
}
