// The engine of a store with databases: the embedded store for their pages, and SQLite for requests with SQL. Its
// answers wait for the log and the lease like all others (leader/running-engine.ts).

import { realClock } from '../../../base/io/clock.ts'
import type { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import type { Engine } from '../leader/engine.ts'
import { Databases } from '../sql/databases.ts'
import { type ProcessOptions, startSqlite } from './sqlite-process.ts'

/** Starts SQLite at once, so that an edge that cannot run it lets another one lead. Faults: function/*. */
export async function withDatabases(
  pages: EmbeddedEngine,
  options: ProcessOptions & { readonly onClose: () => void },
): Promise<Engine> {
  const databases = new Databases({
    store: {
      get: async key => (await pages.run({ kind: 'get', key })).found?.value,
      change: async changes => (await pages.run({ kind: 'change', ...changes })).isChanged === true,
      freeBytes: () => pages.freeBytes,
    },
    start: () => startSqlite(options),
    now: realClock.now,
    date: Date.now,
  })
  await databases.start()
  return {
    connect: pages.connect,
    run: async request =>
      request.kind === 'sql' ? { sql: await databases.run(request) } : pages.run(request),
    changes: () => pages.changes(),
    snapshot: () => pages.snapshot(),
    close() {
      databases.close()
      options.onClose()
    },
  }
}
