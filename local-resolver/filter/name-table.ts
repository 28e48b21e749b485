// The rules of a list that name one domain each, in two typed arrays that can be saved and loaded as they are. A `Map`
// would take five times the memory (docs/design/local-resolver.md).
//
// An entry has three 16-bit words for its length, kind and line, and then the name in base 40, three characters in a
// word. Entries are grouped by the hash of their name. The whole name is compared, so there is no false positive.

import type { Name } from '../../resolver/wire/name.ts'

const kinds = [
  'blocked',
  'allowed',
  'blockedBelow',
  'allowedBelow',
  'blockedAlways',
  'blockedAlwaysBelow',
  'blockedByZone',
  'allowedByZone',
  'blockedByZoneBelow',
  'allowedByZoneBelow',
] as const
/**
 * The kinds that end in `Below` also match the names below. No list unblocks `blockedAlways`. Those with `ByZone` come
 * from a response policy zone.
 */
export type NameRuleKind = (typeof kinds)[number]

export interface NameRule {
  readonly kind: NameRuleKind
  readonly name: Name
  readonly line: number
}

export interface PackedNames {
  readonly seed: number
  readonly size: number
  readonly hasBlocks: boolean
  /** Offset of each bucket in `entries`, and then the end of the last. */
  readonly starts: Uint32Array
  readonly entries: Uint16Array
}

const headWords = 3
const entriesPerBucketMax = 4
const base = 40
const dotDigit = base - 1
/** Zero for a character that no list can name. */
const digits = new Uint8Array(256)
for (const [i, character] of [...'abcdefghijklmnopqrstuvwxyz0123456789-_'].entries())
  digits[character.charCodeAt(0)] = i + 1
/** The name that `pack` has encoded last. */
const key = new Uint16Array(Math.ceil(255 / 3))
const noRules: readonly NameRule[] = []

export class NameTable {
  /** Number of rules. A repeated rule counts again. */
  size = 0
  hasBlocks = false
  readonly #seed: number
  #entries: Uint16Array = new Uint16Array(0)
  #words = 0
  /** Undefined while added entries are not in their buckets. */
  #starts: Uint32Array | undefined

  /** Without a secret seed, the author of a list could put all its names into one bucket. */
  constructor(seed: number) {
    this.#seed = seed
  }

  /** Uses the arrays without copying them. Nothing may be added to the result. */
  static from({ seed, size, hasBlocks, starts, entries }: PackedNames): NameTable {
    const table = Object.assign(new NameTable(seed), { size, hasBlocks })
    table.#starts = starts
    table.#entries = entries
    return table
  }

