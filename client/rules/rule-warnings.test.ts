import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasSecretException, ruleWarnings } from './rule-warnings.ts'
import { hostsOutside } from './unknown-hosts.ts'

test('an unknown method gets a warning', () => {
  assert.deepEqual(
    [...ruleWarnings({ action: 'block', when: { methods: ['PSOT', 'POST', 'PROPFIND'] } }, [])],
    ['PSOT is not a common HTTP method: check its spelling.'],
  )
})

test("a host outside the site's domains is found", () => {
  const own = ['shop.inxt', '*.inxt', 'example.com', 'www.example.com', '*.example.com']
  const others = ['exmaple.com', 'myexample.com', '*.example.org', 'blog.inxt']
  assert.deepEqual(hostsOutside(['shop.inxt', 'example.com'], [...own, ...others]), others)
})

test('a header or query that opens a rule counts as a secret, unless the rule is against hotlinks', () => {
  const unless = { headers: [{ name: 'x-token', value: '4711' }] }
  assert.ok(hasSecretException({ action: 'password', secret: 'USERS', unless }))
  assert.ok(
    hasSecretException({
      action: 'block',
      when: { paths: ['/api'] },
      unless: { queries: [{ name: 'key', value: '1' }] },
    }),
  )
  assert.ok(
    !hasSecretException({
      action: 'block',
      when: { headers: [{ name: 'referer', value: 'http*' }] },
      unless,
    }),
  )
  assert.ok(!hasSecretException({ action: 'password', secret: 'USERS', unless: { paths: ['/open'] } }))
})
