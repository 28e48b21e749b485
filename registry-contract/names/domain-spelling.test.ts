import assert from 'node:assert/strict'
import { test } from 'node:test'
import { domainHash } from './domain-claims.ts'
import { claimSpelling, domainOfSpelling, isDomainName } from './domain-spelling.ts'
import { isLabel } from './label.ts'

test('the name of every zone has a spelling that the contract accepts', () => {
  for (const name of ['0/26.2.0.192.in-addr.arpa', '_acme-challenge.example.org', '_z2f.example', '_.z']) {
    const spelling = claimSpelling(name)
    assert.ok(spelling.split('.').every(isLabel), spelling)
    assert.equal(domainOfSpelling(spelling), name)
    assert.notEqual(domainHash(name), undefined)
    assert.equal(domainHash(spelling), undefined)
  }
})

test('host names keep their spelling, also those that look escaped', () => {
  for (const name of [
    'example.com',
    'zz--shop.example',
    'zz--z61.example',
    'zz--z2e.example',
    'zz--z5fz.a',
  ]) {
    assert.equal(claimSpelling(name), name)
    assert.equal(domainOfSpelling(name), name)
  }
})

test('other texts are no domains', () => {
  for (const text of [
    '',
    '.',
    'a..b',
    'a.',
    'A.b',
    'a b',
    '*.a',
    '../a',
    '/etc.a',
    'a'.repeat(64),
    `${'a.'.repeat(127)}a`,
  ])
    assert.equal(isDomainName(text), false, text)
})
