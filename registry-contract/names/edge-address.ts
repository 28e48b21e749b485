// Converts the addresses of an edge between bytes, as on chain, and text, as everywhere else.
//
// An edge has an IPv4 address, which its peers use, and optionally an IPv6 address for clients. Each address has one
// spelling, so that an operator's setting and the value on chain can be compared as text.

import { fromHex, toHex } from '../../base/bytes.ts'
import { addressText, parseIpv6 } from '../../base/ip-address.ts'

/** Converts 4 or 16 bytes (RFC 5952). Zeros stand for no address, and give an empty text. */
export function ipText(hex: string): string {
  return /^0x0+$/.test(hex) ? '' : addressText(fromHex(hex)!)
}

/** Returns undefined for text that is not an IPv6 address. */
export function ipv6Hex(text: string): string | undefined {
  const bytes = parseIpv6(text)
  return bytes && `0x${toHex(bytes)}`
}
