// Signs a whole zone in advance (RFC 4035 §2). Any name server can serve the result.
//
// Only authoritative data is signed: not the NS set of a delegation, not glue, nothing below a delegation or a
// DNAME. Records that a signer adds (DNSKEY, CDS, RRSIG, NSEC …) are removed from the input first, so a signed zone
// can be signed again. All sets are signed at once, with expiration times spread over the jitter (RFC 6781
// §4.4.2.2).

import { Fault } from '../../base/fault.ts'
import type { Random } from '../../base/random.ts'
import { types } from '../wire/codes.ts'
import { compareNames, foldCase, isWithin, type Name, nameText, parentOf } from '../wire/name.ts'
import type { Authority, RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { type Rrset, rrsetsOf } from '../zone/rrset.ts'
import { dataOf } from './canonical-form.ts'
import { digestTypes, dnskeyBytes, dsBytes, type SigningKey } from './dnskey.ts'
import { type ChainName, nsec3Chain, nsec3Param, nsecChain } from './nsec.ts'
import { signSet } from './rrsig.ts'
import { zoneDigest } from './zone-digest.ts'

/** What a key is used for in one version of the zone, as rollover.ts decides. */
export interface KeyUse {
  readonly key: SigningKey
  /** Whether the key is in the DNSKEY set. */
  readonly isPublished: boolean
  /** The key signs DNSKEY, CDS and CDNSKEY. */
  readonly signsKeys: boolean
  readonly signsZone: boolean
  /** The parent should publish a DS for the key (RFC 7344). */
  readonly isWanted: boolean
}

export interface SigningPlan {
  /** In lower case. */
  readonly apex: Name
  readonly keys: readonly KeyUse[]
  readonly denial: 'nsec' | 'nsec3'
  readonly hasDigest: boolean
  /** Signature lifetime from `nowS`, before jitter. */
  readonly lifetimeS: number
  /** Maximum reduction of each signature's lifetime. */
  readonly jitterS: number
  /** How far signature inception is backdated, for validators with slow clocks. */
  readonly leadS: number
  readonly dnskeyTtlS: number
  /** Overrides the SOA serial. */
  readonly serial?: number
  /** DNSKEY records of another provider that also serves the zone (RFC 8901). */
  readonly otherKeys?: readonly RecordData[]
}

export const defaultPlan = {
  denial: 'nsec',
  hasDigest: true,
  lifetimeS: 14 * 86_400,
  jitterS: 86_400,
  leadS: 3600,
  dnskeyTtlS: 3600,
} as const satisfies Partial<SigningPlan>

/** Types that a signer adds at any name. The next list is for the apex. */
const addedAnywhere: readonly number[] = [types.RRSIG, types.NSEC, types.NSEC3]
const addedAtApex: readonly number[] = [
  types.DNSKEY,
  types.CDS,
  types.CDNSKEY,
  types.NSEC3PARAM,
  types.ZONEMD,
]

/** Removes the records that a signer added. `apex` is in lower case. */
export function withoutSignerRecords(records: readonly ResourceRecord[], apex: Name): ResourceRecord[] {
  return records.filter(
    ({ name, type }) =>
      !addedAnywhere.includes(type) && !(addedAtApex.includes(type) && foldCase(name) === apex),
  )
}

/**
 * Returns all sets of the signed zone: SOA first, the rest in canonical order. Throws Fault `config/invalid` for
 * records outside the zone, a zone without SOA, or keys of another zone.
 */
export function signZone(
  records: readonly ResourceRecord[],
  plan: SigningPlan,
  nowS: number,
  random: Random,
): Rrset[] {
  const { apex, keys } = plan
  const foreign = keys.find(({ key }) => key.zone !== apex)?.key
  if (foreign !== undefined) {
    const what = `key ${foreign.tag} belongs to ${nameText(foreign.zone)}, not to ${nameText(apex)}`
    throw new Fault('config/invalid', what, { hint: 'Use the folder with the keys of this zone.' })
  }
  const own = rrsetsOf(withoutSignerRecords(records, apex))
  const soa = soaOf(own, plan)
  const { negativeS, serial } = soa.data[0] as Authority
  const denialTtlS = Math.min(soa.ttlS, negativeS)
  const sets = [...own.filter(set => !isSoaOf(set, apex)), soa, ...withOtherKeys(keySets(plan), plan)]
  if (plan.denial === 'nsec3') sets.push(nsec3Param(apex))
  const digestAt: Rrset = { name: apex, type: types.ZONEMD, ttlS: soa.ttlS, data: [], signatures: [] }
  const names = chainNames(apex, plan.hasDigest ? [...sets, digestAt] : sets)
  const chain = plan.denial === 'nsec3' ? nsec3Chain(apex, names, denialTtlS) : nsecChain(names, denialTtlS)
  const sign = (set: Rrset): Rrset => ({ ...set, signatures: signaturesOver(set, plan, nowS, random) })
  const isAuthoritative = authority(apex, sets)
  const signed = [...sets.map(set => (isAuthoritative(set) ? sign(set) : set)), ...chain.map(sign)]
  if (plan.hasDigest) signed.push(sign({ ...digestAt, data: [zoneDigest(apex, signed, serial)] }))
  return inOrder(signed, apex)
}

/** CDS records would ask the parent to remove the DS record of the other provider. */
function withOtherKeys(sets: readonly Rrset[], { otherKeys = [] }: SigningPlan): readonly Rrset[] {
  if (otherKeys.length === 0) return sets
  return sets
    .filter(({ type }) => type === types.DNSKEY)
    .map(set => ({ ...set, data: [...set.data, ...otherKeys] }))
}

function isSoaOf({ name, type }: Rrset, apex: Name): boolean {
  return type === types.SOA && foldCase(name) === apex
}

function soaOf(sets: readonly Rrset[], { apex, serial }: SigningPlan): Rrset {
  const outside = sets.find(({ name }) => !isWithin(foldCase(name), apex))
  if (outside !== undefined) {
    throw new Fault('config/invalid', `${nameText(outside.name)} is outside the zone ${nameText(apex)}`)
  }
  const soa = sets.find(set => isSoaOf(set, apex))
  const data = soa?.data[0]
  if (soa === undefined || data?.kind !== 'authority' || soa.data.length > 1) {
    throw new Fault('config/invalid', `${nameText(apex)} must have exactly one SOA record`)
  }
  return serial === undefined ? soa : { ...soa, data: [{ ...data, serial }] }
}

/** Returns the DNSKEY, CDNSKEY and CDS sets without signatures. */
export function keySets({
  apex,
  keys,
  dnskeyTtlS,
}: Pick<SigningPlan, 'apex' | 'keys' | 'dnskeyTtlS'>): Rrset[] {
  const wanted = keys.filter(({ isWanted }) => isWanted)
  const set = (type: number, rdata: Uint8Array[]): Rrset[] => {
    const data = rdata.map(octets => dataOf(type, octets))
    return data.length === 0 ? [] : [{ name: apex, type, ttlS: dnskeyTtlS, data, signatures: [] }]
  }
  return [
    ...set(
      types.DNSKEY,
      keys.filter(({ isPublished }) => isPublished).map(({ key }) => dnskeyBytes(key)),
    ),
    ...set(
      types.CDNSKEY,
      wanted.map(({ key }) => dnskeyBytes(key)),
    ),
    ...set(
      types.CDS,
      wanted.map(({ key }) => dsBytes(key, digestTypes.SHA256)),
    ),
  ]
}

/** Returns whether the zone is authoritative for a set, so that the set must be signed (RFC 4035 §2.2). */
export function authority(apex: Name, sets: readonly Rrset[]): (set: Rrset) => boolean {
  const cuts = new Set<Name>()
  const dnames = new Set<Name>()
  for (const { name, type } of sets) {
    const owner = foldCase(name)
    if (type === types.NS && owner !== apex) cuts.add(owner)
    if (type === types.DNAME) dnames.add(owner)
  }
  return ({ name, type }) => {
    const owner = foldCase(name)
    if (cuts.has(owner) && type !== types.DS && type !== types.NSEC) return false
    for (let at = owner; at !== apex;) {
      at = parentOf(at)
      if (cuts.has(at) || dnames.has(at)) return false
    }
    return true
  }
}

/** Returns the names in the denial chain, in lower case: authoritative names and delegations. */
export function chainNames(apex: Name, sets: readonly Rrset[]): ChainName[] {
  const isAuthoritative = authority(apex, sets)
  const isBelow = (set: Rrset): boolean =>
    set.type === types.NS && isAuthoritative({ ...set, type: types.DS })
  const names = new Map<Name, { name: Name; types: number[]; isSigned: boolean }>()
  for (const set of sets) {
    const isSigned = isAuthoritative(set)
    if (!isSigned && !isBelow(set)) continue
    const name = foldCase(set.name)
    const at = names.get(name)
    if (at === undefined) names.set(name, { name, types: [set.type], isSigned })
    else {
      at.types.push(set.type)
      at.isSigned ||= isSigned
    }
  }
  return [...names.values()]
}

function signaturesOver(set: Rrset, plan: SigningPlan, nowS: number, random: Random): RecordData[] {
  const isKeys =
    foldCase(set.name) === plan.apex &&
    (set.type === types.DNSKEY || set.type === types.CDS || set.type === types.CDNSKEY)
  const signers = plan.keys.filter(use => (isKeys ? use.signsKeys : use.signsZone))
  if (signers.length === 0) throw new Fault('config/invalid', `no active key can sign ${nameText(set.name)}`)
  const expirationAtS = Math.floor(nowS + plan.lifetimeS - random.next() * plan.jitterS)
  const validity = { inceptionAtS: Math.floor(nowS - plan.leadS), expirationAtS }
  return signers.map(({ key }) => signSet(set, key, validity))
}

function inOrder(sets: Rrset[], apex: Name): Rrset[] {
  const rank = (set: Rrset): number => (isSoaOf(set, apex) ? 0 : 1)
  return sets.sort((a, b) => rank(a) - rank(b) || compareNames(a.name, b.name) || a.type - b.type)
}
