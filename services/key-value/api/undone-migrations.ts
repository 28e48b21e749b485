// Finds the migrations that a restore has undone, so that no deployment repeats them (docs/design/stores.md).

import { isFault, withoutFault } from '../../../base/fault.ts'
import type { RestorePoint } from './database-operations.ts'
import type { DatabaseOptions, Migrations } from './database-options.ts'
import { type DatabaseAccess, runOperation } from './database-requests.ts'
import { digestOf } from './migration-digest.ts'
import type { MissingMigrations } from './missing-migrations.ts'

type Migration = Migrations['files'][number]

/** Whether the point precedes a migration of this name. Its list may be truncated, but never within the first name. */
export function listsName({ detail }: RestorePoint, name: string): boolean {
  return `, ${detail}, `.includes(`, ${name}, `)
}

/** Returns a refusal if a restore has undone one of the pending migrations, and its SQL is still the same. */
export async function findUndoneMigrations(
  access: DatabaseAccess,
  { name: database, migrations }: DatabaseOptions,
  pending: readonly string[],
): Promise<MissingMigrations | undefined> {
  const files = migrations!.files.filter(({ name }) => pending.includes(name))
  const points = await pointsOf(access, database)
  const lastRestore = points.findLastIndex(({ reason }) => reason === 'restore')
  // A deleted database is recreated, with all migrations.
  const lastDeletion = points.findLastIndex(({ reason }) => reason === 'deletion')
  if (lastRestore <= lastDeletion) return undefined
  const earlier = points.slice(0, lastRestore).filter(({ reason }) => reason === 'migration')
  const names = files.filter(file => earlier.some(point => hasApplied(point, file))).map(({ name }) => name)
  if (names.length === 0) return undefined
  const list = names.join(', ').slice(0, 1000)
  const cause = `a restore of the database ${database} has undone the migrations ${list}`
  return { database, cause, isUndone: true }
}

/** Lists the point before the last migration of a database, if the edges have one and tell it. Throws no Fault. */
export async function pointBefore(
  access: DatabaseAccess,
  database: string,
): Promise<{ database: string; id: string }[]> {
  const points = await pointsOf(access, database).catch(withoutFault)
  const point = points?.findLast(({ reason }) => reason !== 'daily')
  return point?.reason === 'migration' ? [{ database, id: point.id }] : []
}

/** A point without digests names its migrations only in its list. */
function hasApplied(point: RestorePoint, file: Migration): boolean {
  return point.digests?.includes(digestOf(file)) ?? listsName(point, file.name)
}

/** Returns the points of a database, oldest first. */
async function pointsOf(access: DatabaseAccess, database: string): Promise<readonly RestorePoint[]> {
  try {
    const { points } = await runOperation(access, database, 'points', {})
    return points.filter(point => point.database === database)
  } catch (error) {
    // Local databases have no restore points.
    if (isFault(error, 'input/invalid')) return []
    throw error
  }
}
