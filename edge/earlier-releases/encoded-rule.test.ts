import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkRule } from '../rules/check-rule.ts'
import { RulePaths } from '../rules/rule-paths.ts'
import type { SiteRule } from '../rules/site-rule.ts'
import { decodeRule, encodeRule, requireEncodable } from './encoded-rule.ts'

const queries = [{ name: 'do', value: 'lög*' }, { name: 'id' }]
const form = { action: 'password', secret: 'USERS', form: true, sessionS: 60 } as const
const long = Array.from({ length: 20 }, (_, i) => ({ name: `${i}`, value: 'v'.repeat(200) }))
const rules: SiteRule[] = [
  { ...form, when: {} },
  { ...form, when: { paths: ['/*'] }, unless: { paths: ['/open'] }, note: 'a note' },
  { action: 'password', secret: 'USERS', when: { paths: ['/staff/*'], queries } },
  { action: 'auth', url: 'http://auth.example/', when: {}, unless: { queries } },
  { action: 'block', when: { hosts: ['a.example'], queries: long }, unless: { addresses: ['192.0.2.7'] } },
  { action: 'maintenance', when: { queries }, unless: { queries: [{ name: 'key' }] } },
]

test('a stored rule that keeps visitors out has only the fields of release 0.5.0, and covers its pages', () => {
  for (const rule of rules) {
    const stored = checkRule(encodeRule(rule))
    assert.doesNotMatch(JSON.stringify(stored), /"(form|sessionS|queries)"/)
    assert.ok(new RulePaths(stored.when!.paths, stored.unless?.paths).coversAny([['staff', 'a']]))
    assert.deepEqual(decodeRule(stored), rule)
  }
})

test('a rule that is read and stored again is the same, so its signature stays valid', () => {
  for (const rule of [...rules, form, { ...form, unless: {} }]) {
    const stored = encodeRule(checkRule(rule))
    assert.deepEqual(encodeRule(decodeRule(JSON.parse(JSON.stringify(stored)))), stored)
  }
})

test('other rules are stored as they are', () => {
  for (const rule of [{ action: 'allow', when: { queries } }, { action: 'block' }] satisfies SiteRule[])
    assert.equal(encodeRule(rule), rule)
})

test('additions that are unknown or invalid leave the wider rule in force', () => {
  for (const json of [
    '',
    'null',
    '{"form":true}',
    '{"queries":[]}',
    '{"queries":[{"name":"a"}],"later":1}',
  ]) {
    const paths = ['/*', `/.inxt/rule/${Buffer.from(json).toString('base64url')}`]
    const stored: SiteRule = { action: 'block', when: { paths } }
    assert.equal(decodeRule(stored), stored)
  }
})

test('a rule without room for its form is refused', () => {
  const withPaths = (length: number) => ({
    ...form,
    when: { paths: Array.from({ length }, (_, i) => `/${i}`) },
  })
  checkRule(encodeRule(withPaths(19)))
  assert.throws(() => encodeRule(withPaths(20)), { code: 'input/invalid' })
})

test('a path that would be read as an addition is refused', () => {
  for (const rule of rules) {
    requireEncodable(rule)
    assert.throws(() => requireEncodable(encodeRule(rule)), /is reserved/)
  }
})
