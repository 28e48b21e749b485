// A parsed query with everything that its answer can depend on: client, transport and EDNS options.

import { types } from '../wire/codes.ts'
import { type Edns, ednsOf } from '../wire/edns.ts'
import { headerBytes } from '../wire/header.ts'
import { decodeMessage } from '../wire/message.ts'
import { rootName } from '../wire/name.ts'
import { type Question, readQuestion } from '../wire/question.ts'
import { type EdnsOption, readOptions } from '../wire/rdata.ts'
import { malformed, Reader } from '../wire/reader.ts'
import { type Extensions, noExtensions, readExtensions } from './edns-options.ts'

/** `tls` is RFC 7858, `https` is RFC 8484. Only `udp` limits the size of answers. */
export type Transport = 'udp' | 'tcp' | 'tls' | 'https'

/** The source of a packet may change once the answer is returned, so code that needs it later copies it. */
export interface ClientAddress {
  readonly address: string
  readonly port: number
  /** `address` as 4 or 16 octets, where the socket has them. */
  readonly octets?: Uint8Array
}

export interface Query {
  readonly id: number
  readonly flags: number
  readonly question: Question
  /** A query that only requests a cookie (RFC 7873 §5.4) has none. `question` is then the root with type 0. */
  readonly hasQuestion: boolean
  readonly edns: Edns | 'faulty' | undefined
  readonly extensions: Extensions | 'malformed'
  readonly client: ClientAddress
  readonly transport: Transport
}

/** Returns whether the client wants signatures and proofs: DO of RFC 3225. */
export function asksDnssec({ edns }: Query): boolean {
  return edns !== undefined && edns !== 'faulty' && edns.dnssecOk
}

/** Returns whether the client supports compact denial (RFC 9824 §5.1). */
export function acceptsCompact({ edns }: Query): boolean {
  return edns !== undefined && edns !== 'faulty' && edns.dnssecOk && edns.compactOk === true
}

export const noQuestion: Question = { name: rootName, type: 0, class: 0 }

/** Parses a packet whose header is valid. Throws Fault `bytes/malformed`. */
export function readQuery(packet: Uint8Array, client: ClientAddress, transport: Transport): Query {
  const reader = new Reader(packet)
  reader.at = headerBytes
  const question = packet[5] === 1 ? readQuestion(reader) : undefined
  let edns: Query['edns'] | null = soleEdns(reader)
  if (edns === null) edns = ednsOf(decodeMessage(packet).additionals)
  const query = queryOf(packet, question ?? noQuestion, edns, client, transport)
  const wantsCookie = query.extensions !== 'malformed' && query.extensions.cookie !== undefined
  if (question === undefined && !wantsCookie) throw malformed('a query without a question')
  return query
}

export function queryOf(
  packet: Uint8Array,
  question: Question,
  edns: Query['edns'],
  client: ClientAddress,
  transport: Transport,
): Query {
  return {
    id: (packet[0]! << 8) | packet[1]!,
    flags: (packet[2]! << 8) | packet[3]!,
    question,
    hasQuestion: packet[5] === 1,
    edns,
    extensions: extensionsOf(edns),
    client,
    transport,
  }
}

const noOptions: readonly EdnsOption[] = []

/**
 * Reads what follows the question in nearly all queries: nothing, for which it returns undefined, or a single OPT of
 * version 0. Returns null for anything else. Throws Fault `bytes/malformed`.
 */
export function soleEdns(reader: Reader): Edns | undefined | null {
  const { bytes, at, left } = reader
  const records = bytes[6]! | bytes[7]! | bytes[8]! | bytes[9]! | bytes[10]! ? -1 : bytes[11]!
  if (records === 0 && left === 0) return undefined
  const isOpt = left >= 11 && bytes[at] === 0 && bytes[at + 1] === 0 && bytes[at + 2] === types.OPT
  if (records !== 1 || !isOpt || bytes[at + 6] !== 0) return null
  if (left !== 11 + ((bytes[at + 9]! << 8) | bytes[at + 10]!)) return null
  reader.at += 11
  return {
    udpBytesMax: (bytes[at + 3]! << 8) | bytes[at + 4]!,
    version: 0,
    dnssecOk: (bytes[at + 7]! & 0x80) !== 0,
    compactOk: (bytes[at + 7]! & 0x40) !== 0,
    rcodeHigh: bytes[at + 5]!,
    options: left === 11 ? noOptions : readOptions(reader, bytes.length),
  }
}

/** The options of other EDNS versions are unknown. */
function extensionsOf(edns: Query['edns']): Query['extensions'] {
  if (edns === undefined || edns === 'faulty' || edns.version > 0) return noExtensions
  return readExtensions(edns.options)
}
