import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { editableSettings } from './api/settings.ts'
import { mergeSettings } from './resolver-settings.ts'
import { parseYaml } from './yaml-settings.ts'

// Test inputs: docs/resolver.md docs/resolver/blocking.md
const read = (path: string): Promise<string> => readFile(join(import.meta.dirname, '../docs', path), 'utf8')
const page = (await read('resolver.md')) + (await read('resolver/blocking.md'))

function documentedDefaults(heading: string): Record<string, unknown> {
  const section = page.split('\n## ').find(part => part.startsWith(`${heading}\n`)) ?? ''
  const rows = [...section.matchAll(/^\| `(\w+)` \| `?(.*?)`? \|/gm)]
  return Object.fromEntries(rows.map(([, key, value]) => [key, parse(value!)]))
}

test('the manual has every key of resolver.yaml, with its default', () => {
  assert.deepEqual(documentedDefaults('The keys of resolver.yaml'), mergeSettings({}, {}))
})

test('the manual has every key of a client and of a schedule', () => {
  const { clients, schedules } = editableSettings.entries
  const keysOf = (object: object): string[] => Object.keys(object).sort()
  assert.deepEqual(keysOf(documentedDefaults('The keys of a client')), keysOf(clients.item.entries))
  assert.deepEqual(keysOf(documentedDefaults('The keys of a schedule')), keysOf(schedules.item.entries))
})

test('valid YAML that joins entries or drops a word is named with its line', () => {
  const doubtsOf = (text: string): string => {
    const doubts: string[] = []
    parseYaml(text, 'f', what => doubts.push(what))
    return doubts.join()
  }
  assert.match(doubtsOf('privateDomain:\r\n  - a\r\n    - b'), /^f:2: this is read as "a - b": indent/)
  for (const tag of ['!', '!important']) assert.match(doubtsOf(`rules:\n  - ${tag} a`), /^f:2: .* as "a": /)
  assert.equal(doubtsOf('page:\nrules:\n  - "! a" # why\n  - !!str 1\n  - a - b\n  - https://a/#b'), '')
})
