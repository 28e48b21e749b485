// Validates a signed zone: every signature, the denial chain, the digest, and the remaining lifetime.
//
// The denial chain is built again from the names and compared; each difference is a finding. The check covers one
// version at one time; rollover.ts accounts for data that resolvers have cached. Tests compare the results with
// `dnssec-verify` and `ldns-verify-zone`.

import { equalBytes } from '../../base/bytes.ts'
import { unlessFault } from '../../base/fault.ts'
import { types, typeText } from '../wire/codes.ts'
import { foldCase, type Name, nameText } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { type Rrset, rrsetsOf } from '../zone/rrset.ts'
import { isSupported } from './algorithms.ts'
import { canonicalSet } from './canonical-form.ts'
import { keysIn, type PublicKey } from './dnskey.ts'
import { type Nsec3Options, nsec3Chain, nsecChain, optOutChain, optOutFlag } from './nsec.ts'
import { lifeLeftS, readSignature, type SignatureStatus, type Validity, verifySignature } from './rrsig.ts'
import { authority, chainNames } from './sign-zone.ts'
import { isDigestRight } from './zone-digest.ts'

export interface ZoneReport extends ZoneLifetime {
  readonly isSigned: boolean
  /** One text for each error, with the name; empty if the zone is valid. */
  readonly findings: readonly string[]
}

export interface ZoneLifetime {
  /** Earliest signature expiry, in seconds since the epoch. */
  readonly endsAtS: number
  /** Freshness of the signature that needs attention first. */
  readonly freshness: Freshness
}

export type Freshness = 'fresh' | 'warning' | 'alarm' | 'expired'

const findingsMax = 100

/** A signature causes a warning with a third of its lifetime left, and an alarm with a tenth. */
export function freshnessOf(inceptionAtS: number, expirationAtS: number, nowS: number): Freshness {
  const left = lifeLeftS({ inceptionAtS, expirationAtS }, nowS)
  const share = left / lifeLeftS({ inceptionAtS, expirationAtS }, inceptionAtS)
  if (left <= 0) return 'expired'
  if (share <= 1 / 10) return 'alarm'
  return share <= 1 / 3 ? 'warning' : 'fresh'
}

const ranks: readonly Freshness[] = ['fresh', 'warning', 'alarm', 'expired']

/** `apex` is in lower case. */
export function validateZone(records: readonly ResourceRecord[], apex: Name, nowS: number): ZoneReport {
  const sets = rrsetsOf(records)
  const keys = keysOf(records, apex)
  const signatures = sets.flatMap(set => set.signatures)
  if (keys.length === 0 && signatures.length === 0)
    return { isSigned: false, findings: [], endsAtS: Number.POSITIVE_INFINITY, freshness: 'fresh' }
  const findings = [
    ...signatureFindings(sets, apex, keys, nowS),
    ...chainFindings(sets, apex),
    ...digestFindings(sets, apex),
  ].slice(0, findingsMax)
  return { isSigned: true, findings, ...lifetimeOf(validities(signatures), nowS) }
}

export function keysOf(records: readonly ResourceRecord[], apex: Name): PublicKey[] {
  return records.flatMap(record => (isAt(record, apex, types.DNSKEY) ? keysIn(apex, [record.data]) : []))
}

function isAt({ name, type }: Rrset | ResourceRecord, apex: Name, wanted: number): boolean {
  return type === wanted && foldCase(name) === apex
}

/** Returns the distinct validity periods of the readable signatures in `records`. */
export function spansOf(records: readonly ResourceRecord[]): readonly Validity[] {
  return validities(records.filter(({ type }) => type === types.RRSIG).map(({ data }) => data))
}

function validities(signatures: readonly RecordData[]): readonly Validity[] {
  const spans = new Map<string, Validity>()
  for (const data of signatures) {
    const signature = readIfValid(data)
    if (signature === undefined) continue
    const { inceptionAtS, expirationAtS } = signature
    spans.set(`${inceptionAtS} ${expirationAtS}`, { inceptionAtS, expirationAtS })
  }
  return [...spans.values()]
}

/** Returns the remaining lifetime of signatures with these validity periods. */
export function lifetimeOf(spans: readonly Validity[], nowS: number): ZoneLifetime {
  let leftS = Number.POSITIVE_INFINITY
  let rank = 0
  for (const span of spans) {
    leftS = Math.min(leftS, lifeLeftS(span, nowS))
    rank = Math.max(rank, ranks.indexOf(freshnessOf(span.inceptionAtS, span.expirationAtS, nowS)))
  }
  return { endsAtS: nowS + leftS, freshness: ranks[rank]! }
}

/**
 * Returns the periods that reach expiry, alarm and warning first, and the one that begins last. `lifetimeOf` returns
 * the same for them as for all periods, of which there may be a million.
 */
export function mostUrgent(spans: readonly Validity[], nowS: number): readonly Validity[] {
  const left = (span: Validity, share: number): number =>
    lifeLeftS(span, nowS) - share * lifeLeftS(span, span.inceptionAtS)
  const begun = ({ inceptionAtS }: Validity): number => (nowS - inceptionAtS) | 0
  const measures = [...[0, 1 / 10, 1 / 3].map(share => (span: Validity) => left(span, share)), begun]
  const worst = measures.map(measure => leastBy(spans, measure))
  return [...new Set(worst.filter(span => span !== undefined))]
}

