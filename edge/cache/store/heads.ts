// The heads of responses as JSON in shared memory, and one thread's parsed copies of those that it used last.
//
// A head has two lines. A purge reads all heads of a site, and needs only the short first line of each.

import { LRUCache } from 'lru-cache'
import { isValidValue, kindOfName } from '../../semantics/header-validation.ts'
import { memoized } from '../../semantics/memoized.ts'
import {
  type Field,
  hasField,
  isNamed,
  nothingDerived,
  type PreparedFields,
} from '../../semantics/message.ts'
import { controlOf } from '../cdn-cache-control.ts'
import { type PurgeNames, purgeNamesOf } from '../purge.ts'
import type { Freshness } from '../response-age.ts'
import type { Head, Stored } from '../stored-response.ts'
import type { Entries } from './entries.ts'
import { entry } from './layout.ts'
import { StoredBody } from './stored-body.ts'

/** Heap of a parsed head beside its texts (response-store-memory.test.ts). */
const overheadBytes = 1500
/** Heap of a view of pages. */
const runBytes = 110

const lineFeed = 0x0a

/** Most fields recur. One object for each saves memory, and the server encodes it only once in a row. */
const fieldOf = memoized((line): Field => {
  const colon = line.indexOf(':')
  return [sameName(line.slice(0, colon)), line.slice(colon + 1)]
})
const sameName = memoized(name => name)

/** Each response gets an Age of its own. */
function prepare(all: readonly Field[]): PreparedFields | undefined {
  const fields = hasField(all, 'age') ? all.filter(([name]) => !isNamed(name, 'age')) : all
  const arePlain = fields.every(([name, value]) => kindOfName(name) === 'plain' && isValidValue(value))
  return arePlain ? { fields, derived: nothingDerived() } : undefined
}

export function encodeHead(site: string, key: string, head: Head): Uint8Array {
  const { status, fields, freshness, names, variant, publicTarget, isPublic } = head
  const lines = fields.map(([name, value]) => `${name}:${value}`)
  const all = [key, status, lines, { ...freshness, directives: null }, names, variant, publicTarget, isPublic]
  return Buffer.from(`${JSON.stringify({ site, ...purgeNamesOf(head) })}\n${JSON.stringify(all)}`)
}

export type Times = Pick<Freshness, 'receivedAt' | 'lifetimeMs' | 'initialAgeMs'>

/** Returns an encoded head with another time of receipt. */
export function withReceivedAt(head: Buffer, receivedAt: (times: Times) => number): Buffer {
  const start = head.indexOf(lineFeed) + 1
  const [key, status, lines, freshness, ...rest] = JSON.parse(head.toString('utf8', start))
  const all = [key, status, lines, { ...freshness, receivedAt: receivedAt(freshness) }, ...rest]
  return Buffer.concat([head.subarray(0, start), Buffer.from(JSON.stringify(all))])
}

/** Every method needs a transaction. */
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
    const stored = this.#parse(row)
    const size = overheadBytes + 3 * table.get(row + entry.headBytes) + runBytes * stored.body.runs.length
    this.#parsed.set(row, stored, { size })
    return stored
  }

  purgeNamesAt(row: number): PurgeNames & { readonly site: string } {
    const bytes = this.bytesAt(row)
    return JSON.parse(bytes.toString('utf8', 0, bytes.indexOf(lineFeed)))
  }

  /** The result may be a view of shared memory, which is valid only during the transaction. */
  bytesAt(row: number): Buffer {
    const { table, pages } = this.#entries
    const runs = pages.runsOf(table.integer(row + entry.headPage), table.integer(row + entry.headBytes))
    return runs.length === 1 ? runs[0]! : Buffer.concat(runs)
  }

  #parse(row: number): Stored {
    const { table } = this.#entries
    const bytes = this.bytesAt(row)
    const text = bytes.toString('utf8', bytes.indexOf(lineFeed) + 1)
    const [key, status, lines, freshness, names, variant, publicTarget, isPublic] = JSON.parse(text)
    const fields = (lines as string[]).map(fieldOf)
    freshness.directives = controlOf(fields).directives
    const body = new StoredBody(this.#entries, row)
    return {
      key,
      version: table.get(row + entry.version),
      status,
      fields,
      freshness,
      names,
      variant,
      isPublic,
      publicTarget: publicTarget ?? undefined,
      body,
      sizeBytes: body.sizeBytes,
      bodyId: body.id,
      prepared: prepare(fields),
    }
  }
}
