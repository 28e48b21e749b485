// A label as it is stored in a row: the first 32 characters, four in a word; the rest is in long-labels.ts.
//
// One object packs all labels, one at a time, so that adding a million names does not allocate an array for each.

import { finalize } from '../../base/seeded-hash.ts'
import { addWord } from './seeded-hash.ts'

/** Characters of a label that fit into its row, and the words that they use. */
export const inlineLength = 32
export const labelWords = inlineLength / 4
export const labelLengthMax = 63

export class LabelWords {
  readonly words = new Int32Array(labelWords)
  #label = ''

  /** Returns false for text that cannot be a label. */
  pack(label: string): boolean {
    const { length } = label
    let seen = 0
    for (let i = 0, from = 0; i < labelWords; i++, from += 4) {
      let word = 0
      for (let at = from; at < from + 4 && at < length; at++) {
        const code = label.charCodeAt(at)
        seen |= code
        word |= code << (8 * (at & 3))
      }
      this.words[i] = word
    }
    this.#label = label
    return length > 0 && length <= labelLengthMax && seen < 0x80
  }

  /** Returns whether the row contains the last packed label. */
  standAt(row: Int32Array, from: number): boolean {
    for (let i = 0; i < labelWords; i++) if (row[from + i] !== this.words[i]) return false
    return true
  }

  /** Hashes the last packed label. */
  hash(seed: number): number {
    let hash = addWord(seed, this.#label.length)
    for (let i = 0; i < labelWords; i++) hash = addWord(hash, this.words[i]!)
    for (let i = inlineLength; i < this.#label.length; i++) hash = addWord(hash, this.#label.charCodeAt(i))
    return finalize(hash)
  }
}
