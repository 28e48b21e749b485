import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { hiddenText, requireNothingHidden } from './hidden-records.ts'
import { readExport } from './read-export.ts'

const zoneOf = (domain: string, text: string) => ({
  domain,
  sets: text === '' ? [] : readExport({ file: 'export', text }, parseName(domain)).sets,
})
const add = (parent: string, child: string) =>
  requireNothingHidden(zoneOf('example.com', parent), zoneOf('dev.example.com', child))

test('a new subdomain must have the records that its parent has there', () => {
  const parent = 'dev CNAME host.example.net.\napi.dev TXT x\nolddev A 192.0.2.1\n'
  assert.throws(
    () => add(parent, ''),
    /of example\.com: api\.dev\.example\.com TXT, dev\.example\.com CNAME$/,
  )
  assert.throws(() => add(parent, '@ A 192.0.2.2\n'), /of example\.com: api\.dev\.example\.com TXT$/)
  assert.deepEqual(add(parent, '@ A 192.0.2.2\napi TXT x\n'), [])
})

test('a delegated subdomain needs its own records, and not the glue', () => {
  const parent = 'dev NS ns.dev\nns.dev A 192.0.2.1\n'
  assert.throws(() => add(parent, ''), /delegates dev\.example\.com to other name servers/)
  assert.deepEqual(add(parent, 'app A 192.0.2.2\n'), [])
})

test('the DS record that outlasts the old NS records does not keep a subdomain from returning', () => {
  const moving = zoneOf('example.com', `dev NS ns.example.net.\ndev DS 1 13 2 ${'ab'.repeat(32)}\n`)
  const parent = { ...moving, sets: moving.sets.filter(({ type }) => type === 'DS') }
  assert.equal(parent.sets.length, 1)
  assert.deepEqual(requireNothingHidden(parent, zoneOf('dev.example.com', '@ A 192.0.2.2\n')), [])
})

test('the end of a wildcard is named', () => {
  assert.match(add('* A 192.0.2.1\n', '').join(), /^\*\.example\.com no longer answers for dev\.example\.com/)
})

test('the message names the same records, in whatever order a scan has found them', () => {
  const hidden = [10, 3, 100, 1, 20, 2].map(number => `h${number} A`)
  assert.match(hiddenText('parent', 'child', hidden), /: h1 A, h2 A, h3 A, h10 A, h20 A, and 1 more$/)
})
