// Base32 with the extended hexadecimal alphabet (RFC 4648 §7), without padding, in which NSEC3 writes hashes (RFC 5155
// §3.3).

import { base32hex } from 'multiformats/bases/base32'

/** Returns lower case, as name lookups require. */
export function base32Text(octets: Uint8Array): string {
  return base32hex.baseEncode(octets)
}

/** Accepts any case. Returns undefined for other characters, an impossible length, or non-zero trailing bits. */
export function parseBase32(text: string): Uint8Array | undefined {
  if (text.includes('=')) return undefined
  try {
    return base32hex.baseDecode(text.toLowerCase())
  } catch {
    return undefined
  }
}
