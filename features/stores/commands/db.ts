// `inxt db`: queries, migrates, imports, exports and restores the SQL databases of a site.

import { resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { fileText, sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { counted } from '../../../base/text/counted.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson, printWarning } from '../../../cli/terminal.ts'
import { chosenEnvironment, dataLabel, readProject } from '../../../client/project/read-project.ts'
import { readWrangler } from '../../../client/project/wrangler-config.ts'
import { databaseOptionsOf } from '../../../client/project/wrangler-databases.ts'
import type { SqlValue } from '../../../services/key-value/api/database-operations.ts'
import type { DatabaseOptions } from '../../../services/key-value/api/database-options.ts'
import type { DatabaseAccess } from '../../../services/key-value/api/database-requests.ts'
import { type Reading, withDatabases } from '../client/site-data.ts'
import { openLocal } from '../client/sql/local-databases.ts'
import {
  applyMigrations,
  type MigrationPlan,
  migrateDatabases,
  readMigrations,
} from '../client/sql/migrate-database.ts'
import { listRestorePoints, pointText, restoreDatabase } from '../client/sql/restore-database.ts'
import { SiteDatabase } from '../client/sql/site-database.ts'
import { readSql, writeSql } from '../client/sql/sql-files.ts'

interface Options extends AccountOptions {
  readonly json: boolean
  readonly preview: boolean
  readonly local: boolean
  readonly database?: string
  readonly env?: string
}

type Typed = string | undefined

async function withAccess<T>(
  typed: Typed,
  options: Options,
  use: (access: DatabaseAccess) => Promise<T>,
  reading?: Reading<T>,
) {
  if (options.local) {
    using local = openLocal()
    return await use(local)
  }
  const site = await dataLabel(typed, options)
  return await withDatabases(
    { ...(await requestFor(options)), site, isPreview: options.preview },
    use,
    reading,
  )
}

/** Returns the databases of the project that --database means, by the name of a binding or of a database. */
async function projectDatabases({ database, env }: Options): Promise<DatabaseOptions[]> {
  const root = resolve((await readProject()).root ?? '.')
  const { databases = {} } = databaseOptionsOf(
    root,
    await readWrangler(root, { isBuilt: false, env: chosenEnvironment(env) ?? (await readProject()).env }),
  )
  const meant = Object.entries(databases).filter(([binding, { name }]) =>
    [undefined, binding, name].includes(database),
  )
  return [...new Map(meant.map(([, one]) => [one.name, one])).values()]
}

async function withDatabase<T>(
  typed: Typed,
  options: Options,
  use: (database: SiteDatabase) => Promise<T>,
  reading?: Reading<T>,
) {
  const own = await projectDatabases(options)
  const open = async (access: DatabaseAccess) =>
    use(new SiteDatabase(access, await nameIn(access, own, options)))
  return withAccess(typed, options, open, reading)
}

/** Returns the name of the one database that a command means. `own` are those of the project. */
async function nameIn(access: DatabaseAccess, own: readonly DatabaseOptions[], options: Options) {
  const names = (own.length > 0 ? own : await access.list()).map(({ name }) => name)
  return chooseDatabase(names, own.length > 0 ? undefined : options.database)
}

/** `named` may be a new database, which its first write creates. */
export function chooseDatabase(names: readonly string[], named?: string): string {
  const list = names.join(', ')
  if (named !== undefined) {
    if (names.length > 0 && !names.includes(named))
      printWarning(
        `${named} is neither a stored database (${list}) nor a binding of a project in this folder`,
      )
    return named
  }
  if (names.length === 1) return names[0]!
  if (names.length > 1)
    throw new Fault('input/invalid', `there are several databases: ${list}`, {
      hint: 'Name one with --database.',
    })
  throw new Fault('input/invalid', 'no database has been written to yet, and this folder declares none', {
    hint: 'Run the command in the folder of the project, or pass its database_name with --database.',
  })
}

export async function dbList(typed: Typed, options: Options): Promise<void> {
  const databases = await withAccess(typed, options, access => access.list(), { empty: [] })
  if (options.json) return printJson({ databases })
  const { line, table } = createTerminal()
  if (databases.length === 0) return line('There are no databases. The first write creates one.')
  table(
    ['database', 'size'],
    databases.map(({ name, bytes }) => [name, sizeText(bytes)]),
  )
}

export async function dbQuery(arg: string, typed: Typed, options: Options): Promise<void> {
  const sql = arg === '-' ? fileText(await buffer(process.stdin)) : arg
  const { results, meta } = await withDatabase(typed, options, database => database.query(sql))
  if (options.json) return printJson({ ...results, changes: meta.changes })
  const { line, table } = createTerminal()
  const { columns, rows } = results
  if (rows.length > 0)
    table(
      columns.map(cellText),
      rows.map(row => row.map(cellText)),
    )
  line(`  ${counted(rows.length, 'row')}${meta.changes > 0 ? `, ${meta.changes} changed` : ''}`)
}

/** Visitors may have written a value, so a terminal gets no control characters. */
function cellText(value: SqlValue): string {
  if (Array.isArray(value)) return `X'${Buffer.from(value).toString('hex')}'`
  return printableLines(`${value ?? 'NULL'}`).replaceAll('\n', '\\n')
}

export async function dbMigrate(
  typed: Typed,
  options: Options & { readonly folder?: string; readonly dryRun: boolean; readonly skipTrial?: boolean },
): Promise<void> {
  const { folder, dryRun, skipTrial } = options
  const project = await projectDatabases(options)
  const own = project.flatMap(({ name, migrations }) => (migrations ? { name, migrations } : []))
  // Keeps the project's table of migrations. With another table, all applied migrations would run again.
  const migrations =
    folder === undefined && own.length > 0
      ? undefined
      : readMigrations({ folder: folder ?? 'migrations', table: own[0]?.migrations.table })
  const plan: MigrationPlan = {
    choose: async access =>
      migrations ? [{ name: await nameIn(access, project, options), migrations }] : own,
    onMigrated({ name, applied, missing }) {
      const pending = dryRun ? missing : applied
      const said =
        pending.length === 0
          ? 'has no pending migrations'
          : `${dryRun ? 'lacks' : 'got'} ${pending.join(', ')}`
      if (!options.json) createTerminal().line(`${name} ${said}.`)
    },
  }
  const migrateLive = async () => {
    const site = await dataLabel(typed, options)
    const request = { ...(await requestFor(options)), site, isPreview: options.preview }
    return migrateDatabases({ ...request, dryRun, skipTrial }, plan)
  }
  const databases = options.local
    ? await withAccess(typed, options, local => applyMigrations(local, plan, dryRun))
    : await migrateLive()
  if (options.json) printJson({ databases })
}

export async function dbImport(
  file: string,
  typed: Typed,
  options: Options & { readonly replace: boolean },
): Promise<void> {
  const done = await withDatabase(typed, options, async database => ({
    database: database.name,
    ...(await database.import(readSql(file), { replaces: options.replace })),
  }))
  if (options.json) printJson(done)
  else
    createTerminal().line(
      `${file} is imported into ${done.database}: ${counted(done.changes, 'row')} written.`,
    )
}

export async function dbExport(file: string, typed: Typed, options: Options): Promise<void> {
  const write = async (one: SiteDatabase) => ({
    database: one.name,
    bytes: await writeSql(file, one.exportParts()),
  })
  const { database, bytes } = await withDatabase(typed, options, write, {})
  if (options.json) printJson({ database, file, bytes })
  else createTerminal().line(`${database} is exported to ${file}, ${sizeText(bytes)}.`)
}

export async function dbDelete(typed: Typed, options: Options & { readonly yes?: boolean }): Promise<void> {
  const database = await withDatabase(typed, options, async one => {
    if (!options.yes)
      throw new Fault(
        'input/invalid',
        `deleting ${one.name} ${options.local ? 'cannot be undone' : 'can be undone for only seven days'}`,
        {
          hint: 'To do it, add --yes.',
        },
      )
    await one.delete()
    return one.name
  })
  if (options.json) printJson({ database })
  else createTerminal().line(`${database} is deleted.`)
}

export async function dbRestore(typed: Typed, options: Options & { readonly to?: string }): Promise<void> {
  const site = await dataLabel(typed, options)
  const database = options.database && ((await projectDatabases(options))[0]?.name ?? options.database)
  const request = { ...(await requestFor(options)), site, database, isPreview: options.preview }
  const command = `inxt db restore ${site}${options.preview ? ' --preview' : ''} --to`
  const { line, table } = createTerminal()
  if (options.to !== undefined) {
    const { restored, undo } = await restoreDatabase({ ...request, point: options.to })
    if (options.json) return printJson({ restored, undo })
    line(cellText(`${restored.database} is restored to ${restored.id}, ${pointText(restored)}.`))
    if (restored.reason === 'migration' && !options.preview) {
      line(`  If the live version needs that migration, roll the site back too: inxt rollback ${site}`)
      line('  Correct or remove its file before the next deployment.')
    }
    return line(`  To undo this: ${command} ${undo.id}`)
  }
  const points = await listRestorePoints(request)
  if (options.json) return printJson({ points })
  if (points.length === 0) return line('There are no restore points from the last seven days.')
  table(
    ['point', 'database', 'size', 'state'],
    points.map(one =>
      [one.id, one.database, one.bytes > 0 ? sizeText(one.bytes) : 'absent', pointText(one)].map(cellText),
    ),
  )
  line(`  To return to one: ${command} POINT`)
}
