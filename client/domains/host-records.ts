// The records by which one host shows a site while its domain stays at another DNS provider.

import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { confirmationHost, type NameServer } from '../../registry-contract/names/name-servers.ts'

export interface HostRecord {
  readonly name: string
  readonly type: string
  readonly data: string
}

/** Returns the records that point one host to a site. A suffix without a dot is not in the public DNS. */
export function hostRecords(
  { name, token }: ClaimEntry,
  siteHost: string,
  servers: readonly NameServer[],
): HostRecord[] {
  const addresses = [...new Set(servers.flatMap(server => server.addresses))]
  const pointing =
    siteHost.split('.').length > 2
      ? [{ name, type: 'CNAME', data: `${siteHost}.` }]
      : addresses.map(data => ({ name, type: data.includes(':') ? 'AAAA' : 'A', data }))
  return [{ name: confirmationHost(name), type: 'TXT', data: token }, ...pointing]
}
