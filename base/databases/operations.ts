// What can be asked of a database, and its limits. Inputs and answers are JSON, which only SQLite's process and the
// caller read, so that the edges between them do no work for large ones.

import type { DatabaseOptions, Migrations } from './database-options.ts'

export type SqlValue = number | string | null | readonly number[]

export interface Query {
  readonly sql: string
  readonly params?: readonly SqlValue[] | null | undefined
  /** Numbers that JSON cannot hold are returned as texts. D1 rounds them. */
  readonly isExact?: boolean
}

export interface Rows {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly SqlValue[])[]
}

/** The members have the names of Cloudflare's D1. */
export interface QueryResult<Results> {
  readonly success: true
  readonly results: Results
  readonly meta: { readonly changes: number; readonly duration: number } & Readonly<Record<string, unknown>>
}

/**
 * `if-continued` also applies to a database that has had some of these migrations, and no others. Without that list,
 * its tables may come from anywhere, and a first migration often begins by dropping tables.
 */
export const migrationRules = ['always', 'if-continued', 'if-empty'] as const
export type MigrationRule = (typeof migrationRules)[number]

export interface MigrationState {
  /** The database lacks these migrations, or has just got them. */
  readonly pending: readonly string[]
  /** Whether there are some, and the rule allows them. */
  readonly isDue: boolean
}

/** A script is larger than a message, so it is sent in parts under a random name. */
interface Script {
  readonly id: string
  readonly parts: number
}

export const sqlActions = [
  'query',
  'execute',
  'plan',
  'migrate',
  'upload',
  'import',
  'replace',
  'export',
  'delete',
] as const

/** Each operation is one transaction. */
export interface Operations {
  query: { input: Query | readonly Query[]; answer: QueryResult<Rows>[] }
  /** Returns each row as an object. */
  execute: { input: Query | readonly Query[]; answer: QueryResult<readonly object[]>[] }
  plan: { input: Migrations & { readonly rule: MigrationRule }; answer: MigrationState }
  migrate: { input: Migrations & { readonly rule: MigrationRule }; answer: MigrationState }
  upload: { input: { readonly id: string; readonly index: number; readonly sql: string }; answer: object }
  import: { input: Script; answer: { readonly changes: number } }
  /** Runs the script in an empty database, which then takes the place of the present one. */
  replace: { input: Script; answer: { readonly changes: number } }
  /** The part 0 copies the database as it is then. */
  export: {
    input: { readonly id: string; readonly index: number }
    answer: { readonly sql: string; readonly parts: number }
  }
  delete: { input: object; answer: object }
}

/** The edge sends this to SQLite's process, before the bytes of the input or of pages. */
export type Order = { readonly database: string } & (
  | { readonly action: 'clear' }
  | { readonly action: 'load' }
  | { readonly action: keyof Operations; readonly addedPagesMax: number }
)

/** The process sends this before the bytes of the answer, and the pages that have changed. */
export interface Outcome {
  readonly error?: string | undefined
  readonly answerBytes: number
  readonly pageCount: number
}

export function migrationRuleOf({ migratesLive }: DatabaseOptions, isPreview: boolean): MigrationRule {
  if (isPreview) return 'always'
  return migratesLive ? 'if-continued' : 'if-empty'
}

export const withoutSql = ({ table, files }: Migrations): Migrations => ({
  table,
  files: files.map(({ name }) => ({ name, sql: '' })),
})
