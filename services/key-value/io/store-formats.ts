// Reads the formats of the stores in a stores.sqlite that this process does not own.

import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { markOf } from './log-tables.ts'

const lastSnapshots = `
  SELECT space, bytes, max(place) FROM entry1 JOIN store1 USING (space)
  WHERE kind IN ('members', 'snapshot') AND kind = 'snapshot' AND state != 'null' GROUP BY space ORDER BY space`

/**
 * Takes no lock and creates no file, and so sees the file as of its last checkpoint. A missing or damaged file has no
 * stores here; the edge reports damage itself.
 */
export function storeFormatsIn(path: string): { readonly space: string; readonly format: number }[] {
  try {
    using database = new DatabaseSync(new URL('?immutable=1', pathToFileURL(path)), { readOnly: true })
    return database
      .prepare(lastSnapshots)
      .all()
      .map(({ space, bytes }) => ({
        space: `${space}`,
        format: markOf({ epoch: 0, kind: 'snapshot', bytes: bytes as Uint8Array }, 0)!.snapshot!.format,
      }))
  } catch {
    return []
  }
}
