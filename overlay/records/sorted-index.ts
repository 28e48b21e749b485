// An index sorted by grid key: a list of sorted arrays with some hundred entries each, searched by bisection.
//
// A grid key is packed into 17 characters, eight bits each and the length at the end. They compare like the
// bits and take a quarter of the memory of '0' and '1'. A single array would work as well, but an insertion
// moves half of it: 50 µs at 100,000 entries. Rejected: a skip list or a B-tree, which have more levels than
// needed here.

import { firstIndex } from '../../base/binary-search.ts'
import { boundAfter, type GridKey, keyBitsMax, type Path } from '../pgrid/path.ts'

/** The fields that determine the order; entries with the same position are ordered by key and publisher. */
export type IndexKey = { readonly packedKey: string; readonly key: string; readonly publisher: string }

/** Packs the bits into text that compares like them. */
export function packGridKey(bits: GridKey): string {
  codes.fill(0)
  for (let i = 0; i < bits.length; i++) if (bits[i] === '1') codes[i >> 3]! |= 0x80 >> (i & 7)
  codes[keyBitsMax / 8] = bits.length
  return String.fromCharCode(...codes)
}

const codes = new Uint8Array(keyBitsMax / 8 + 1)

/** About the square root of 100,000, so that finding the array and moving entries in it cost the same. */
const chunkMax = 512

type Position = { chunk: number; at: number }

export class SortedIndex<Entry extends IndexKey> {
  /** No array is empty. */
  #chunks: Entry[][] = []
  #size = 0

  get size(): number {
    return this.#size
  }

  /** There must be no entry with the same position, key and publisher. */
  add(entry: Entry): void {
    const { chunk, at } = this.#positionOf(entry)
    const entries = this.#chunks[chunk] ?? []
    if (entries.length === 0) this.#chunks.push(entries)
    entries.splice(at, 0, entry)
    if (entries.length > chunkMax) this.#chunks.splice(chunk + 1, 0, entries.splice(chunkMax / 2))
    this.#size++
  }

  /** Adds many entries to an empty index. */
  fill(entries: Entry[]): void {
    this.#cut(entries.sort(compare))
  }

  remove(entry: Entry): void {
    const { chunk, at } = this.#positionOf(entry)
    const entries = this.#chunks[chunk]!
    entries.splice(at, 1)
    if (entries.length === 0) this.#chunks.splice(chunk, 1)
    this.#size--
  }

  /** Removes and returns all entries for which `isKept` is false. */
  filter(isKept: (entry: Entry) => boolean): Entry[] {
    const all = this.#chunks.flat()
    const dropped = all.filter(entry => !isKept(entry))
    if (dropped.length > 0) this.#cut(all.filter(isKept))
    return dropped
  }

  ofKey(packedKey: string, key: string): Entry[] {
    const found: Entry[] = []
    for (const entry of this.#from({ packedKey, key, publisher: '' })) {
      if (entry.key !== key) break
      found.push(entry)
    }
    return found
  }

  /** Yields the entries in order from `from` up to but not including `to`. */
  *between(from: GridKey, to: GridKey | undefined): Generator<Entry> {
    const end = to === undefined ? undefined : packGridKey(to)
    for (const entry of this.#from(startOf(from))) {
      if (end !== undefined && entry.packedKey >= end) return
      yield entry
    }
  }

  /** Counts the entries whose grid key begins with `prefix`. */
  count(prefix: Path): number {
    const next = boundAfter(prefix)
    const before = this.#countBefore(startOf(prefix))
    return (next === undefined ? this.#size : this.#countBefore(startOf(next))) - before
  }

  #countBefore(wanted: IndexKey): number {
    const { chunk, at } = this.#positionOf(wanted)
    let count = at
    for (let i = 0; i < chunk; i++) count += this.#chunks[i]!.length
    return count
  }

  *#from(wanted: IndexKey): Generator<Entry> {
    const { chunk, at } = this.#positionOf(wanted)
    for (let i = chunk; i < this.#chunks.length; i++)
      for (let j = i === chunk ? at : 0; j < this.#chunks[i]!.length; j++) yield this.#chunks[i]![j]!
  }

  /** Returns the position of the first entry that is not before `wanted`, or the end of the last array. */
  #positionOf(wanted: IndexKey): Position {
    const last = this.#chunks.length - 1
    const chunk = Math.min(
      last,
      firstIndex(this.#chunks.length, i => compare(this.#chunks[i]!.at(-1)!, wanted) >= 0),
    )
    const entries = this.#chunks[chunk]
    if (entries === undefined) return { chunk: 0, at: 0 }
    return { chunk, at: firstIndex(entries.length, i => compare(entries[i]!, wanted) >= 0) }
  }

  #cut(sorted: readonly Entry[]): void {
    this.#chunks = []
    for (let at = 0; at < sorted.length; at += chunkMax / 2)
      this.#chunks.push(sorted.slice(at, at + chunkMax / 2))
    this.#size = sorted.length
  }
}

/** A position before every entry with this grid key. */
function startOf(bits: GridKey): IndexKey {
  return { packedKey: packGridKey(bits), key: '', publisher: '' }
}

function compare(a: IndexKey, b: IndexKey): number {
  if (a.packedKey !== b.packedKey) return a.packedKey < b.packedKey ? -1 : 1
  if (a.key !== b.key) return a.key < b.key ? -1 : 1
  return a.publisher < b.publisher ? -1 : a.publisher > b.publisher ? 1 : 0
}
