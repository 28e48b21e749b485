// The names as rows of 192 bytes: a million names in 230 MB, found by node or by label in two steps.
//
// A row is three cache lines of 32-bit words. First the fields that a look-up by label needs: expiry (0–1), sequence
// (2–3), position of the rest of a long label (4), length of the label and kinds of the hashes (5), the first 32
// characters of the label (6–13); then owner (14–18), delegate for the content (19–23) and node (24–31); then the
// digests of content (32–39) and zone (40–47). Nearly all hashes have a common form, so a kind and the digest are
// enough; other hashes and delegates for the zone are stored as text in a Map. Rows never move and only the last ones
// are ever removed (by undoing their registration), so the number of a row is its address. Rejected: an object for each
// name in a Map, 1 KB each and seconds of garbage collection; columns, which touch ten cache lines where a row touches
// three.

import { assert } from '../../base/fault.ts'
import { nibble } from './abi.ts'
import { commonKind, commonPrefixes } from './contenthash.ts'
import { isLabel } from './label.ts'
import { Tails, tailBlockBytes } from './long-labels.ts'
import { at, joinNumber, kindIn, kinds, NameEntry, type Overflow, rowWords } from './name-entry.ts'
import { createSlots } from './name-index.ts'
import { inlineLength, LabelWords, labelLengthMax, labelWords } from './packed-label.ts'
import { hashNode } from './seeded-hash.ts'

/** The changes of a row by one event; hexadecimal text with 0x, in lower case. */
export interface RowChange {
  readonly owner?: string
  /** Account that may change the content. */
  readonly delegate?: string
  readonly zoneDelegate?: string
  /** In seconds since the epoch. */
  readonly expiresAt?: number
  readonly sequence: number
  readonly contenthash?: string
  readonly zonehash?: string
}

/** A copy of a row, to undo its changes. */
export interface RowImage {
  readonly words: Int32Array
  readonly overflow: Overflow
}

/** Expiry and sequence have 48 bits in a row; the contract has 40 and 48. */
export const numberMax = 2 ** 48 - 1
/** 4,096 rows a block: 768 KiB, small enough to waste, large enough to be few. */
const blockRows = 4096
/** An entry takes 600 bytes. */
const recentMax = 10_000
const blockWords = blockRows * rowWords

/** Writes digits (two a byte, the first byte lowest) into whole words. */
function writeHex(words: Int32Array, from: number, count: number, text: string, start: number): void {
  for (let i = 0, digit = start; i < count; i++) {
    let word = 0
    for (let shift = 0; shift < 32; shift += 8, digit += 2) {
      word |= ((nibble(text.charCodeAt(digit)) << 4) | nibble(text.charCodeAt(digit + 1))) << shift
    }
    words[from + i] = word
  }
}

export class Rows {
  readonly #seed: number
  readonly #blocks: Int32Array[] = []
  readonly #tails = new Tails()
  /** Keyed by 4 * row + the position in `Overflow`. */
  readonly #overflow = new Map<number, string>()
  readonly #wanted = new Int32Array(8)
  readonly #packed = new LabelWords()
  readonly #byNode = createSlots()
  readonly #byLabel = createSlots()
  readonly #isWanted = (row: number): boolean => {
    const words = this.#block(row)
    const from = this.#from(row)
    for (let i = 0; i < 8; i++) if (words[from + at.node + i] !== this.#wanted[i]) return false
    return true
  }
  #wantedLabel = ''
  readonly #hasWantedLabel = (row: number): boolean => {
    const label = this.#wantedLabel
    const words = this.#block(row)
    const from = this.#from(row)
    if ((words[from + at.kinds]! & 0xff) !== label.length) return false
    if (!this.#packed.standAt(words, from + at.label)) return false
    return label.length <= inlineLength || label.slice(inlineLength) === this.#tail(row, label.length)
  }
  /** Every query and request looks up a name, and decoding its hashes takes longer than the rest of a DNS answer. */
  readonly #recent = new Map<string, NameEntry>()
  #count = 0
  #lastNode = ''
  #lastRow = -1

  /** `seed` is 32 secret bits, so that nobody can choose labels that collide. */
  constructor(seed: number) {
    this.#seed = seed | 0
  }

