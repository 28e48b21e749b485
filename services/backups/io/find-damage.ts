// Finds the damage to irreplaceable files in a data folder, or in a backup's copy of one, without changing anything.

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { isFault } from '../../../base/fault.ts'
import { type Damage, readMarks } from '../../../base/io/damage-marks.ts'
import { deletedText } from '../../../base/io/damaged-files.ts'
import { isDamage } from '../../../base/io/database.ts'
import { unlessMissing } from '../../../base/io/file.ts'
import { checkState, mirrorOf } from '../../../base/io/state-file.ts'
import { faultOfLocalRoot } from '../../../edge/io/tls/check-local-root.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import { countBlocks } from '../../../registry-contract/built-in/io/block-file.ts'
import { checkLogFile } from '../../domains/io/log-file.ts'
import { openLogTables, verifyLogTables } from '../../key-value/io/log-tables.ts'
import { openValueTable, verifyValueTable } from '../../key-value/io/value-table.ts'
import { classOfFile, isEdgeFile } from '../data-files.ts'
import { findDeleted } from './deleted-files.ts'

export type FoundDamage = Pick<Damage, 'file' | 'part' | 'what'>

/** A check returns or throws an error for a damaged file. */
type Check = readonly [files: RegExp, check: (path: string) => Promise<unknown>]

export const unlimited = { bytesMax: 2 ** 43 }

const fileChecks: readonly Check[] = [
  [/^identity\.pem$/, readIdentity],
  // The two files only work together, so a repair takes both.
  [/^authority\/local-authority\.(pem|key)$/, async path => faultOfLocalRoot(dirname(path))],
  [/^chain\/blocks$/, countBlocks],
  [/^domains\/\w+\.json$/, checkLogFile],
  // The settings may have comments, and every command checks them.
  [/^(?!edge\.json$).*\.json$/, checkJson],
]

const databaseChecks: readonly Check[] = [
  [
    /^stores\.sqlite$/,
    async path => {
      if (lacksChecksums(path, 'entry1', 'bytes')) return
      using database = await openLogTables({ path, ...unlimited })
      await verifyLogTables(database)
    },
  ],
  [
    /^values\.sqlite$/,
    async path => {
      if (lacksChecksums(path, 'value1', 'version')) return
      using database = await openValueTable({ path, ...unlimited })
      await verifyValueTable(database, false)
    },
  ],
]

/** An archived backup of release 0.4.0 has no checksums to verify, and opening its tables would change them. */
function lacksChecksums(path: string, table: string, formerLastColumn: string): boolean {
  using database = new DatabaseSync(path)
  database.exec('PRAGMA locking_mode = EXCLUSIVE')
  return database.prepare(`PRAGMA table_info(${table})`).all().at(-1)?.['name'] === formerLastColumn
}

async function checkJson(path: string): Promise<unknown> {
  const found = await checkState(path, json => json)
  return isFault(found) && existsSync(mirrorOf(path)) ? checkState(mirrorOf(path), json => json) : found
}

/** Only the edge may open its own databases, so they are read in a copy only. Fault config/unreadable. */
export async function findDamage(folder: string, { isCopy = false } = {}): Promise<FoundDamage[]> {
  const found = [...readMarks(folder).values()].map(({ file, part, what }) => ({ file, part, what }))
  for (const file of await findDeleted(folder)) {
    const isKnown = found.some(one => one.file === file && one.part === '')
    // The blocks of a backup are not among its copies.
    if (!isKnown && !(isCopy && file.startsWith('blocks/'))) found.push({ file, part: '', what: deletedText })
  }
  const checks = isCopy ? [...fileChecks, ...databaseChecks] : fileChecks
  for (const prefix of ['', 'authority/', 'chain/', 'domains/', 'statements/', 'hosting/']) {
    for (const name of (await readdir(join(folder, prefix)).catch(unlessMissing)) ?? []) {
      const file = prefix + name
      if (!isEdgeFile(file) || classOfFile(file) === 'rebuildable' || found.some(one => one.file === file))
        continue
      const check = checks.find(([files]) => files.test(file))?.[1]
      const result = await check?.(join(folder, file)).catch(error => {
        if (!isFault(error, 'state/broken') && !isDamage(error)) throw error
        return error
      })
      if (result instanceof Error) found.push({ file, part: '', what: result.message })
    }
  }
  return found
}
