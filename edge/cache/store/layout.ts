// The layout of the cache in shared memory: one table with a row for each response and each site, and pages of bytes.

import {
  allocateTable,
  firstColumn,
  firstVariable,
  type TableMemory,
} from '../../../base/io/threads/row-table.ts'
import { allocateSignals, type SignalMemory } from '../../../base/io/threads/wake-signals.ts'

export interface StoreMemory {
  readonly table: TableMemory
  readonly pages: SharedArrayBuffer
  readonly signals: SignalMemory
  readonly storedBytesMax: number
  /** See saved-index.ts. */
  readonly saved: { readonly table: TableMemory; readonly signals: SignalMemory }
  /** The files of bodies that this run creates are numbered from here on. */
  readonly firstFileNumber: number
}

/** What a cache that outlives its process needs from its folder. */
export interface Numbering extends Pick<StoreMemory, 'firstFileNumber'> {
  /** Seeds of the keys, which are part of the names of saved files. */
  readonly seeds: TableMemory['seeds']
}

function numbered<const Name extends string>(
  first: number,
  names: readonly Name[],
): Readonly<Record<Name, number>> {
  return Object.fromEntries(names.map((name, i) => [name, first + i])) as Record<Name, number>
}

export const state = numbered(1, ['requested', 'arriving', 'stored', 'retired'])

/** Columns of a response. Its key is that of its URL, which variants and slices have in common. */
export const entry = numbered(firstColumn, [
  'id', // never used again
  'site',
  'fetcher', // the thread, until the body is complete
  'state',
  'slice', // the index plus one, or 0 for a whole response
  'version', // a new serial number for each head
  'isSeen', // the mark of SIEVE
  'bodyBytes',
  'writtenBytes',
  'flight', // the key under which requests can join the fetch
  'isOutdated',
  'confirmedWith', // the origin's status, if the fetch ended with a response that was stored already
  'variant',
  'headPage',
  'headBytes',
  'bodyPage',
  'descriptor', // the file's plus one, or 0 for a body in pages
  'fileNumber',
  'hadReader',
  'unsaved', // 0, or one of `unsaved`
  'retiredAt',
  'older',
  'newer',
  'olderFile',
  'newerFile',
])

/** Columns of a site. They begin after those by which responses are searched. */
export const site = numbered(entry.state + 1, [
  'bytes',
  'entries',
  'hand',
  'oldest',
  'newest',
  'older',
  'newer',
])

export const variable = numbered(firstVariable, [
  'storedBytes',
  'retiredBytes',
  'slices',
  'diskBytes',
  'files',
  'descriptors',
  'createdFiles',
  'changes', // of the stored responses
  'withdrawals',
  'usedPages',
  'freePage',
  'oldestSite',
  'newestSite',
  'oldestFile',
  'newestFile',
  'oldestRetired',
  'newestRetired',
  'oldestRetiredFile',
  'newestRetiredFile',
  'invalidations', // the first of `invalidationCounts`
])

/** Why a stored response needs a record: its variant is new, or was fetched again or revalidated. */
export const unsaved = { first: 1, refreshed: 2 }

/** Columns of a saved record. Its key is that of its URL. */
export const record = numbered(firstColumn, ['isPending'])

export const savedVariable = numbered(firstVariable, [
  'phase',
  'verdict',
  'patientUntil',
  'records',
  'askedFlushes',
  'doneFlushes',
  'wantedCount',
  'wanted', // the first of a ring of `wantedMax` keys
])

export const wantedMax = 1024
/** Each record is a file, and all are in one folder. */
const recordsMax = 2 ** 20

export const invalidationCounts = 16_384
/** The first of the variables that link each page to the next. */
export const pageLinksAt = variable.invalidations + invalidationCounts

export const pageBytes = 2048
const columns = entry.newerFile + 1
/** Rows beyond one for each page, for requests that wait for their origin. */
const requestsMax = 65_536
/** Addresses have 31 bits. */
const rowsMax = 2 ** 26
/** Memory for removed responses that may still be read, relative to that for stored ones. */
export const retiredShare = 1 / 4

export const pagesFor = (bytes: number): number => Math.ceil(bytes / pageBytes)

export const memoryFor = (headBytes: number, bodyBytes: number): number =>
  8 * columns + pageBytes * (pagesFor(headBytes) + pagesFor(bodyBytes))

export function allocateStore(
  storedBytesMax: number,
  arrivingBytesMax: number,
  numbering?: Numbering,
): StoreMemory {
  const pages = pagesFor(storedBytesMax * (1 + retiredShare) + arrivingBytesMax)
  const shape = { variables: pageLinksAt + pages, columns, rowsMax: Math.min(pages + requestsMax, rowsMax) }
  const table = allocateTable({ ...shape, buckets: 1024 + Math.ceil(pages / 4) })
  const records = Math.min(2 * pages, recordsMax)
  const savedTable = allocateTable({
    variables: savedVariable.wanted + wantedMax,
    columns: record.isPending + 1,
    rowsMax: records,
    buckets: Math.ceil(records / 8),
  })
  return {
    table: { ...table, seeds: numbering?.seeds ?? table.seeds },
    saved: { table: savedTable, signals: allocateSignals() },
    firstFileNumber: numbering?.firstFileNumber ?? 0,
    pages: new SharedArrayBuffer(pages * pageBytes),
    signals: allocateSignals(),
    storedBytesMax,
  }
}
