// Domains that only the servers of the local network or of a VPN know.

import { isWithin, type Name, parseName } from '../../resolver/wire/name.ts'

export interface LocalDomain {
  /** In lower case. */
  readonly domain: Name
  readonly servers: readonly string[]
  /** Matters because the user set up the VPN, whereas any Wi-Fi can announce a search domain. */
  readonly isVpn: boolean
}

/** What the operating system knows of the networks of this machine. */
export interface SystemNetwork {
  readonly isConnected: boolean
  /** DNS servers on other machines. */
  readonly servers: readonly string[]
  readonly domains: readonly LocalDomain[]
}

export interface NetworkSource {
  /** Returns a text that changes with the network. It takes little time. */
  signature(): Promise<string>
  read(): Promise<SystemNetwork>
}

/** Reverse zones of private addresses (RFC 6303). */
export const privateReverseZones: readonly Name[] = [
  '10.in-addr.arpa',
  '168.192.in-addr.arpa',
  'd.f.ip6.arpa',
  ...Array.from({ length: 16 }, (_, i) => `${16 + i}.172.in-addr.arpa`),
].map(parseName)

/** Domains that routers use without announcing them (RFC 6762 appendix G, RFC 8375). None is in the public DNS. */
export const routerDomains: readonly Name[] = [
  'lan',
  'home',
  'home.arpa',
  'internal',
  'intranet',
  'corp',
  'private',
  'localdomain',
]
  .map(parseName)
  .concat(privateReverseZones)

/** Returns the entry with the longest domain that contains `name`. */
export function closestDomain<Entry extends { readonly domain: Name }>(
  entries: readonly Entry[],
  name: Name,
): Entry | undefined {
  let closest: Entry | undefined
  for (const entry of entries)
    if (entry.domain.length > (closest?.domain.length ?? -1) && isWithin(name, entry.domain)) closest = entry
  return closest
}
