// The HTTPS record of a site (RFC 9460): protocols, port, and addresses as hints.
//
// There is one only if all named edges serve TLS at the same port: a browser that has seen the record never uses plain
// HTTP again (§9.5), and uses that port at any of the addresses. The hints are the addresses that A and AAAA return,
// and save a browser one round trip. They are sorted, so that a set of edges has one record to sign.

import { concatBytes } from '../../base/bytes.ts'
import { assert } from '../../base/fault.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { type Name, nameOctets, rootName } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'

/** In the order in which the record lists them (§14.3.2). */
const keys = { alpn: 1, port: 3, ipv4hint: 4, ipv6hint: 6 }
const usualPort = 443

/**
 * Returns one record in ServiceMode with priority 1 for the owner itself, or none. `alpn` lists protocols (`h2`),
 * preferred first. `h3` precedes them if all edges serve it. With a `target`, the record has priority 2.
 */
export function httpsData(
  edges: readonly EdgeAddress[],
  alpn: readonly string[],
  target: Name = rootName,
): RecordData[] {
  assert(alpn.length > 0, 'an HTTPS record needs a protocol')
  const port = edges[0]?.httpsPort ?? 0
  if (port === 0 || edges.some(({ httpsPort }) => httpsPort !== port)) return []
  const offered = edges.every(({ hasHttp3 }) => hasHttp3) ? ['h3', ...alpn] : alpn
  const ids = offered.map(id => Buffer.concat([Uint8Array.of(id.length), Buffer.from(id, 'latin1')]))
  const bytes = concatBytes([
    Uint8Array.of(0, target === rootName ? 1 : 2),
    nameOctets(target),
    parameter(keys.alpn, ids),
    parameter(keys.port, port === usualPort ? [] : [Uint8Array.of(port >>> 8, port & 0xff)]),
    parameter(
      keys.ipv4hint,
      octetsOf(edges, ({ ipv4 }) => ipv4 && parseIpv4(ipv4)),
    ),
    parameter(
      keys.ipv6hint,
      octetsOf(edges, ({ ipv6 }) => ipv6 && parseIpv6(ipv6)),
    ),
  ])
  return [{ kind: 'raw', bytes }]
}

function octetsOf(
  edges: readonly EdgeAddress[],
  read: (edge: EdgeAddress) => Uint8Array | '' | undefined,
): Uint8Array[] {
  const octets = edges.map(read).filter(octets => octets instanceof Uint8Array)
  const sorted = octets.sort(Buffer.compare)
  return sorted.filter((one, i) => i === 0 || Buffer.compare(sorted[i - 1]!, one) !== 0)
}

/** Returns no octets for a parameter without values. */
function parameter(key: number, values: readonly Uint8Array[]): Uint8Array {
  const value = concatBytes(values)
  if (value.length === 0) return value
  return concatBytes([Uint8Array.of(0, key, value.length >>> 8, value.length & 0xff), value])
}
