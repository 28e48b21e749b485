// Places names in a sharded directory (a HAMT: Bagwell 2001; UnixFS fanout 256).
//
// A directory that is too large for one block becomes a trie over the hashes of the names: byte d of the hash selects
// the slot at depth d. If two names share a slot, it opens one level deeper, so a lookup reads as many blocks as the
// trie is deep, about log256(entries). The hash has eight bytes, so the trie has at most eight levels. Names that
// agree in all of them are rejected, as in kubo (js-ipfs continues with further hashes). Other programs may
// choose another fanout, so a lookup takes the bits of a slot and the width of its label from the shard.

import { murmur364 } from '@multiformats/murmur3'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'

export const shardFanout = 256
/** Multicodec murmur3-x64-64: the first half of MurmurHash3 x64 128. */
export const murmurCode = 0x22
const shardDepthMax = 8

export type Trie<Entry> = { readonly slots: Map<number, Entry | Trie<Entry>> }

export function isTrie<Entry extends object>(slot: Entry | Trie<Entry>): slot is Trie<Entry> {
  return 'slots' in slot
}

/** The slot of a name at each depth, 8 numbers of 0 to 255. */
function shardSlots(name: string): Uint8Array {
  // The library types its result for asynchronous hashes as well; this one is synchronous.
  return murmur364.encode(utf8(name)) as Uint8Array
}

/** Upper-case hexadecimal digits, with which the name of every link of a shard begins. */
export function slotLabel(slot: number, fanout = shardFanout): string {
  return slot.toString(16).toUpperCase().padStart(labelLength(fanout), '0')
}

export function labelLength(fanout: number): number {
  return (fanout - 1).toString(16).length
}

/** Returns the number of levels that a name's 64-bit hash can address. */
export function levelsOf(fanout: number): number {
  return Math.floor(64 / Math.log2(fanout))
}

/** The labels of the slots of a name, from the top level down. */
export function* slotLabels(name: string, fanout: number): Generator<string> {
  const hash = Buffer.from(shardSlots(name)).readBigUInt64BE()
  const bits = Math.log2(fanout)
  for (let level = 1; level <= levelsOf(fanout); level++)
    yield slotLabel(Number(BigInt.asUintN(bits, hash >> BigInt(64 - level * bits))), fanout)
}

/**
 * Bit field of the occupied slots, as kubo writes it: slot 0 is the lowest bit of the last byte; leading zero bytes are
 * omitted.
 */
export function slotBits(slots: Iterable<number>): Uint8Array {
  const bits = new Uint8Array(shardFanout / 8)
  for (const slot of slots) bits[bits.length - 1 - (slot >> 3)]! |= 1 << (slot & 7)
  return bits.subarray(bits.findIndex(byte => byte !== 0))
}

/** Throws `content/unsupported` if the hashes of two names are equal. */
export function buildTrie<Entry extends { readonly name: string }>(entries: Iterable<Entry>): Trie<Entry> {
  const root: Trie<Entry> = { slots: new Map() }
  for (const entry of entries) insert(root, entry, shardSlots(entry.name), 0)
  return root
}

function insert<Entry extends { readonly name: string }>(
  trie: Trie<Entry>,
  entry: Entry,
  slots: Uint8Array,
  depth: number,
): void {
  if (depth >= shardDepthMax) throw new Fault('content/unsupported', `"${entry.name}" collides in its shard`)
  const slot = slots[depth]!
  const occupant = trie.slots.get(slot)
  if (occupant === undefined) {
    trie.slots.set(slot, entry)
  } else if (isTrie(occupant)) {
    insert(occupant, entry, slots, depth + 1)
  } else {
    const deeper: Trie<Entry> = { slots: new Map() }
    trie.slots.set(slot, deeper)
    insert(deeper, occupant, shardSlots(occupant.name), depth + 1)
    insert(deeper, entry, slots, depth + 1)
  }
}
