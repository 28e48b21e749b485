// Answers the requests of workerd's client for D1 (the module cloudflare-internal:d1-api), and applies the migrations
// of a version before its first query.

import type { DatabaseBindings, DatabaseOptions } from '../../base/databases/database-options.ts'
import { messageBytesMax } from '../../base/databases/limits.ts'
import { lacking, type MissingMigrations } from '../../base/databases/missing-migrations.ts'
import { type MigrationRule, migrationRuleOf, withoutSql } from '../../base/databases/operations.ts'
import type { SqlRequest, SqlResult } from '../../base/databases/requests.ts'
import { type DatabaseAccess, runOperation, sqlRequest } from '../../base/databases/requests.ts'
import { isFault } from '../../base/fault.ts'
import { atMost } from '../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../edge/semantics/message.ts'
import type { Binding, BindingResponse } from './binding-messages.ts'
import { databaseBinding } from './runtime-config.ts'

export interface BindingOptions {
  readonly access: DatabaseAccess
  /** Whether the databases belong to previews or to local development. */
  readonly isPreview: boolean
  readonly onLog: (line: { level: string; text: string }) => void
}

const bookmarkField = 'x-cf-d1-session-commit-token'
const json: Field = ['Content-Type', 'application/json']

export function databaseBindings(
  databases: DatabaseBindings = {},
  options: BindingOptions,
): [string, Binding][] {
  return Object.entries(databases).map(([name, database]) => [
    databaseBinding(name),
    d1Binding(database, options),
  ])
}

function d1Binding(database: DatabaseOptions, options: BindingOptions): Binding {
  const { access, isPreview } = options
  let migrated: Promise<unknown> | undefined
  const migrate = (): Promise<unknown> =>
    (migrated ??= applyDue(database, migrationRuleOf(database, isPreview), options).catch(error => {
      migrated = undefined
      throw error
    }))
  const run = async (request: SqlRequest): Promise<SqlResult> => {
    if (database.migrations === undefined) return access.run(request)
    await migrate()
    const result = await access.run(request)
    if (result.version !== 0) return result
    // The database was deleted meanwhile, and the request has written nothing.
    migrated = undefined
    await migrate()
    return access.run(request)
  }
  return async ({ url, fields, body }) => {
    const action = /^\/(query|execute)\b/.exec(url)?.[1] as 'query' | 'execute' | undefined
    if (action === undefined) return failure('dump() is not supported: use `inxt db export`', 400)
    try {
      const chunks: Uint8Array[] = []
      for await (const chunk of atMost(body, messageBytesMax)) chunks.push(chunk)
      const input = Buffer.concat(chunks)
      const { answer, error, version = 0 } = await run(sqlRequest(database.name, action, input))
      if (answer === undefined) return failure(`${error}`)
      // Each query runs at the leader, so it sees the state of any bookmark. Sessions compare them as texts.
      const bookmark: Field = [bookmarkField, version.toString(16).padStart(16, '0')]
      return {
        status: 200,
        fields: fieldValue(fields, bookmarkField) ? [json, bookmark] : [json],
        body: answer,
      }
    } catch (error) {
      if (!isFault(error)) throw error
      return failure(error.message)
    }
  }
}

/** Applies the migrations that the first queries would apply, and returns those that remain. */
export async function migrateDatabases(
  databases: DatabaseBindings = {},
  options: BindingOptions,
): Promise<MissingMigrations[]> {
  const missing: MissingMigrations[] = []
  for (const database of Object.values(databases).filter(({ migrations }) => migrations !== undefined)) {
    const left = await applyDue(database, migrationRuleOf(database, options.isPreview), options).catch(
      error => {
        if (!isFault(error)) throw error
        return { database: database.name, cause: error.message }
      },
    )
    if (left !== undefined) missing.push(left)
  }
  return missing
}

async function applyDue(
  { name, migrations }: DatabaseOptions,
  rule: MigrationRule,
  { access, onLog }: BindingOptions,
): Promise<MissingMigrations | undefined> {
  const plan = await runOperation(access, name, 'plan', { ...withoutSql(migrations!), rule })
  const { pending, isDue } = plan.isDue
    ? await runOperation(access, name, 'migrate', { ...migrations!, rule })
    : plan
  if (isDue)
    onLog({
      level: 'log',
      text: `the database ${name} got the migrations ${pending.join(', ').slice(0, 1000)}`,
    })
  if (isDue || pending.length === 0) return undefined
  const missing = lacking(name, pending)
  onLog({ level: 'warn', text: `${missing.cause}: inxt db migrate` })
  return missing
}

function failure(error: string, status = 200): BindingResponse {
  return { status, fields: [json], body: Buffer.from(JSON.stringify({ success: false, error })) }
}
