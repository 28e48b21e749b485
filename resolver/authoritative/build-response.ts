// Turns a decision into the sections and flags of a response, without OPT.
//
// RD and CD repeat those of the query (RFC 1035 §4.1.1, RFC 4035 §3.1.6). RA and AD are never set, because this
// server neither recurses nor validates. AA is set for all data of a zone, including negative answers.

import { assert } from '../../base/fault.ts'
import { rcodes } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import type { Message } from '../wire/message.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'
import { acceptsCompact, type Query } from './read-query.ts'

const noRecords: readonly ResourceRecord[] = []

/** `rcode` is the result of `rcodeFor`. */
export function buildResponse(query: Query, decision: ZoneResult, rcode: number): Message {
  assert(decision.kind !== 'site', 'the edges of a site are selected before its response is built')
  switch (decision.kind) {
    case 'answer':
      return responseOf(query, rcode, flagBits.AA, decision.records, decision.authorities, decision.glue)
    case 'referral':
      return responseOf(query, rcode, 0, noRecords, decision.authorities, decision.glue)
    case 'nodata':
    case 'nxdomain': {
      const { aliases, soa, proof } = decision
      return responseOf(query, rcode, flagBits.AA, aliases, proof === undefined ? [soa] : [soa, ...proof])
    }
    case 'error':
      return responseOf(query, rcode, 0)
  }
}

/** Without sections, the response has header and question only. */
export function responseOf(
  query: Query,
  rcode: number,
  flags: number,
  answers = noRecords,
  authorities = noRecords,
  additionals = noRecords,
): Message {
  return {
    id: query.id,
    flags: flagBits.QR | flags | (query.flags & (flagBits.RD | flagBits.CD)) | (rcode & 0xf),
    questions: query.hasQuestion ? [query.question] : [],
    answers,
    authorities,
    additionals,
  }
}

/** Returns the 12-bit rcode. */
export function rcodeFor(query: Query, decision: ZoneResult): number {
  if (decision.kind === 'error') return decision.rcode
  if (decision.kind === 'answer') return decision.rcode ?? rcodes.NOERROR
  if (decision.kind !== 'nxdomain') return rcodes.NOERROR
  // Validators without support for NXNAME would reject NXDOMAIN with such a proof (RFC 9824 §3.1).
  return decision.compact === true && !acceptsCompact(query) ? rcodes.NOERROR : rcodes.NXDOMAIN
}
