import assert from 'node:assert/strict'
import { test } from 'node:test'
import { actions } from '../../registry-contract/names/rights.ts'
import { apiTables } from '../manual/api-tables.ts'
import { commandNames } from '../manual/commands-page.ts'
import { administratorPaths, keyedPaths, otherPaths } from './routes.ts'
import { commandOf, otherCommands, rights } from './table.ts'

test('the table of rights has each action once', () => {
  assert.deepEqual(rights.flatMap(right => right.actions).sort(), actions.toSorted())
})

test('every route without an action is classified', async () => {
  const routes = (await apiTables()).flatMap(table => table.routes).filter(({ action }) => !action)
  const pathsOf = (some: typeof routes): string[] => [...new Set(some.map(({ path }) => path))].sort()
  const others = [...Object.keys(administratorPaths), ...Object.values(otherPaths).flat()]
  assert.deepEqual(pathsOf(routes.filter(({ needsKey }) => needsKey)), keyedPaths.toSorted())
  assert.deepEqual(pathsOf(routes.filter(({ needsKey }) => !needsKey)), others.sort())
})

test('the table of rights has every command that takes a key', () => {
  const lines = rights.flatMap(({ commands }) => commands.map(command => commandOf(command).line))
  const others = Object.values(otherCommands).flat()
  const begins = (text: string, words: string): boolean => `${text} `.startsWith(`${words} `)
  const missing = commandNames()
    .filter(({ name, takesKey }) => takesKey || begins(name, 'network'))
    .filter(({ name }) => !lines.some(line => begins(line, name)) && !others.some(one => begins(name, one)))
  assert.deepEqual(missing, [])
})
