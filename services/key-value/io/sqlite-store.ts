// The values of sites in one SQLite file (node:sqlite), which needs no other program.
//
// What `put` and `swap` have confirmed survives a power cut, except for cached responses.

import { dirname } from 'node:path'
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'
import { type DatabaseOptions, isDamage, isEnvironmental, isFull } from '../../../base/io/database.ts'
import { isDiskFull } from '../../../content/io/disk-space.ts'
import { type QuotaHost, StorageQuota } from '../storage-quota.ts'
import { isCachedSpace } from '../value-spaces.ts'
import {
  type KeyRange,
  type ListedKey,
  type StoredValue,
  siteIsFull,
  type ValueStore,
} from '../value-store.ts'
import { GroupCommit } from './group-commit.ts'
import { GroupFlush } from './group-flush.ts'
import { checksumOf, checkValueRow, insertValue, openValueTable, type Row } from './value-table.ts'

/** With the path ':memory:' nothing is kept. */
export interface SqliteStoreOptions extends Pick<DatabaseOptions, 'path' | 'bytesMax' | 'onBroken'> {
  readonly siteBytesMax: number
  /** Edge whose shared limits apply too. */
  readonly host?: QuotaHost
  readonly now: () => number
}

/** A store with synchronous reads. */
export interface SqliteStore extends ValueStore {
  get(site: string, key: string): StoredValue | undefined
  list(site: string, range: KeyRange): ListedKey[]
}

/** Number of writes between sweeps of expired values. */
const cleaningInterval = 100
/** At most this many expired values are removed at once, so that nothing waits long. */
const removedMax = 1000
const diskRefuses = {
  meaning: "The edge's disk is full or broken.",
  hint: '`inxt doctor` names the error of the disk.',
}
const bytesOfRow = 'octet_length(key) + ifnull(octet_length(value), 0) + ifnull(octet_length(metadata), 0)'

/** Faults: config/unreadable, state/locked. */
export async function openSqliteStore(options: SqliteStoreOptions): Promise<SqliteStore> {
  return createSqliteStore(await openValueTable(options), options)
}

export function createSqliteStore(database: DatabaseSync, options: SqliteStoreOptions): SqliteStore {
  const { now } = options
  const isLive = '(expires IS NULL OR expires > ?)'
  const one = database.prepare(`SELECT * FROM value1 WHERE site = ? AND key = ? AND ${isLive}`)
  const many = database.prepare(
    `SELECT key, value IS NULL AS deleted, metadata, expires, version FROM value1
     WHERE site = ? AND key > ? AND key >= ? AND substr(key, 1, ?) = ? AND ${isLive} ORDER BY key LIMIT ?`,
  )
  const write = database.prepare(
    `${insertValue} ON CONFLICT DO UPDATE SET crc32 = excluded.crc32,
     value = excluded.value, metadata = excluded.metadata, expires = excluded.expires, version = excluded.version
     WHERE excluded.version > version OR expires <= ?`,
  )
  // One look-up for each site; DISTINCT would read all values.
  const allSites = database.prepare(
    `WITH RECURSIVE found(site) AS (
       SELECT min(site) FROM value1
       UNION ALL SELECT (SELECT min(site) FROM value1 WHERE site > found.site) FROM found WHERE site IS NOT NULL
     ) SELECT site FROM found WHERE site IS NOT NULL`,
  )
  const transaction = new GroupCommit(database)
  const disk = new GroupFlush(database, options.path)
  const space = measureSpace(database)
  // Requests find damage and start its salvage, which closes this connection. A count must not fail other sites.
  const ifReadable = <T>(read: () => T): T | undefined => {
    try {
      return database.isOpen ? read() : undefined
    } catch (error) {
      if (isDamage(error) || isEnvironmental(error)) return undefined
      throw error
    }
  }
  const quota =
    options.host &&
    new StorageQuota(options.host, {
      spaces: () => ifReadable(file.sites) ?? [],
      bytesOf: site => ifReadable(() => space.of(site)) ?? 0,
    })
  /** `before` is the size of the value that it replaces. Returns when it is in the file. */
  const put = (site: string, name: Uint8Array, stored: StoredValue, before: number): Promise<void> => {
    const { value, metadata, expiresAt, version } = stored
    const bytes = name.length + (value?.length ?? 0) + Buffer.byteLength(metadata ?? '')
    const isSiteFull = (): boolean => space.of(site) + bytes - before > options.siteBytesMax
    const isTooMuch = (): boolean =>
      bytes > before && (isSiteFull() || bytes - before > (quota?.sharedRoom(site) ?? Infinity))
    if (value !== undefined && isTooMuch()) {
      space.removeExpired(now())
      before = space.ofKey(site, name).bytes
      if (isTooMuch())
        throw (
          (isSiteFull() ? quota?.refuseOwn(site) : quota?.refuseShared(site)) ??
          siteIsFull(site, options.siteBytesMax)
        )
    }
    const row = [site, name, value ?? null, metadata ?? null, expiresAt ?? null, version]
    try {
      const { result, committed } = transaction.run(() => write.run(...row, checksumOf(row), now()))
      if (result.changes > 0) space.add(site, bytes - before)
      quota?.count(site)
      return committed.then(() => (isCachedSpace(site) ? undefined : disk.flush()), failedWrite)
    } catch (cause) {
      return failedWrite(cause)
    }
  }
  const failedWrite = (cause: unknown): never => {
    space.forget()
    if (!isEnvironmental(cause)) throw cause
    // An operator's limit fails the whole write. A broken or full disk only makes it skip this replica.
    const isLimit = isFull(cause) && !isDiskFull(dirname(options.path))
    throw new Fault(
      isLimit ? 'store/full' : 'net/unreachable',
      `the value cannot be written: ${(cause as Error).message}`,
      { cause, ...(!isLimit && diskRefuses) },
    )
  }
  const file: SqliteStore = {
    get(site, key) {
      const row = one.get(site, Buffer.from(key), now())
      return row && storedValue(checkValueRow(row))
    },
    async swap(site, key, expected, value) {
      space.countWrite(now())
      const name = Buffer.from(key)
      const { bytes, version, expires } = space.ofKey(site, name)
      if ((expires > now() ? version : 0) !== expected) return false
      await put(site, name, value, bytes)
      return true
    },
    async put(site, key, value) {
      space.countWrite(now())
      const name = Buffer.from(key)
      return put(site, name, value, space.ofKey(site, name).bytes)
    },
    list(site, { prefix, after, countMax }) {
      const start = Buffer.from(prefix)
      const rows = many.all(site, Buffer.from(after), start, start.length, start, now(), countMax)
      return rows.map((row): ListedKey => {
        const { value: _, ...rest } = storedValue(row)
        return { ...rest, key: textOf(row['key']), isDeleted: row['deleted'] === 1 }
      })
    },
    sites: () => allSites.all().map(row => `${row['site']}`),
    close() {
      transaction.commit()
      return disk.close()
    },
  }
  return file
}

