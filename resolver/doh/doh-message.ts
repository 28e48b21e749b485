// The DNS message in an HTTP request, and the freshness of the one in the response (RFC 8484 §4, §5).
//
// HTTP caches may keep a response for the smallest TTL of its records. The TTLs are read from the encoded message,
// which avoids decoding it again. Only answers and proven absences may be cached.

import { rcodes, types } from '../wire/codes.ts'
import { messageBytesMax } from '../wire/writer.ts'

export const messageMedia = 'application/dns-message'

export interface Rejection {
  readonly status: 400 | 404 | 405 | 413 | 415
  readonly reason: string
}

export function isRejection(value: Uint8Array | Rejection): value is Rejection {
  return !(value instanceof Uint8Array)
}

/** Returns the query in the `dns` parameter of a GET request (base64url without padding, RFC 4648 §5). */
export function queryFromGet(parameters: URLSearchParams): Uint8Array | Rejection {
  const values = parameters.getAll('dns')
  if (values.length !== 1)
    return { status: 400, reason: 'one parameter `dns` with a message in base64url is required' }
  const [text] = values as [string]
  if (!/^[A-Za-z0-9_-]+$/.test(text) || text.length % 4 === 1) {
    return { status: 400, reason: '`dns` must be base64url without padding' }
  }
  const packet = Buffer.from(text, 'base64url')
  return packet.length <= messageBytesMax
    ? packet
    : { status: 413, reason: 'a message has at most 65,535 bytes' }
}

/** Returns the media type without its parameters, in lower case. */
export function mediaOf(field: string | undefined): string {
  return (field ?? '').split(';', 1)[0]!.trim().toLowerCase()
}

/**
 * Returns how long `answer`, which this server encoded, may be cached: the smallest TTL of the answer section, or the
 * negative TTL of the SOA record (RFC 8484 §5.1, RFC 2308 §5). Errors and truncated answers get 0.
 */
export function freshnessS(answer: Uint8Array): number {
  const view = new DataView(answer.buffer, answer.byteOffset, answer.byteLength)
  const rcode = view.getUint16(2) & 0xf
  const isTruncated = (view.getUint16(2) & 0x0200) !== 0
  if ((rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN) || isTruncated) return 0
  let at = 12
  for (let i = view.getUint16(4); i > 0; i--) at = afterName(answer, at) + 4
  let freshness = Number.POSITIVE_INFINITY
  const answers = view.getUint16(6)
  for (let i = answers + view.getUint16(8); i > 0; i--) {
    at = afterName(answer, at)
    const type = view.getUint16(at)
    const ttlS = view.getUint32(at + 4)
    const end = at + 10 + view.getUint16(at + 8)
    const isAnswer = i > view.getUint16(8)
    if (isAnswer) freshness = Math.min(freshness, ttlS)
    else if (type === types.SOA) freshness = Math.min(freshness, ttlS, view.getUint32(end - 4))
    at = end
  }
  return freshness === Number.POSITIVE_INFINITY ? 0 : freshness
}

function afterName(bytes: Uint8Array, start: number): number {
  for (let at = start; ; at += 1 + bytes[at]!) {
    const octet = bytes[at]!
    if (octet === 0) return at + 1
    if (octet >= 0xc0) return at + 2
  }
}
