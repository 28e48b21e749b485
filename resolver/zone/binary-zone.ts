// A zone in binary form, built by one thread and served directly by another.
//
// Objects would have to be copied between threads, and a million of them would stop the server for a tenth of a
// second in each garbage collection. The binary form is three arrays in shared memory that take a tenth of the space:
// one entry per name followed by the links of the denial chain, a hash table from names to entries, and the links
// sorted by key.
//
//   entry  name length (1), name in lower case, length of the name of its delegation or 0 (1), sets (2), then each set:
//   set    type (2), TTL (4), length of the rest (4), whether the owner has another spelling (1), that spelling,
//          data count (4), then for each datum and each signature: length (2) and octets
//   link   entry (4), key length (2), key

import { Fault } from '../../base/fault.ts'
import { nsec3Hash } from '../dnssec/nsec.ts'
import { classes, types } from '../wire/codes.ts'
import { type Name, nameText } from '../wire/name.ts'
import { type RecordData, readData } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'
import { type Chain, type Denial, nsec3Denial, nsecDenial } from './denial-proofs.ts'
import type { Rrset } from './rrset.ts'
import type { Cut, Zone } from './zone.ts'
import { firstAt } from './zone-buffer.ts'

/** Can be sent to another thread, which shares its memory. */
export interface PackedZone {
  /** In lower case. */
  readonly apex: Name
  readonly octets: Uint8Array
  readonly entriesEnd: number
  /**
   * Pairs: the hash of a name and the offset of its entry, 0 for an empty slot. The number of slots is a power of
   * two.
   */
  readonly slots: Uint32Array
  readonly seed: number
  /** Empty for an unsigned zone. */
  readonly links: Uint32Array
  /** NSEC3 only. */
  readonly hashing: { readonly iterations: number; readonly salt: Uint8Array } | undefined
}

/**
 * Maximum probe length for a missing name. The table is at most two thirds full; a million random names then form runs
 * of up to 120.
 */
const runMax = 1024
/**
 * An attacker could find names that collide under one seed, but names are too short for collisions under all four.
 */
const seeds = [0x811c9dc5, 0x2545f491, 0x9e3779b9, 0x6a09e667]

/**
 * Builds the hash table from names to entries. Throws Fault `config/invalid` for names that were made to collide.
 */
export function slotsOf(offsets: ReadonlyMap<Name, number>): Pick<PackedZone, 'slots' | 'seed'> {
  const size = 2 ** Math.ceil(Math.log2(Math.max(2, offsets.size * 1.5)))
  for (const seed of seeds) {
    const slots = new Uint32Array(new SharedArrayBuffer(8 * size))
    if (fill(slots, seed, offsets)) return { slots, seed }
  }
  throw new Fault('config/invalid', 'the names of the zone collide in its hash table')
}

function fill(slots: Uint32Array, seed: number, offsets: ReadonlyMap<Name, number>): boolean {
  const mask = slots.length / 2 - 1
  for (const [name, at] of offsets) {
    const hash = hashOf(name, seed)
    let slot = hash & mask
    for (let probes = 0; slots[2 * slot + 1] !== 0; slot = (slot + 1) & mask) {
      if (++probes > runMax) return false
    }
    slots[2 * slot] = hash
    slots[2 * slot + 1] = at
  }
  return longestRun(slots) <= runMax
}

/** Finds long runs even if every name has its preferred slot. */
function longestRun(slots: Uint32Array): number {
  let longest = 0
  let run = 0
  for (let i = 1; i < slots.length; i += 2) {
    run = slots[i] === 0 ? 0 : run + 1
    if (run > longest) longest = run
  }
  return longest
}

/**
 * FNV-1a with a final mix, because the lower bits select the slot. Hand-written, because the hash runs over strings
 * in place.
 */
function hashOf(name: string, seed: number): number {
  let hash = seed
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d)
  return (hash ^ (hash >>> 13)) >>> 0
}

/** Opens the zone in constant time. Throws Fault `config/invalid` without an SOA at the apex. */
export function openZone(packed: PackedZone): Zone {
  const { apex } = packed
  const store = new Store(packed)
  const soa = store.node(apex)?.rrset(types.SOA)
  const authority = soa?.data[0]
  if (soa === undefined || authority?.kind !== 'authority') {
    throw new Fault('config/invalid', `there is no SOA at ${nameText(apex)}`)
  }
  const absence = { ...soa, ttlS: Math.min(soa.ttlS, authority.negativeS) }
  return {
    apex,
    node: (name: Name) => store.node(name),
    soa: () => absence,
    denial: denialOf(packed, store),
    sets: () => store.sets(),
  }
}

function denialOf({ apex, links, hashing }: PackedZone, store: Store): Denial | undefined {
  if (links.length === 0) return undefined
  if (hashing === undefined) return nsecDenial(chainOf(store, links, types.NSEC), apex)
  const chain = chainOf(store, links, types.NSEC3)
  return nsec3Denial(chain, apex, name => nsec3Hash(name, hashing))
}

function chainOf(store: Store, links: Uint32Array, type: number): Chain {
  const last = links.length - 1
  const indexOf = (key: string): number => {
    let low = 0
    let high = last
    while (low <= high) {
      const middle = (low + high) >>> 1
      if (store.compareLink(links[middle]!, key) <= 0) low = middle + 1
      else high = middle - 1
    }
    return high
  }
  const setAt = (index: number): Rrset => store.nodeAt(store.u32(links[index]!)).rrset(type)!
  return {
    match(key) {
      const index = indexOf(key)
      return index >= 0 && store.compareLink(links[index]!, key) === 0 ? setAt(index) : undefined
    },
    at(key) {
      const index = indexOf(key)
      return setAt(index < 0 ? last : index)
    },
  }
}

