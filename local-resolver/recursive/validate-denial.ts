// Validates a negative answer: the signatures of its proofs, and what they prove together.

import type { PublicKey } from '../../resolver/dnssec/dnskey.ts'
import { checkSet, newEffort } from '../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Reason, reasons } from '../../resolver/wire/extended-dns-error.ts'
import { foldCase, isWithin, type Name, nameText } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import {
  isDelegation,
  type NsecLink,
  nsecLink,
  nsecProvesMissing,
  nsecProvesNodata,
  nsecProvesWildcard,
} from './nsec-proof.ts'
import {
  iterationsMax,
  type Nsec3Link,
  nsec3Link,
  nsec3ProvesMissing,
  nsec3ProvesNodata,
  nsec3ProvesWildcard,
  nsec3TypesOf,
  type Proof,
} from './nsec3-proof.ts'
import { isExpanded, type ZoneAnswer } from './read-zone-answer.ts'
import type { Security } from './validated-answer-cache.ts'

export interface ZoneKeys {
  readonly zone: Name
  readonly keys: readonly PublicKey[]
}

export interface Verdict {
  readonly security: Security
  readonly reason?: Reason | undefined
  /** Longest TTL that the signatures and proofs allow. */
  readonly ttlS: number
  /** The accepted sets of the authority section. */
  readonly authorities?: readonly Rrset[]
  /** The proofs show that the name exists without the type, whatever the response code says. */
  readonly isNodata?: boolean
  /** Whether the name is a delegation without a DS. */
  readonly isDelegation?: boolean
}

export function bogus(reason: Reason): Verdict {
  return { security: 'bogus', reason, ttlS: 0 }
}

interface Links {
  readonly nsec: readonly NsecLink[]
  readonly nsec3: readonly Nsec3Link[]
  readonly ttlS: number
  readonly sets: readonly Rrset[]
}

/** Returns whether `zone` proves that `name` does not exist or lacks `type`, as `answer` says. */
export function checkDenial(
  answer: ZoneAnswer,
  name: Name,
  type: number,
  zone: ZoneKeys,
  nowS: number,
): Verdict {
  let isNodata = false
  const denial = check(answer, name, zone, nowS, ({ nsec, nsec3 }) => {
    if (answer.kind === 'nxdomain') {
      if (nsecProvesMissing(nsec, name, zone.zone)) return 'proved'
      const proof = nsec3ProvesMissing(nsec3, name, zone.zone)
      if (proof !== 'missing') return proof
    }
    // Some servers return NXDOMAIN for a name that only has names below it.
    isNodata = true
    if (nsecProvesNodata(nsec, name, type, zone.zone)) return 'proved'
    const proof = nsec3ProvesNodata(nsec3, name, type, zone.zone)
    return proof === 'insecure' && answer.kind === 'nxdomain' ? 'missing' : proof
  })
  return { ...denial, isNodata: isNodata && denial.security !== 'bogus' }
}

/** Returns whether `zone` proves that `name` does not exist, so that the wildcard at `encloser` applied. */
export function checkWildcard(
  answer: ZoneAnswer,
  name: Name,
  encloser: Name,
  zone: ZoneKeys,
  nowS: number,
): Verdict {
  return check(answer, name, zone, nowS, ({ nsec, nsec3 }) =>
    nsecProvesWildcard(nsec, name, encloser, zone.zone)
      ? 'proved'
      : nsec3ProvesWildcard(nsec3, name, encloser),
  )
}

function check(
  { authorities }: ZoneAnswer,
  name: Name,
  zone: ZoneKeys,
  nowS: number,
  prove: (links: Links) => Proof,
): Verdict {
  const links = readLinks(authorities, zone, nowS)
  if ('code' in links) return bogus(links)
  const { ttlS, sets } = links
  const tooMany = links.nsec3.find(({ iterations }) => iterations > iterationsMax)
  if (tooMany !== undefined) {
    const text = `${nameText(zone.zone)} uses ${tooMany.iterations} iterations; ${iterationsMax} are allowed`
    const reason = { code: reasons.unsupportedIterations, text }
    return { security: 'insecure', reason, ttlS, authorities: sets }
  }
  const proof = prove(links)
  if (proof === 'missing')
    return bogus({ code: reasons.proofMissing, text: `no proof that ${nameText(name)} has no such record` })
  const own = links.nsec.find(({ owner }) => owner === name)?.types ?? nsec3TypesOf(links.nsec3, name)
  const security = proof === 'proved' ? 'secure' : proof
  return { security, isDelegation: own !== undefined && isDelegation(own), ttlS, authorities: sets }
}

/** The valid proofs, or the reason why there are none. */
function readLinks(authorities: readonly Rrset[], zone: ZoneKeys, nowS: number): Links | Reason {
  const effort = newEffort()
  const nsec: NsecLink[] = []
  const nsec3: Nsec3Link[] = []
  const sets: Rrset[] = []
  let ttlS = Number.POSITIVE_INFINITY
  let failed: Reason | undefined
  for (const set of authorities) {
    // The record of a wildcard has a valid signature under any name that it matches, but proves nothing about that.
    if (!isWithin(foldCase(set.name), zone.zone) || isExpanded(set)) continue
    const checked = checkSet(set, zone.keys, nowS, effort)
    if ('code' in checked) {
      if (set.type === types.SOA) return checked
      failed ??= checked
      continue
    }
    ttlS = Math.min(ttlS, checked.ttlS)
    sets.push(set)
    if (set.type === types.NSEC) nsec.push(nsecLink(set))
    const link = set.type === types.NSEC3 ? nsec3Link(set) : undefined
    if (link !== undefined) nsec3.push(link)
  }
  if (nsec.length + nsec3.length > 0) return { nsec, nsec3, ttlS, sets }
  return failed ?? { code: reasons.proofMissing, text: `${nameText(zone.zone)} sent no proof` }
}
