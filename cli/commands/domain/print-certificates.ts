// Tells the owner how to get the certificates of a domain before its name servers change.

import {
  type CheckedCertificate,
  checkCertificates,
  type EarlyCertificate,
  earlyCertificates,
} from '../../../client/domains/early-certificates.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import type { NameServer } from '../../../registry-contract/names/name-servers.ts'
import { recordsOf } from '../dns/served-records.ts'
import type { Session } from '../dns/session.ts'

export async function certificatesOf(session: Session): Promise<EarlyCertificate[]> {
  const [{ sets }, { addresses }] = await Promise.all([recordsOf(session), session.chain()])
  return earlyCertificates(session.domain, sets, addresses.suffix)
}

export async function certificatesAt(
  session: Session,
  servers: readonly NameServer[],
): Promise<CheckedCertificate[]> {
  const edges = (await listEdges(await session.chain())).filter(({ addresses }) =>
    servers.some(server => server.addresses[0] === addresses[0]),
  )
  return checkCertificates(await certificatesOf(session), edges)
}

/** Every edge is a name server of the suffix, so the owner's choice of edges does not limit these records. */
async function exposureOf({ chain, zone }: Session): Promise<string[]> {
  const isLimited = Array.isArray(zone.log.settings.edges)
  if (isPrivateNetwork((await chain()).addresses) && !isLimited) return []
  return [
    'while a CNAME record for _acme-challenge exists, every edge of the network can get a certificate for its host, ' +
      'also one that you have not admitted: remove it when `inxt domain check` finds the certificate',
  ]
}

export async function printAliases(session: Session, wanted: readonly EarlyCertificate[]): Promise<void> {
  const { terminal, network } = session
  // A suffix without a dot is not in the public DNS.
  if (wanted.length === 0 || !network.suffix.includes('.')) return
  terminal.line(
    '\n  Add these records at the present provider, so that HTTPS works from the first request on:\n',
  )
  for (const record of new Set(wanted.map(({ record }) => record))) terminal.line(`  ${record}`)
  for (const text of await exposureOf(session))
    terminal.line(`\n  ${terminal.paint('yellow', 'warning')} ${text}`)
}

export async function certificateNotes(
  session: Session,
  checked: readonly CheckedCertificate[],
): Promise<string[]> {
  const { suffix } = session.network
  const notes = checked.flatMap(({ host, record, missingAt }) => {
    if (missingAt.length === 0) return []
    const advice = suffix.includes('.')
      ? `add ${record} at the present provider. If it is there, \`inxt status\` names an order that fails`
      : `a public authority issues it only after the move, because ${suffix} is not in the public DNS`
    return `${host} has no certificate at ${missingAt.join(', ')} yet: ${advice}`
  })
  return checked.length > 0 && suffix.includes('.') ? [...notes, ...(await exposureOf(session))] : notes
}
