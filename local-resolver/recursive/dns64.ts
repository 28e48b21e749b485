// Networks without IPv4 translate addresses below an IPv6 prefix to IPv4 (NAT64, RFC 6052). The resolver reaches name
// servers in this way, and gives clients such addresses for hosts without IPv6 (DNS64, RFC 6147).

import { equalBytes } from '../../base/bytes.ts'
import { addressText, isPrivateAddress } from '../../base/ip-address.ts'
import { types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { parseName } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import type { Resolution } from './recursor.ts'

/** Name with only IPv4 addresses, so an AAAA answer reveals the server's prefix (RFC 7050). */
export const ipv4OnlyName = parseName('ipv4only.arpa')
const wellKnownAddresses = [Uint8Array.of(192, 0, 0, 170), Uint8Array.of(192, 0, 0, 171)]
const prefixLengths = [12, 8, 7, 6, 5, 4]
/** Octet of an address that must be zero (RFC 6052 §2.2). */
const reservedAt = 8

export function nat64PrefixOf(address: Uint8Array): Uint8Array | undefined {
  return prefixLengths
    .map(bytes => address.slice(0, bytes))
    .find(prefix => wellKnownAddresses.some(ipv4 => equalBytes(translated(prefix, ipv4), address)))
}

export function translated(prefix: Uint8Array, ipv4: Uint8Array): Uint8Array {
  const address = new Uint8Array(16)
  address.set(prefix)
  let at = prefix.length
  for (const octet of ipv4) {
    if (at === reservedAt) at++
    address[at++] = octet
  }
  return address
}

/** Turns the answer for type A into one for AAAA. Returns undefined if it has no public address. */
export function synthesized(prefix: Uint8Array, ipv4: Resolution): Resolution | undefined {
  const last = ipv4.answers.at(-1)
  const data = (last?.type === types.A ? last.data : []).flatMap(one =>
    one.kind === 'address' && ![0, 127].includes(one.bytes[0]!) && !isPrivateAddress(addressText(one.bytes))
      ? [{ kind: 'address' as const, bytes: translated(prefix, one.bytes) }]
      : [],
  )
  if (last === undefined || data.length === 0) return undefined
  const set: Rrset = { name: last.name, type: types.AAAA, ttlS: last.ttlS, data, signatures: [] }
  const reason = { code: reasons.synthesized, text: 'this network translates the address to IPv4 (DNS64)' }
  return { ...ipv4, answers: ipv4.answers.with(-1, set), authorities: [], security: 'insecure', reason }
}
