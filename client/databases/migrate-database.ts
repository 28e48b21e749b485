// Applies the files of a migrations folder to a database, as D1 does.

import type { Migrations } from '../../base/databases/database-options.ts'
import { migrationsIn } from '../project/wrangler-databases.ts'
import { type DatabaseRequest, withDatabase } from '../site-data.ts'
import type { SiteDatabase } from './site-database.ts'

export interface MigrationRequest extends DatabaseRequest {
  /** The folder with the SQL files. */
  readonly folder: string
  /** Table that records applied files. Must match the project's `migrations_table`, or all files run again. */
  readonly table?: string | undefined
  readonly dryRun?: boolean
}

export interface MigratedDatabase {
  readonly name: string
  readonly applied: readonly string[]
  /** Files that a dry run left unapplied. */
  readonly missing: readonly string[]
}

/** Applies the missing migrations as one transaction. Faults: input/invalid, access/denied, config/*. */
export async function migrateDatabase(request: MigrationRequest): Promise<MigratedDatabase> {
  const migrations = readMigrations(request)
  return await withDatabase(request, database => applyMigrations(database, migrations, request.dryRun))
}

export function readMigrations({ folder, table }: Pick<MigrationRequest, 'folder' | 'table'>): Migrations {
  const found = migrationsIn(folder)
  return { ...found, table: table ?? found.table }
}

export async function applyMigrations(
  database: SiteDatabase,
  migrations: Migrations,
  dryRun = false,
): Promise<MigratedDatabase> {
  const { pending } = await (dryRun ? database.plan(migrations) : database.migrate(migrations))
  return { name: database.name, applied: dryRun ? [] : pending, missing: dryRun ? pending : [] }
}
