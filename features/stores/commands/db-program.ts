// `inxt db`: the SQL databases of a site.

import { type Command, Option } from 'commander'
import { example, granting } from '../../../cli/program/options.ts'
import { siteArg } from '../../../cli/program/publish.ts'

/** `inxt kv` and `inxt db` share this command, because all stores of a site have one home edge. */
export function addHome(parent: Command): void {
  example(granting(parent.command('home')), `inxt ${parent.name()} home mysite --edge 192.0.2.1`)
    .description('show the edge that leads the stores, databases and buckets of a site, or name another')
    .argument(...siteArg)
    .option('--edge <address>', 'make this edge the home edge')
    .action(async (name, options) => (await import('./kv.ts')).kvHome(name, options))
}

export function addDatabases(program: Command): void {
  const db = program
    .command('db')
    .description('query, migrate, import, export and restore the SQL databases of a site')
  const load = () => import('./db.ts')
  const atEdges = (name: string, usage: string): Command =>
    example(granting(db.command(name)), usage).option('--preview', 'the databases of previews', false)
  const forAll = (name: string, usage: string): Command =>
    atEdges(name, usage).addOption(
      new Option('--local', 'the databases of `inxt dev` in this folder').default(false).conflicts('preview'),
    )
  const forOne = (name: string, usage: string, add = forAll): Command =>
    add(name, usage).option(
      '--database <name>',
      'name of the database or of its binding, if there are several',
    )

  forAll('list', 'inxt db list mysite')
    .description('list the databases')
    .argument(...siteArg)
    .action(async (name, options) => (await load()).dbList(name, options))

  forOne('query', 'inxt db query "SELECT count(*) FROM users" mysite')
    .description('run SQL as one transaction, and print the rows of its last statement')
    .argument('<sql>', 'statements, or - for standard input')
    .argument(...siteArg)
    .action(async (sql, name, options) => (await load()).dbQuery(sql, name, options))

  forOne('migrate', 'inxt db migrate mysite')
    .description('apply the pending migrations of the project')
    .argument(...siteArg)
    .option('--folder <path>', "folder of the migrations, instead of that in Wrangler's configuration")
    .option('--dry-run', 'only list the pending migrations', false)
    .option('--skip-trial', 'do not run the smoke test of the live site', false)
    .action(async (name, options) => (await load()).dbMigrate(name, options))

  forOne('import', 'inxt db import export.sql mysite --replace')
    .description('run an SQL file as one transaction, such as the output of `wrangler d1 export`')
    .argument('<file>', 'file with SQL')
    .argument(...siteArg)
    .option('--replace', 'discard all existing tables and rows, if the import succeeds', false)
    .action(async (file, name, options) => (await load()).dbImport(file, name, options))

  forOne('export', 'inxt db export backup.sql mysite')
    .description('write a database to a file, as SQL')
    .argument('<file>', 'file to write')
    .argument(...siteArg)
    .action(async (file, name, options) => (await load()).dbExport(file, name, options))

  forOne('delete', 'inxt db delete mysite --preview --yes')
    .description('delete a database with all its rows')
    .argument(...siteArg)
    .option('--yes', 'confirm the deletion')
    .action(async (name, options) => (await load()).dbDelete(name, options))

  forOne('restore', 'inxt db restore mysite --to last', atEdges)
    .description('list the restore points of the last seven days, or return a database to one')
    .argument(...siteArg)
    .option(
      '--to <point>',
      'a listed point, or "last" to undo the last migration, import, deletion or restore',
    )
    .option('--yes', 'restore without asking')
    .action(async (name, options) => (await load()).dbRestore(name, options))

  addHome(db)
}
