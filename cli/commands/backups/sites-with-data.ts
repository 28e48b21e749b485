// Finds the sites of an unpacked backup that have secrets or data. No list tells what was deleted from those since.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { storesFile } from '../../../services/key-value/leader/regain-stores.ts'
import { valuesFile } from '../../../services/key-value/lost-values.ts'
import { isSpaceOf, labelOfSpace } from '../../../services/key-value/value-spaces.ts'

export function sitesWithData(data: string): string[] {
  return [
    ...spacesIn(join(data, valuesFile), 'SELECT DISTINCT site AS space FROM value1 WHERE value IS NOT NULL'),
    ...spacesIn(join(data, storesFile), 'SELECT DISTINCT space FROM entry1'),
  ]
    .filter(space => !isSpaceOf('code-keys', space) && !isSpaceOf('schedules', space))
    .map(labelOfSpace)
}

function spacesIn(path: string, query: string): string[] {
  if (!existsSync(path)) return []
  using database = new DatabaseSync(new URL('?immutable=1', pathToFileURL(path)), { readOnly: true })
  return database
    .prepare(query)
    .all()
    .map(({ space }) => `${space}`)
}