class Store {
  readonly octets: Buffer
  private readonly packed: PackedZone
  private readonly mask: number
  /** Reading these two from `octets` takes longer than making a view. */
  private readonly buffer: ArrayBufferLike
  private readonly byteOffset: number

  constructor(packed: PackedZone) {
    const { buffer, byteOffset, byteLength } = packed.octets
    this.octets = Buffer.from(buffer, byteOffset, byteLength)
    this.buffer = buffer
    this.byteOffset = byteOffset
    this.packed = packed
    this.mask = packed.slots.length / 2 - 1
  }

  node(name: Name): Node | undefined {
    const { slots, seed } = this.packed
    const hash = hashOf(name, seed)
    for (let slot = hash & this.mask; ; slot = (slot + 1) & this.mask) {
      const at = slots[2 * slot + 1]!
      if (at === 0) return undefined
      if (slots[2 * slot] === hash && this.isAt(at, name)) return new Node(this, name, at + 1 + name.length)
    }
  }

  nodeAt(at: number): Node {
    const endAt = at + 1 + this.octets[at]!
    return new Node(this, this.name(at + 1, endAt), endAt)
  }

  *sets(): Generator<Rrset, void> {
    for (let at = firstAt; at < this.packed.entriesEnd;) {
      const node = this.nodeAt(at)
      yield* node.sets
      at = node.endAt
    }
  }

  u16(at: number): number {
    return (this.octets[at]! << 8) | this.octets[at + 1]!
  }

  u32(at: number): number {
    return this.u16(at) * 0x1_0000 + this.u16(at + 2)
  }

  view(at: number, endAt: number): Uint8Array {
    return new Uint8Array(this.buffer, this.byteOffset + at, endAt - at)
  }

  name(at: number, endAt: number): Name {
    return this.octets.toString('latin1', at, endAt) as Name
  }

  /** Compares the key of the link at `at` with `key`: negative if it sorts before, 0 if equal. */
  compareLink(at: number, key: string): number {
    const { octets } = this
    const length = this.u16(at + 4)
    const common = Math.min(length, key.length)
    for (let i = 0; i < common; i++) {
      const difference = octets[at + 6 + i]! - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }

  private isAt(at: number, name: Name): boolean {
    const { octets } = this
    if (octets[at] !== name.length) return false
    for (let i = 0; i < name.length; i++) if (octets[at + 1 + i] !== name.charCodeAt(i)) return false
    return true
  }
}

const headBytes = 10

class Node implements Cut {
  readonly name: Name
  private readonly store: Store
  /** Offset after the name. */
  private readonly at: number

  constructor(store: Store, name: Name, at: number) {
    this.store = store
    this.name = name
    this.at = at
  }

  get empty(): boolean {
    return this.count === 0
  }

  get cut(): Node | undefined {
    const bytes = this.store.octets[this.at]!
    if (bytes === 0) return undefined
    return bytes === this.name.length ? this : this.store.node(this.name.slice(-bytes) as Name)
  }

  rrset(type: number): Rrset | undefined {
    let at = this.at + 3
    for (let left = this.count; left > 0; left--) {
      if (this.store.u16(at) === type) return this.setAt(at)
      at = this.after(at)
    }
    return undefined
  }

  get sets(): readonly Rrset[] {
    const sets: Rrset[] = []
    let at = this.at + 3
    for (let left = this.count; left > 0; left--) {
      sets.push(this.setAt(at))
      at = this.after(at)
    }
    return sets
  }

  /** Offset of the next entry. */
  get endAt(): number {
    let at = this.at + 3
    for (let left = this.count; left > 0; left--) at = this.after(at)
    return at
  }

  private get count(): number {
    return this.store.u16(this.at + 1)
  }

  private after(setAt: number): number {
    return setAt + headBytes + this.store.u32(setAt + 6)
  }

  private setAt(setAt: number): Rrset {
    const { store } = this
    const type = store.u16(setAt)
    const endAt = this.after(setAt)
    let at = setAt + headBytes + 1
    let name = this.name
    if (store.octets[at - 1] === 1) {
      name = store.name(at, at + name.length)
      at += name.length
    }
    const data: RecordData[] = []
    const signatures: RecordData[] = []
    const count = store.u32(at)
    for (at += 4; at < endAt;) {
      const octetsAt = at + 2
      at = octetsAt + store.u16(at)
      const octets = store.view(octetsAt, at)
      if (data.length < count) data.push(dataFrom(octets, type))
      else signatures.push({ kind: 'raw', bytes: octets })
    }
    return { name, type, ttlS: store.u32(setAt + 2), data, signatures }
  }
}

/** Types with structured data (rdata.ts). All others have raw octets. */
const structured: ReadonlySet<number> = new Set([
  types.NS,
  types.CNAME,
  types.PTR,
  types.MX,
  types.SOA,
  types.TXT,
])

/** Reverses `dataOctets`. */
function dataFrom(octets: Uint8Array, type: number): RecordData {
  if (type === types.A || type === types.AAAA) return { kind: 'address', bytes: octets }
  if (!structured.has(type)) return { kind: 'raw', bytes: octets }
  return readData(new Reader(octets), type, classes.IN, octets.length)
}
