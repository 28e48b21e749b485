// Applies the migrations of a version before it is published, so that one that fails leaves the site as it is. Edges
// follow the same rule before the first query of a version (services/functions/d1-binding.ts).

import { join } from 'node:path'
import * as v from 'valibot'
import { fileText } from '../../base/bytes.ts'
import { type DatabaseOptions, databaseBindingsSchema } from '../../base/databases/database-options.ts'
import { migrationRuleOf } from '../../base/databases/operations.ts'
import type { DatabaseAccess } from '../../base/databases/requests.ts'
import { isFault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { PublishRequest } from '../publish/publish.ts'
import { openValueAccess } from '../site-values.ts'
import { remoteDatabases } from './remote-databases.ts'
import { SiteDatabase } from './site-database.ts'

/** Returns notes for the publisher. Faults: input/invalid if a migration fails, config/*, chain/*, wallet/*. */
export async function migrateFirst(
  request: PublishRequest,
  isPreview: boolean,
  openScratch: () => DatabaseAccess & Disposable,
): Promise<string[]> {
  const databases = await databasesWithMigrations(request)
  if (databases.length === 0) return []
  const { name } = request
  const { edges } = request.network
  await using chain = await openChainOf(request, edges)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  if (contenthash === '0x') {
    // Edges keep no databases for a name that is not registered yet, so the migrations are only tried.
    using scratch = openScratch()
    await migrateAll(scratch, databases, true)
    return databases.map(
      one => `the database ${one.name} gets its migrations at its first query, if it is empty`,
    )
  }
  await using channel = await PrivateEdges.open(chain)
  const access = await remoteDatabases(await openValueAccess(chain, channel, edges, name), isPreview).catch(
    error => {
      if (!isFault(error) || error.code.startsWith('wallet/')) throw error
      return error
    },
  )
  if (!isFault(access)) return await migrateAll(access, databases, isPreview)
  const later = databases.every(({ migratesLive }) => migratesLive || isPreview)
    ? 'edges apply new ones at the first query'
    : 'a database that is not empty gets new ones only by `inxt db migrate`'
  return [`the migrations were not checked (${access.message}); ${later}`]
}

async function migrateAll(
  access: DatabaseAccess,
  databases: readonly DatabaseOptions[],
  isPreview: boolean,
): Promise<string[]> {
  const notes: string[] = []
  for (const options of databases) {
    const { name, migrations } = options
    const { pending, isDue } = await new SiteDatabase(access, name).migrate(
      migrations!,
      migrationRuleOf(options, isPreview),
    )
    const command = `inxt db migrate --database ${name}`
    if (isDue) notes.push(`the database ${name} got the migrations ${pending.join(', ')}`)
    else if (pending.length > 0)
      notes.push(`the database ${name} lacks the migrations ${pending.join(', ')}; to apply them: ${command}`)
  }
  return notes
}

async function databasesWithMigrations({ folder, generated }: PublishRequest): Promise<DatabaseOptions[]> {
  const bytes = generated?.get(optionsFile)
  const text = bytes === undefined ? await readOptionalText(join(folder, optionsFile)) : fileText(bytes)
  // The trial of the functions has reported any error of the file.
  const json = text?.trim() ? parseJsonText(text) : {}
  const { databases = {} } = v.parse(v.object({ databases: v.optional(databaseBindingsSchema) }), json)
  return Object.values(databases).filter(({ migrations }) => migrations !== undefined)
}
