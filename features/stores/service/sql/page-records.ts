// The records in the log of a store with databases. They have the format of the embedded store
// (embedded/value-records.ts). Logs arrive from peers and from backups, so the forms of all releases are read.
//
//   page NAME NUMBER   a page; without a value, a deleted one
//   database NAME      JSON: the head, which ends each transaction; without a value, the database is deleted
//   point              JSON: a restore point, which stands for the state after the records before it
//   dropped            first record of a snapshot: the points up to this serial number are gone
//
// The last two are marked as expired. A snapshot by release 0.4.0 lacks them, and the earlier pages.

import * as v from 'valibot'
import { Fault } from '../../../../base/fault.ts'
import { type Infer, parseJson, wholeNumber } from '../../../../base/schema.ts'
import { pointReasons } from '../../../../services/key-value/api/database-operations.ts'
import { databaseName } from '../../../../services/key-value/api/database-options.ts'
import { pageBytes } from '../../api/database-limits.ts'
import { CommandReader } from '../redis-command-reader.ts'
import { writeReply } from '../redis-protocol.ts'

const headSchema = v.object({
  /** Grows with each transaction; 0 while the database does not exist. */
  version: wholeNumber,
  pageCount: wholeNumber,
})
export type Head = Infer<typeof headSchema>

const pointSchema = v.object({
  database: databaseName,
  /** Order within the store, which a wrong clock must not disturb. */
  serial: wholeNumber,
  /** Time in ms since the epoch, unique within a store. */
  at: wholeNumber,
  reason: v.picklist(pointReasons),
  detail: v.optional(v.string()),
  digests: v.optional(v.pipe(v.array(v.string()), v.readonly())),
  pageCount: wholeNumber,
})
export type Point = Infer<typeof pointSchema>

export type PageRecord =
  | {
      readonly kind: 'page'
      readonly database: string
      readonly number: number
      readonly bytes?: Uint8Array | undefined
    }
  | { readonly kind: 'head'; readonly database: string; readonly head: Head }
  | { readonly kind: 'point'; readonly point: Point }
  | { readonly kind: 'dropped'; readonly upTo: number }

export type RecordBatches = AsyncIterable<readonly PageRecord[]>

export const headPrefix = 'database '
export const noHead: Head = { version: 0, pageCount: 0 }

const where = ['bytes/malformed', 'the log of a database'] as const
const partBytes = 240 * 1024
/** 64 GiB, which is beyond the largest setting. */
const pageNumberMax = 2 ** 24
const limits = {
  argumentsMax: 4,
  argumentBytesMax: pageBytes,
  commandBytesMax: 2 * pageBytes,
  isTransient: true,
  reserve: () => true,
}

/** Fault bytes/malformed. */
export const parseHead = (bytes: Uint8Array | undefined): Head =>
  bytes === undefined ? noHead : parseJson(headSchema, Buffer.from(bytes).toString(), ...where)

export const pageKey = (database: string, number: number): string => `page ${database} ${number}`

export function keyAndValue(record: PageRecord): { key: string; value: Uint8Array | undefined } {
  const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))
  switch (record.kind) {
    case 'page':
      return { key: pageKey(record.database, record.number), value: record.bytes }
    case 'head':
      return {
        key: headPrefix + record.database,
        value: record.head.version > 0 ? json(record.head) : undefined,
      }
    case 'point':
      return { key: 'point', value: json(record.point) }
    case 'dropped':
      return { key: 'dropped', value: json(record.upTo) }
  }
}

/** Yields parts that each fit into an entry of the log. */
export async function* encodeRecords(batches: RecordBatches): AsyncGenerator<Uint8Array> {
  let [pending, bytes]: [Uint8Array[], number] = [[], 0]
  for await (const records of batches)
    for (const record of records) {
      const [{ key, value }, { length }] = [keyAndValue(record), pending]
      const expiry = record.kind === 'point' || record.kind === 'dropped' ? '1' : ''
      writeReply(value === undefined ? [key] : [key, value, '', expiry], 2, pending)
      for (let i = length; i < pending.length; i++) bytes += pending[i]!.length
      if (bytes < partBytes) continue
      yield Buffer.concat(pending)
      ;[pending, bytes] = [[], 0]
    }
  if (bytes > 0) yield Buffer.concat(pending)
}

/** Yields the records that end in each part. Fault bytes/malformed. */
export function* decodeRecords(parts: Iterable<Uint8Array>): Generator<PageRecord[], undefined> {
  const reader = new CommandReader()
  for (const part of parts) {
    reader.push(Buffer.from(part.buffer, part.byteOffset, part.length))
    const records: PageRecord[] = []
    for (let read = reader.next(limits); read !== undefined; read = reader.next(limits)) {
      if ('error' in read) throw damaged(read.error)
      const record = recordOf(`${read.args[0]}`, read.args[1])
      if (record !== undefined) records.push(record)
    }
    yield records
  }
}

function recordOf(key: string, value: Buffer | undefined): PageRecord | undefined {
  // A log of release 0.4.0, which a peer or a backup may bring, has the expiry of these two as a deletion.
  if (key === 'point') return value && { kind: key, point: parseJson(pointSchema, `${value}`, ...where) }
  if (key === 'dropped') return value && { kind: key, upTo: parseJson(wholeNumber, `${value}`, ...where) }
  const [kind, database, digits] = key.split(' ')
  if (kind === 'database' && database) return { kind: 'head', database, head: parseHead(value) }
  const number = Number(digits)
  const isPage = Number.isInteger(number) && number >= 1 && number <= pageNumberMax
  if (kind === 'page' && database && isPage && (value === undefined || value.length === pageBytes))
    return { kind, database, number, bytes: value }
  throw damaged('unknown record')
}

const damaged = (what: string): Fault =>
  new Fault('bytes/malformed', `the log of a database is damaged: ${what}`)
