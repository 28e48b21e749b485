// The type bitmap of NSEC, NSEC3 and CSYNC (RFC 4034 §4.1.2): windows of 256 types, each with its number, its length
// in octets, and one bit per type, highest bit first.

import { malformed } from './reader.ts'

/**
 * Returns the types in ascending order. Throws Fault `bytes/malformed` for windows out of order or of a wrong size.
 */
export function bitmapTypes(octets: Uint8Array): number[] {
  const found: number[] = []
  let previous = -1
  for (let at = 0; at < octets.length;) {
    const window = octets[at]!
    const count = octets[at + 1] ?? 0
    const end = at + 2 + count
    if (window <= previous || count < 1 || count > 32 || end > octets.length || octets[end - 1] === 0) {
      throw malformed('an invalid type bitmap (RFC 4034 §4.1.2)')
    }
    for (let i = at + 2; i < end; i++) {
      for (let bit = 0; bit < 8; bit++) {
        if ((octets[i]! & (0x80 >>> bit)) !== 0) found.push((window << 8) | ((i - at - 2) << 3) | bit)
      }
    }
    previous = window
    at = end
  }
  return found
}

/** Encodes types in any order. */
export function typesBitmap(found: readonly number[]): Uint8Array {
  const octets: number[] = []
  const ascending = [...new Set(found)].sort((a, b) => a - b)
  for (const [window, types] of Map.groupBy(ascending, type => type >>> 8)) {
    const lows = types.map(type => type & 0xff)
    const bits = new Array<number>((Math.max(...lows) >>> 3) + 1).fill(0)
    for (const low of lows) bits[low >>> 3]! |= 0x80 >>> (low & 7)
    octets.push(window, bits.length, ...bits)
  }
  return Uint8Array.from(octets)
}
