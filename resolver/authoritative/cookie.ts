// DNS cookies (RFC 7873) with the interoperable server cookie of RFC 9018.
//
// A client that returns its cookie receives packets at its address, so the address is not forged, and rate limits do
// not apply. The server stores nothing per client: the cookie is a keyed hash of the client cookie, the time and the
// address, which any server with the secret can verify.
//
// The daily secret is derived from the configured one, so it rotates without a timer and is the same at all edges
// that share the configured secret. Cookies of the previous day remain valid.

import { createHash } from 'node:crypto'
import { assert } from '../../base/fault.ts'
import { sipHash24 } from './siphash.ts'

const clientCookieBytes = 8
/** The client cookie, followed by this program's server cookie. */
const cookieReplyBytes = clientCookieBytes + 16
/** A client cookie stands alone, or is followed by a server cookie of 8 to 32 octets (RFC 7873 §4). */
const cookieBytesMin = clientCookieBytes + 8
const cookieBytesMax = clientCookieBytes + 32

const version = 1
/** Three time limits from RFC 9018 §4.3. */
const ageMaxS = 3600
const aheadMaxS = 300
const renewAfterS = 1800
const dayS = 86_400

export interface CookieOptions {
  /** At least 16 octets, shared by all servers at one address. */
  readonly secret: Uint8Array
  /** Returns milliseconds since 1970. */
  now(): number
}

export interface ServerCookies {
  /**
   * Verifies the cookie of a query and returns the 24 octets to answer with. `cookie` must have a length that
   * `isCookieLength` accepts; `address` has 4 or 16 octets.
   */
  verify(cookie: Uint8Array, address: Uint8Array): { known: boolean; reply: Uint8Array }
}

export function isCookieLength(length: number): boolean {
  return length === clientCookieBytes || (length >= cookieBytesMin && length <= cookieBytesMax)
}

export function createServerCookies(options: CookieOptions): ServerCookies {
  assert(options.secret.length >= 16, 'the secret of cookies has 16 octets at least')
  const secretOf = rotating(options.secret)
  const expected = new Uint8Array(cookieReplyBytes)
  return {
    verify(cookie, address) {
      const nowS = Math.floor(options.now() / 1000)
      const ours = cookie.length === cookieReplyBytes && cookie[clientCookieBytes] === version
      const ageS = ours ? ageOf(cookie, nowS) : ageMaxS + 1
      let known = false
      if (ageS <= ageMaxS && ageS >= -aheadMaxS) {
        const reserved = (cookie[9]! << 16) | (cookie[10]! << 8) | cookie[11]!
        putServerCookie(
          withClientCookie(expected, cookie),
          nowS - ageS,
          reserved,
          address,
          secretOf(nowS - ageS),
        )
        known = sameOctets(expected, cookie)
        if (known && ageS >= 0 && ageS < renewAfterS) return { known, reply: cookie }
      }
      const reply = withClientCookie(new Uint8Array(cookieReplyBytes), cookie)
      putServerCookie(reply, nowS, 0, address, secretOf(nowS))
      return { known, reply }
    },
  }
}

function withClientCookie(into: Uint8Array, cookie: Uint8Array): Uint8Array {
  for (let i = 0; i < clientCookieBytes; i++) into[i] = cookie[i]!
  return into
}

/** Compares in constant time. */
function sameOctets(a: Uint8Array, b: Uint8Array): boolean {
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= a[i]! ^ b[i]!
  return difference === 0
}

/** Returns the secret of the day of a time in seconds. Keeps two, for cookies from before midnight. */
function rotating(lasting: Uint8Array): (atS: number) => Uint8Array {
  const days: { day: number; secret: Uint8Array }[] = []
  return atS => {
    const day = Math.floor(atS / dayS)
    for (const known of days) if (known.day === day) return known.secret
    const secret = createHash('sha256').update(lasting).update(`dns cookie ${day}`).digest().subarray(0, 16)
    days.unshift({ day, secret })
    days.length = Math.min(days.length, 2)
    return secret
  }
}

/** Age of the cookie in seconds, in serial arithmetic (RFC 1982), because its clock has 32 bits. */
function ageOf(cookie: Uint8Array, nowS: number): number {
  const stamp = (cookie[12]! << 24) | (cookie[13]! << 16) | (cookie[14]! << 8) | cookie[15]!
  return (nowS - stamp) | 0
}

/** Writes a server cookie (RFC 9018 §4) after the client cookie, which is in the first eight octets of `cookie`. */
export function putServerCookie(
  cookie: Uint8Array,
  atS: number,
  reserved: number,
  address: Uint8Array,
  secret: Uint8Array,
): void {
  cookie[8] = version
  for (let i = 0; i < 3; i++) cookie[9 + i] = reserved >>> (16 - 8 * i)
  for (let i = 0; i < 4; i++) cookie[12 + i] = atS >>> (24 - 8 * i)
  const input = inputs[address.length === 4 ? 0 : 1]!
  for (let i = 0; i < 16; i++) input[i] = cookie[i]!
  for (let i = 0; i < address.length; i++) input[16 + i] = address[i]!
  sipHash24(secret, input, cookie, 16)
}

/** One hash input buffer per address family. */
const inputs = [4, 16].map(addressBytes => new Uint8Array(16 + addressBytes))
