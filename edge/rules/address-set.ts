// A set of addresses and networks as sorted ranges. It is plain data, so a worker gets it ready for use.

import { toHex } from '../../base/bytes.ts'
import { type IpNetwork, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { memoized } from '../semantics/memoized.ts'

/** First and last addresses of disjoint ranges, in turn. An IPv6 address is 32 hex digits. */
export interface AddressSet {
  readonly ipv4: Uint32Array
  readonly ipv6: string
}

/** An IPv4 address as a number, or an IPv6 address as hex digits. Empty for an invalid address. */
type Key = number | string

const digits = 32
/** RFC 4291 §2.5.5.2 */
const mappedPrefix = '00000000000000000000ffff'

const numberOf = (octets: Uint8Array): number =>
  ((octets[0]! << 24) | (octets[1]! << 16) | (octets[2]! << 8) | octets[3]!) >>> 0

export function addressSetOf(networks: readonly IpNetwork[]): AddressSet {
  const ipv4: [number, number][] = []
  const ipv6: [string, string][] = []
  for (const { octets, bits } of networks) {
    const hostBits = (i: number): number => 0xff >> Math.min(8, Math.max(0, bits - 8 * i))
    const first = octets.map((octet, i) => octet & ~hostBits(i))
    const last = octets.map((octet, i) => octet | hostBits(i))
    if (octets.length === 16 && !toHex(first).startsWith(mappedPrefix)) ipv6.push([toHex(first), toHex(last)])
    else ipv4.push([numberOf(first.slice(-4)), numberOf(last.slice(-4))])
  }
  return { ipv4: Uint32Array.from(merged(ipv4)), ipv6: merged(ipv6).join('') }
}

export function unionOf(sets: readonly AddressSet[]): AddressSet {
  if (sets.length === 1) return sets[0]!
  const ipv4: [number, number][] = []
  const ipv6: [string, string][] = []
  for (const set of sets) {
    for (let i = 0; i < set.ipv4.length; i += 2) ipv4.push([set.ipv4[i]!, set.ipv4[i + 1]!])
    for (let i = 0; i < set.ipv6.length / digits; i += 2) ipv6.push([ipv6At(set, i), ipv6At(set, i + 1)])
  }
  return { ipv4: Uint32Array.from(merged(ipv4)), ipv6: merged(ipv6).join('') }
}

function merged<Bound extends Key>(ranges: [Bound, Bound][]): Bound[] {
  const bounds: Bound[] = []
  for (const [first, last] of ranges.sort((a, b) => (a[0] < b[0] ? -1 : 1))) {
    const end = bounds.at(-1)
    if (end === undefined || first > end) bounds.push(first, last)
    else if (last > end) bounds[bounds.length - 1] = last
  }
  return bounds
}

const ipv6At = ({ ipv6 }: AddressSet, i: number): string => ipv6.slice(i * digits, (i + 1) * digits)

const keyOf = memoized((address): Key => {
  const ipv4 = parseIpv4(address.replace(/^::ffff:/i, ''))
  return ipv4 ? numberOf(ipv4) : toHex(parseIpv6(address.replace(/%.*/, '')) ?? new Uint8Array())
})

export function hasAddress(set: AddressSet, address: string): boolean {
  const key = keyOf(address)
  const isIpv4 = typeof key === 'number'
  let low = 0
  let high = (isIpv4 ? set.ipv4.length : set.ipv6.length / digits) >> 1
  while (low < high) {
    const middle = (low + high) >> 1
    if (isIpv4 ? key < set.ipv4[2 * middle]! : key < ipv6At(set, 2 * middle)) high = middle
    else if (isIpv4 ? key > set.ipv4[2 * middle + 1]! : key > ipv6At(set, 2 * middle + 1)) low = middle + 1
    else return true
  }
  return false
}
