// Verifies the signatures of one RRset, with limits on the work that a hostile zone can cause (KeyTrap,
// CVE-2023-50387).

import { type Reason, reasons } from '../wire/extended-dns-error.ts'
import { foldCase, isWithin, type Name, nameText } from '../wire/name.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { PublicKey } from './dnskey.ts'
import { lifeLeftS, readSignature, type SignatureStatus, verifySignature } from './rrsig.ts'

/** Work budget for one answer, passed along and decremented. */
export interface Effort {
  /** A signature check takes 0.1 ms for elliptic curves. */
  checksLeft: number
}

/** Allows for a negative answer: at most nine sets, with two signatures each during an algorithm rollover. */
export const newEffort = (): Effort => ({ checksLeft: 32 })
/** Per RRset. Key rollovers in two algorithms at once need four. */
const signaturesMax = 8
/** More than two keys do not have the same tag by accident. */
const sameTagMax = 4

/** The zone that claims to have signed the set; the closest if signatures name several. */
export function signerOf({ name, signatures }: Rrset): Name | undefined {
  const owner = foldCase(name)
  return signatures
    .slice(0, signaturesMax)
    .map(data => foldCase(readSignature(data).signer))
    .filter(signer => isWithin(owner, signer))
    .sort((a, b) => b.length - a.length)[0]
}

export interface Checked {
  /** Maximum lifetime of the set (RFC 4035 §5.3.3). */
  readonly ttlS: number
  /** Label count of the valid signature. That of the others is untrusted. */
  readonly labels: number
}

export function checkSet(
  set: Rrset,
  keys: readonly PublicKey[],
  nowS: number,
  effort: Effort,
): Checked | Reason {
  const seen = new Set<SignatureStatus>()
  for (const data of set.signatures.slice(0, signaturesMax)) {
    const signature = readSignature(data)
    const { tag, algorithm, labels, originalTtlS } = signature
    const matching = keys.filter(key => key.tag === tag && key.algorithm === algorithm).slice(0, sameTagMax)
    for (const key of matching) {
      if (--effort.checksLeft < 0) return failure(set, 'too many signatures to check')
      const ttlS = Math.min(set.ttlS, originalTtlS)
      const status = verifySignature({ ...set, ttlS }, data, key, nowS)
      if (status === 'valid') return { ttlS: Math.max(0, Math.min(ttlS, lifeLeftS(signature, nowS))), labels }
      seen.add(status)
    }
  }
  if (seen.has('expired')) return failure(set, 'the signature has expired', reasons.signatureExpired)
  if (seen.has('early')) {
    const what = 'the signature is not valid yet: is the clock of this machine right?'
    return failure(set, what, reasons.signatureNotYetValid)
  }
  if (seen.has('invalid')) return failure(set, 'the signature does not match')
  return set.signatures.length === 0
    ? failure(set, 'there is no signature', reasons.signaturesMissing)
    : failure(set, 'no key of the zone made the signature', reasons.keyMissing)
}

function failure({ name }: Rrset, what: string, code: number = reasons.bogus): Reason {
  return { code, text: `${nameText(foldCase(name))} ${what}` }
}

export interface TrustAnchor {
  readonly zone: Name
  /** RDATA. */
  readonly ds: Uint8Array
}
