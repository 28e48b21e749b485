// Encodes a response within the size that the client accepts.
//
// An answer that is too large first loses its additional records (RFC 2181 §9), then everything but the question, with
// TC set: a part of an RRset is useless, and TC makes the client retry over TCP. The default limit of 1232 octets
// passes the smallest MTU of IPv6 without fragments: 1280 − 40 (IPv6) − 8 (UDP).

import type { EdnsReply } from '../wire/edns.ts'
import { flagBits } from '../wire/header.ts'
import { type Message, writeMessage } from '../wire/message.ts'
import { messageBytesMax, Writer } from '../wire/writer.ts'
import { isPadded, optBytes, putOpt, wholeBytes } from './opt.ts'
import type { Query } from './read-query.ts'

export const defaultUdpBytesMax = 1280 - 40 - 8
/** Size limit without EDNS (RFC 1035 §4.2.1), and the lowest limit with it (RFC 6891 §6.2.5). */
const plainBytesMax = 512

/** One buffer for all responses, because encoding is synchronous. */
const writer = new Writer()

/** Returns the maximum size of an answer to `query`; `udpBytesMax` is the server's own limit for UDP. */
export function bytesMaxFor(query: Query, udpBytesMax: number): number {
  if (query.transport !== 'udp') return messageBytesMax
  if (query.edns === undefined || query.edns === 'faulty') return plainBytesMax
  return Math.max(plainBytesMax, Math.min(query.edns.udpBytesMax, udpBytesMax))
}

/** Encodes the response with its OPT and padding. Additional records are optional unless `needsGlue` (RFC 9471). */
export function encodeResponse(
  response: Message,
  query: Query,
  opt: EdnsReply | undefined,
  needsGlue: boolean,
): Uint8Array {
  truncate(response, bytesMaxFor(query, opt?.udpBytesMax ?? plainBytesMax) - optBytes(opt), needsGlue)
  const bytes = writer.copy(wholeBytes(writer.at, opt, isPadded(query)))
  putOpt(bytes, writer.at, opt)
  return bytes
}

/** Encodes as much of `message` as fits into `bytesMax` octets. */
export function encodeWithin(message: Message, bytesMax: number): Uint8Array {
  truncate(message, bytesMax, false)
  return writer.copy()
}

function truncate(message: Message, bytesMax: number, needsGlue: boolean): void {
  if (writeMessage(writer, message, bytesMax)) return
  const bare = { ...message, additionals: [] }
  if (!needsGlue && writeMessage(writer, bare, bytesMax)) return
  writeMessage(
    writer,
    { ...bare, flags: message.flags | flagBits.TC, answers: [], authorities: [] },
    bytesMax,
  )
}
