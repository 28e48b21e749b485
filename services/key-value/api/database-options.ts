// The member `databases` of `_functions.json`: the SQL databases in `env`, and the migrations that their code expects.

import * as v from 'valibot'
import { about, type Infer } from '../../../base/schema.ts'

export const migrationBytesMax = 1024 * 1024
const databasesMax = 32

export const databaseName = v.pipe(
  v.string(),
  v.regex(/^\w[\w.-]{0,99}$/, 'must have up to 100 letters, digits, dots, - and _'),
)
const shortText = v.pipe(v.string(), v.minLength(1), v.maxLength(200))

export const migrationList = v.object({
  table: about(shortText, 'The table of applied migrations.'),
  files: v.pipe(v.array(v.object({ name: shortText, sql: v.string() })), v.maxLength(2000)),
})
export type Migrations = Infer<typeof migrationList>

const database = v.strictObject({
  name: databaseName,
  migrations: v.optional(migrationList),
  /** Whether deploying the project applies its migrations. Otherwise only an empty live database gets them. */
  migratesLive: v.optional(v.boolean()),
})
export type DatabaseOptions = Infer<typeof database>
/** Options by binding name in `env`. */
export type DatabaseBindings = Readonly<Record<string, DatabaseOptions>>

export const databaseBindingsSchema = v.record(v.string(), database)

export function databaseErrors(value: unknown, isName: (name: string) => boolean): string[] {
  const bindings = v.pipe(v.record(v.pipe(v.string(), v.check(isName)), database), v.maxEntries(databasesMax))
  if (value === undefined || (!Array.isArray(value) && v.is(bindings, value))) return []
  return [`"databases" must have the form { "DB": { "name": "shop" } }, with at most ${databasesMax} names`]
}

export function migrationBytesOf(bindings: DatabaseBindings = {}): number {
  const files = Object.values(bindings).flatMap(({ migrations }) => migrations?.files ?? [])
  return files.reduce((sum, { sql }) => sum + Buffer.byteLength(sql), 0)
}
