// Rejects queries with invalid EDNS, and questions that no zone can answer: other classes, transfers, and types that
// are not data.
//
// EDNS comes first, because an unsupported version may change the meaning of everything else (RFC 6891 §6.1.3), and
// two OPT records are an error (§6.1.1). A query without a question that requests a cookie is complete after that.
//
// Class ANY is refused too, because an answer to it could never be authoritative (RFC 1034 §3.7.1). Transfers of the
// suffix zone are refused because the chain has the same data with proofs.

import { classes, rcodes, types } from '../wire/codes.ts'
import { extendedErrors, type ZoneResult } from '../zone/lookup-result.ts'
import type { Query } from './read-query.ts'

export type Refusal = Extract<ZoneResult, { kind: 'error' }>

const refused: Refusal = {
  kind: 'error',
  rcode: rcodes.REFUSED,
  extendedError: extendedErrors.notSupported,
}

/** Types 128 to 255 and OPT request an operation (RFC 6895 §3.1). The zone look-up handles ANY. */
const meta = new Map<number, Refusal>([
  [types.AXFR, refused],
  [types.IXFR, refused],
  [types.MAILA, { kind: 'error', rcode: rcodes.NOTIMP }],
  [types.MAILB, { kind: 'error', rcode: rcodes.NOTIMP }],
  // Only allowed in the bitmap of a compact denial (RFC 9824 §3.5).
  [types.NXNAME, { kind: 'error', rcode: rcodes.FORMERR, extendedError: extendedErrors.invalidType }],
  [types.OPT, { kind: 'error', rcode: rcodes.FORMERR }],
  [types.TKEY, { kind: 'error', rcode: rcodes.FORMERR }],
  [types.TSIG, { kind: 'error', rcode: rcodes.FORMERR }],
])

/** Returns undefined for a query that can be looked up. */
export function checkQuery({ edns, extensions, hasQuestion, question }: Query): Refusal | undefined {
  if (edns === 'faulty') return { kind: 'error', rcode: rcodes.FORMERR }
  if (edns !== undefined && edns.version > 0) return { kind: 'error', rcode: rcodes.BADVERS }
  if (extensions === 'malformed') return { kind: 'error', rcode: rcodes.FORMERR }
  if (!hasQuestion) return { kind: 'error', rcode: rcodes.NOERROR }
  return question.class === classes.IN ? meta.get(question.type) : refused
}
