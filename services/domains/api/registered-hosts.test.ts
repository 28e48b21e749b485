import assert from 'node:assert/strict'
import { test } from 'node:test'
import { glueHolderOf, registrationHints } from './registered-hosts.ts'

const servers = ['a', 'b'].map((label, i) => ({
  host: `${label}.ns.cdn.example.com`,
  addresses: [`192.0.2.${i + 1}`],
}))
const hintsFor = (...domains: string[]) => registrationHints(domains.map(domain => ({ domain, servers })))

test('domains in the registry of the suffix get one hint together, and others none', () => {
  const [hint, ...more] = hintsFor('shop.com', 'blog.com', 'shop.net')
  assert.match(
    hint!,
    /holder of example\.com must register a\.ns\.cdn\.example\.com \(192\.0\.2\.1\) and b\./,
  )
  assert.deepEqual(more, [])
  assert.deepEqual(hintsFor('shop.net'), [hint])
  assert.deepEqual(hintsFor('shop.org', 'example.com', 'dev.shop.com', 'dev.example.com', 'com'), [])
})

test('glue belongs to the domain that contains the host', () => {
  assert.equal(glueHolderOf('example.com', 'a.ns.cdn.example.com'), 'example.com')
  assert.equal(glueHolderOf('shop.co.uk', 'a.ns.cdn.example.co.uk'), 'example.co.uk')
})
