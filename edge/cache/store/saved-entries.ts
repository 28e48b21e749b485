// Copies stored responses out of shared memory for their records, and puts those of an earlier run back.

import { keyColumn, noRow } from '../../../base/io/threads/row-table.ts'
import type { BodyFile } from './body-files.ts'
import type { Address, Entries } from './entries.ts'
import { invalidationsAt, type StoreParts } from './flights.ts'
import { entry, state, unsaved } from './layout.ts'
import { readRuns, writeRuns } from './pages.ts'
import type { SavedRecord } from './saved-record.ts'
import { StoredBody } from './stored-body.ts'

/** A row may be used again for another response, which has another id. */
export interface EntryName {
  readonly row: number
  readonly id: number
}

export type UrlKeys = Pick<Address, 'site' | 'url'>
type Content = Omit<SavedRecord, 'savedAt' | 'file'>

export interface UnsavedEntry extends EntryName, UrlKeys {
  /** Undefined for a body in pages. */
  readonly fileNumber: number | undefined
  readonly isRefreshed: boolean
}

export function isStored(entries: Entries, { row, id }: EntryName): boolean {
  return entries.table.get(row + entry.id) === id && entries.isIn(row, state.stored)
}

/** Whether this run may have purged or invalidated a URL. A purge counts for all URLs of its site. */
export function wasInvalidated({ table }: Entries, { site, url }: UrlKeys): boolean {
  return table.get(invalidationsAt(site)) + table.get(invalidationsAt(url)) > 0
}

/** Returns each response that was stored or renewed since the last call. */
export function takeUnsaved({ table }: Entries): UnsavedEntry[] {
  const found: UnsavedEntry[] = []
  const take = (row: number): void => {
    const get = (column: number): number => table.get(row + column)
    const isRefreshed = get(entry.unsaved) === unsaved.refreshed
    table.set(row + entry.unsaved, 0)
    const fileNumber = get(entry.descriptor) > 0 ? get(entry.fileNumber) : undefined
    found.push({
      row,
      id: get(entry.id),
      site: get(entry.site),
      url: get(keyColumn),
      fileNumber,
      isRefreshed,
    })
  }
  for (const reason of Object.values(unsaved)) table.forEachWith(entry.unsaved, reason, take)
  return found
}

/** Returns undefined if the response has left the cache. */
export function copyEntry({ entries, heads }: StoreParts, name: EntryName): Content | undefined {
  const { table } = entries
  const { row } = name
  const found = table.transact(() => {
    if (!isStored(entries, name)) return undefined
    const slice = table.get(row + entry.slice)
    const variant = table.get(row + entry.variant)
    return { slice, variant, head: Buffer.from(heads.bytesAt(row)), stored: new StoredBody(entries, row) }
  })
  if (found === undefined) return undefined
  const { stored, ...rest } = found
  const body = Buffer.allocUnsafe(stored.descriptor === undefined ? stored.sizeBytes : 0)
  readRuns(stored.runs, 0, body)
  const isIntact = table.transact(() => isStored(entries, name))
  return isIntact ? { ...rest, body, bodyBytes: stored.sizeBytes } : undefined
}

/**
 * Returns undefined, and removes `file`, if there is no room or the response is outdated. A response that this run has
 * fetched is newer than any record. `isRestored` says whether the entry with an id came from a record.
 */
export function restoreEntry(
  entries: Entries,
  keys: UrlKeys,
  { slice, variant, head, body, bodyBytes }: Content,
  file: BodyFile | undefined,
  isRestored: (id: number) => boolean,
): EntryName | undefined {
  const { table } = entries
  const isSuperseded = (): boolean =>
    entries.storedAt(keys.url, slice).some(other => !isRestored(table.get(other + entry.id)))
  const arriving = table.transact(() => {
    const row = wasInvalidated(entries, keys) ? noRow : entries.request({ ...keys, slice })
    if (row === noRow) return undefined
    if (entries.arrive(row, head, variant, bodyBytes, file)) return new StoredBody(entries, row)
    return void entries.cancel(row)
  })
  if (arriving === undefined) return file && void entries.options.files!.remove(file)
  const { row, id, runs } = arriving
  writeRuns(runs, body)
  return table.transact(() => {
    table.set(row + entry.writtenBytes, bodyBytes)
    if (isSuperseded()) entries.retire(row)
    else entries.store(row)
    table.set(row + entry.unsaved, 0)
    return isStored(entries, arriving) ? { row, id } : undefined
  })
}
