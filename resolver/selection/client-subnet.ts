// EDNS Client Subnet (RFC 7871): a resolver sends the network of its client.
//
// The nearest edge for a client may not be the nearest for its resolver, which may be on another continent. The option
// is a hint, not an identity: anybody can send any subnet. The answer repeats it with a scope, the number of bits that
// the choice depended on, so that a resolver can reuse the answer for all matching clients.

import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { optionCodes } from '../wire/edns.ts'
import type { EdnsOption } from '../wire/rdata.ts'

/** Fields of the option (RFC 7871 §6). */
export interface Subnet {
  /** 1 for IPv4, 2 for IPv6. Resolvers that send no network may use 0. */
  readonly family: number
  readonly sourceBits: number
  /** Full-length address, with the bits after the prefix set to 0. */
  readonly octets: Uint8Array
}

/** A network: 4 or 16 octets, of which the first `bits` bits count and the others are 0. */
export interface ClientPrefix {
  readonly octets: Uint8Array
  readonly bits: number
}

const familyBytes = new Map([
  [0, 0],
  [1, 4],
  [2, 16],
])

/** Reads the option; undefined if RFC 7871 §7.1.2 requires FORMERR. */
export function readSubnet(bytes: Uint8Array): Subnet | undefined {
  if (bytes.length < 4) return undefined
  const family = (bytes[0]! << 8) | bytes[1]!
  const sourceBits = bytes[2]!
  const addressBytes = familyBytes.get(family)
  if (addressBytes === undefined || sourceBits > 8 * addressBytes) return undefined
  // Queries must have a scope of 0.
  if (bytes[3] !== 0 || bytes.length - 4 !== (sourceBits + 7) >>> 3) return undefined
  const spareBits = -sourceBits & 7
  if (spareBits > 0 && (bytes[bytes.length - 1]! & ((1 << spareBits) - 1)) !== 0) return undefined
  const octets = new Uint8Array(addressBytes)
  for (let at = 4; at < bytes.length; at++) octets[at - 4] = bytes[at]!
  return { family, sourceBits, octets }
}

/** Returns the option of an answer that depended on `scopeBits` of the subnet. */
export function subnetOption({ family, sourceBits, octets }: Subnet, scopeBits: number): EdnsOption {
  const bytes = new Uint8Array(4 + ((sourceBits + 7) >>> 3))
  bytes[1] = family
  bytes[2] = sourceBits
  bytes[3] = scopeBits
  for (let at = 4; at < bytes.length; at++) bytes[at] = octets[at - 4]!
  return { code: optionCodes.subnet, bytes }
}

/**
 * Returns the network to choose edges for: the subnet, or `resolver` (4 or 16 octets) if it has no bits (RFC 7871
 * §7.1.2).
 */
export function clientPrefix(subnet: Subnet | undefined, resolver: Uint8Array): ClientPrefix {
  if (subnet === undefined || subnet.sourceBits === 0) return { octets: resolver, bits: 8 * resolver.length }
  return { octets: subnet.octets, bits: subnet.sourceBits }
}

export function prefixText({ octets, bits }: ClientPrefix): string {
  return `${addressText(octets)}/${bits}`
}

/** Parses `192.0.2.0/24`; undefined for invalid text and for bits set beyond the length. */
export function parsePrefix(text: string): ClientPrefix | undefined {
  const [, address = '', length = ''] = /^([0-9a-fA-F.:]{1,45})\/(\d{1,3})$/.exec(text) ?? []
  const octets = parseIpv4(address) ?? parseIpv6(address)
  const bits = Number(length)
  if (octets === undefined || length === '' || bits > 8 * octets.length) return undefined
  return octets.every((octet, i) => octet === maskedOctet(octet, bits - 8 * i)) ? { octets, bits } : undefined
}

/** Returns the network with `bits` bits that contains the address. */
export function networkOf(octets: Uint8Array, bits: number): ClientPrefix {
  return { octets: octets.map((octet, i) => maskedOctet(octet, bits - 8 * i)), bits }
}

/** Clears all but the first `bits` bits of an octet; `bits` may be outside 0 to 8. */
function maskedOctet(octet: number, bits: number): number {
  if (bits >= 8) return octet
  return bits <= 0 ? 0 : octet & (0xff << (8 - bits)) & 0xff
}
