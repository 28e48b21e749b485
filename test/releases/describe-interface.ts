// Describes the commands, settings, library exports and HTTP routes of a checkout, as lines of the form `name: rest`.
// The descriptions come from the checkout's own definitions, which this file imports.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import type { SettingDefinition } from '../../config/setting-definition.ts'
import type { ApiTable } from '../manual/api-tables.ts'
import { fieldsOf } from './schema-fields.ts'

/** A number is an argument, `!` means required, `<>` takes a value, and `=` gives the default. */
function signatureOf(command: Command): string[] {
  const withDefault = (term: string, value: unknown): string =>
    value === undefined || value === false ? term : `${term}=${JSON.stringify(value)}`
  const positionals = command.registeredArguments.map(({ required, variadic, defaultValue }, index) =>
    withDefault(`${index + 1}${variadic ? '...' : ''}${required ? '!' : ''}`, defaultValue),
  )
  const options = command.options.map(({ flags, mandatory, defaultValue }) => {
    const term = flags.replace(/ <.*?(\.\.\.)?>/, '<$1>').replace(/ \[.*?(\.\.\.)?\]/, '[$1]')
    return withDefault(`${term.replace(', ', ',')}${mandatory ? '!' : ''}`, defaultValue)
  })
  return [...positionals, ...options]
}

function commandLines(command: Command, name: string): string[] {
  const below = command.commands.flatMap(one => commandLines(one, `${name} ${one.name()}`))
  if (below.length > 0 && command.options.length === 0) return below
  return [[`${name}:`, ...signatureOf(command)].join(' '), ...below]
}

export async function describeCommands(checkout: string): Promise<string[]> {
  const { program }: { program: Command } = await import(join(checkout, 'cli/program.ts'))
  return program.commands.flatMap(one => commandLines(one, one.name()))
}

/** Gives the default of each setting, and for a number also its minimum and maximum. */
export async function describeSettings(checkout: string): Promise<string[]> {
  const { settingDefinitions } = await import(join(checkout, 'config/all-settings.ts'))
  return Object.entries<SettingDefinition>(settingDefinitions).map(([name, definition]) => {
    const limits = 'min' in definition ? [definition.min, definition.max] : []
    return `${name}: ${JSON.stringify([definition.default, ...limits])}`
  })
}

export async function describeExports(checkout: string): Promise<string[]> {
  const entry = join(checkout, 'client/inxt.ts')
  const values = Object.entries(await import(entry)).map(([name, value]) => `${name}: ${typeof value}`)
  // Types do not exist at run time.
  const sources = [entry, ...globSync(join(checkout, 'features/*/library.ts'))]
  const lists = sources
    .map(path => readFileSync(path, 'utf8'))
    .join('')
    .matchAll(/^export (type )?\{([^}]*)\}/gm)
  const types = [...lists].flatMap(([, isAllTypes, list]) =>
    list!
      .split(',')
      .map(item => item.trim())
      .filter(item => item !== '' && (isAllTypes || item.startsWith('type ')))
      .map(item => `${item.split(' ').at(-1)}: type`),
  )
  return [...values, ...types].sort()
}

/** Gives the fields of each route's query, body and response. */
export async function describeRoutes(checkout: string): Promise<string[]> {
  const { apiTables } = await import(join(checkout, 'test/manual/api-tables.ts'))
  const tables: ApiTable[] = await apiTables()
  return tables
    .flatMap(({ routes }) => routes)
    .map(route => {
      const fields = (['query', 'body', 'response'] as const).flatMap(part => fieldsOf(route[part], part))
      return [`${route.method} ${route.path}:`, ...fields].join(' ')
    })
}
