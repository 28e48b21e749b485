// Decides whether an answer is secure, insecure or bogus (RFC 4035 §4.3), and why.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, parentOf } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { type Reason, reasons } from './extended-dns-error.ts'
import { ancestorOf, isExpanded, type ZoneAnswer } from './read-zone-answer.ts'
import { newSteps, type Trust, type TrustChain } from './trust-chain.ts'
import { checkDenial, checkWildcard, type Denial, type ZoneKeys } from './validate-denial.ts'
import { checkSet, newEffort, signerOf } from './verify-signatures.ts'

export interface Verdict {
  readonly security: 'secure' | 'insecure' | 'bogus'
  readonly reason?: Reason | undefined
  /** Signatures and proofs allow the answer to be used for this long. */
  readonly ttlS: number
  /** A secure answer keeps its valid proofs. */
  readonly authorities?: readonly Rrset[]
  /** The server denies a name that exists according to its proofs. */
  readonly isNodata?: boolean
}

const unlimited = Number.POSITIVE_INFINITY

/** `now` is the system clock in ms. */
export function validate(
  answer: ZoneAnswer,
  name: Name,
  type: number,
  trust: TrustChain,
  now: () => number,
): Verdict | Promise<Verdict> {
  // Signatures have no signature (RFC 4035 §2.2).
  if (answer.sets[0]?.type === types.RRSIG) return { security: 'insecure', ttlS: 0 }
  // The CNAME that follows a DNAME was computed here.
  const sets = answer.sets[0]?.type === types.DNAME && type !== types.DNAME ? [answer.sets[0]] : answer.sets
  const signed = sets.length > 0 ? sets : answer.authorities
  const signers = signed.map(signerOf).filter(signer => signer !== undefined)
  // DS belongs to the parent.
  const deepest = type === types.DS && name !== '' ? parentOf(name) : name
  const signer = signers.find(zone => isWithin(deepest, zone))
  const zone = signer ?? (isWithin(deepest, answer.zone) ? answer.zone : deepest)
  const closest = andThen(trust.trustOf(zone, newSteps()), found =>
    // A server of two zones may answer from the one below, which can be unsigned.
    found.kind === 'secure' && signer === undefined ? trust.trustOf(deepest, newSteps()) : found,
  )
  return andThen(closest, found => {
    if (found.kind !== 'secure') return { security: found.kind, reason: found.reason, ttlS: unlimited }
    const nowS = Math.floor(now() / 1000)
    if (sets.length > 0) return checkPositive(answer, sets, name, found, nowS)
    return verdictOf(checkDenial(answer, name, type, found, nowS))
  })
}

function verdictOf({ result, reason, ttlS, authorities, isNodata = false }: Denial): Verdict {
  return { security: result === 'proved' ? 'secure' : result, reason, ttlS, authorities, isNodata }
}

function checkPositive(
  answer: ZoneAnswer,
  sets: readonly Rrset[],
  name: Name,
  found: Trust & ZoneKeys,
  nowS: number,
): Verdict {
  const effort = newEffort()
  let lowestS = unlimited
  for (const set of sets) {
    const checked = checkSet(set, found.keys, nowS, effort)
    if ('reason' in checked) return { security: 'bogus', reason: checked.reason, ttlS: 0 }
    lowestS = Math.min(lowestS, checked.ttlS)
  }
  const expanded = sets.find(isExpanded)
  if (expanded === undefined) return { security: 'secure', ttlS: lowestS }
  if (expanded.type === types.DNAME) {
    const reason = { code: reasons.bogus, text: 'a DNAME from a wildcard has no meaning (RFC 6672 §3.3)' }
    return { security: 'bogus', reason, ttlS: 0 }
  }
  const labels = Math.min(...expanded.signatures.map(data => dataOctets(data)[3]!))
  const encloser = ancestorOf(foldCase(expanded.name), labels)
  const denial = checkWildcard(answer, name, encloser, found, nowS)
  return { ...verdictOf(denial), ttlS: Math.min(lowestS, denial.ttlS) }
}
