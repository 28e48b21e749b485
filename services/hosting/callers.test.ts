import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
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
  site => site === 'ruled',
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

test('callers are a list of site names', () => {
  for (const value of ['blog', '["*"]', '[blog.example.org]'])
    assert.throws(() => compose(`callers: ${value}`), /x-inxt.callers/)
})
