// Wrangler's D1 databases with their folders of migrations, as the member `databases` of `_functions.json`.

import { existsSync, globSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import * as v from 'valibot'
import { fileText, sizeText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse } from '../../base/schema.ts'
import {
  type DatabaseBindings,
  databaseName,
  type Migrations,
  migrationBytesMax,
  migrationBytesOf,
} from '../../services/key-value/api/database-options.ts'
import { pathWithin } from './site-draft.ts'

const defaultTable = 'd1_migrations'
const text = v.optional(v.string())
const database = v.object({
  binding: v.string(),
  database_name: text,
  migrations_dir: text,
  migrations_pattern: text,
  migrations_table: text,
  // Cloudflare account settings.
  database_id: text,
  preview_database_id: text,
  database_internal_env: text,
  remote: v.optional(v.boolean()),
})
export const databaseSchemas = { d1_databases: v.optional(v.array(database)) }

interface Config {
  readonly file?: string
  readonly d1_databases?: readonly Infer<typeof database>[] | undefined
  /** Paths in the configuration are relative to this folder. */
  readonly base: string
}

/** Faults: bytes/too-large, config/invalid. */
export function databaseOptionsOf(
  root: string,
  config: Config | undefined,
): { databases?: DatabaseBindings } {
  if (!config?.d1_databases?.length) return {}
  const deployment = deploymentOf(root)
  const entries = config.d1_databases.map(one => {
    const { binding, database_name: name = binding, migrations_table: table = defaultTable } = one
    parse(databaseName, name, 'config/invalid', `${config.file}: "database_name" of ${binding}`)
    const files = migrationsOf(root, config.base, one)
    const migratesLive = deployment.some(words => words.includes(binding) || words.includes(name))
    return [
      binding,
      { name, ...(files.length > 0 && { migrations: { table, files }, migratesLive }) },
    ] as const
  })
  const databases = Object.fromEntries(entries)
  if (migrationBytesOf(databases) > migrationBytesMax) throw tooLarge()
  return { databases }
}

/** Reads a folder that the user has named. Faults as above, and input/invalid if it has no migrations. */
export function migrationsIn(folder: string): Migrations {
  const path = resolve(folder)
  const files = migrationsOf(path, path, { binding: '', migrations_dir: '.' })
  if (files.length > 0) return { table: defaultTable, files }
  throw new Fault('input/invalid', `${folder} has no files that end in .sql`, {
    hint: 'Specify the migrations folder with --folder.',
  })
}

/** Names are paths within the folder, as in the table that Wrangler writes. */
function migrationsOf(root: string, base: string, one: Infer<typeof database>): Migrations['files'] {
  const { migrations_dir: named = 'migrations', migrations_pattern: pattern = `${named}/*.sql` } = one
  // A configuration that a build has generated may still have the paths of its author.
  const from = [base, root].find(folder => existsSync(resolve(folder, named)))
  if (from === undefined) return []
  const folder = resolve(from, named)
  const paths = globSync(pathWithin(folder, resolve(from, pattern)) || '*.sql', { cwd: folder })
  let bytes = 0
  const files = paths.map(path => {
    const file = realpathSync(join(folder, path))
    if (pathWithin(repositoryOf(root), file) === undefined || !statSync(file).isFile())
      throw new Fault('config/invalid', `the migration ${join(named, path)} is not a file of the project`)
    if ((bytes += statSync(file).size) > migrationBytesMax) throw tooLarge()
    return { name: path.replaceAll('\\', '/'), sql: fileText(readFileSync(file)) }
  })
  return migrationsFrom(files).files
}

/** Puts the files in the order in which they run. */
export function migrationsFrom(given: Migrations['files']): Migrations {
  const numberOf = (name: string): number => Number(/^\d+/.exec(name)?.[0] ?? Number.POSITIVE_INFINITY)
  const files = given.toSorted((a, b) => numberOf(a.name) - numberOf(b.name) || (a.name < b.name ? -1 : 1))
  return { table: defaultTable, files }
}

/** The packages of a workspace may share migrations. Any other project reads none outside its own folder. */
function repositoryOf(root: string): string {
  const own = realpathSync(root)
  for (let folder = own; ; folder = resolve(folder, '..')) {
    if (existsSync(join(folder, '.git'))) return folder
    if (resolve(folder, '..') === folder) return own
  }
}

/** Returns the args of each `d1 migrations apply --remote` that the script "deploy" would run. */
function deploymentOf(root: string): string[][] {
  const scripts = scriptsOf(root)
  const reached = new Set(['predeploy', 'deploy', 'postdeploy'])
  for (const name of reached)
    for (const word of scripts.get(name)?.split(/[\s&|;]+/) ?? []) if (scripts.has(word)) reached.add(word)
  // A package manager appends arguments such as --remote to the last command of the script that it runs.
  const lastCommandOf = (word: string): string =>
    scripts
      .get(word)
      ?.split(/[&|;]+/)
      .at(-1) ?? word
  return [...reached]
    .flatMap(name => scripts.get(name)?.split(/[&|;]+/) ?? [])
    .map(command =>
      command.replace(/\b(?:p?npm|yarn|bun)\s+(?:run\s+)?(\S+)/, (_, name) => lastCommandOf(name)),
    )
    .filter(command => /\bd1\s+migrations\s+apply\b/.test(command) && command.includes('--remote'))
    .map(command => command.split(/[\s"']+/))
}

function scriptsOf(root: string): Map<string, string> {
  try {
    const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
    return new Map(Object.entries(scripts).map(([name, command]) => [name, `${command}`]))
  } catch {
    // A project needs no scripts, and its package manager reports a broken file.
    return new Map()
  }
}

function tooLarge(): Fault {
  return new Fault('bytes/too-large', `the migrations have more than ${sizeText(migrationBytesMax)}`, {
    hint: 'Move their rows to another file, and load that with `inxt db import`.',
  })
}
