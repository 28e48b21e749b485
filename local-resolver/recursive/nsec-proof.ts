// Checks proofs of non-existence by NSEC (RFC 4035 §5.4, RFC 6840 §4, RFC 9824). The records must be validated already.

import { types } from '../../resolver/wire/codes.ts'
import {
  canonicalKey,
  foldCase,
  isWithin,
  type Name,
  parentOf,
  readName,
  rootName,
} from '../../resolver/wire/name.ts'
import { bitmapTypes } from '../../resolver/wire/nsec-bitmap.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { Reader } from '../../resolver/wire/reader.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { wildcardAt } from './read-zone-answer.ts'

export interface NsecLink {
  readonly owner: Name
  readonly next: Name
  readonly types: ReadonlySet<number>
}

/** The decoder of messages has checked the format of the data. */
export function nsecLink({ name, data }: Pick<Rrset, 'name' | 'data'>): NsecLink {
  const reader = new Reader(dataOctets(data[0]!))
  const next = foldCase(readName(reader))
  return { owner: foldCase(name), next, types: new Set(bitmapTypes(reader.take(reader.left))) }
}

export function isDelegation(present: ReadonlySet<number>): boolean {
  return present.has(types.NS) && !present.has(types.SOA)
}

/** A record on the parent's side of a delegation, or of a DNAME, says nothing about the names below. */
export function hidesNamesBelow(present: ReadonlySet<number>): boolean {
  return isDelegation(present) || present.has(types.DNAME)
}

/** Returns whether a record at the name itself shows that it lacks `type`. */
export function lacksType(present: ReadonlySet<number>, type: number, name: Name): boolean {
  if (present.has(type) || present.has(types.CNAME)) return false
  // DS belongs to the parent, everything else to the child (RFC 6840 §4.4).
  if (type === types.DS) return !present.has(types.SOA) || name === rootName
  return !isDelegation(present)
}

function covers({ owner, next, types: present }: NsecLink, name: Name, zone: Name): boolean {
  if (name !== owner && isWithin(name, owner) && hidesNamesBelow(present)) return false
  const key = canonicalKey(name)
  if (canonicalKey(owner) >= key) return false
  return next === zone || key < canonicalKey(next)
}

/** Returns the closest ancestor of `name` that a covering record shows to exist. */
function encloserOf({ owner, next }: NsecLink, name: Name): Name {
  let at = name
  while (!isWithin(owner, at) && !isWithin(next, at)) at = parentOf(at)
  return at
}

/** Returns whether `name` does not exist and a wildcard at `encloser` was right to answer for it. */
export function nsecProvesWildcard(
  links: readonly NsecLink[],
  name: Name,
  encloser: Name,
  zone: Name,
): boolean {
  return links.some(link => covers(link, name, zone) && encloserOf(link, name) === encloser)
}

export function nsecProvesMissing(links: readonly NsecLink[], name: Name, zone: Name): boolean {
  // Compact denial: the name has a record that says it does not exist (RFC 9824 §3.1).
  if (links.some(({ owner, types: present }) => owner === name && present.has(types.NXNAME))) return true
  return links.some(link => {
    if (!covers(link, name, zone) || isWithin(link.next, name)) return false
    const wildcard = wildcardAt(encloserOf(link, name))
    return wildcard === undefined || links.some(other => covers(other, wildcard, zone))
  })
}

export function nsecProvesNodata(links: readonly NsecLink[], name: Name, type: number, zone: Name): boolean {
  const own = links.find(({ owner }) => owner === name)
  if (own !== undefined) return lacksType(own.types, type, name)
  return links.some(link => {
    if (!covers(link, name, zone)) return false
    // A name without records, but with names below it.
    if (isWithin(link.next, name)) return true
    const wildcard = wildcardAt(encloserOf(link, name))
    const other = links.find(({ owner }) => owner === wildcard)
    return other !== undefined && lacksType(other.types, type, name)
  })
}
