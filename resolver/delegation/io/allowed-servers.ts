// Addresses of name servers come from foreign zones, so this machine and private networks are not queried, unless a
// root server is in one.

import { BlockList, isIPv6 } from 'node:net'

/** RFC 6890: addresses that do not belong to one machine on the Internet. */
const special = new BlockList()
const ipv4 = ['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12']
const ipv6 = ['::/96', '64:ff9b:1::/48', 'fc00::/7', 'fe80::/10', 'ff00::/8']
for (const [family, networks] of [
  ['ipv4', [...ipv4, '192.168.0.0/16', '224.0.0.0/3']],
  ['ipv6', ipv6],
] as const) {
  for (const [network, bits] of networks.map(text => text.split('/'))) {
    special.addSubnet(network!, Number(bits), family)
  }
}

/** `BlockList` takes as long for an address as encoding the query. */
const knownSpecial = new Map<string, boolean>()
const knownMax = 10_000

function isSpecial(address: string): boolean {
  const known = knownSpecial.get(address)
  if (known !== undefined) return known
  const found = special.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')
  if (knownSpecial.size >= knownMax) knownSpecial.clear()
  knownSpecial.set(address, found)
  return found
}

/** Returns the filter for server addresses. It allows all addresses if a root server is in a private network. */
export function allowedServers(roots: readonly string[]): (address: string) => boolean {
  return roots.some(isSpecial) ? () => true : address => !isSpecial(address)
}
