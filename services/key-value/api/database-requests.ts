// The requests for a database, which functions, edges and commands pass on to its leader.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import { type Operations, sqlActions } from './database-operations.ts'
import { databaseName } from './database-options.ts'

const bytes = v.custom<Uint8Array>(value => value instanceof Uint8Array)

export const sqlRequestSchema = v.object({
  kind: v.literal('sql'),
  database: databaseName,
  action: v.picklist(sqlActions),
  input: bytes,
  /** Whether the request is read-only, and so safe to retry. */
  isRead: v.boolean(),
})
export type SqlRequest = Infer<typeof sqlRequestSchema>

export const sqlResultSchema = v.object({
  answer: v.optional(bytes),
  error: v.optional(v.string()),
  version: v.optional(wholeNumber),
})
export type SqlResult = Infer<typeof sqlResultSchema>

export interface ListedDatabase {
  readonly name: string
  readonly bytes: number
}

/** Faults: net/unreachable, after which a write may or may not have happened, and store/full. */
export interface DatabaseAccess {
  run(request: SqlRequest): Promise<SqlResult>
  list(): Promise<ListedDatabase[]>
}

/** Larger requests are not searched for writes. */
const inspectedBytesMax = 16 * 1024

export function sqlRequest(database: string, action: keyof Operations, input: Buffer): SqlRequest {
  const isQuery = action === 'query' || action === 'execute'
  const isRead = isQuery ? onlySelects(input) : ['plan', 'export', 'points'].includes(action)
  return { kind: 'sql', database, action, input, isRead }
}

/** Whether the request is read-only, and so safe to retry at the next leader. */
function onlySelects(input: Buffer): boolean {
  try {
    const queries = input.length <= inspectedBytesMax && [JSON.parse(input.toString())].flat()
    return queries !== false && queries.every(({ sql }) => /^\s*select\b[^;]*(;\s*)?$/i.test(sql))
  } catch {
    // The SQLite process reports the error.
    return false
  }
}

const diskError = /: SQLITE_(IOERR|CANTOPEN|READONLY|CORRUPT|NOTADB)$/
export const fullDiskError = 'the disk of the edge has no space left for this write: SQLITE_FULL'
const unwrittenFile = /^the (file of a database|logs of stores) cannot be written/

/** Faults: those of `access`, store/full for the edge's disk, and input/invalid for errors of SQL. */
export async function runOperation<Action extends keyof Operations>(
  access: Pick<DatabaseAccess, 'run'>,
  database: string,
  action: Action,
  input: Operations[Action]['input'],
): Promise<Operations[Action]['answer']> {
  const bytes = Buffer.from(JSON.stringify(input))
  const { error, answer } = await access.run(sqlRequest(database, action, bytes))
  if (error === fullDiskError || unwrittenFile.test(`${error}`))
    throw new Fault('store/full', `${database}: ${error}`, {
      meaning: 'The database is unchanged.',
      hint: 'Check the disks of the servers with `inxt doctor`, free some space, and try again.',
    })
  if (answer === undefined)
    throw new Fault('input/invalid', `${database}: ${error}`, {
      meaning: 'The database is unchanged.',
      hint: diskError.test(`${error}`)
        ? 'An edge cannot use its copy of the database. Check the disks of the servers with `inxt doctor`.'
        : 'Correct the SQL, or compare it with the limits in docs/features/databases.md.',
    })
  return JSON.parse(Buffer.from(answer.buffer, answer.byteOffset, answer.length).toString())
}
