// The networks that identify clients: /24 for IPv4 and /48 for IPv6, which are commonly routed and which resolvers
// send (RFC 7871 §11.1). Only public networks are used, because private addresses have no common location.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { type ClientPrefix, networkOf, parsePrefix } from './client-subnet.ts'
import { PrefixMap } from './prefix-map.ts'

/** RFC 6890 and RFC 4193. For IPv6, everything outside 2000::/3, and 6to4, whose routes do not show a location. */
const notPublic = new PrefixMap<boolean>()
for (const text of [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
  '::/3',
  '4000::/2',
  '8000::/1',
  '2002::/16',
])
  notPublic.set(parsePrefix(text)!, true)

export function isPublic(octets: Uint8Array): boolean {
  return notPublic.find(octets).value === undefined
}

export function networkBitsOf(octets: Uint8Array): 24 | 48 {
  return octets.length === 4 ? 24 : 48
}

/**
 * Returns the network of a public address in the notation of sockets, including IPv4 mapped into IPv6; undefined
 * otherwise.
 */
export function publicNetwork(address: string): ClientPrefix | undefined {
  const text = /^::ffff:(?=\d+\.)/i.test(address) ? address.slice(7) : address
  const octets = parseIpv4(text) ?? parseIpv6(text)
  return octets && isPublic(octets) ? networkOf(octets, networkBitsOf(octets)) : undefined
}
