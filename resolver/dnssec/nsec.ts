// Builds the records that prove that a name or type does not exist (NSEC: RFC 4034 §4, NSEC3: RFC 5155).
//
// NSEC links the names in canonical order; NSEC3 links their hashes, which makes it harder to list a zone. The
// NSEC3 parameters follow RFC 9276: one SHA-1 iteration, no salt, no opt-out. More iterations cost validators more
// than attackers. Both chains are built from the same list of names and types.

import { hash } from 'node:crypto'
import { concatBytes } from '../../base/bytes.ts'
import { base32Text } from '../wire/base32.ts'
import { types } from '../wire/codes.ts'
import { childOf, compareNames, foldCase, type Name, parentOf } from '../wire/name.ts'
import { typesBitmap } from '../wire/nsec-bitmap.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import { dataOf, nameBytes } from './canonical-form.ts'

export interface ChainName {
  readonly name: Name
  /** Excluding RRSIG, NSEC and NSEC3. */
  readonly types: readonly number[]
  /** A delegation without DS has no signed set. */
  readonly isSigned: boolean
}

export interface Nsec3Options {
  /** RFC 9276 §3.1 requires 0; other values occur in zones of older signers. */
  readonly iterations: number
  /** RFC 9276 §3.1 requires an empty salt. */
  readonly salt: Uint8Array
}

export const nsec3Default: Nsec3Options = { iterations: 0, salt: new Uint8Array(0) }

const sha1 = 1
export const optOutFlag = 1

/** Returns one NSEC record as a set without signatures. */
export function nsecSet(name: Name, next: Name, present: Iterable<number>, ttlS: number): Rrset {
  const bitmap = typesBitmap([...present, types.RRSIG, types.NSEC])
  // The next name keeps its case in the canonical form (RFC 6840 §5.1); names here are in lower case anyway.
  const data = [dataOf(types.NSEC, concatBytes([nameBytes(next), bitmap]))]
  return { name, type: types.NSEC, ttlS, data, signatures: [] }
}

/** Returns the NSEC chain without signatures. Empty non-terminals have no NSEC record (RFC 4035 §2.3). */
export function nsecChain(names: readonly ChainName[], ttlS: number): Rrset[] {
  const sorted = names.toSorted((a, b) => compareNames(a.name, b.name))
  return sorted.map((at, i) => nsecSet(at.name, sorted[(i + 1) % sorted.length]!.name, at.types, ttlS))
}

/** RFC 5155 §5; returns 20 octets. */
export function nsec3Hash(name: Name, { iterations, salt }: Nsec3Options = nsec3Default): Uint8Array {
  let digest: Uint8Array = nameBytes(name)
  // `hash` in one call is fastest. Every query for a random name needs one.
  for (let i = 0; i <= iterations; i++) digest = hash('sha1', salted(digest, salt), 'buffer')
  return digest
}

function salted(octets: Uint8Array, salt: Uint8Array): Uint8Array {
  return salt.length === 0 ? octets : concatBytes([octets, salt])
}

export function nsec3Owner(hash: Uint8Array, apex: Name): Name {
  return childOf(base32Text(hash), apex)
}

/** A chain with opt-out (RFC 5155 §6) may omit delegations without DS where a record with the flag covers them. */
export interface OptOutChain {
  /** The names that `links` must contain. */
  readonly names: readonly ChainName[]
  /** Omitted names that no opt-out record covers. */
  readonly uncovered: readonly Name[]
}

export function optOutChain(
  apex: Name,
  names: readonly ChainName[],
  links: readonly Rrset[],
  options: Nsec3Options,
): OptOutChain {
  const sorted = links
    .map(({ name, data }) => ({
      owner: foldCase(name),
      hasFlag: (dataOctets(data[0]!)[1]! & optOutFlag) !== 0,
    }))
    .sort((a, b) => (a.owner < b.owner ? -1 : 1))
  if (!sorted.some(({ hasFlag }) => hasFlag)) return { names, uncovered: [] }
  const owners = new Set(sorted.map(({ owner }) => owner))
  const ownerOf = (name: Name): Name => foldCase(nsec3Owner(nsec3Hash(name, options), apex))
  const kept = new Map(
    names.filter(at => at.isSigned || owners.has(ownerOf(at.name))).map(at => [at.name, at] as const),
  )
  const omitted = names.map(({ name }) => name).filter(name => !kept.has(name))
  // Names between an omitted delegation and the apex may have a record too.
  for (const name of omitted) {
    for (let at = parentOf(name); at !== apex && !kept.has(at); at = parentOf(at)) {
      if (owners.has(ownerOf(at))) kept.set(at, { name: at, types: [], isSigned: false })
    }
  }
  const isCovered = (name: Name): boolean => {
    const owner = ownerOf(name)
    return (sorted.findLast(link => link.owner < owner) ?? sorted.at(-1)!).hasFlag
  }
  return { names: [...kept.values()], uncovered: omitted.filter(name => !isCovered(name)) }
}

/** Returns NSEC3PARAM for the apex. Only the zone's own servers read it, so its TTL is 0. */
export function nsec3Param(apex: Name, options: Nsec3Options = nsec3Default): Rrset {
  const data = [dataOf(types.NSEC3PARAM, paramBytes(0, options))]
  return { name: apex, type: types.NSEC3PARAM, ttlS: 0, data, signatures: [] }
}

function paramBytes(flags: number, { iterations, salt }: Nsec3Options): Uint8Array {
  return concatBytes([Uint8Array.of(sha1, flags, iterations >> 8, iterations & 0xff, salt.length), salt])
}

/** Returns the NSEC3 chain without signatures. Empty non-terminals have a record too (RFC 5155 §7.1). */
export function nsec3Chain(
  apex: Name,
  names: readonly ChainName[],
  ttlS: number,
  options = nsec3Default,
): Rrset[] {
  const all = new Map(names.map(at => [at.name, at]))
  for (const { name } of names) {
    for (let at = name; at !== apex && !all.has((at = parentOf(at)));) {
      all.set(at, { name: at, types: [], isSigned: false })
    }
  }
  const hashed = [...all.values()].map(at => ({ ...at, hash: Buffer.from(nsec3Hash(at.name, options)) }))
  hashed.sort((a, b) => a.hash.compare(b.hash))
  return hashed.map((at, i) => nsec3Link(apex, at, hashed[(i + 1) % hashed.length]!.hash, ttlS, options))
}

/** Returns one NSEC3 record as a set without signatures. `next` is the following hash. */
export function nsec3Link(
  apex: Name,
  at: Omit<ChainName, 'name'> & { readonly hash: Uint8Array },
  next: Uint8Array,
  ttlS: number,
  options = nsec3Default,
): Rrset {
  const present = at.isSigned ? [...at.types, types.RRSIG] : at.types
  const rdata = [paramBytes(0, options), Uint8Array.of(next.length), next, typesBitmap(present)]
  const data = [dataOf(types.NSEC3, concatBytes(rdata))]
  return { name: nsec3Owner(at.hash, apex), type: types.NSEC3, ttlS, data, signatures: [] }
}
