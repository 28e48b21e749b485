// The certificates that the hosts of a domain need, and what to do about those that edges lack.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { impliedNames, isImpliedRecordRemoved } from '../../resolver/changes/implied-records.ts'
import { isPortClosed, usesLocalAuthority } from '../checks/visit-host.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import type { DomainSession } from './domain-session.ts'
import {
  type CheckedCertificate,
  checkCertificates,
  type EarlyCertificate,
  earlyCertificates,
  judgeCertificates,
  localAuthorityNote,
} from './early-certificates.ts'
import { recordsOf } from './served-records.ts'

async function certificatesOf(session: DomainSession): Promise<EarlyCertificate[]> {
  const [{ sets }, { addresses }, { claim }] = await Promise.all([
    recordsOf(session),
    session.chain(),
    session.claim(),
  ])
  const implied = impliedNames.filter(
    name => claim.site !== noSite && !isImpliedRecordRemoved(session.zone.log, name),
  )
  return earlyCertificates(session.domain, sets, addresses.suffix, implied)
}

/** Every edge is a name server of the suffix, so the owner's choice of edges does not limit these records. */
async function exposureOf({ chain, zone }: DomainSession): Promise<string[]> {
  const isLimited = Array.isArray(zone.log.settings.edges)
  if (isPrivateNetwork((await chain()).addresses) && !isLimited) return []
  return [
    'while a CNAME record for _acme-challenge exists, every edge of the network can get a certificate for its host, ' +
      'also one that you have not admitted: remove it when the certificate exists; see `inxt domain check`',
  ]
}

/** Returns the certificates that edges can order before the move. A local authority issues none of them. */
export async function certificatesBeforeMove(
  session: DomainSession,
  warn: (text: string) => void,
): Promise<{ certificates: EarlyCertificate[]; certificateWarnings: string[] }> {
  const certificates = await certificatesOf(session)
  const chain = await session.chain()
  const isToAsk = certificates.length > 0 && isPrivateNetwork(chain.addresses)
  const edges = (isToAsk ? await listEdges(chain) : []).filter(({ httpsPort }) => httpsPort !== 0)
  const local = await addressesWhere(edges, usesLocalAuthority)
  if (local.length > 0) warn(localAuthorityNote(local, chain.addresses.suffix))
  if (local.length > 0 && local.length === edges.length) return { certificates: [], certificateWarnings: [] }
  return { certificates, certificateWarnings: await exposureOf(session) }
}

async function addressesWhere(
  edges: readonly RegisteredEdge[],
  test: typeof isPortClosed,
): Promise<string[]> {
  const asked = edges.map(async ({ addresses: [address = ''], httpsPort }) =>
    (await test(address, httpsPort)) ? address : [],
  )
  return (await Promise.all(asked)).flat()
}

export interface CertificateReport {
  readonly certificates: readonly CheckedCertificate[]
  readonly problems: readonly string[]
  readonly notes: readonly string[]
}

/** Asks the edges among `servers` for the certificate of each host that shows a site. */
export async function reportCertificates(
  session: DomainSession,
  servers: readonly NameServer[],
  isDelegated: boolean,
): Promise<CertificateReport> {
  const { suffix } = session.network
  const edges = (await listEdges(await session.chain())).filter(({ addresses }) =>
    servers.some(server => server.addresses.includes(addresses[0]!)),
  )
  const certificates = await checkCertificates(await certificatesOf(session), edges)
  const lacking = edges.filter(({ addresses }) =>
    certificates.some(({ missingAt }) => missingAt.includes(addresses[0]!)),
  )
  const [local, closed] = await Promise.all([
    addressesWhere(lacking, usesLocalAuthority),
    addressesWhere(lacking, isPortClosed),
  ])
  const { problems, notes } = judgeCertificates(certificates, edges, { suffix, isDelegated, local, closed })
  const hasAliases =
    certificates.length > 0 && local.length < edges.length && !isDelegated && suffix.includes('.')
  return { certificates, problems, notes: hasAliases ? [...notes, ...(await exposureOf(session))] : notes }
}
