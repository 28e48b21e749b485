// Certificates for the hosts of a domain whose name servers are still elsewhere.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { challengeAlias, challengeName } from '../../resolver/zone/acme-challenges.ts'
import { hasCertificate } from '../checks/visit-host.ts'
import { hostOf } from './guard-domain.ts'
import { inParallel } from './scan-zone.ts'

export interface EarlyCertificate {
  /** It may be a wildcard. */
  readonly host: string
  /** With this record at the present provider, an authority can validate the host. */
  readonly record: string
}

export interface CheckedCertificate extends EarlyCertificate {
  /** The edges at these addresses do not have the certificate yet. */
  readonly missingAt: readonly string[]
}

const addressTypes = ['A', 'AAAA', 'CNAME', 'ALIAS', 'NS']

/** Returns an entry for each host that will show a site. */
export function earlyCertificates(
  domain: string,
  sets: readonly RecordSet[],
  suffix: string,
): EarlyCertificate[] {
  const addressesAt = (name: string): RecordSet[] =>
    sets.filter(
      set => set.name === name && addressTypes.includes(set.type) && (name !== '@' || set.type !== 'NS'),
    )
  const names = new Set(sets.flatMap(({ name, type }) => (type === 'SITE' ? name : [])))
  if (addressesAt('@').length === 0) names.add('@')
  const www = addressesAt('www')
  const isAlias = www[0]?.type === 'CNAME' && ['@', `${domain}.`].includes(www[0].entries[0]!.data)
  if (isAlias ? names.has('@') : www.length === 0 && !sets.some(({ name }) => name === '*')) names.add('www')
  return [...names]
    .map(name => hostOf(name, domain))
    .map(host => ({ host, record: `${challengeName(host)}. IN CNAME ${challengeAlias(host, suffix)}.` }))
}

/** Makes a handshake for each host at each edge. That also makes the edges order what they lack. */
export async function checkCertificates(
  wanted: readonly EarlyCertificate[],
  edges: readonly RegisteredEdge[],
): Promise<CheckedCertificate[]> {
  const checked = wanted.map(one => ({ ...one, missingAt: [] as string[] }))
  const withTls = edges.filter(({ httpsPort }) => httpsPort !== 0)
  await inParallel(checked, async one => {
    const lacking = withTls.map(async ({ addresses: [address = ''], httpsPort }) =>
      (await hasCertificate(one.host.replace('*', 'any'), address, httpsPort)) ? [] : address,
    )
    one.missingAt = (await Promise.all(lacking)).flat()
  })
  return checked
}