  get count(): number {
    return this.#count
  }

  /** End of the stored tails of long labels, as `cut` takes it. */
  get labelEnd(): number {
    return this.#tails.end
  }

  /** Returns the row, or -1. `node` is 0x and 64 lower-case digits. */
  ofNode(node: string): number {
    // The events of one registration are consecutive.
    if (node === this.#lastNode) return this.#lastRow
    writeHex(this.#wanted, 0, 8, node, 2)
    return this.#byNode.find(hashNode(this.#wanted, 0, this.#seed), this.#isWanted)
  }

  /** Returns the row, or -1. */
  ofLabel(label: string): number {
    if (!this.#packed.pack(label)) return -1
    this.#wantedLabel = label
    return this.#byLabel.find(this.#packed.hash(this.#seed), this.#hasWantedLabel)
  }

  /** Adds a row of zeros without a label. The node must be new. */
  add(node: string): number {
    const row = this.#count++
    if (row % blockRows === 0 && row / blockRows === this.#blocks.length) {
      this.#blocks.push(new Int32Array(blockWords))
    }
    const words = this.#block(row)
    const from = this.#from(row)
    writeHex(words, from + at.node, 8, node, 2)
    this.#byNode.add(hashNode(words, from + at.node, this.#seed), row)
    this.#lastNode = node
    this.#lastRow = row
    return row
  }

  /** Gives a row its label, once. */
  setLabel(row: number, label: string): void {
    const words = this.#block(row)
    const from = this.#from(row)
    assert((words[from + at.kinds]! & 0xff) === 0 && this.#packed.pack(label), 'a label is set once')
    words.set(this.#packed.words, from + at.label)
    if (label.length > inlineLength) words[from + at.tail] = this.#tails.add(label.slice(inlineLength))
    words[from + at.kinds]! |= label.length
    this.#byLabel.add(this.#packed.hash(this.#seed), row)
  }

  write(row: number, change: RowChange): void {
    this.#forget(row)
    const words = this.#block(row)
    const from = this.#from(row)
    if (change.owner !== undefined) writeHex(words, from + at.owner, 5, change.owner, 2)
    if (change.delegate !== undefined) writeHex(words, from + at.delegate, 5, change.delegate, 2)
    if (change.zoneDelegate !== undefined)
      this.#setOverflow(row, 2, /^0x0*$/.test(change.zoneDelegate) ? undefined : change.zoneDelegate)
    if (change.expiresAt !== undefined) this.#setNumber(row, at.expiresAt, change.expiresAt)
    this.#setNumber(row, at.sequence, change.sequence)
    if (change.contenthash !== undefined) this.#setHash(row, 0, change.contenthash)
    if (change.zonehash !== undefined) this.#setHash(row, 1, change.zonehash)
  }

  /** Returns '' for a row without a label. */
  label(row: number): string {
    const words = this.#block(row)
    const from = this.#from(row)
    const length = words[from + at.kinds]! & 0xff
    let text = ''
    for (let i = 0; i < Math.min(length, inlineLength); i++) {
      text += String.fromCharCode((words[from + at.label + (i >> 2)]! >>> (8 * (i & 3))) & 0xff)
    }
    return length > inlineLength ? text + this.#tail(row, length) : text
  }

  /** Returns the first byte of the node. */
  bucket(row: number): number {
    return this.#block(row)[this.#from(row) + at.node]! & 0xff
  }

  sequence(row: number): number {
    return this.#number(row, at.sequence)
  }

  /** Returns seconds since the epoch. */
  expiresAt(row: number): number {
    return this.#number(row, at.expiresAt)
  }

  /** `label` is the label of the row, if the caller has it. */
  entry(row: number, label = this.label(row)): NameEntry {
    const words = this.#block(row)
    const from = this.#from(row)
    const picture = new Array<number>(rowWords)
    for (let i = 0; i < rowWords; i++) picture[i] = words[from + i]!
    return new NameEntry(label, picture, this.#overflowOf(row))
  }

  /** Returns the same object until the name changes, if it is looked up often. The name may have expired. */
  lookUp(label: string): NameEntry | undefined {
    let entry = this.#recent.get(label)
    if (entry !== undefined) return entry
    const row = this.ofLabel(label)
    if (row < 0) return undefined
    if (this.#recent.size >= recentMax) this.#recent.clear()
    // The caller's label may be a slice of a longer text, which the table must not retain.
    entry = this.entry(row)
    this.#recent.set(entry.label, entry)
    return entry
  }

  #forget(row: number): void {
    if (this.#recent.size > 0) this.#recent.delete(this.label(row))
  }

  /** Returns whether a row of another table has the same name with the same facts. */
  same(row: number, others: Rows, other: number): boolean {
    const words = this.#block(row)
    const from = this.#from(row)
    const theirs = others.#block(other)
    const start = others.#from(other)
    for (let i = 0; i < rowWords; i++) {
      // Where a tail lies differs from table to table.
      if (i !== at.tail && words[from + i] !== theirs[start + i]) return false
    }
    const mine = this.#overflowOf(row)
    const given = others.#overflowOf(other)
    return mine.every((value, i) => value === given[i])
  }

  image(row: number): RowImage {
    const from = this.#from(row)
    return { words: this.#block(row).slice(from, from + rowWords), overflow: this.#overflowOf(row) }
  }

  /** Returns whether an image from a file can belong to this row. A node never changes, and a label is set once. */
  fits(row: number, { words: image }: RowImage): boolean {
    const words = this.#block(row)
    const from = this.#from(row)
    for (let i = 0; i < 8; i++) if (words[from + at.node + i] !== image[at.node + i]) return false
    const now = words[from + at.kinds]!
    const then = image[at.kinds]!
    if (kindIn(then, 0) > kinds.other || kindIn(then, 1) > kinds.other || then >>> 24) return false
    if ((then & 0xff) === 0) return true
    for (let i = 0; i < labelWords; i++) {
      if (words[from + at.label + i] !== image[at.label + i]) return false
    }
    return (then & 0xff) === (now & 0xff) && image[at.tail] === words[from + at.tail]
  }

  /** Undoes all changes of a row since its image was made. */
  putBack(row: number, image: RowImage): void {
    this.#forget(row)
    this.#unlabel(row)
    this.#block(row).set(image.words, this.#from(row))
    this.#restoreOverflow(row, image.overflow)
    const label = this.label(row)
    if (this.#packed.pack(label)) this.#byLabel.add(this.#packed.hash(this.#seed), row)
  }

  /** Removes the rows from `count` on, and the tails of long labels from `labelEnd` on. */
  cut(count: number, labelEnd: number): void {
    this.#lastNode = ''
    while (this.#count > count) {
      const row = --this.#count
      this.#forget(row)
      this.#unlabel(row)
      this.#byNode.remove(hashNode(this.#block(row), this.#from(row) + at.node, this.#seed), row)
      this.#restoreOverflow(row, none)
      this.#block(row).fill(0, this.#from(row), this.#from(row) + rowWords)
    }
    this.#tails.cut(labelEnd)
  }

  /** Yields rows, tails of long labels and overflow without copying them. Use them before the next change. */
  *rowParts(): Iterable<Uint8Array> {
    for (let row = 0; row < this.#count; row += blockRows) {
      const count = Math.min(blockRows, this.#count - row)
      const { buffer } = this.#block(row)
      yield new Uint8Array(buffer, 0, count * rowWords * 4)
    }
  }

  tailParts(): Iterable<Uint8Array> {
    return this.#tails.parts()
  }

  overflowParts(): Iterable<[key: number, value: string]> {
    return this.#overflow
  }

  /** Loads such parts into an empty table. Returns an error text for invalid data; the table must not be used then. */
  load(
    rows: Uint8Array,
    tails: Uint8Array,
    overflow: Iterable<readonly [number, string]>,
  ): string | undefined {
    this.#tails.load(tails)
    for (const [key, value] of overflow) this.#overflow.set(key, value)
    const count = rows.length / (4 * rowWords)
    while (this.#count < count) {
      const block = new Int32Array(blockWords)
      this.#blocks.push(block)
      const first = this.#count * rowWords * 4
      const bytes = rows.subarray(first, first + block.byteLength)
      new Uint8Array(block.buffer).set(bytes)
      const end = this.#count + bytes.length / (4 * rowWords)
      while (this.#count < end) {
        const flaw = this.#enter(this.#count++)
        if (flaw) return flaw
      }
    }
    return undefined
  }

  /** Adds a row from a file to the indices, unless it is invalid. */
  #enter(row: number): string | undefined {
    const words = this.#block(row)
    const from = this.#from(row)
    const hash = hashNode(words, from + at.node, this.#seed)
    for (let i = 0; i < 8; i++) this.#wanted[i] = words[from + at.node + i]!
    if (this.#byNode.find(hash, this.#isWanted) >= 0) return 'a node appears twice'
    this.#byNode.add(hash, row)
    const word = words[from + at.kinds]!
    if (kindIn(word, 0) > kinds.other || kindIn(word, 1) > kinds.other || word >>> 24) {
      return 'a row has an unknown kind'
    }
    if (words[from + at.expiresAt + 1]! >>> 16 || words[from + at.sequence + 1]! >>> 16) {
      return 'a number of a row is too large'
    }
    return (word & 0xff) === 0 ? undefined : this.#enterLabel(row, words[from + at.tail]! >>> 0, word & 0xff)
  }

  #enterLabel(row: number, start: number, length: number): string | undefined {
    const end = start + Math.max(0, length - inlineLength)
    const crosses = end > start && (start % tailBlockBytes) + end - start > tailBlockBytes
    if (length > labelLengthMax || (end > start && end > this.#tails.end) || crosses) {
      return 'the rest of a label is out of range'
    }
    const label = this.label(row)
    if (!isLabel(label)) return 'a label is invalid'
    if (this.ofLabel(label) >= 0) return 'a label appears twice'
    if (!this.#packed.standAt(this.#block(row), this.#from(row) + at.label))
      return 'a label is not padded with zeros'
    this.#byLabel.add(this.#packed.hash(this.#seed), row)
    return undefined
  }

  #block(row: number): Int32Array {
    return this.#blocks[Math.floor(row / blockRows)]!
  }

  #from(row: number): number {
    return (row % blockRows) * rowWords
  }

  #number(row: number, word: number): number {
    const words = this.#block(row)
    const from = this.#from(row) + word
    return joinNumber(words[from]!, words[from + 1]!)
  }

  #setNumber(row: number, word: number, value: number): void {
    const words = this.#block(row)
    const from = this.#from(row) + word
    words[from] = value
    words[from + 1] = value / 2 ** 32
  }

  #setHash(row: number, which: 0 | 1, hash: string): void {
    const words = this.#block(row)
    const from = this.#from(row)
    const common = commonKind(hash)
    const kind = hash === '0x' ? kinds.none : common === 0 ? kinds.other : common
    const shift = 8 + 8 * which
    words[from + at.kinds] = (words[from + at.kinds]! & ~(0xff << shift)) | (kind << shift)
    const digest = from + (which === 0 ? at.content : at.zone)
    if (common === 0) words.fill(0, digest, digest + 8)
    else writeHex(words, digest, 8, hash, commonPrefixes[0].length)
    this.#setOverflow(row, which, kind === kinds.other ? hash : undefined)
  }

  #overflowOf(row: number): Overflow {
    const get = (which: number): string | undefined => this.#overflow.get(4 * row + which)
    return this.#overflow.size === 0 ? none : [get(0), get(1), get(2)]
  }

  #setOverflow(row: number, which: 0 | 1 | 2, value: string | undefined): void {
    if (value !== undefined) this.#overflow.set(4 * row + which, value)
    else if (this.#overflow.size > 0) this.#overflow.delete(4 * row + which)
  }

  #restoreOverflow(row: number, [content, zone, delegate]: Overflow): void {
    this.#setOverflow(row, 0, content)
    this.#setOverflow(row, 1, zone)
    this.#setOverflow(row, 2, delegate)
  }

  #unlabel(row: number): void {
    const label = this.label(row)
    if (this.#packed.pack(label)) this.#byLabel.remove(this.#packed.hash(this.#seed), row)
  }

  #tail(row: number, length: number): string {
    return this.#tails.read(this.#block(row)[this.#from(row) + at.tail]! >>> 0, length - inlineLength)
  }
}

const none: Overflow = [undefined, undefined, undefined]
