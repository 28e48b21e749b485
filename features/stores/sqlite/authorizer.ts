// What the SQL of a site may do (sqlite.org/c3ref/set_authorizer.html): what Cloudflare's D1 allows. It reaches no
// other file, and changes nothing about how pages are written.

import { constants } from 'node:sqlite'

const { SQLITE_OK: ok, SQLITE_DENY: deny, SQLITE_IGNORE: ignore } = constants

const pragmas = new Set(
  `case_sensitive_like foreign_keys defer_foreign_keys ignore_check_constraints legacy_alter_table recursive_triggers
  reverse_unordered_selects foreign_key_check foreign_key_list index_info index_list index_xinfo quick_check optimize
  table_list table_info table_xinfo`.split(/\s+/),
)
const readOnlyPragmas = new Set(['data_version', 'page_size'])
const modules = new Set(['fts5', 'fts5vocab', 'rtree', 'rtree_i32'])
/** SQL functions that load code, take pointers or reveal details of the machine. */
const refusedFunctions =
  /^(load_extension|fts3_|fts5$|geopoly_|sqlite_(version|source_id|compileoption|log|offset))/i

const reads = new Set<number>([constants.SQLITE_SELECT, constants.SQLITE_READ, constants.SQLITE_RECURSIVE])
const writes = new Set<number>([constants.SQLITE_INSERT, constants.SQLITE_UPDATE, constants.SQLITE_DELETE])

/** Whether a statement with this action leaves the schema and the settings of the connection as they are. */
export const isPlain = (action: number): boolean =>
  reads.has(action) || writes.has(action) || action === constants.SQLITE_FUNCTION

/** A script is one transaction as a whole, so its own BEGIN and COMMIT are skipped. */
export function authorize(
  isScript: boolean,
  action: number,
  first: string | null,
  second: string | null,
  schema: string | null,
): number {
  const allowIf = (isAllowed: boolean): number => (isAllowed ? ok : deny)
  if (reads.has(action) || writes.has(action)) return ok
  switch (action) {
    case constants.SQLITE_FUNCTION:
      return allowIf(!refusedFunctions.test(`${second}`))
    case constants.SQLITE_PRAGMA: {
      const name = `${first}`.toLowerCase()
      return allowIf(pragmas.has(name) || (second === null && readOnlyPragmas.has(name)))
    }
    case constants.SQLITE_TRANSACTION:
      return isScript && first !== 'ROLLBACK' ? ignore : deny
    case constants.SQLITE_SAVEPOINT:
    case constants.SQLITE_ATTACH:
    case constants.SQLITE_DETACH:
      return deny
    case constants.SQLITE_CREATE_VTABLE:
      return allowIf(schema === 'main' && modules.has(`${second}`.toLowerCase()))
    case constants.SQLITE_CREATE_TEMP_TRIGGER:
      return deny
    default:
      // Temporary tables would be lost with the leader.
      return allowIf(schema !== 'temp')
  }
}
