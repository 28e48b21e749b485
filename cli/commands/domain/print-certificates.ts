// Tells the owner how to get the certificates of a domain before its name servers change.

import {
  type CheckedCertificate,
  checkCertificates,
  type EarlyCertificate,
  earlyCertificates,
} from '../../../client/domains/early-certificates.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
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

export function printAliases({ terminal, network }: Session, wanted: readonly EarlyCertificate[]): void {
  // A suffix without a dot is not in the public DNS.
  if (wanted.length === 0 || !network.suffix.includes('.')) return
  terminal.line(
    '\n  Add these records at the present provider, so that HTTPS works from the first request on:\n',
  )
  for (const record of new Set(wanted.map(({ record }) => record))) terminal.line(`  ${record}`)
}

export function certificateNotes({ network }: Session, checked: readonly CheckedCertificate[]): string[] {
  return checked.flatMap(({ host, record, missingAt }) => {
    if (missingAt.length === 0) return []
    const advice = network.suffix.includes('.')
      ? `add ${record} at the present provider. If it is there, \`inxt status\` shows what the order waits for`
      : `a public authority issues it only after the move, because ${network.suffix} is not in the public DNS`
    return `${host} has no certificate at ${missingAt.join(', ')} yet: ${advice}`
  })
}
