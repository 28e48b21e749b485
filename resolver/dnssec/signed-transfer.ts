// Signs a zone set by set for servers without its key: secondaries and partners.
//
// Such a server needs all its denials in advance. An NSEC chain would list the zone's names to anybody, so it gets an
// NSEC3 chain. Validators accept different kinds of denial from the servers of one zone (RFC 8901 §5).

import { base32Text } from '../wire/base32.ts'
import { types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, parentOf } from '../wire/name.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Zone } from '../zone/zone.ts'
import { nsec3Hash, nsec3Link, nsec3Param } from './nsec.ts'

interface HashedName {
  readonly hash: Uint8Array
  /** Sorts like `hash`, but faster. */
  readonly key: string
  readonly types: number[]
  isSigned: boolean
}

/** `zone` lists its sets in canonical order. Each step is short, so that a caller can pause between them. */
export function* signedTransfer(zone: Zone, sign: (set: Rrset) => Rrset): Generator<Rrset, void> {
  const { apex } = zone
  const names = new Map<Name, HashedName>()
  const hashed = (name: Name): HashedName => {
    const known = names.get(name)
    if (known !== undefined) return known
    // Empty non-terminals have a record too (RFC 5155 §7.1).
    if (name !== apex) hashed(parentOf(name))
    const hash = nsec3Hash(name)
    const added = { hash, key: base32Text(hash), types: [], isSigned: false }
    names.set(name, added)
    return added
  }
  let dname: Name | undefined
  for (const set of zone.sets!()) {
    const name = foldCase(set.name)
    const cut = zone.node(name, apex)?.cut?.name
    // At a delegation, only DS belongs to this zone, and the chain also lists NS (RFC 4035 §2.2, §2.3).
    const isSigned = cut === undefined || (cut === name && set.type === types.DS)
    const isListed = isSigned || (cut === name && set.type === types.NS)
    if (!isListed || (dname !== undefined && name !== dname && isWithin(name, dname))) {
      yield set
      continue
    }
    if (set.type === types.DNAME) dname = name
    const at = hashed(name)
    at.types.push(set.type)
    at.isSigned ||= isSigned
    yield isSigned ? sign({ ...set, name }) : set
  }
  hashed(apex).types.push(types.NSEC3PARAM)
  yield sign(nsec3Param(apex))
  const { ttlS } = zone.soa(apex)
  const chain = [...names.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  for (const [i, at] of chain.entries())
    yield sign(nsec3Link(apex, at, chain[(i + 1) % chain.length]!.hash, ttlS))
}
