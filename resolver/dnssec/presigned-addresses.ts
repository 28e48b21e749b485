// The addresses of a site, signed in advance by its owner. An edge can choose among the signed sets but cannot make
// one.
//
// A validator accepts only the complete set that was signed. So there is one signed set for each admitted edge, and
// one for each two and three that may be returned together because they are near each other: with k neighbours at
// most n·(1 + k + k(k-1)/2) sets, instead of n³/6 for all combinations. Shared fields (TTL, times, key) are stored
// once. A set costs its members, the difference of its expiration time, and 64 octets of signature.

import { equalBytes } from '../../base/bytes.ts'
import { integerBelow, type Random } from '../../base/random.ts'
import { types } from '../wire/codes.ts'
import { compareNames, foldCase, isWithin, type Name, nameText } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { dataOf } from './canonical-form.ts'
import type { PublicKey, SigningKey } from './dnskey.ts'
import {
  readSignature,
  signatureHead,
  signedLabelCount,
  signSet,
  type Validity,
  verifySignature,
} from './rrsig.ts'

export const addressTypes = [types.A, types.AAAA] as const
export type AddressType = (typeof addressTypes)[number]
/** Edges per answer. */
export const membersMax = 3

/** At least one address, of 4 or 16 octets. */
export interface AdmittedEdge {
  readonly ipv4?: Uint8Array
  readonly ipv6?: Uint8Array
}

/** Addresses of one type in the order of the owner's list, and their signed sets. */
export interface Family {
  readonly addresses: readonly Uint8Array[]
  readonly sets: readonly SignedMembers[]
}

export interface SignedMembers {
  /** Index into `owners`. */
  readonly owner: number
  /** Ascending indices into `addresses`. */
  readonly members: readonly number[]
  /** How long before `expirationAtS` the signature expires; at most `earlierMaxS`. */
  readonly earlierS: number
  readonly signature: Uint8Array
}

/** Two octets hold 18 hours. */
export const earlierMaxS = 0xffff

/** Carries the validity of the set that expires last. */
export interface PresignedAddresses extends Validity {
  /** The zone and the owners are in lower case. */
  readonly zone: Name
  /** Serial of the zone that the addresses belong to. */
  readonly serial: number
  readonly ttlS: number
  readonly algorithm: number
  readonly tag: number
  /** The site's names, in canonical order. */
  readonly owners: readonly Name[]
  readonly families: Readonly<Record<AddressType, Family>>
}

/**
 * Selects the edges to sign together: each alone, and each with up to two edges near it. `near` returns indices,
 * nearest first; the first `count` are used.
 */
export function addressSets(edges: number, near: (edge: number) => readonly number[], count = 4): number[][] {
  const sets = new Map<string, number[]>()
  const add = (...members: number[]): void => {
    const sorted = [...new Set(members)].sort((a, b) => a - b)
    sets.set(sorted.join(), sorted)
  }
  for (let edge = 0; edge < edges; edge++) {
    add(edge)
    const others = near(edge)
      .filter(other => other !== edge && other >= 0 && other < edges)
      .slice(0, count)
    for (const [i, one] of others.entries()) {
      add(edge, one)
      for (const other of others.slice(i + 1)) add(edge, one, other)
    }
  }
  return [...sets.values()]
}

export interface PresignPlan {
  readonly owners: readonly Name[]
  readonly edges: readonly AdmittedEdge[]
  /** Result of `addressSets`. */
  readonly sets: readonly (readonly number[])[]
  readonly serial: number
  readonly ttlS: number
  readonly key: SigningKey
  readonly validity: Validity
  /** Random reduction of each set's lifetime, so that caches do not all refresh at once. */
  readonly jitter?: { readonly withinS: number; readonly random: Random }
}

export function presignAddresses(plan: PresignPlan): PresignedAddresses {
  const { key, serial, ttlS, validity } = plan
  const owners = [...new Set(plan.owners.map(foldCase))].sort(compareNames)
  const families = {
    [types.A]: family(plan, owners, types.A),
    [types.AAAA]: family(plan, owners, types.AAAA),
  }
  const { zone, algorithm, tag } = key
  return { zone, serial, ttlS, ...validity, algorithm, tag, owners, families }
}

