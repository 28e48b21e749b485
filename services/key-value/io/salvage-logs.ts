// Copies the intact stores out of a damaged stores.sqlite or a backup. A store is copied whole or not at all.

import type { DatabaseSync } from 'node:sqlite'
import { isDamage } from '../../../base/io/database.ts'
import { inSlice } from '../../../base/io/yield.ts'
import {
  entryOf,
  entryRow,
  insertEntry,
  type Row,
  type SavedStore,
  saveStore,
  storeRow,
} from './log-tables.ts'

const commitBytes = 512 * 1024

/** Nothing else may write to the two files. Returns the spaces whose copies are lost; their pointers stay. */
export async function copyStores(
  from: DatabaseSync,
  to: DatabaseSync,
  stores: readonly SavedStore[],
): Promise<string[]> {
  const dropped = new Map(stores.flatMap(({ space, state, dropped }) => (state ? [[space, dropped]] : [])))
  const copy = (rows: () => Iterable<Row>): Promise<boolean> => copyRows(rows, to, dropped)
  const clear = (space: string): void => {
    for (const table of ['entry1', 'dropped1']) to.prepare(`DELETE FROM ${table} WHERE space = ?`).run(space)
  }
  const bounds = to.prepare(
    'SELECT count(*) AS count, max(place) - min(place) + 1 AS span FROM entry1 WHERE space = ?',
  )
  for (const { space } of stores) clear(space)
  // The table needs no index. If the table is damaged, the index leads around the damage.
  const isTableIntact = await copy(() => from.prepare('SELECT * FROM entry1 NOT INDEXED').iterate())
  const lost: string[] = []
  for (const store of stores) {
    const { space, state } = store
    if (!isTableIntact) clear(space)
    const rows = () =>
      from.prepare('SELECT * FROM entry1 WHERE space = ? AND place > ?').iterate(space, store.dropped)
    const isRead = isTableIntact || state === undefined || (await copy(rows))
    const { count, span } = bounds.get(space)!
    const isWhole = isRead && (count === 0 ? !state?.isVoter : count === span)
    if (!isWhole) {
      lost.push(space)
      clear(space)
    }
    to.prepare(saveStore).run(...storeRow({ ...store, state: isWhole ? state : undefined }))
  }
  return lost
}

/** Returns false at the first damaged row. */
async function copyRows(
  rows: () => Iterable<Row>,
  to: DatabaseSync,
  dropped: ReadonlyMap<string, number>,
): Promise<boolean> {
  const insert = to.prepare(`${insertEntry} ON CONFLICT DO NOTHING`)
  let bytes = 0
  to.exec('BEGIN')
  try {
    for (const row of rows()) {
      const space = `${row['space']}`
      const place = Number(row['place'])
      const entry = entryOf(row)
      if (place > (dropped.get(space) ?? Number.POSITIVE_INFINITY))
        insert.run(...entryRow(space, place, entry))
      if ((bytes += entry.bytes.length) >= commitBytes) {
        to.exec('COMMIT; BEGIN')
        bytes = 0
      }
      await inSlice()
    }
    return true
  } catch (error) {
    if (!isDamage(error)) throw error
    return false
  } finally {
    if (to.isTransaction) to.exec('COMMIT')
  }
}
