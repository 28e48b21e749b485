// Answers the requests of workerd's client for D1 (the module cloudflare-internal:d1-api).

import { isFault } from '../../../base/fault.ts'
import { atMost } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import type { DatabaseBindings, DatabaseOptions } from '../../../services/key-value/api/database-options.ts'
import type { SqlRequest, SqlResult } from '../../../services/key-value/api/database-requests.ts'
import { type DatabaseAccess, sqlRequest } from '../../../services/key-value/api/database-requests.ts'
import { messageBytesMax } from '../../stores/api/database-limits.ts'
import { exceptionText } from '../../stores/api/storage-failure.ts'
import type { Binding, BindingResponse } from './binding-messages.ts'
import { databaseBinding } from './runtime-config.ts'

export interface BindingOptions {
  readonly access: DatabaseAccess
  /** Runs before queries of a database with migrations, until it has returned true. */
  readonly prepare: (database: DatabaseOptions) => Promise<boolean>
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
  const { access } = options
  let prepared: Promise<void> | undefined
  const prepare = (): Promise<void> =>
    (prepared ??= options.prepare(database).then(
      isDone => {
        if (!isDone) prepared = undefined
      },
      error => {
        prepared = undefined
        throw error
      },
    ))
  const run = async (request: SqlRequest): Promise<SqlResult> => {
    if (database.migrations === undefined) return access.run(request)
    await prepare()
    const result = await access.run(request)
    if (result.version !== 0) return result
    // The database was deleted meanwhile, and the request has written nothing.
    prepared = undefined
    await prepare()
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
      return failure(exceptionText(error))
    }
  }
}

function failure(error: string, status = 200): BindingResponse {
  return { status, fields: [json], body: Buffer.from(JSON.stringify({ success: false, error })) }
}
