// The present source offers all that the recorded releases offered. test/e2e/released-data.test.ts opens their data.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type JsonRoute, readResponse } from '../../base/api/response.ts'
import type { SettingName } from '../../config/all-settings.ts'
import { renamedIn, settingsFrom } from '../../config/merge-settings.ts'
import { checkReport } from '../../registry-contract/payments/usage-report.ts'
import { projectRoot } from '../harness/processes.ts'
import { apiTables } from '../manual/api-tables.ts'
import { describeExports, describeRoutes, signatureOf } from './describe-interface.ts'
import { commandFor } from './parse-command.ts'
import { readRecorded, readRows, releasesWith } from './recordings.ts'

const backupFolder = 'edge upgrade --backup-folder<>="/var/backups/inxt"'
/** An answer may have only one address, so a shorter delay would fail visits during a restart. */
const shutdownDelay = 'edge.shutdownDelayMs=95000'
/** Connections stay open for longer, unless memory or descriptors are short. */
const keepAlive = 'http.keepAliveMs=75000'
/** A full store evicted locks and sessions. */
const noEviction = 'redis.evictionPolicy=noeviction'

/** Differences that break no script, each with its reason. */
const accepted: Readonly<Record<string, readonly string[]>> = {
  // The option remains, and the command chooses its default (client/team/usual-invitation.ts).
  '0.3.0 commands': ['network invite --uses<>=20'],
  // The option remains. Without it, the edge saves its data by itself, which a half-full disk has room for.
  '0.5.0 commands': [backupFolder],
  '0.6.0 commands': [backupFolder],
  '0.7.0 commands': [backupFolder],
  // Higher limits, and no guessed lifetimes, which disclosed personal responses.
  '0.4.0 settings': [
    shutdownDelay,
    'http.headBytesMax=81920',
    keepAlive,
    'cache.heuristicPercent=0',
    'functions.processesMax=64',
    noEviction,
  ],
  '0.5.0 settings': [
    shutdownDelay,
    'http.headBytesMax=81920',
    keepAlive,
    'cache.heuristicPercent=0',
    noEviction,
  ],
  '0.6.0 settings': [shutdownDelay, keepAlive, 'cache.heuristicPercent=0', noEviction],
  '0.7.0 settings': [shutdownDelay, keepAlive, 'cache.heuristicPercent=0', noEviction],
  '0.8.0 settings': [shutdownDelay, keepAlive, noEviction],
  '0.9.0 settings': [noEviction],
}

/** The arguments of commands that accept only certain words. */
const choices: Readonly<Record<string, readonly string[]>> = {
  completion: ['bash'],
  'network invite': ['edge'],
  'network role': ['ada', 'viewer'],
  'edge behind': ['nginx'],
  'edge in-front-of': ['nginx'],
  'edge extract': ['1', 'site', '1', '1'],
  'team role': ['1', '1', 'viewer'],
}

for (const version of releasesWith('commands.txt'))
  test(`every command of release ${version} has its arguments, options and defaults`, async () => {
    const lost: string[] = []
    for (const [name, signature] of readRows(version, 'commands.txt')) {
      const terms = signature.split(' ').filter(Boolean)
      const required = terms.filter(term => term.endsWith('!'))
      const values = required.flatMap(term => (term.startsWith('-') ? [term.replace('<>!', ''), '1'] : ['1']))
      const command = await commandFor([...name.split(' '), ...(choices[name] ?? values)])
      // What was required may have become optional.
      const present = signatureOf(command).flatMap(term => [term, `${term}!`])
      lost.push(...terms.filter(term => !present.includes(term)).map(term => `${name} ${term}`))
    }
    assert.deepEqual(lost, accepted[`${version} commands`] ?? [])
  })

for (const version of releasesWith('settings.txt'))
  test(`every setting of release ${version} has its default and its range`, () => {
    const defaults = settingsFrom([])
    const changed: string[] = []
    for (const [name, text] of readRows(version, 'settings.txt')) {
      const values: unknown[] = JSON.parse(text)
      const layers = values.map(value => ({ source: version, values: { [name]: value } }))
      // Throws for an unknown name or a refused value.
      settingsFrom(layers)
      const present = defaults[renamedIn(layers)[0]?.newName ?? (name as SettingName)]
      if (present !== values[0]) changed.push(`${name}=${present}`)
    }
    assert.deepEqual(changed, accepted[`${version} settings`] ?? [])
  })

for (const version of releasesWith('exports.txt'))
  test(`the library has every export of release ${version}`, async () => {
    const present = await describeExports(projectRoot)
    const recorded = readRows(version, 'exports.txt').map(row => row.join(': '))
    assert.deepEqual(
      recorded.filter(line => !present.includes(line)),
      [],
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

for (const version of releasesWith('routes.txt'))
  test(`every route of release ${version} has its fields, and requires no further ones`, async () => {
    const lines = await describeRoutes(projectRoot)
    const broken = readRows(version, 'routes.txt').flatMap(([route, fields]) => {
      const present = lines.find(line => line.startsWith(`${route}:`))
      if (present === undefined) return [route]
      const terms = present.split(' ').slice(2)
      return brokenFields(fields.split(' ').filter(Boolean), terms).map(term => `${route} ${term}`)
    })
    assert.deepEqual(broken, accepted[`${version} routes`] ?? [])
  })

for (const version of releasesWith('responses.json'))
  test(`the responses of release ${version} pass their schemas, and lose no field`, async () => {
    const routes = (await apiTables()).flatMap(table => table.routes)
    const responses = JSON.parse(readRecorded(version, 'responses.json'))
    for (const [key, json] of Object.entries(responses)) {
      const route = routes.find(({ method, path }) => `${method} ${path}` === key) as JsonRoute
      assert.deepEqual(readResponse(route, 'edge', 200, JSON.stringify(json)), json, key)
    }
    const reports = responses['GET /inxt/usage-reports']?.reports ?? []
    assert.deepEqual(reports.map(checkReport), reports)
  })
