// Certificates for the hosts of a domain whose name servers are still elsewhere.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { wildcardFor } from '../../base/text/wildcard-names.ts'
import { weeklyCertificatesMax } from '../../config/certificate-settings.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { challengeAlias, challengeName, isAliasLabel } from '../../resolver/zone/acme-challenges.ts'
import { hasCertificate } from '../checks/visit-host.ts'
import { siteHosts } from './site-hosts.ts'

const hostsAtOnce = 8

export interface EarlyCertificate {
  /** Host name or wildcard. */
  readonly host: string
  /** Record to add at the current provider, so that a CA can validate the host. */
  readonly record: string
}

export interface CheckedCertificate extends EarlyCertificate {
  /** Addresses of edges that do not have the certificate yet. */
  readonly missingAt: readonly string[]
}

/** Whether a set is the `record` of an early certificate. Only the present provider needs it. */
export const isChallengeAlias = ({ type, entries }: RecordSet): boolean =>
  type === 'CNAME' && isAliasLabel(entries[0]!.data.split('.')[1] ?? '')

/** Edges use the certificate of a wildcard for the hosts beside it. */
const certificateOf = (host: string, hosts: ReadonlySet<string>): string =>
  hosts.has(wildcardFor(host)) ? wildcardFor(host) : host

/** Returns an entry for each host that will show a site. */
export function earlyCertificates(
  domain: string,
  sets: readonly RecordSet[],
  suffix: string,
  implied = impliedNames,
): EarlyCertificate[] {
  const hosts = siteHosts(domain, sets, implied)
  return [...hosts].map(host => {
    const ordered = certificateOf(host, hosts)
    return { host, record: `${challengeName(ordered)}. IN CNAME ${challengeAlias(ordered, suffix)}.` }
  })
}

export function certificateWarnings(domain: string, sets: readonly RecordSet[]): string[] {
  const hosts = siteHosts(domain, sets)
  const { size } = new Set([...hosts].map(host => certificateOf(host, hosts)))
  if (size <= weeklyCertificatesMax) return []
  return [
    `the hosts need ${size} certificates, and Let's Encrypt issues ${weeklyCertificatesMax} a week for a domain: ` +
      'get them before the name servers change, or give * a SITE record, whose certificate covers all hosts beside it',
  ]
}

/** Makes a handshake for each host at each edge. That also makes the edges order what they lack. */
export async function checkCertificates(
  wanted: readonly EarlyCertificate[],
  edges: readonly RegisteredEdge[],
): Promise<CheckedCertificate[]> {
  const checked = wanted.map(one => ({ ...one, missingAt: [] as string[] }))
  const withTls = edges.filter(({ httpsPort }) => httpsPort !== 0)
  await mapConcurrently(checked, hostsAtOnce, async one => {
    const lacking = withTls.map(async ({ addresses: [address = ''], httpsPort }) =>
      (await hasCertificate(one.host.replace('*', 'any'), address, httpsPort)) ? [] : address,
    )
    one.missingAt = (await Promise.all(lacking)).flat()
  })
  return checked
}

interface Circumstances {
  readonly suffix: string
  readonly isDelegated: boolean
  /** Addresses of edges with a local certificate authority. */
  readonly local?: readonly string[]
  /** Addresses of edges whose HTTPS port accepts no connection. */
  readonly closed?: readonly string[]
}

/** Browsers refuse a host without a certificate, so that is a problem wherever the owner can still get it in time. */
export function judgeCertificates(
  checked: readonly CheckedCertificate[],
  edges: readonly Pick<RegisteredEdge, 'addresses' | 'httpsPort'>[],
  { suffix, isDelegated, local = [], closed = [] }: Circumstances,
): { problems: string[]; notes: string[] } {
  const isPossible = isDelegated || suffix.includes('.')
  const adviceFor = (record: string): string => {
    if (isDelegated) return 'the edges order it now. If it stays missing, `inxt status` shows failed orders'
    return isPossible
      ? `add ${record} at the current provider. If it is there, \`inxt status\` shows failed orders`
      : `a public authority issues it only after the move, because ${suffix} is not in the public DNS`
  }
  const missing = checked
    .map(one => ({
      ...one,
      missingAt: one.missingAt.filter(address => ![...local, ...closed].includes(address)),
    }))
    .filter(({ missingAt }) => missingAt.length > 0)
    .map(
      ({ host, record, missingAt }) =>
        `${host} has no certificate at ${missingAt.join(', ')} yet: ${adviceFor(record)}`,
    )
  for (const {
    addresses: [address],
    httpsPort,
  } of edges.filter(one => closed.includes(one.addresses[0]!)))
    missing.push(
      `the certificates at ${address} were not checked: TCP port ${httpsPort} is closed or behind a firewall`,
    )
  const plain = edges.filter(({ httpsPort }) => httpsPort === 0).map(({ addresses }) => addresses[0])
  const notes =
    plain.length > 0 && checked.length > 0
      ? [
          `HTTPS is off at ${plain.join(', ')}, so browsers reach the sites of the domain there only with http://`,
        ]
      : []
  if (local.length > 0) notes.push(localAuthorityNote(local, suffix))
  return isPossible ? { problems: missing, notes } : { problems: [], notes: [...notes, ...missing] }
}

export function localAuthorityNote(local: readonly string[], suffix: string): string {
  return (
    `the local authority of ${local.join(', ')} issues only for ${suffix}, so browsers reach the sites of the ` +
    'domain there only with http://. For HTTPS, set certificates.authority to an ACME directory'
  )
}
