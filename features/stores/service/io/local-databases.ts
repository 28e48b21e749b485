// The databases of a folder that one machine serves.

import { hash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { realClock } from '../../../../base/io/clock.ts'
import { cacheFolder } from '../../../../base/io/environment-variables.ts'
import type { DatabaseAccess } from '../../../../services/key-value/api/database-requests.ts'
import { Databases } from '../sql/databases.ts'
import { listed } from '../sql/site-databases.ts'
import { LocalPages } from './local-pages.ts'
import { startSqlite } from './sqlite-process.ts'

export const localFileOf = (folder: string): string =>
  join(cacheFolder(), 'databases', `${hash('sha256', resolve(folder)).slice(0, 32)}.sqlite`)

/** Creates no file and no process until a database is used. */
export function openLocalDatabases(
  file: string,
  bytesMax: number,
  queryMs?: number,
): DatabaseAccess & Disposable {
  const store = new LocalPages(file)
  const start = () => startSqlite({ sandbox: 'optional', folder: store.folder, bytesMax })
  const databases = new Databases({
    store,
    bytesMax,
    start,
    clock: realClock,
    date: Date.now,
    ...(queryMs && { queryMs }),
  })
  return {
    run: request => databases.run(request),
    list: async () => listed(store.heads()),
    [Symbol.dispose]() {
      void databases.close()
      store.close()
    },
  }
}
