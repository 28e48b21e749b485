import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { root } from '../groups.ts'
import { coversChange, selectByName } from './selection.ts'
import { type Suite, suites } from './suites.ts'

const table = {
  dns: { summary: '', command: 'test/dns.ts', covers: ['resolver', 'docs/dns.md'] },
  'dns-slow': { summary: '', command: 'test/dns.ts --slow', covers: [] },
  'web-1': { summary: '', command: 'test/web/main.ts', covers: ['edge/cache', 'client'] },
  'web-2': { summary: '', command: 'test/web/main.ts', preparation: 'test/pack.ts x64', covers: [] },
  templates: { summary: '', command: 'test/templates.ts', covers: [], needsArguments: true },
} satisfies Record<string, Suite>
const texts: Record<string, string> = {
  'test/dns.ts': "import { lab } from './bed/lab.ts'\nimport { get } from '../edge/get.ts'",
  'test/bed/lab.ts': "import '../dns.ts'\nawait import('./links.ts')",
}

describe('long suites by name', () => {
  test('no name means all that need no arguments', () => {
    assert.deepEqual(selectByName(table, []).names, ['dns', 'dns-slow', 'web-1', 'web-2'])
  })

  test('a name means its suite, or else its family, and each suite runs once', () => {
    assert.deepEqual(selectByName(table, ['web', 'dns', 'web-2']), {
      names: ['web-1', 'web-2', 'dns'],
      args: [],
    })
  })

  test('a single suite gets the remaining words', () => {
    assert.deepEqual(selectByName(table, ['dns', '--only', 'web']), {
      names: ['dns'],
      args: ['--only', 'web'],
    })
  })

  test('an unknown name, and arguments for several suites, are refused', () => {
    for (const words of [['dsn'], ['constructor'], ['dns', 'web-1', 'dsn'], ['web', '--seed']])
      assert.throws(() => selectByName(table, words), new RegExp(`${words.at(-1)} is no suite`))
  })
})

describe('long suites by change', () => {
  for (const [path, expected] of Object.entries({
    'resolver/wire/name.ts': ['dns'],
    'docs/dns.md': ['dns'],
    'edge/cache/store.ts': ['web-1'],
    'features/shop/client/orders.ts': ['web-1'],
    'features/shop/service/orders.ts': [],
    'edge/cache-keys.ts': [],
    'edge/get.ts': [],
    'resolver/wire/name.test.ts': [],
    'test/dns.ts': ['dns', 'dns-slow'],
    'test/bed/links.ts': ['dns', 'dns-slow'],
    'test/web/site.py': ['web-1', 'web-2'],
    'test/pack.ts': ['web-2'],
    'test/other.ts': [],
    'package-lock.json': Object.keys(table),
  }))
    test(`${path} calls for ${expected.join(', ') || 'none'}`, () => {
      const covering = Object.entries(table).filter(([, suite]) =>
        coversChange(suite, [path], file => texts[file]),
      )
      assert.deepEqual(Object.keys(Object.fromEntries(covering)), expected)
    })
})

describe('the table of long suites', () => {
  test('names only files and folders that exist', () => {
    const paths = Object.values(suites).flatMap(({ command, preparation = command, covers }) => [
      command.split(' ')[0]!,
      preparation.split(' ')[0]!,
      ...covers,
    ])
    assert.deepEqual(
      paths.filter(path => !existsSync(join(root, path))),
      [],
    )
  })

  test('covers every folder of the product', () => {
    const others = /^(\.|(dist|docs|examples|loadtests|node_modules|release|sim|test)$)/
    const covered = new Set(Object.values(suites).flatMap(({ covers }) => covers))
    const withSources = readdirSync(root, { withFileTypes: true })
      .filter(entry => entry.isDirectory() && !others.test(entry.name))
      .filter(({ name }) => readdirSync(join(root, name)).some(file => /\.(ts|mjs)$/.test(file)))
    assert.deepEqual(
      withSources.map(({ name }) => name).filter(name => !covered.has(name)),
      [],
    )
  })
})
