// Applies the migrations of a version when edges store it and before it goes live. So a migration that fails leaves the
// site as it is, and so does an upload that fails. Without the scope `values`, an edge applies them
// (client/smoke-test/version-smoke-test.ts).

import { join } from 'node:path'
import * as v from 'valibot'
import { fileText } from '../../../../base/bytes.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { readOptionalText } from '../../../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../../../base/text/json-with-comments.ts'
import { PrivateEdges } from '../../../../client/io/private-edges.ts'
import { DataChanges } from '../../../../client/publish/data-changes.ts'
import { openChainOf } from '../../../../client/publish/publication-session.ts'
import type { PublishRequest } from '../../../../client/publish/publish.ts'
import { optionsFile } from '../../../../edge/sites/function-routes.ts'
import { readName } from '../../../../registry-contract/io/read-name.ts'
import { migrationRuleOf } from '../../../../services/key-value/api/database-operations.ts'
import {
  type DatabaseOptions,
  databaseBindingsSchema,
} from '../../../../services/key-value/api/database-options.ts'
import type { DatabaseAccess } from '../../../../services/key-value/api/database-requests.ts'
import {
  lacking,
  type MissingMigrations,
  refuseMissingMigrations,
} from '../../../../services/key-value/api/missing-migrations.ts'
import { findUndoneMigrations, pointBefore } from '../../../../services/key-value/api/undone-migrations.ts'
import { openValueAccess } from '../site-values.ts'
import { remoteDatabases } from './remote-databases.ts'
import { SiteDatabase } from './site-database.ts'

interface MigrationOptions {
  readonly isPreview: boolean
  readonly onNote: (note: string) => void
}

/** Faults: those of `publish`, and input/invalid if a migration fails. */
export async function withMigrations<Result>(
  request: PublishRequest,
  options: MigrationOptions,
  publish: (request: PublishRequest, changes: DataChanges) => Promise<Result>,
): Promise<Result> {
  const run = new MigrationRun(options.isPreview, options.onNote)
  const onStored: PublishRequest['onStored'] = async site => {
    await request.onStored?.(site)
    await migrateSite({ ...request, name: site.name }, run, options)
  }
  try {
    return await publish({ ...request, onStored }, run.changes)
  } catch (error) {
    throw run.changes.explained(error, request.name, options.isPreview)
  }
}

export class MigrationRun {
  readonly #isPreview: boolean
  readonly #onNote: (note: string) => void
  readonly changes = new DataChanges()

  constructor(isPreview: boolean, onNote: (note: string) => void) {
    this.#isPreview = isPreview
    this.#onNote = onNote
  }

  /** Applies nothing if a database would still lack migrations afterwards. */
  async apply(site: string, access: DatabaseAccess, databases: readonly DatabaseOptions[]): Promise<void> {
    const steps = databases.map(options => ({
      options,
      database: new SiteDatabase(access, options.name),
      migrations: options.migrations!,
      rule: migrationRuleOf(options, this.#isPreview),
    }))
    const missing: MissingMigrations[] = []
    for (const { options, database, migrations, rule } of steps) {
      const { pending, isDue } = await database.plan(migrations, rule)
      if (pending.length === 0) continue
      const undone = this.#isPreview ? undefined : await findUndoneMigrations(access, options, pending)
      if (undone !== undefined) missing.push(undone)
      else if (!isDue) missing.push(lacking(database.name, pending))
    }
    refuseMissingMigrations(site, missing)
    for (const { database, migrations, rule } of steps) {
      const { pending, isDue } = await database.migrate(migrations, rule)
      if (!isDue) continue
      const kind = this.#isPreview ? 'preview database' : 'database'
      const line = `the ${kind} ${database.name} got the migrations ${pending.join(', ')}`
      this.#onNote(line)
      this.changes.add([line], await pointBefore(access, database.name))
    }
  }
}

async function migrateSite(
  request: PublishRequest,
  run: MigrationRun,
  { isPreview, onNote }: MigrationOptions,
): Promise<void> {
  const databases = await databasesWithMigrations(request)
  if (databases.length === 0) return
  const { name } = request
  const { edges } = request.network
  await using chain = await openChainOf(request, edges)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  if (contenthash === '0x') {
    // Edges may not know a new name yet, so the migrations are only tried.
    using scratch = (await import('./local-databases.ts')).openLocal(':memory:')
    await new MigrationRun(true, () => {}).apply(name, scratch, databases)
    for (const one of databases) onNote(`the database ${one.name} gets its migrations from the edges`)
    return
  }
  const channel = await PrivateEdges.open(chain)
  const access = await remoteDatabases(await openValueAccess(chain, channel, edges, name), isPreview).catch(
    error => {
      if (!isFault(error) || error.code.startsWith('wallet/')) throw error
      return error
    },
  )
  if (!isFault(access)) return await run.apply(name, access, databases)
  onNote(`the migrations are left to the edges (${access.message})`)
}

async function databasesWithMigrations({ folder, generated }: PublishRequest): Promise<DatabaseOptions[]> {
  const bytes = generated?.get(optionsFile)
  const text = bytes === undefined ? await readOptionalText(join(folder, optionsFile)) : fileText(bytes)
  try {
    const json = text?.trim() ? parseJsonText(text, keepLastKey) : {}
    const { databases = {} } = v.parse(v.object({ databases: v.optional(databaseBindingsSchema) }), json)
    return Object.values(databases).filter(({ migrations }) => migrations !== undefined)
  } catch (cause) {
    throw new Fault('config/invalid', `${optionsFile}: ${(cause as Error).message}`, { cause })
  }
}
