// A partition store without limits, validation or disk for tests and simulations of the trie: a sorted list.

import { firstIndex } from '../../base/binary-search.ts'
import type { SignedRecord } from '../records/record.ts'
import { gridKeyOf } from './key.ts'
import type { GridKey, Path } from './path.ts'
import type { Partition } from './view.ts'

type Item = { readonly bits: GridKey; readonly record: SignedRecord }

export class MemoryPartition implements Partition {
  #items: Item[] = []
  readonly #gridKeyOf: (key: string) => GridKey

  /** `bitsOf` replaces `gridKeyOf`, for example by a cached version. */
  constructor(bitsOf: (key: string) => GridKey = gridKeyOf) {
    this.#gridKeyOf = bitsOf
  }

  /** Without `now`, expired records are included. */
  get(key: string, now = 0): SignedRecord[] {
    const bits = this.#gridKeyOf(key)
    const records: SignedRecord[] = []
    for (let at = this.#first(bits); this.#items[at]?.bits === bits; at++) {
      const { record } = this.#items[at]!
      if (record.key === key && record.expiresAt > now) records.push(record)
    }
    return records
  }

  put(record: SignedRecord): 'stored' | 'known' | 'stale' {
    const bits = this.#gridKeyOf(record.key)
    let at = this.#first(bits)
    for (; this.#items[at]?.bits === bits; at++) {
      const { record: known } = this.#items[at]!
      if (known.key !== record.key || known.publisher !== record.publisher) continue
      if (known.sequence >= record.sequence) return known.sequence === record.sequence ? 'known' : 'stale'
      this.#items[at] = { bits, record }
      return 'stored'
    }
    this.#items.splice(at, 0, { bits, record })
    return 'stored'
  }

  range(from: GridKey, to: GridKey | undefined, countMax: number, now = 0): SignedRecord[] {
    const records: SignedRecord[] = []
    const end = to === undefined ? this.#items.length : this.#first(to)
    for (let at = this.#first(from); at < end && records.length < countMax; at++)
      if (this.#items[at]!.record.expiresAt > now) records.push(this.#items[at]!.record)
    return records
  }

  count(prefix: Path): number {
    return this.#end(prefix) - this.#first(prefix)
  }

  keepOnly(prefix: Path): void {
    this.#items = this.#items.slice(this.#first(prefix), this.#end(prefix))
  }

  all(): readonly SignedRecord[] {
    return this.#items.map(({ record }) => record)
  }

  /** Returns the index of the first record at or after `bits`. */
  #first(bits: GridKey): number {
    return firstIndex(this.#items.length, i => this.#items[i]!.bits >= bits)
  }

  /** '~' sorts after '0' and '1'. */
  #end(prefix: Path): number {
    return this.#first(`${prefix}~`)
  }
}