/** Counts the bytes of a site when they are first needed, and then keeps the count up to date. */
function measureSpace(database: DatabaseSync) {
  const all = database.prepare(`SELECT total(${bytesOfRow}) AS bytes FROM value1 WHERE site = ?`)
  const one = database.prepare(
    `SELECT ${bytesOfRow} AS bytes, version, ifnull(expires, 9e999) AS expires
     FROM value1 WHERE site = ? AND key = ?`,
  )
  const missing = { bytes: 0, version: 0, expires: 0 }
  const expired = database.prepare(
    `DELETE FROM value1 WHERE (site, key) IN
     (SELECT site, key FROM value1 WHERE expires <= ? LIMIT ${removedMax})
     RETURNING site, ${bytesOfRow} AS bytes`,
  )
  const known = new Map<string, number>()
  let written = 0
  const space = {
    of(site: string): number {
      return known.getOrInsertComputed(site, () => Number(all.get(site)!['bytes']))
    },
    /** The result includes a key that has expired and was not removed yet. */
    ofKey: (site: string, key: Uint8Array) => (one.get(site, key) ?? missing) as typeof missing,
    add(site: string, bytes: number): void {
      const before = known.get(site)
      if (before !== undefined) known.set(site, before + bytes)
    },
    forget: (): void => known.clear(),
    countWrite(now: number): void {
      if (written++ % cleaningInterval === 0) space.removeExpired(now)
    },
    removeExpired(now: number): void {
      try {
        for (const { site, bytes } of expired.all(now)) space.add(`${site}`, -Number(bytes))
      } catch (error) {
        // Removing needs room too. The write that follows reports a full disk.
        if (!isEnvironmental(error)) throw error
      }
    },
  }
  return space
}

function storedValue({ value, metadata, expires, version }: Row): StoredValue {
  return {
    value: value instanceof Uint8Array ? value : undefined,
    metadata: metadata === null || metadata === undefined ? undefined : `${metadata}`,
    expiresAt: expires === null || expires === undefined ? undefined : Number(expires),
    version: Number(version),
  }
}

function textOf(key: SQLOutputValue | undefined): string {
  return Buffer.from(key as Uint8Array).toString()
}
