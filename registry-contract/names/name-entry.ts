// A name as readers see it: a copy of its row, made when it was looked up, that never changes.
//
// The copy consists of the row's words as small integers, which costs a tenth of converting all of them to text; a
// field becomes text when it is read. Fields are getters of the prototype, so `{...entry}` lacks them: use `plain()`.
// Rejected: text at once, which takes longer than finding the row; a view of the row itself, which changes later.

import type { NameRecord } from '../proofs/storage-layout.ts'
import { commonPrefixes } from './contenthash.ts'

/** A record with its label, which only events contain. */
export interface NameFacts extends NameRecord {
  readonly label: string
}

/** Rare values that have no room in a row, as text: hashes without a common form, and the delegate for the zone. */
export type Overflow = readonly [
  contenthash: string | undefined,
  zonehash: string | undefined,
  zoneDelegate: string | undefined,
]

export const rowWords = 48
/** First word of each field in a row: the layout that name-table.ts describes. */
export const at = {
  expiresAt: 0,
  sequence: 2,
  tail: 4,
  kinds: 5,
  label: 6,
  owner: 14,
  delegate: 19,
  node: 24,
  content: 32,
  zone: 40,
} as const
/** The numbers say how a hash is stored, and equal those of NameRecords.sol. */
export const kinds = { none: 0, dagPb: 1, raw: 2, other: 3 } as const

const zeroAddress = `0x${'00'.repeat(20)}`
const twoTo32 = 2 ** 32
const scratch = new Int32Array(8)
const scratchBytes = Buffer.from(scratch.buffer)

/** 48 bits in two words, the lower one first. */
export function joinNumber(low: number, high: number): number {
  return (low >>> 0) + high * twoTo32
}

function hexOf(words: readonly number[], from: number, bytes: number): string {
  for (let i = 0; i < 8; i++) scratch[i] = words[from + i] ?? 0
  return scratchBytes.toString('hex', 0, bytes)
}

export class NameEntry implements NameFacts {
  readonly label: string
  readonly expiresAt: number
  readonly sequence: number
  readonly #words: readonly number[]
  readonly #overflow: Overflow
  /** Queries and requests read these two, so they are converted once. */
  #owner: string | undefined
  #contenthash: string | undefined

  constructor(label: string, words: readonly number[], overflow: Overflow) {
    this.label = label
    this.expiresAt = joinNumber(words[at.expiresAt]!, words[at.expiresAt + 1]!) * 1000
    this.sequence = joinNumber(words[at.sequence]!, words[at.sequence + 1]!)
    this.#words = words
    this.#overflow = overflow
  }

  get node(): string {
    return `0x${hexOf(this.#words, at.node, 32)}`
  }

  get owner(): string {
    return (this.#owner ??= `0x${hexOf(this.#words, at.owner, 20)}`)
  }

  get delegate(): string {
    return `0x${hexOf(this.#words, at.delegate, 20)}`
  }

  get zoneDelegate(): string {
    return this.#overflow[2] ?? zeroAddress
  }

  get contenthash(): string {
    return (this.#contenthash ??= this.#hash(0, at.content))
  }

  get zonehash(): string {
    return this.#hash(1, at.zone)
  }

  /** Returns all fields as an object that can be spread, compared and printed. */
  plain(): NameFacts {
    const { label, node, owner, delegate, zoneDelegate, expiresAt, sequence, contenthash, zonehash } = this
    return { label, node, owner, delegate, zoneDelegate, expiresAt, sequence, contenthash, zonehash }
  }

  toJSON(): NameFacts {
    return this.plain()
  }

  #hash(which: 0 | 1, from: number): string {
    const kind = kindIn(this.#words[at.kinds]!, which)
    if (kind === kinds.none) return '0x'
    if (kind === kinds.other) return this.#overflow[which] ?? '0x'
    return commonPrefixes[kind - 1] + hexOf(this.#words, from, 32)
  }
}

/** Word `at.kinds` holds the label's length, then the two kinds, a byte each. */
export function kindIn(word: number, which: 0 | 1): number {
  return (word >>> (8 + 8 * which)) & 0xff
}
