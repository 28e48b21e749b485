// The databases of a folder that one machine serves. Their pages are in a file that several commands may use at once.

import { hash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { DatabaseAccess } from '../../../base/databases/requests.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { cacheFolder } from '../../../base/io/environment-variables.ts'
import { Databases, headPrefix, type PageStore } from '../sql/databases.ts'
import { listed } from '../sql/site-databases.ts'
import { startSqlite } from './sqlite-process.ts'

export const localFileOf = (folder: string): string =>
  join(cacheFolder(), 'databases', `${hash('sha256', resolve(folder)).slice(0, 32)}.sqlite`)

/** Creates no file and no process until a database is used. */
export function openLocalDatabases(
  file: string,
  bytesMax: number,
  queryMs?: number,
): DatabaseAccess & Disposable {
  let opened: DatabaseSync | undefined
  const use = <Result>(action: (pages: DatabaseSync) => Result): Result => {
    try {
      return action((opened ??= openFile(file)))
    } catch (cause) {
      if (opened?.isTransaction) opened.exec('ROLLBACK')
      throw new Fault('config/unreadable', `${file}: ${(cause as Error).message}`, { cause })
    }
  }
  const read = (key: string) =>
    use(
      pages =>
        pages.prepare('SELECT value FROM pages WHERE key = ?').get(key)?.['value'] as Uint8Array | undefined,
    )
  const store: PageStore = {
    get: async key => read(key),
    freeBytes() {
      const sql = `SELECT (page_count - freelist_count) * page_size AS bytes
        FROM pragma_page_count, pragma_freelist_count, pragma_page_size`
      return bytesMax - use(pages => Number(pages.prepare(sql).get()!['bytes']))
    },
    change: async ({ expected, changes }) =>
      use(pages => {
        pages.exec('BEGIN IMMEDIATE')
        const isExpected = expected.every(({ key, value }) => `${read(key)}` === `${value}`)
        const [put, remove] = ['REPLACE INTO pages VALUES (?, ?)', 'DELETE FROM pages WHERE key = ?'].map(
          sql => pages.prepare(sql),
        )
        for (const { key, value } of isExpected ? changes : [])
          value ? put!.run(key, value) : remove!.run(key)
        pages.exec('COMMIT')
        return isExpected
      }),
  }
  const start = () => startSqlite({ sandbox: 'optional', bytesMax })
  const databases = new Databases({
    store,
    start,
    now: realClock.now,
    date: Date.now,
    ...(queryMs && { queryMs }),
  })
  return {
    run: request => databases.run(request),
    async list() {
      const rows = use(pages =>
        pages.prepare('SELECT * FROM pages WHERE key GLOB ? ORDER BY key').all(`${headPrefix}*`),
      )
      return listed(rows as { key: string; value: Uint8Array }[])
    },
    [Symbol.dispose]() {
      databases.close()
      opened?.close()
    },
  }
}

function openFile(file: string): DatabaseSync {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  const pages = new DatabaseSync(file, { timeout: 5000 })
  // Large pages waste little beside values of 4 kB.
  pages.exec(`PRAGMA page_size = 65536; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS pages (key TEXT PRIMARY KEY, value BLOB NOT NULL)`)
  return pages
}
