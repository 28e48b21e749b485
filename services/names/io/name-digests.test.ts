import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimsDigest, digestOf } from './name-digests.ts'

test('the digest of the claims is that of release 0.5.0, which knows only their spelling', () => {
  const claims = ['_a.example', 'b', 'b.example'].map(name => ({ name, owner: '0x1', site: '0x2' }))
  const earlier = ['b', 'b.example', 'zz--z5fa.example'].flatMap(name => [name, '0x1', '0x2'])
  assert.equal(claimsDigest(claims), digestOf(earlier))
})
