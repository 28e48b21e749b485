// Decides whether an answer is secure, insecure or bogus (RFC 4035 §4.3), and why.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { signedLabelCount } from '../../resolver/dnssec/rrsig.ts'
import { checkSet, newEffort, signerOf } from '../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { ancestorOf, isWithin, type Name, parentOf } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import type { ZoneAnswer } from './read-zone-answer.ts'
import { newSteps, type TrustChain } from './trust-chain.ts'
import { bogus, checkDenial, checkWildcard, type Verdict, type ZoneKeys } from './validate-denial.ts'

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
  // The CNAME that follows the DNAME of a name above was computed here.
  const [first] = answer.sets
  const sets = first?.type === types.DNAME && first.name !== name ? [first] : answer.sets
  const signed = sets.length > 0 ? sets : answer.authorities
  const signers = signed.map(signerOf).filter(signer => signer !== undefined)
  // DS belongs to the parent.
  const deepest = type === types.DS && name !== '' ? parentOf(name) : name
  const signer = signers.find(zone => isWithin(deepest, zone))
  const zone = signer ?? (isWithin(deepest, answer.zone) ? answer.zone : deepest)
  const closest = andThen(trust.trustIn(zone, deepest, newSteps()), found =>
    // A server of two zones may answer from the one below, which can be unsigned.
    found.kind === 'secure' && signer === undefined ? trust.trustOf(deepest, newSteps()) : found,
  )
  return andThen(closest, found => {
    if (found.kind !== 'secure') return { security: found.kind, reason: found.reason, ttlS: unlimited }
    const nowS = Math.floor(now() / 1000)
    if (sets.length > 0) return checkPositive(answer, sets, name, found, nowS)
    return checkDenial(answer, name, type, found, nowS)
  })
}

function checkPositive(
  answer: ZoneAnswer,
  sets: readonly Rrset[],
  name: Name,
  zone: ZoneKeys,
  nowS: number,
): Verdict {
  const effort = newEffort()
  let ttlS = unlimited
  let labels = unlimited
  for (const set of sets) {
    const checked = checkSet(set, zone.keys, nowS, effort)
    if ('code' in checked) return bogus(checked)
    ttlS = Math.min(ttlS, checked.ttlS)
    // The signature of a set from a wildcard covers fewer labels than the name has (RFC 4035 §5.3.2).
    if (checked.labels === signedLabelCount(set.name)) continue
    if (set.type === types.DNAME)
      return bogus({ code: reasons.bogus, text: 'a DNAME from a wildcard has no meaning (RFC 6672 §3.3)' })
    labels = Math.min(labels, checked.labels)
  }
  if (labels === unlimited) return { security: 'secure', ttlS, authorities: [] }
  const proof = checkWildcard(answer, name, ancestorOf(name, labels), zone, nowS)
  return { ...proof, ttlS: Math.min(ttlS, proof.ttlS) }
}
