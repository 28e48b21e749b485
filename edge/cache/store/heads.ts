// The heads of responses as JSON in shared memory, and one thread's parsed copies of those that it used last.

import { LRUCache } from 'lru-cache'
import type { Head, Stored } from '../stored-response.ts'
import type { Entries } from './entries.ts'
import { entry } from './layout.ts'
import { StoredBody } from './stored-body.ts'

/** Heap of a parsed head beside its texts (response-store-memory.test.ts), and of a view of pages. */
const [overheadBytes, runBytes] = [1500, 110]

export function encodeHead(key: string, head: Head): Uint8Array {
  const { status, fields, freshness, names, variant, publicTarget } = head
  const directives = [...freshness.directives].map(([name, value]) =>
    value === undefined ? [name] : [name, value],
  )
  return Buffer.from(
    JSON.stringify([key, status, fields, { ...freshness, directives }, names, variant, publicTarget]),
  )
}

/** Its methods need a transaction. */
export class Heads {
  readonly #entries: Entries
  readonly #parsed: LRUCache<number, Stored>

  constructor(entries: Entries, bytesMax: number) {
    this.#entries = entries
    this.#parsed = new LRUCache({ maxSize: Math.ceil(bytesMax) })
  }

  at(row: number): Stored {
    const { table } = this.#entries
    const known = this.#parsed.get(row)
    if (known?.version === table.get(row + entry.version)) return known
    const stored = this.parse(row)
    const size = overheadBytes + 2 * table.get(row + entry.headBytes) + runBytes * stored.body.runs.length
    this.#parsed.set(row, stored, { size })
    return stored
  }

  /** Keeps no copy. */
  parse(row: number): Stored {
    const { table, pages } = this.#entries
    const runs = pages.runsOf(table.get(row + entry.headPage), table.get(row + entry.headBytes))
    const text = (runs.length === 1 ? runs[0]! : Buffer.concat(runs)).toString()
    const [key, status, fields, freshness, names, variant, publicTarget] = JSON.parse(text)
    freshness.directives = new Map(freshness.directives)
    const body = new StoredBody(this.#entries, row)
    return {
      key,
      version: table.get(row + entry.version),
      status,
      fields,
      freshness,
      names,
      variant,
      publicTarget: publicTarget ?? undefined,
      body,
      sizeBytes: body.sizeBytes,
      bodyId: body.id,
    }
  }
}
