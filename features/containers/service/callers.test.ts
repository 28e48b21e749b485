import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { packRules, packSiteRule } from '../../../edge/rules/packed-rules.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import { placeholderOf } from '../../../edge/sites/encrypted-rules.ts'
import { createCallerCheck } from './callers.ts'
import { readCompose } from './compose/compose-file.ts'

const password = '{ "access": [{ "path": "/*", "passwordSecret": "STAFF" }] }'
const rules: Record<string, string> = { payroll: password, 'shop-admin': password, shop: '{}', invalid: '{' }
const check = createCallerCheck(
  {
    belongTogether: site => site !== 'stranger',
    rootOf: site => (site === 'shop-hidden' ? undefined : site),
  },
  {
    async read(root, path) {
      if (root === 'offline') throw new Fault('net/unreachable', 'no provider answers')
      return new Map(root in rules ? [[path, Buffer.from(rules[root]!)]] : [])
    },
  },
  () => ({ isRestricted: site => site === 'ruled', of: () => undefined }),
)
const compose = (options: string) =>
  readCompose(`services: { web: { image: x, ports: [80] } }\nx-inxt: { ${options} }`, {})
const application = compose(
  'callers: [intranet, stranger], port: 80, entrances: { admin: "web:81", api: "web:82", hidden: "web:83" }',
)

const calls: [site: string, target: string, refusal?: RegExp][] = [
  ['payroll', 'payroll'],
  ['intranet', 'payroll'],
  ['blog', 'payroll', /does not list blog/],
  ['payroll-api', 'payroll', /does not list/],
  ['stranger', 'payroll', /only the sites of its owner/],
  ['stranger', 'shop'],
  ['blog', 'api.shop'],
  ['stranger', 'api.shop', /only the sites of its owner/],
  ['shop-admin', 'admin.shop'],
  ['shop-api', 'admin.shop', /does not list/],
  ['blog', 'hidden.shop', /does not list/],
  ['shop', 'other.shop', /has no ingress other/],
  ['blog', 'ruled', /does not list/],
  ['intranet', 'ruled'],
  ['blog', 'invalid', /does not list/],
  ['blog', 'offline', /cannot be read/],
]
for (const [site, target, refusal] of calls)
  test(`${site} ${refusal ? 'cannot' : 'can'} forward to ${target}`, async t => {
    assert.match((await check({ site, target }, application, t)) ?? '', refusal ?? /^$/)
  })

const login = { action: 'password', secret: 'STAFF' } as const
const admin = { ...login, when: { paths: ['/admin'] } }
const encrypted = 'encrypted '
/** A text is a `_proxy.json`. */
type Protection = SiteRule | string | undefined
const ingresses: [main: Protection, own: Protection, isOpen: boolean, callers?: string[]][] = [
  [login, undefined, false],
  [password, undefined, false],
  ['{', undefined, false],
  [admin, undefined, true],
  [{ action: 'block', when: { paths: ['/.env'] } }, undefined, true],
  [{ action: 'block', unless: { addresses: ['192.0.2.0/24'] } }, undefined, false],
  [login, admin, false],
  [login, { ...login, when: { methods: ['POST'] } }, false],
  [login, '{ "access": [{ "path": "/*", "rate": "10/s" }] }', false],
  [login, undefined, true, ['app-api']],
  [login, password, true],
  [password, login, true],
  [admin, admin, true],
  [encrypted + password, undefined, false],
  [`${encrypted}{}`, undefined, true],
  [login, encrypted + password, true],
  [login, `${encrypted}{ "access": [{ "path": "/admin", "allow": "192.0.2.1" }] }`, false],
  [{ action: 'block', when: { addresses: ['192.0.2.1'] } }, undefined, true],
  [{ action: 'limit', count: 1, periodS: 1 }, undefined, true],
  [{ ...login, when: { hosts: ['staging.example.org'] } }, undefined, true],
  ['{ "access": [{ "path": "/*", "rate": "10/s", "deny": "192.0.2.1" }] }', undefined, true],
]
test('a further ingress is closed while it is less protected than the main site', async t => {
  for (const row of ingresses) {
    const [main, own, isOpen, callers] = row
    const of = (site: string): Protection => (site === 'app' ? main : own)
    const stored = (text: string) =>
      text.startsWith(encrypted) ? placeholderOf('0'.repeat(32)) : Buffer.from(text)
    const check = createCallerCheck(
      { belongTogether: () => true, rootOf: site => site },
      {
        read: async (root, path) =>
          new Map(typeof of(root) === 'string' ? [[path, stored(`${of(root)}`)]] : []),
      },
      () => ({
        isRestricted: site => typeof of(site) === 'object',
        of: site =>
          typeof of(site) === 'object' ? packRules([packSiteRule('1', of(site) as SiteRule)]) : undefined,
      }),
      async site => Buffer.from(`${of(site)}`.slice(encrypted.length)),
    )
    for (const site of own === undefined ? ['app-api', 'blog'] : ['app-api']) {
      const refusal = await check({ site, target: 'api.app' }, { ...application, callers }, t)
      assert.match(refusal ?? '', isOpen ? /^$/ : /app-api is less protected than app/, JSON.stringify(row))
    }
  }
})

test('callers are a list of site names', () => {
  for (const value of ['blog', '["*"]', '[blog.example.org]'])
    assert.throws(() => compose(`callers: ${value}`), /x-inxt.callers/)
})
