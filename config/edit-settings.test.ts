import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSettings } from './edit-settings.ts'

const rows: [what: string, before: string, after: string][] = [
  ['an empty file', '{}', '{\n  "gateway.subdomains": "off"\n}'],
  ['a flat name', '{ "gateway.subdomains": true }', '{ "gateway.subdomains": "off" }'],
  [
    'a nested name after another object',
    '{ "dns": { "port": 53 }, "gateway": { "subdomains": "on", }, }',
    '{ "dns": { "port": 53 }, "gateway": { "subdomains": "off", }, }',
  ],
  [
    'comments and texts that look like settings',
    '{\n  "log.file": "{\\"a\\": //}" // "gateway.subdomains": "on"\n}\n/* } */',
    '{\n  "log.file": "{\\"a\\": //}", // "gateway.subdomains": "on"\n  "gateway.subdomains": "off"\n}\n/* } */',
  ],
  ['a trailing comma', '{ "dns.port": 53, }', '{ "dns.port": 53,\n  "gateway.subdomains": "off"\n}'],
]
for (const [what, before, after] of rows)
  test(`a setting is changed in ${what}`, () =>
    assert.equal(withSettings(before, { 'gateway.subdomains': 'off' }), after))
