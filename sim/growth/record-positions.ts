// The records of a simulated P-Grid with thousands of peers: one sorted list of their positions.
//
// Every peer has all records under its path at once, as if copies and handoffs took no time. A store for each
// peer would hold every record ten times or more.

import { firstIndex } from '../../base/binary-search.ts'
import { gridKeyOf } from '../../overlay/pgrid/key.ts'
import { covers, type GridKey, type Path } from '../../overlay/pgrid/path.ts'
import type { Partition } from '../../overlay/pgrid/view.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'

/** A double has 53 significant bits. */
const bitsMax = 52

export class RecordPositions {
  /** Leading bits of all grid keys, as fractions of the key space. */
  readonly #positions: Float64Array
  /** Records per position. */
  readonly #weight: number
  readonly #counts = new Map<Path, number>()
  readonly #gridKeys = new Map<string, GridKey>()

  /** `keys` are a sample of those of `total` records. */
  constructor(keys: readonly string[], total: number) {
    this.#weight = total / keys.length
    this.#positions = Float64Array.from(keys, key => fractionOf(gridKeyOf(key))).sort()
  }

  readonly gridKeyOf = (key: string): GridKey => {
    const known = this.#gridKeys.get(key)
    if (known !== undefined) return known
    const bits = gridKeyOf(key)
    this.#gridKeys.set(key, bits)
    return bits
  }

  count(path: Path): number {
    const known = this.#counts.get(path)
    if (known !== undefined) return known
    const from = fractionOf(path)
    const count = Math.round(this.#weight * (this.#before(from + 2 ** -path.length) - this.#before(from)))
    this.#counts.set(path, count)
    return count
  }

  /** Returns what a peer stores. Every key that is looked up has a record. */
  partitionOf(pathOf: () => Path): Partition {
    return {
      get: key => (covers(pathOf(), this.gridKeyOf(key)) ? [recordOf(key)] : []),
      put: () => 'known',
      range: () => [],
      count: prefix => {
        const path = pathOf()
        return covers(path, prefix) ? this.count(prefix.length > path.length ? prefix : path) : 0
      },
      keepOnly: () => {},
    }
  }

  #before(position: number): number {
    return firstIndex(this.#positions.length, i => this.#positions[i]! >= position)
  }
}

function fractionOf(bits: GridKey): number {
  const kept = bits.slice(0, bitsMax)
  return kept === '' ? 0 : Number.parseInt(kept, 2) / 2 ** kept.length
}

const signature = new Uint8Array(64)
const value = new Uint8Array(100)

function recordOf(key: string): SignedRecord {
  return { key, value, publisher: 'publisher', sequence: 1, expiresAt: 2 ** 47, signature }
}
