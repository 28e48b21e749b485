// values.sqlite as a store that outlasts damage. Its rows are sorted by space, so reading from both ends up to the
// damage saves the rest, and tells which spaces may have lost values.

import type { DatabaseSync } from 'node:sqlite'
import type { DamagedFiles } from '../../../base/io/damaged-files.ts'
import { isDamage } from '../../../base/io/database.ts'
import { DatabaseSalvage } from '../../../base/io/database-salvage.ts'
import { inSlice } from '../../../base/io/yield.ts'
import { isLastingSpace, rangePart } from '../lost-values.ts'
import { describeSpace, isCachedSpace } from '../value-spaces.ts'
import type { ValueStore } from '../value-store.ts'
import { createSqliteStore, type SqliteStoreOptions } from './sqlite-store.ts'
import { checkValueRow, insertValue, openValueTable, verifyValueTable } from './value-table.ts'

/** Faults: those of `openDatabase`. */
export async function openSalvagedValues(
  options: SqliteStoreOptions & { readonly damage: DamagedFiles },
): Promise<ValueStore> {
  let database = await openValueTable(options)
  let store = createSqliteStore(database, options)
  const salvage = new DatabaseSalvage(options.path, options.damage, {
    verify: isSmall => verifyValueTable(database, isSmall),
    async copyTo(draft) {
      using copy = await openValueTable({ path: draft, bytesMax: options.bytesMax })
      const lost = await copyValues(database, copy, space => !isCachedSpace(space))
      await store.close()
      return lost
    },
    async reopen() {
      database = await openValueTable(options)
      store = createSqliteStore(database, options)
    },
  })
  const refuse = (error: unknown): never => {
    const cause = [error, (error as Error).cause].find(isDamage)
    if (cause === undefined) throw error
    salvage.begin(cause.message)
    throw salvage.fault()
  }
  const guarded = <T>(action: () => T): T => {
    if (salvage.isRunning) throw salvage.fault()
    try {
      const result = action()
      return result instanceof Promise ? (result.catch(refuse) as T) : result
    } catch (error) {
      return refuse(error)
    }
  }
  await salvage.start()
  return {
    get: (site, key) => guarded(() => store.get(site, key)),
    put: async (site, key, value) => guarded(() => store.put(site, key, value)),
    swap: async (site, key, expected, value) => guarded(() => store.swap(site, key, expected, value)),
    list: (site, range) => guarded(() => store.list(site, range)),
    sites: () => guarded(() => store.sites()),
    async close() {
      await salvage.close()
      if (database.isOpen) await store.close()
    },
  }
}

/** Adds the wanted rows that `to` lacks. Returns a description of the lost part, if there is one. */
export async function copyValues(
  from: DatabaseSync,
  to: DatabaseSync,
  isWanted: (space: string) => boolean,
): Promise<Map<string, string>> {
  const insert = to.prepare(`${insertValue} ON CONFLICT DO NOTHING`)
  /** Returns the last space before the damage. */
  const scan = async (order: 'ASC' | 'DESC'): Promise<string | undefined> => {
    let space = ''
    try {
      for (const row of from.prepare(`SELECT * FROM value1 ORDER BY site ${order}, key ${order}`).iterate()) {
        checkValueRow(row)
        space = `${row['site']}`
        if (isWanted(space)) insert.run(...Object.values(row))
        await inSlice()
      }
      return undefined
    } catch (error) {
      if (!isDamage(error)) throw error
      return space
    }
  }
  const first = await scan('ASC')
  const last = first === undefined ? undefined : await scan('DESC')
  // Closing would hide a failed checkpoint.
  to.exec('PRAGMA wal_checkpoint(TRUNCATE)')
  if (first === undefined || last === undefined) return new Map()
  if (first !== last || first === '') return new Map([[rangePart(first, last), 'secrets and keys of sites']])
  return new Map(isLastingSpace(first) ? [[first, describeSpace(first)]] : [])
}