  /** `name` is in lower case. Returns false if it has other characters than a host name and the underscore. */
  add(name: Name, kind: NameRuleKind, line: number): boolean {
    const length = pack(name, 0)
    if (length === 0) return false
    const at = this.#words
    this.#words += headWords + length
    // Unlike a copy, a transfer frees the old memory at once.
    if (this.#words > this.#entries.length)
      this.#entries = new Uint16Array((this.#entries.buffer as ArrayBuffer).transfer(4 * this.#words))
    const entries = this.#entries
    entries[at] = length | (kinds.indexOf(kind) << 8)
    entries[at + 1] = line & 0xffff
    entries[at + 2] = line >>> 16
    for (let i = 0; i < length; i++) entries[at + headWords + i] = key[i]!
    this.size++
    this.hasBlocks ||= kind.startsWith('blocked')
    this.#starts = undefined
    return true
  }

  /** Returns the rules that apply to `name`, the most specific first. Allocates nothing if there is none. */
  match(name: Name): readonly NameRule[] {
    if (this.size === 0) return noRules
    const starts = this.#starts ?? this.#fillBuckets()
    const entries = this.#entries
    let found: NameRule[] | undefined
    for (let start = 0; start < name.length; start += 1 + name.charCodeAt(start)) {
      const length = pack(name, start)
      if (length === 0) continue
      const bucket = hashOf(key, 0, length, this.#seed) & (starts.length - 2)
      for (let at = starts[bucket]!; at < starts[bucket + 1]!; at += wordsAt(entries, at)) {
        if ((entries[at]! & 0xff) !== length || !isSame(entries, at + headWords, key, 0, length)) continue
        const kind = kinds[entries[at]! >> 8]!
        const isExact = !kind.endsWith('Below')
        if (isExact && start > 0) continue
        const rule = {
          kind,
          name: name.slice(start) as Name,
          line: entries[at + 1]! | (entries[at + 2]! << 16),
        }
        if (found === undefined) found = [rule]
        else if (isExact) found.unshift(rule)
        else found.push(rule)
      }
    }
    return found ?? noRules
  }

  /** Puts the entries into their buckets, which the first look-up would do otherwise. */
  packed(): PackedNames {
    const starts = this.#starts ?? this.#fillBuckets()
    const { size, hasBlocks } = this
    return { seed: this.#seed, size, hasBlocks, starts, entries: this.#entries.subarray(0, starts.at(-1)) }
  }

  /** Keeps the last of equal rules. */
  #fillBuckets(): Uint32Array {
    const added = this.#entries
    const buckets = 2 ** Math.ceil(Math.log2(Math.max(1, this.size / entriesPerBucketMax)))
    // A linked list for each bucket, newest entry first. Entries are numbered from 1.
    const newest = new Uint32Array(buckets)
    const older = new Uint32Array(this.size + 1)
    const offsets = new Uint32Array(this.size + 1)
    for (let at = 0, number = 1; at < this.#words; at += wordsAt(added, at), number++) {
      const bucket = hashOf(added, at + headWords, added[at]! & 0xff, this.#seed) & (buckets - 1)
      offsets[number] = at
      older[number] = newest[bucket]!
      newest[bucket] = number
    }
    const starts = new Uint32Array(buckets + 1)
    const entries = new Uint16Array(this.#words)
    let end = 0
    for (let bucket = 0; bucket < buckets; bucket++) {
      for (let number = newest[bucket]!; number > 0; number = older[number]!) {
        const from = offsets[number]!
        let at = starts[bucket]!
        while (at < end && !isSameRule(entries, at, added, from)) at += wordsAt(entries, at)
        if (at === end) for (let i = 0; i < wordsAt(added, from); i++) entries[end++] = added[from + i]!
      }
      starts[bucket + 1] = end
    }
    this.#entries = entries
    this.#words = end
    this.#starts = starts
    return starts
  }
}

/** Encodes the labels of `name` from `start` on into `key`. Returns the number of words, or 0 if that is impossible. */
function pack(name: Name, start: number): number {
  let length = 0
  let word = 0
  let labelEnd = start + 1 + name.charCodeAt(start)
  for (let at = start + 1; at < name.length; at++) {
    const code = name.charCodeAt(at)
    const digit = at === labelEnd ? dotDigit : digits[code]!
    if (digit === 0) return 0
    if (at === labelEnd) labelEnd += 1 + code
    word = word * base + digit
    if (word < base * base) continue
    key[length++] = word
    word = 0
  }
  if (word > 0) key[length++] = word
  return length
}

function hashOf(words: Uint16Array, at: number, length: number, seed: number): number {
  let hash = seed
  for (let i = 0; i < length; i++) {
    hash = Math.imul(hash ^ words[at + i]!, 0x9e3779b1)
    hash ^= hash >>> 15
  }
  return hash
}

function wordsAt(entries: Uint16Array, at: number): number {
  return headWords + (entries[at]! & 0xff)
}

function isSameRule(one: Uint16Array, at: number, other: Uint16Array, otherAt: number): boolean {
  return (
    one[at] === other[otherAt] && isSame(one, at + headWords, other, otherAt + headWords, one[at]! & 0xff)
  )
}

function isSame(one: Uint16Array, at: number, other: Uint16Array, otherAt: number, length: number): boolean {
  for (let i = 0; i < length; i++) if (one[at + i] !== other[otherAt + i]) return false
  return true
}
