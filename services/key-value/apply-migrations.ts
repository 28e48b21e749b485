// Applies the migrations of a version to a database, and writes the outcome to the log of the site.

import { type MigrationRule, type MigrationState, withoutSql } from './api/database-operations.ts'
import type { DatabaseOptions } from './api/database-options.ts'
import { type DatabaseAccess, runOperation } from './api/database-requests.ts'
import { lacking, type MissingMigrations } from './api/missing-migrations.ts'
import { findUndoneMigrations } from './api/undone-migrations.ts'

export interface MigrationTarget {
  readonly access: DatabaseAccess
  readonly onLog: (line: { level: string; text: string }) => void
}

export function planMigrations(
  { name, migrations }: DatabaseOptions,
  rule: MigrationRule,
  { access }: MigrationTarget,
): Promise<MigrationState> {
  return runOperation(access, name, 'plan', { ...withoutSql(migrations!), rule })
}

/**
 * Returns the migrations that the rule or a restore leaves missing. Faults: those of `access`, and input/invalid if one
 * fails.
 */
export async function applyMigrations(
  database: DatabaseOptions,
  rule: MigrationRule,
  target: MigrationTarget,
): Promise<MissingMigrations | undefined> {
  const { name, migrations } = database
  const plan = await planMigrations(database, rule, target)
  // Previews use the rule `always`.
  if (plan.isDue && rule !== 'always') {
    const undone = await findUndoneMigrations(target.access, database, plan.pending)
    if (undone !== undefined) {
      target.onLog({ level: 'warn', text: undone.cause })
      return undone
    }
  }
  const { pending, isDue } = plan.isDue
    ? await runOperation(target.access, name, 'migrate', { ...migrations!, rule })
    : plan
  if (pending.length === 0) return undefined
  if (!isDue) return reportMissing(name, pending, target)
  const text = `the database ${name} got the migrations ${pending.join(', ').slice(0, 1000)}`
  target.onLog({ level: 'log', text })
  return undefined
}

export function reportMissing(
  database: string,
  pending: readonly string[],
  { onLog }: MigrationTarget,
): MissingMigrations {
  const missing = lacking(database, pending)
  onLog({ level: 'warn', text: `${missing.cause}: inxt db migrate` })
  return missing
}
