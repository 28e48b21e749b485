import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkRule } from './check-rule.ts'
import { decodeRule, refuseReservedPaths } from './encoded-rule.ts'
import { ruleLimits, type SiteRule } from './site-rule.ts'

const pathStart = '/.inxt/rule/'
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

/** Returns a rule as release 0.6.0 signs it. */
function encode(rule: SiteRule): SiteRule {
  const { form, sessionS, ...rest } = rule as Extract<SiteRule, { action: 'password' }>
  const { queries, paths, ...when } = rule.when ?? {}
  const { queries: exceptQueries, ...unless } = rule.unless ?? {}
  const json = JSON.stringify({ form, sessionS, queries, exceptQueries, hasPaths: paths && true })
  const partPattern = new RegExp(`.{1,${ruleLimits.pathLengthMax - pathStart.length}}`, 'g')
  const parts = Buffer.from(json).toString('base64url').match(partPattern)!
  return {
    ...rest,
    when: { ...when, paths: [...(paths ?? ['/*']), ...parts.map(part => pathStart + part)] },
    ...(rule.unless && { unless }),
  }
}

test('an encoded rule is read as it was written', () => {
  for (const rule of rules) assert.deepEqual(decodeRule(checkRule(encode(rule))), rule)
})

test('other rules apply as they are stored', () => {
  for (const rule of [...rules, encode({ action: 'allow', when: { queries } })])
    assert.equal(decodeRule(rule), rule)
})

test('additions that are unknown or invalid leave the wider rule in force', () => {
  for (const json of [
    '',
    'null',
    '{}',
    '{"form":true}',
    '{"queries":[]}',
    '{"queries":[{"name":"a"}],"later":1}',
  ]) {
    const paths = ['/*', `${pathStart}${Buffer.from(json).toString('base64url')}`]
    const stored: SiteRule = { action: 'block', when: { paths } }
    assert.equal(decodeRule(stored), stored)
  }
})

test('a path that would be read as an addition is refused', () => {
  for (const rule of rules) {
    refuseReservedPaths(rule)
    assert.throws(() => refuseReservedPaths(encode(rule)), /is reserved/)
  }
})