function family(
  { edges, sets, key, ttlS, validity, jitter }: PresignPlan,
  owners: Name[],
  type: AddressType,
): Family {
  const addresses: Uint8Array[] = []
  const positions = edges.map(({ ipv4, ipv6 }) => {
    const address = type === types.A ? ipv4 : ipv6
    if (address === undefined) return undefined
    // Two edges with the same address count as one.
    const known = addresses.findIndex(other => equalBytes(other, address))
    return known < 0 ? addresses.push(address) - 1 : known
  })
  const distinct = new Map<string, number[]>()
  for (const set of sets) {
    const members = [...new Set(set.map(edge => positions[edge]).filter(position => position !== undefined))]
    if (members.length > 0) distinct.set(members.sort((a, b) => a - b).join(), members)
  }
  const ordered = [...distinct.values()].sort(compareMembers)
  const signed = owners.flatMap((name, owner) =>
    ordered.map(members => {
      const data = members.map(member => dataOf(type, addresses[member]!))
      const earlierS = jitter === undefined ? 0 : integerBelow(jitter.random, jitter.withinS + 1)
      const own = { ...validity, expirationAtS: validity.expirationAtS - earlierS }
      const { bytes } = readSignature(signSet({ name, type, ttlS, data }, key, own))
      return { owner, members, earlierS, signature: bytes }
    }),
  )
  return { addresses, sets: signed }
}

/** Sets are ordered in the file by size, then by members. */
export function compareMembers(a: readonly number[], b: readonly number[]): number {
  if (a.length !== b.length) return a.length - b.length
  const i = a.findIndex((member, i) => member !== b[i])
  return i < 0 ? 0 : a[i]! - b[i]!
}

/** One signed set as it is returned in an answer; `addresses` are all of its type. */
export function signedRrset(
  presigned: Omit<PresignedAddresses, 'families'>,
  type: AddressType,
  addresses: readonly Uint8Array[],
  signed: SignedMembers,
): Rrset {
  const { owner, members, earlierS, signature } = signed
  const { zone, ttlS } = presigned
  const name = presigned.owners[owner]!
  const data = members.map(member => dataOf(type, addresses[member]!))
  const fields = {
    ...presigned,
    covers: type,
    labels: signedLabelCount(name),
    originalTtlS: ttlS,
    signer: zone,
    expirationAtS: presigned.expirationAtS - earlierS,
  }
  const rrsig = dataOf(types.RRSIG, Buffer.concat([signatureHead(fields), signature]))
  return { name, type, ttlS, data, signatures: [rrsig] }
}

/**
 * Verifies every signature and returns up to ten errors as text. Verification takes about as long as signing.
 */
export function presignedFindings(
  presigned: PresignedAddresses,
  keys: readonly PublicKey[],
  nowS: number,
): string[] {
  const key = keys.find(({ tag, algorithm }) => tag === presigned.tag && algorithm === presigned.algorithm)
  if (key === undefined || key.zone !== presigned.zone)
    return [`key ${presigned.tag} is not a key of the zone`]
  const outside = presigned.owners.filter(owner => !isWithin(owner, presigned.zone))
  const findings = outside.map(owner => `${nameText(owner)} is outside the zone ${nameText(presigned.zone)}`)
  for (const type of addressTypes) {
    const { addresses, sets } = presigned.families[type]
    for (const members of sets) {
      if (findings.length >= 10) return findings
      const set = signedRrset(presigned, type, addresses, members)
      const status = verifySignature(set, set.signatures[0]!, key, nowS)
      if (status !== 'valid')
        findings.push(`${nameText(presigned.owners[members.owner]!)} ${members.members}: ${status}`)
    }
  }
  return findings
}

export function firstExpirationS({ expirationAtS, families }: PresignedAddresses): number {
  const earlierS = addressTypes.flatMap(type => families[type].sets.map(set => set.earlierS))
  return expirationAtS - earlierS.reduce((most, one) => Math.max(most, one), 0)
}

/** Returns the first edges of the owner's list. The zone file has them for servers without presigned addresses. */
export function firstAddresses(edges: readonly AdmittedEdge[], type: AddressType): RecordData[] {
  return edges
    .map(({ ipv4, ipv6 }) => (type === types.A ? ipv4 : ipv6))
    .filter(address => address !== undefined)
    .slice(0, membersMax)
    .map(address => dataOf(type, address))
}
