// Validates the answers of one name server as a resolver does (RFC 4035 §5), from the DS records of the parent.

import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { keyTag, readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { lifeLeftS, readSignature } from '../../resolver/dnssec/rrsig.ts'
import { checkSet, newEffort, signerOf } from '../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../resolver/wire/codes.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { foldCase, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { type Rrset, rrsetsOf } from '../../resolver/zone/rrset.ts'
import {
  type CheckResult,
  type Checks,
  notApplicable,
  nothingFound,
  ok,
  orElse,
  warning,
} from './check-result.ts'
import { visitorsFail } from './verdict.ts'

const name = 'DNSSEC'
/** Signers renew a signature long before only this share of its life is left. */
const lastShare = 0.1

/** `messages` include the answer for DNSKEY. `ds` is the parent's RDATA, and not empty. */
export function checkSignatures(
  zone: string,
  ds: readonly Uint8Array[],
  messages: readonly Message[],
  nowS: number,
  recordsHint = '',
): CheckResult {
  const apex = parseName(zone)
  const isOwn = (set: Rrset): boolean => foldCase(set.name) === apex || signerOf(set) === apex
  const sets = messages.flatMap(({ answers }) => rrsetsOf(answers.slice(0, 100))).filter(isOwn)
  const keySet = sets.find(({ type }) => type === types.DNSKEY)
  const keys = keySet?.data.map(dataOctets) ?? []
  const entries = keys.filter(key => securityOf(apex, ds, [key]) === 'secure')
  if (entries.length === 0) {
    const hint =
      keys.length === 0
        ? 'The zone is not signed. Sign it, or remove the DS record at the registrar.'
        : 'Give the registrar the DS record of the current key.'
    return visitorsFail(
      name,
      `no key of ${zone} matches the DS record of its parent`,
      `${hint} ${recordsHint}`.trim(),
    )
  }
  const parsed = (octets: Uint8Array[]) => octets.flatMap(key => readDnskey(apex, key) ?? [])
  // Resolvers treat a zone with an unknown algorithm as unsigned (RFC 4035 §5.2).
  if (parsed(entries).length === 0) return ok(name, zone)
  const hint = `Check the clocks of the edges. If you sign ${zone} yourself, sign it again and publish it.`
  for (const set of sets) {
    const outcome = checkSet(set, parsed(set === keySet ? entries : keys), nowS, newEffort())
    if ('text' in outcome)
      return visitorsFail(name, `validating resolvers reject ${zone}: ${outcome.text}`, hint)
  }
  for (const { signatures } of sets) {
    const latest = signatures.map(readSignature).sort((a, b) => lifeLeftS(b, nowS) - lifeLeftS(a, nowS))[0]!
    const leftS = lifeLeftS(latest, nowS)
    if (leftS < lastShare * lifeLeftS(latest, latest.inceptionAtS))
      return warning(name, `signatures of ${zone} expire in ${Math.ceil(leftS / 3600)} h`, hint)
  }
  return ok(name, zone)
}

/**
 * Whoever has a replaced key-signing key can forge answers for as long as its DS record stays. `messages` are the
 * answers of all name servers for DNSKEY and CDS. A zone has no CDS records while it needs the DS record of a lost key.
 */
export function checkOldDs(
  zone: string,
  ds: readonly Uint8Array[],
  messages: readonly Pick<Message, 'answers'>[],
): Checks {
  const records = messages.flatMap(({ answers }) => answers.slice(0, 100))
  const dataOf = (wanted: number) =>
    records.flatMap(({ type, data }) => (type === wanted ? [dataOctets(data)] : []))
  const tagOf = ([high = 0, low = 0]: Uint8Array): number => (high << 8) | low
  const wanted = dataOf(types.CDS).map(tagOf)
  const tags = new Set(ds.map(tagOf))
  if (!wanted.some(tag => tags.has(tag))) return notApplicable
  const old = tags.difference(new Set([...wanted, ...dataOf(types.DNSKEY).map(keyTag)]))
  const hint =
    'Remove it at the registrar, because whoever has that key can forge answers. ' +
    'Keep it only if you have just added it for --new-key.'
  const results = [...old].map(tag =>
    warning(name, `the parent of ${zone} has a DS record for key ${tag}, which the zone does not use`, hint),
  )
  return orElse(results, nothingFound)
}
