// Applies the files of a migrations folder to a database, as D1 does, with a smoke test of the live site.

import { liveEdges } from '../../../../client/edges/status.ts'
import { migrationsIn } from '../../../../client/project/wrangler-databases.ts'
import { DataChanges } from '../../../../client/publish/data-changes.ts'
import { pagesOfSite } from '../../../../client/smoke-test/choose-pages.ts'
import {
  brokenFault,
  brokenSiteText,
  comparePages,
  isGuarded,
  stateText,
  untestedText,
  visitPages,
  workingPages,
} from '../../../../client/smoke-test/smoke-test.ts'
import type { Migrations } from '../../../../services/key-value/api/database-options.ts'
import type { DatabaseAccess } from '../../../../services/key-value/api/database-requests.ts'
import { pointBefore } from '../../../../services/key-value/api/undone-migrations.ts'
import { type DatabaseRequest, type DataRequest, withAccess } from '../site-data.ts'
import type { ValueAccess } from '../site-values.ts'
import { remoteDatabases } from './remote-databases.ts'
import { SiteDatabase } from './site-database.ts'

interface MigrationChoices {
  readonly dryRun?: boolean
  /** Migrate without a smoke test of the live site. */
  readonly skipTrial?: boolean | undefined
}

export interface MigrationRequest extends DatabaseRequest, MigrationChoices {
  /** The folder with the SQL files. */
  readonly folder: string
  /** Table that records applied files. Must match the project's `migrations_table`, or all files run again. */
  readonly table?: string | undefined
}

export interface MigratedDatabase {
  readonly name: string
  readonly applied: readonly string[]
  /** Files that a dry run left unapplied. */
  readonly missing: readonly string[]
}

export interface MigrationPlan {
  /** Returns the databases in the order in which they are migrated. */
  readonly choose: (access: DatabaseAccess) => Promise<readonly { name: string; migrations: Migrations }[]>
  readonly onMigrated?: (database: MigratedDatabase) => void
}

/**
 * Applies the missing migrations as one transaction. Faults: input/invalid, access/denied, config/*, and publish/broken
 * if they break a page of the live site; they stay applied then.
 */
export async function migrateDatabase(request: MigrationRequest): Promise<MigratedDatabase> {
  const database = { name: request.database, migrations: readMigrations(request) }
  return (await migrateDatabases(request, { choose: async () => [database] }))[0]!
}

export function readMigrations({ folder, table }: Pick<MigrationRequest, 'folder' | 'table'>): Migrations {
  const found = migrationsIn(folder)
  return { ...found, table: table ?? found.table }
}

/** Migrates several databases of a site under one smoke test. Faults as `migrateDatabase`. */
export function migrateDatabases(
  request: DataRequest & MigrationChoices,
  plan: MigrationPlan,
): Promise<MigratedDatabase[]> {
  const { dryRun, skipTrial, isPreview = false } = request
  return withAccess(request, async site => {
    const access = await remoteDatabases(site, isPreview)
    if (dryRun || skipTrial || isPreview) return applyMigrations(access, plan, dryRun)
    const databases = await plan.choose(access)
    const chosen = { ...plan, choose: async () => databases }
    const planned = await applyMigrations(access, { choose: chosen.choose }, true)
    if (planned.every(({ missing }) => missing.length === 0)) return applyMigrations(access, chosen)
    return migrateTested(request, site, access, chosen)
  })
}

async function migrateTested(
  { network, onWarning }: DataRequest,
  site: ValueAccess,
  access: DatabaseAccess,
  plan: MigrationPlan,
): Promise<MigratedDatabase[]> {
  const asked = { edges: site.edges, label: site.name, suffix: network.suffix }
  const [edges, pages] = await Promise.all([
    liveEdges(network),
    pagesOfSite({ ...asked, authorization: await site.authorize() }),
  ])
  const target = { edges, pages }
  const before = await visitPages(target)
  const done: MigratedDatabase[] = []
  try {
    const onMigrated = (database: MigratedDatabase): void => {
      done.push(database)
      plan.onMigrated?.(database)
    }
    await applyMigrations(access, { ...plan, onMigrated })
  } catch (error) {
    const changes = await changesOf(access, done)
    if (!changes.isEmpty) changes.liveState = await stateText(target, workingPages(before))
    throw changes.explained(error, site.name)
  }
  const { broken, untested } = await comparePages(target, before)
  const unknown = [...untested, ...before.filter(isGuarded)]
  if (unknown.length > 0) onWarning?.(untestedText(unknown))
  if (broken.length === 0) return done
  const fault = brokenFault('the migration', broken, {
    meaning: `${brokenSiteText}.`,
    hint: 'To keep the data, publish a version that fits the new schema.',
  })
  throw (await changesOf(access, done)).explained(fault, site.name)
}

async function changesOf(access: DatabaseAccess, done: readonly MigratedDatabase[]): Promise<DataChanges> {
  const changes = new DataChanges()
  for (const { name, applied } of done)
    if (applied.length > 0)
      changes.add(
        [`the database ${name} got the migrations ${applied.join(', ')}`],
        await pointBefore(access, name),
      )
  return changes
}

export async function applyMigrations(
  access: DatabaseAccess,
  { choose, onMigrated }: MigrationPlan,
  dryRun = false,
): Promise<MigratedDatabase[]> {
  const done: MigratedDatabase[] = []
  for (const { name, migrations } of await choose(access)) {
    const database = new SiteDatabase(access, name)
    const { pending } = await (dryRun ? database.plan(migrations) : database.migrate(migrations))
    const migrated = { name: database.name, applied: dryRun ? [] : pending, missing: dryRun ? pending : [] }
    done.push(migrated)
    onMigrated?.(migrated)
  }
  return done
}
