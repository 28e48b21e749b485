// A parsed query with everything that its answer can depend on: client, transport and EDNS options.

import { type Edns, ednsOf } from '../wire/edns.ts'
import { decodeMessage } from '../wire/message.ts'
import { rootName } from '../wire/name.ts'
import type { Question } from '../wire/question.ts'
import { malformed } from '../wire/reader.ts'
import { type Extensions, noExtensions, readExtensions } from './edns-options.ts'

/** `tls` is RFC 7858, `https` is RFC 8484. Only `udp` limits the size of answers. */
export type Transport = 'udp' | 'tcp' | 'tls' | 'https'

/** Source of the packet. It may change when the answer was returned, so code that needs it later copies it. */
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
  /** False if the query only requests a cookie (RFC 7873 §5.4). `question` is then the root with type 0. */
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

/** The placeholder for a query without a question. */
export const noQuestion: Question = { name: rootName, type: 0, class: 0 }

/** Parses a packet whose header is valid. Throws Fault `bytes/malformed`. */
export function readQuery(packet: Uint8Array, client: ClientAddress, transport: Transport): Query {
  const message = decodeMessage(packet)
  const question = message.questions[0]
  const edns = ednsOf(message.additionals)
  const extensions = extensionsOf(edns)
  const wantsCookie = extensions !== 'malformed' && extensions.cookie !== undefined
  if (question === undefined && !wantsCookie) throw malformed('a query without a question')
  return {
    id: message.id,
    flags: message.flags,
    question: question ?? noQuestion,
    hasQuestion: question !== undefined,
    edns,
    extensions,
    client,
    transport,
  }
}

/** The options of other EDNS versions are unknown. */
function extensionsOf(edns: Query['edns']): Query['extensions'] {
  if (edns === undefined || edns === 'faulty' || edns.version > 0) return noExtensions
  return readExtensions(edns.options)
}