function leastBy<T>(all: readonly T[], measure: (one: T) => number): T | undefined {
  let least: T | undefined
  let leastMeasure = Number.POSITIVE_INFINITY
  for (const one of all) {
    const measured = measure(one)
    if (measured < leastMeasure) [least, leastMeasure] = [one, measured]
  }
  return least
}

function readIfValid(data: RecordData): ReturnType<typeof readSignature> | undefined {
  return unlessFault(() => readSignature(data))
}

const words: Readonly<Record<Exclude<SignatureStatus, 'valid'>, string>> = {
  invalid: 'the signature is wrong',
  expired: 'the signature has expired',
  early: 'the signature is not valid yet; check the clock',
  foreign: 'the signature is by a key that is not in the DNSKEY set',
}

/**
 * One valid signature makes a set valid. Other invalid signatures are reported too, except those of an algorithm
 * that is being introduced or removed.
 */
function signatureFindings(
  sets: readonly Rrset[],
  apex: Name,
  keys: readonly PublicKey[],
  nowS: number,
): string[] {
  const isAuthoritative = authority(apex, sets)
  const findings: string[] = []
  for (const set of sets) {
    const what = `${nameText(set.name)} ${typeText(set.type)}`
    if (!isAuthoritative(set)) {
      if (set.signatures.length > 0)
        findings.push(`${what}: signed, although the zone is not authoritative for it`)
    } else if (set.signatures.length === 0) findings.push(`${what}: not signed`)
    const statuses = set.signatures.map(data => statusOf(set, data, keys, nowS))
    for (const [i, status] of statuses.entries()) {
      const isAhead =
        status === 'foreign' && statuses.includes('valid') && isOfOther(set.signatures[i]!, keys)
      if (status !== 'valid' && !isAhead) findings.push(`${what}: ${statusText(status, set.signatures[i]!)}`)
    }
    if (findings.length >= findingsMax) break
  }
  return findings
}

function statusText(status: Exclude<SignatureStatus, 'valid'>, data: RecordData): string {
  const algorithm = readIfValid(data)?.algorithm
  return algorithm === undefined || isSupported(algorithm)
    ? words[status]
    : `the signature has algorithm ${algorithm}, which is not supported`
}

/**
 * Returns whether the zone has no key of the signature's algorithm, as at both ends of an algorithm rollover (RFC 6781
 * §4.1.4).
 */
function isOfOther(data: RecordData, keys: readonly PublicKey[]): boolean {
  const algorithm = readIfValid(data)?.algorithm
  return algorithm !== undefined && !keys.some(key => key.algorithm === algorithm)
}

function statusOf(set: Rrset, data: RecordData, keys: readonly PublicKey[], nowS: number): SignatureStatus {
  if (readIfValid(data) === undefined) return 'invalid'
  const statuses = keys.map(key => verifySignature(set, data, key, nowS))
  return (
    statuses.find(status => status === 'valid') ?? statuses.find(status => status !== 'foreign') ?? 'foreign'
  )
}

function chainFindings(sets: readonly Rrset[], apex: Name): string[] {
  const param = sets.find(set => isAt(set, apex, types.NSEC3PARAM))
  const type: number = param === undefined ? types.NSEC : types.NSEC3
  const links = sets.filter(set => set.type === type)
  const others = sets.filter(set => set.type !== types.NSEC && set.type !== types.NSEC3)
  const names = chainNames(apex, others)
  const options = param && paramOf(param)
  const optOut = options && optOutChain(apex, names, links, options)
  const chain = options === undefined ? nsecChain(names, 0) : nsec3Chain(apex, optOut!.names, 0, options)
  const wanted = new Map(chain.map(set => [foldCase(set.name), canonicalSet(type, set.data)]))
  const findings = (optOut?.uncovered ?? []).map(name => `${nameText(name)}: no NSEC3 record, and no opt-out`)
  for (const link of links) {
    const name = foldCase(link.name)
    const right = wanted.get(name)
    wanted.delete(name)
    const own = canonicalSet(type, link.data)
    if (optOut !== undefined) own[0] = withoutOptOut(own[0]!)
    if (right === undefined) findings.push(`${nameText(name)}: unexpected ${typeText(type)} record`)
    else if (own.length !== 1 || !equalBytes(own[0]!, right[0]!)) {
      findings.push(`${nameText(name)}: the ${typeText(type)} record does not match the zone`)
    }
  }
  return [...findings, ...[...wanted.keys()].map(name => `${nameText(name)}: no ${typeText(type)} record`)]
}

function withoutOptOut(nsec3: Uint8Array): Uint8Array {
  const rdata = Uint8Array.from(nsec3)
  rdata[1]! &= ~optOutFlag
  return rdata
}

/** Returns undefined if the record is malformed. */
function paramOf(param: Rrset): Nsec3Options | undefined {
  const rdata = dataOctets(param.data[0]!)
  if (rdata.length < 5) return undefined
  return { iterations: Math.min((rdata[2]! << 8) | rdata[3]!, 2500), salt: rdata.subarray(5) }
}

function digestFindings(sets: readonly Rrset[], apex: Name): string[] {
  const soa = sets.find(set => isAt(set, apex, types.SOA))?.data[0]
  if (soa?.kind !== 'authority') return [`${nameText(apex)}: no SOA record`]
  return isDigestRight(apex, sets, soa.serial) === false
    ? [`${nameText(apex)}: the ZONEMD digest does not match the zone`]
    : []
}
