// The certificates that the hosts of a domain need, and what to do about those that edges lack.

import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { usesLocalAuthority } from '../checks/visit-host.ts'
import { listEdges } from '../registry-from-edges.ts'
import type { DomainSession } from './domain-session.ts'
import {
  type CheckedCertificate,
  checkCertificates,
  type EarlyCertificate,
  earlyCertificates,
  judgeCertificates,
} from './early-certificates.ts'
import { recordsOf } from './served-records.ts'

export async function certificatesOf(session: DomainSession): Promise<EarlyCertificate[]> {
  const [{ sets }, { addresses }] = await Promise.all([recordsOf(session), session.chain()])
  return earlyCertificates(session.domain, sets, addresses.suffix)
}

/** Every edge is a name server of the suffix, so the owner's choice of edges does not limit these records. */
export async function exposureOf({ chain, zone }: DomainSession): Promise<string[]> {
  const isLimited = Array.isArray(zone.log.settings.edges)
  if (isPrivateNetwork((await chain()).addresses) && !isLimited) return []
  return [
    'while a CNAME record for _acme-challenge exists, every edge of the network can get a certificate for its host, ' +
      'also one that you have not admitted: remove it when `inxt domain check` finds the certificate',
  ]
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
  const asked = edges.map(async ({ addresses: [address = ''], httpsPort }) => {
    const lacksOne = certificates.some(({ missingAt }) => missingAt.includes(address))
    return lacksOne && (await usesLocalAuthority(address, httpsPort)) ? address : []
  })
  const local = (await Promise.all(asked)).flat()
  const { problems, notes } = judgeCertificates(certificates, edges, { suffix, isDelegated, local })
  const hasAliases =
    certificates.length > 0 && local.length < edges.length && !isDelegated && suffix.includes('.')
  return { certificates, problems, notes: hasAliases ? [...notes, ...(await exposureOf(session))] : notes }
}
