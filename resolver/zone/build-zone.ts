// Builds a zone from its records: an immutable snapshot in which each look-up takes one access to a hash table.
//
// Every existing name has an entry, including empty non-terminals (RFC 4592 §2.2.2), and each entry knows the
// delegation above it. A look-up therefore needs no walk from the apex as in RFC 1034 §4.3.2. NSEC3 records cannot be
// found by name: their owners are hashes, and queries for such names get NXDOMAIN (RFC 5155 §7.2.8). The result is
// binary (binary-zone.ts), because another thread may build it.

import { equalBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parentOf } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { openZone, type PackedZone, slotsOf } from './binary-zone.ts'
import { nsec3Key, nsecKey } from './denial-proofs.ts'
import { type Rrset, setsByOwner } from './rrset.ts'
import type { Zone } from './zone.ts'
import { ZoneBuffer } from './zone-buffer.ts'

/** Limited because each NSEC3 iteration costs a hash for every missing name. */
const iterationsMax = 150

const noSets: readonly Rrset[] = []

/**
 * Builds the zone `apex` (in any case) from `records`, which should have passed `checkZone`. Records outside the zone
 * are ignored. Throws Fault `config/invalid` if the SOA is missing, NSEC3 has too many iterations, or the names were
 * made to collide.
 */
export function createZone(records: Iterable<ResourceRecord>, apex: Name): Zone {
  return openZone(packZone(records, apex))
}

/** Does what `createZone` does, but returns the binary form. */
export function packZone(records: Iterable<ResourceRecord>, apex: Name): PackedZone {
  const root = foldCase(apex)
  const owners = new Map<Name, readonly Rrset[]>()
  const nsec3Sets: Rrset[] = []
  for (const [owner, sets] of setsByOwner(records)) {
    if (!isWithin(owner, root)) continue
    const hashed = sets.find(({ type }) => type === types.NSEC3)
    if (hashed !== undefined) nsec3Sets.push(hashed)
    const others = hashed === undefined ? sets : sets.filter(set => set !== hashed)
    if (others.length > 0) owners.set(owner, others)
  }
  addAncestors(owners, root)
  const top = owners.get(root)!
  if (setOf(top, types.SOA) === undefined) {
    throw new Fault('config/invalid', `there is no SOA at ${nameText(apex)}`)
  }
  const params = paramsOf(top, nsec3Sets)
  const isSigned = setOf(top, types.NSEC) !== undefined
  const cuts = cutsOf(owners, root)
  const buffer = new ZoneBuffer()
  const offsets = new Map<Name, number>()
  const chained: Chained[] = []
  for (const [name, sets] of owners) {
    const cut = cuts.size === 0 ? undefined : cutOf(name, root, cuts)
    const at = buffer.entry(name, cut?.length ?? 0, sets)
    offsets.set(name, at)
    const isLink = isSigned && (cut ?? name) === name && setOf(sets, types.NSEC) !== undefined
    if (isLink) chained.push({ key: nsecKey(name, root), at })
  }
  for (const set of nsec3Sets) {
    const at = buffer.entry(foldCase(set.name), 0, [set])
    if (!isSigned && params && isOf(set, params)) chained.push({ key: nsec3Key(set.name), at })
  }
  const entriesEnd = buffer.end
  const links = linksOf(chained, buffer)
  const hashing = isSigned || params === undefined ? undefined : servedHashing(params)
  return { apex: root, entriesEnd, links, hashing, ...slotsOf(offsets), octets: buffer.sealed() }
}

/** A link of the NSEC or NSEC3 chain has a key and the offset of its entry. */
interface Chained {
  readonly key: string
  readonly at: number
}

function linksOf(chained: Chained[], buffer: ZoneBuffer): Uint32Array {
  chained.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
  const links = new Uint32Array(new SharedArrayBuffer(4 * chained.length))
  for (const [i, { key, at }] of chained.entries()) links[i] = buffer.link(key, at)
  return links
}

function setOf(sets: readonly Rrset[], type: number): Rrset | undefined {
  return sets.find(set => set.type === type)
}

/** Adds the empty non-terminals. */
function addAncestors(owners: Map<Name, readonly Rrset[]>, apex: Name): void {
  // Names added during the iteration come last and already have all their ancestors.
  for (const name of owners.keys()) {
    if (name === apex) continue
    for (let above = parentOf(name); above !== apex && !owners.has(above); above = parentOf(above)) {
      owners.set(above, noSets)
    }
  }
  if (!owners.has(apex)) owners.set(apex, noSets)
}

function cutsOf(owners: ReadonlyMap<Name, readonly Rrset[]>, apex: Name): ReadonlySet<Name> {
  const cuts = new Set<Name>()
  for (const [name, sets] of owners) {
    if (name !== apex && setOf(sets, types.NS) !== undefined) cuts.add(name)
  }
  return cuts
}

/** Returns the topmost delegation at or above `name`. */
function cutOf(name: Name, apex: Name, cuts: ReadonlySet<Name>): Name | undefined {
  let cut: Name | undefined
  for (let above = name; above !== apex; above = parentOf(above)) if (cuts.has(above)) cut = above
  return cut
}

/** The data of NSEC3PARAM (RFC 5155 §4.2), if the zone has NSEC3 records. */
function paramsOf(top: readonly Rrset[], nsec3Sets: readonly Rrset[]): Uint8Array | undefined {
  const chosen = setOf(top, types.NSEC3PARAM)?.data[0]
  if (chosen?.kind !== 'raw' || nsec3Sets.length === 0) return undefined
  servedHashing(chosen.bytes)
  return chosen.bytes
}

/** `params` are the data of NSEC3PARAM. Throws Fault `config/invalid` for too many iterations. */
export function servedHashing(params: Uint8Array): { iterations: number; salt: Uint8Array } {
  const iterations = (params[2]! << 8) | params[3]!
  if (iterations > iterationsMax) {
    throw new Fault(
      'config/invalid',
      `NSEC3 with ${iterations} iterations; ${iterationsMax} at most are served`,
    )
  }
  return { iterations, salt: params.slice(5) }
}

/** While one NSEC3 chain replaces another, only the one that NSEC3PARAM names is complete. Flags may differ. */
function isOf(set: Rrset, params: Uint8Array): boolean {
  return set.data.some(data => {
    if (data.kind !== 'raw') return false
    const same = (from: number, to: number): boolean =>
      equalBytes(data.bytes.subarray(from, to), params.subarray(from, to))
    return same(0, 1) && same(2, params.length)
  })
}
