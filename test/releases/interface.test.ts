// The present source offers all that the previous release offered, except for the list in removed-names.ts.
// test/e2e/released-data.test.ts opens the data of every release.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { oldestPeerRelease as version } from '../../base/api/release.ts'
import { type JsonRoute, readResponse } from '../../base/api/response.ts'
import { type SettingName, settingDefinitions } from '../../config/all-settings.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { projectRoot } from '../harness/processes.ts'
import { apiTables } from '../manual/api-tables.ts'
import { lostIn } from './compare-json.ts'
import { describeCommands, describeExports, describeRoutes } from './describe-interface.ts'
import { readRecorded, readRows } from './recordings.ts'
import { covers, removedNames, unlisted } from './removed-names.ts'

/** Fails for a difference that is not in removed-names.ts, and for a line of this kind that covers no difference. */
function assertListed(kind: string, differences: readonly string[]): void {
  const lines = differences.map(difference => `${kind} ${difference}`)
  assert.deepEqual(unlisted(lines), [])
  const listed = removedNames.filter(name => name.startsWith(`${kind} `))
  assert.deepEqual(
    listed.filter(name => !lines.some(line => covers(name, line))),
    [],
  )
}

test(`every command of release ${version} has its arguments, options and defaults`, async () => {
  const lines = await describeCommands(projectRoot)
  const lost = readRows(version, 'commands.txt').flatMap(([name, signature]) => {
    const line = lines.find(one => one.startsWith(`${name}:`))
    if (line === undefined) return [name]
    // What was required may have become optional.
    const present = line.split(' ').flatMap(term => [term, `${term}!`])
    const terms = signature.split(' ').filter(Boolean)
    return terms.filter(term => !present.includes(term)).map(term => `${name} ${term}`)
  })
  assertListed('command', lost)
})

test(`every setting of release ${version} has its default and its range`, () => {
  const defaults = settingsFrom([])
  const changed: string[] = []
  for (const [name, text] of readRows(version, 'settings.txt')) {
    if (!(name in settingDefinitions)) {
      changed.push(name)
      continue
    }
    const values: unknown[] = JSON.parse(text)
    const layers = values.map(value => ({ source: version, values: { [name]: value } }))
    // Throws for a refused value.
    settingsFrom(layers)
    const present = defaults[name as SettingName]
    if (present !== values[0]) changed.push(`${name}=${present}`)
  }
  assertListed('setting', changed)
})

test(`the library has every export of release ${version}`, async () => {
  const present = await describeExports(projectRoot)
  const recorded = readRows(version, 'exports.txt').map(row => row.join(': '))
  assertListed(
    'export',
    recorded.filter(line => !present.includes(line)),
  )
})

const pathOf = (term: string): string => term.slice(0, term.indexOf('='))
const withoutMark = (term: string): string => term.replace(/!$/, '')

/** Returns the fields that are gone, and the fields that a request must have now. */
function brokenFields(recorded: readonly string[], present: readonly string[]): string[] {
  const kept = present.map(withoutMark)
  const lost = recorded.map(withoutMark).filter(term => !kept.includes(term))
  const knownPaths = ['query', 'body', ...recorded.map(pathOf)]
  const wasRequired = recorded.filter(term => term.endsWith('!')).map(pathOf)
  // A new field of a response must be optional too, because today's commands read the responses of that release.
  const demanded = present.filter(term => {
    const parent = pathOf(term).replace(/\.[^.]*$/, '')
    return term.endsWith('!') && !wasRequired.includes(pathOf(term)) && knownPaths.includes(parent)
  })
  return [...lost, ...demanded]
}

test(`every route of release ${version} has its fields, and requires no further ones`, async () => {
  const lines = await describeRoutes(projectRoot)
  const broken = readRows(version, 'routes.txt').flatMap(([route, fields]) => {
    const present = lines.find(line => line.startsWith(`${route}:`))
    if (present === undefined) return [route]
    const terms = present.split(' ').slice(2)
    return brokenFields(fields.split(' ').filter(Boolean), terms).map(term => `${route} ${term}`)
  })
  assertListed('route', broken)
})

test(`the responses of release ${version} pass their schemas, and lose no field`, async () => {
  const routes = (await apiTables()).flatMap(table => table.routes)
  const responses = JSON.parse(readRecorded(version, 'responses.json'))
  for (const [key, json] of Object.entries(responses)) {
    const route = routes.find(({ method, path }) => `${method} ${path}` === key) as JsonRoute
    if (removedNames.includes(`route ${key}`)) continue
    const read = readResponse(route, 'edge', 200, JSON.stringify(json))
    assert.deepEqual(unlisted(lostIn(json, read, () => true, `route ${key} response`)), [])
  }
})
