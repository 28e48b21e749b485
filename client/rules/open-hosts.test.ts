import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RuleConditions, SiteRule } from '../../edge/rules/site-rule.ts'
import { protectsSomeHosts, settleHosts } from './open-hosts.ts'

const own = 'shop.inxt'
const siteWith = (...ofDomains: string[]) => ({ own, ofDomains, isComplete: true })
const password = (when: RuleConditions, unless?: RuleConditions): SiteRule => ({
  action: 'password',
  secret: 'A',
  when,
  ...(unless && { unless }),
})

test('only a rule that hides pages at some hosts needs a decision', () => {
  const hosts = ['a.test']
  const rows: [SiteRule, boolean][] = [
    [password({ hosts }), true],
    [{ action: 'auth', url: 'app:sso', when: { hosts } }, true],
    [{ action: 'block', when: { hosts }, unless: { addresses: ['192.0.2.1'] } }, true],
    [{ action: 'block', when: { hosts, paths: ['/admin'] } }, true],
    [password({ paths: ['/admin'] }, { hosts }), false],
    [password({ hosts: [`home.${own}`] }), false],
    [{ action: 'block', when: { hosts } }, false],
    [{ action: 'block', when: { hosts, paths: ['/a'], countries: ['DE'] } }, false],
    [{ action: 'maintenance', when: { hosts } }, false],
    [{ action: 'redirect', to: '/', when: { hosts } }, false],
  ]
  for (const [rule, expected] of rows)
    assert.equal(protectsSomeHosts(rule, own), expected, JSON.stringify(rule))
})

test('each host that stays open must be named, except a wildcard above a protected one', () => {
  const site = siteWith('a.test', '*.a.test', '*.b.test')
  const when = { hosts: ['staging.a.test'] }
  assert.throws(() => settleHosts(password(when), site, []), { hint: /'shop.inxt,a.test,\*.b.test'/ })
  const decided = password(when, { hosts: [own, 'a.test', '*.b.test'] })
  assert.equal(settleHosts(decided, site, []), decided)
})

test('a host that another rule closes for good is not open', () => {
  const rule = password({ hosts: ['a.test'], paths: ['/staff'] })
  const when = { hosts: [own] }
  for (const other of [
    { action: 'block', when },
    { action: 'redirect', to: 'https://a.test', when },
  ] as const)
    assert.deepEqual(
      settleHosts(rule, siteWith('a.test'), [other]),
      password({ paths: ['/staff'] }, { hosts: [own, `*.${own}`] }),
    )
  const partial: SiteRule[] = [
    { action: 'block', when, expiresAt: 8e15 },
    { action: 'block', when: { ...when, countries: ['DE'] } },
    { action: 'block', when: { ...when, paths: ['/other'] } },
    { action: 'maintenance', when },
  ]
  assert.throws(() => settleHosts(rule, siteWith('a.test'), partial), { message: /open at shop.inxt/ })
})

test('a rule is not extended to hosts that are unknown', () => {
  const rule = password({ hosts: [own, 'staging.a.test'] })
  for (const site of [{ ...siteWith(), isComplete: false }, siteWith('*.a.test')])
    assert.throws(() => settleHosts(rule, site, []), { message: /further hosts/ })
})
