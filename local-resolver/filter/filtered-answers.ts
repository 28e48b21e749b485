// Recognises the answers with which a filtering forwarder blocks a name: a denial or the address 0.0.0.0, unsigned.
//
// DNSSEC calls these bogus, but SERVFAIL would send the question to another server, which may not filter. Only
// addresses may be denied: a missing TLSA or CAA record would switch a protection off.

import { types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import type { UnvalidatedAnswer } from '../recursive/unvalidated-records.ts'
import type { Verdict } from '../recursive/validate-denial.ts'

const addressTypes: readonly number[] = [types.A, types.AAAA, types.HTTPS]
/** Short, because people change their filter when a page does not work. */
const filteredTtlS = 10

/** Returns the verdict that replaces `bogus`, or undefined if the answer is not that of a filter. */
export function filteredVerdict(
  { answer: { sets, authorities }, source }: UnvalidatedAnswer,
  type: number,
  bogus: Verdict,
): Verdict | undefined {
  const code = bogus.reason?.code
  const lacksProof = code === reasons.proofMissing || code === reasons.signaturesMissing
  const isSigned = [...sets, ...authorities].some(({ signatures }) => signatures.length > 0)
  const leadsNowhere = sets
    .flatMap(({ data }) => data)
    .every(data => data.kind === 'address' && data.bytes.every(byte => byte === 0))
  if (!lacksProof || isSigned || !leadsNowhere || !addressTypes.includes(type)) return undefined
  const reason = { code: reasons.filtered, text: `${source} filters this name: its answer has no signature` }
  return { security: 'insecure', reason, ttlS: filteredTtlS, authorities: [] }
}
