import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ruleWarnings } from './rule-warnings.ts'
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
