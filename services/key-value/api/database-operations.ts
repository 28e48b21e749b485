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

/** Field names follow Cloudflare's D1. */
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
  /** Migrations not yet applied, or applied by this call. */
  readonly pending: readonly string[]
  /** Whether migrations are pending and the rule allows them. */
  readonly isDue: boolean
}

/** A script is larger than a message, so it is sent in parts under a random name. */
interface Script {
  readonly id: string
  readonly parts: number
}

export const pointReasons = ['daily', 'migration', 'import', 'deletion', 'restore'] as const

/** A former state of a database, to which it can return for seven days. */
export interface RestorePoint {
  /** Time of the point in ISO 8601, which also identifies it. */
  readonly id: string
  readonly database: string
  /** Operation that followed the point. A daily point precedes the first write of a day (UTC). */
  readonly reason: (typeof pointReasons)[number]
  /** Names of the migrations, or the target of the restore. */
  readonly detail?: string | undefined
  /** Digests of the migrations' names and SQL. */
  readonly digests?: readonly string[] | undefined
  /** Size of the database; 0 if it did not exist. */
  readonly bytes: number
}

export interface RestoredDatabase {
  readonly restored: RestorePoint
  /** State just before the restore. */
  readonly undo: RestorePoint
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
  'points',
  'restore',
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
  /** Requesting part 0 snapshots the database. `parts` is the number of parts known so far. */
  export: {
    input: { readonly id: string; readonly index: number }
    answer: { readonly sql: string; readonly parts: number }
  }
  delete: { input: object; answer: object }
  /** Lists the restore points of all databases of the site, oldest first. */
  points: { input: object; answer: { readonly points: readonly RestorePoint[] } }
  restore: { input: { readonly point: string }; answer: RestoredDatabase }
}

/** Operations that need SQLite. */
export type ProcessAction = Exclude<keyof Operations, 'delete' | 'points' | 'restore'>

/**
 * Header that the edge sends to the SQLite process before the input bytes. After a write, the edge fetches the
 * remaining `pages`, then orders a `checkpoint` or terminates the process.
 */
export type Order =
  | { readonly action: 'pages' | 'checkpoint' | 'close' }
  | {
      readonly action: ProcessAction
      readonly database: string
      /** Size of the working copy; 0 to begin with an empty database. */
      readonly pageCount: number
      readonly pagesMax: number
    }

/** Header that the process sends before the answer bytes and the changed pages. */
export interface Outcome {
  readonly error?: string | undefined
  readonly cause?: 'damage' | 'size' | undefined
  readonly answerBytes: number
  /** Size of the database after a write; otherwise 0. */
  readonly pageCount: number
  /** After an error, the pages belong to an unfinished operation, and the process must be terminated. */
  readonly hasMorePages?: boolean | undefined
  /** Names of the applied migrations. */
  readonly detail?: string | undefined
  readonly digests?: readonly string[] | undefined
}

export function migrationRuleOf({ migratesLive }: DatabaseOptions, isPreview: boolean): MigrationRule {
  if (isPreview) return 'always'
  return migratesLive ? 'if-continued' : 'if-empty'
}

export const withoutSql = ({ table, files }: Migrations): Migrations => ({
  table,
  files: files.map(({ name }) => ({ name, sql: '' })),
})
