// Reads the records of all domains of an account or its team, as read-records.ts reads those of one.

import { readTeam } from '../../registry-contract/io/read-team.ts'
import { withEdgeList } from '../edges/registry-from-edges.ts'
import { type SignedRequest, signerAddress } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { DomainSession } from './domain-session.ts'
import { type DomainError, domainErrorOf, mapDomains, ownDomainsIn, sessionOn } from './own-domains.ts'
import { type RecordList, recordListOf, type ZoneExport, zoneExportOf } from './read-records.ts'

export interface UnreadDomain {
  readonly domain: string
  readonly error: DomainError
}

export interface AllRecords {
  /** Sorted by name. */
  readonly domains: readonly RecordList[]
  readonly failed: readonly UnreadDomain[]
}

export interface AllExports {
  /** Sorted by name. */
  readonly domains: readonly ZoneExport[]
  /** Claimed domains that only show their site, and so have nothing to export. */
  readonly withoutZone: readonly string[]
  readonly failed: readonly UnreadDomain[]
}

/** Lists the records of every domain that the signer may see. Faults: wallet/*, chain/*. */
export async function listAllRecords(request: SignedRequest): Promise<AllRecords> {
  const { results, failed } = await readEach({ ...request, onProgress: () => {} }, recordListOf)
  return { domains: results, failed }
}

/** Returns a zone file for every domain that the signer may see. Faults: wallet/*, chain/*. */
export async function exportAllRecords(request: SignedRequest): Promise<AllExports> {
  const { results, failed } = await readEach(request, async session => ({
    domain: session.domain,
    zone: await zoneExportOf(session),
  }))
  return {
    domains: results.flatMap(({ zone }) => zone ?? []),
    withoutZone: results.flatMap(({ domain, zone }) => (zone === undefined ? domain : [])),
    failed,
  }
}

async function readEach<Result>(request: SignedRequest, read: (session: DomainSession) => Promise<Result>) {
  await using opened = await openChainOf(request, request.network.edges)
  const [listed, team] = await Promise.all([withEdgeList(opened), readTeam(opened.rpc, opened.addresses)])
  const chain = { ...listed, team: team?.isPartial ? undefined : team }
  const own = await ownDomainsIn(chain, team, (await signerAddress(request, chain)).toLowerCase())
  const visible = own.filter(({ maySee }) => maySee)
  const outcomes = await mapDomains(visible, 'read the zones', request, async claimed => {
    try {
      return { result: await read(await sessionOn(chain, request, claimed)) }
    } catch (error) {
      return { unread: { domain: claimed.claim.name, error: domainErrorOf(error) } }
    }
  })
  return {
    results: outcomes.flatMap(({ result }) => (result === undefined ? [] : [result])),
    failed: outcomes.flatMap(({ unread }) => unread ?? []),
  }
}
