import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { lostProtection, protectionOfFile } from './lost-protection.ts'

const file = (json: object) => protectionOfFile(JSON.stringify(json))
const rules = (...access: object[]) => file({ access: access.map(rule => ({ path: '/a/*', ...rule })) })
const password = { passwordSecret: 'A' }

test('a relaxed rule is lost, and a tightened one is not', () => {
  const rows: [strong: object, weak: object][] = [
    [password, { ...password, path: '/a/b/*' }],
    [
      { ...password, path: '/A' },
      { ...password, path: '/a/b' },
    ],
    [{ rate: '1/s' }, { rate: '1/s', path: '/A' }],
    [{ ...password, path: '/a*' }, password],
    [password, { ...password, except: '/a/b' }],
    [
      { ...password, except: '/a/b/c' },
      { ...password, except: '/a/b/*' },
    ],
    [password, { ...password, methods: 'POST' }],
    [{ ...password, rate: '1/s' }, password],
    [{ deny: '192.0.2.0/24' }, { deny: '192.0.2.0' }],
    [{ deny: ['DE', 'AT'] }, { deny: 'DE' }],
    [{ deny: '2001:db8::/32' }, { deny: '2001:DB8::1' }],
    [{ allow: '192.0.2.1' }, { allow: '192.0.2.0/24' }],
    [{ allow: '192.0.2.1' }, { allow: ['192.0.2.1', 'DE'] }],
    [{ allow: [] }, password],
    [{ rate: '10/min' }, { rate: '10/s' }],
    [{ rate: '1/s' }, { rate: '60/min' }],
  ]
  for (const [strong, weak] of rows) {
    const counts = [lostProtection(rules(strong), rules(weak)), lostProtection(rules(weak), rules(strong))]
    assert.deepEqual(
      counts.map(lost => lost.length),
      [1, 0],
      JSON.stringify([strong, weak]),
    )
  }
})

test('a missing file, another secret and a neighbouring path lose a password, and a split rule keeps it', () => {
  for (const next of [
    protectionOfFile(),
    rules({ passwordSecret: 'B' }),
    rules({ ...password, path: '/ab*' }),
  ])
    assert.deepEqual(lostProtection(rules(password), next), ['password (secret A): path /a/*'])
  const split = rules({ ...password, path: '/b' }, password)
  assert.deepEqual(lostProtection(rules({ ...password, path: ['/a/*', '/b'] }), split), [])
  assert.equal(lostProtection(file({ httpsOnly: true }), file({})).length, 1)
})

test('an earlier expiry and a new exemption weaken the rule of a site', () => {
  const count = (before: SiteRule[], after: SiteRule[]): number =>
    lostProtection({ rules: before, httpsOnly: false }, { rules: after, httpsOnly: false }).length
  const block: SiteRule = { action: 'block', when: { agents: ['bot'] } }
  const allow: SiteRule = { action: 'allow', when: { countries: ['DE'] } }
  assert.equal(count([block], [{ ...block, expiresAt: 1 }]), 1)
  assert.equal(count([block], [block, allow]), 1)
  assert.equal(count([block], [block, { ...allow, skips: ['limit'] }]), 0)
  assert.equal(count([block, allow, { action: 'maintenance' }], [allow, block]), 0)
})

test('a final slash and an exception for other pages lose nothing', () => {
  const count = (path: string, next: object): number =>
    lostProtection(rules({ ...password, path }), rules({ ...password, path: '/*', ...next })).length
  for (const path of ['/a/', '/a/*', '/a/b']) assert.equal(count(path, { path: '/a' }), 0, path)
  assert.equal(count('/a/*', { except: ['/health', '/public/*'] }), 0)
  for (const except of ['/A/b', '/%61/b', '/:any/b', '/*.css', '/a.html', '/a*'])
    assert.equal(count('/a/*', { except }), 1, except)
})
