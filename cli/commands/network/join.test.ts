import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exampleUrl, joinWarnings } from './join.ts'

test('a publisher learns that an invitation is for servers, and that a member keeps its name', () => {
  const joined = { account: '0x01', name: 'ada', isNew: true }
  const known = { ...joined, isNew: false }
  assert.deepEqual(joinWarnings(joined, 'publisher', 'ada'), [])
  assert.match(joinWarnings(joined, 'edge').join(), /invitation is for servers/)
  assert.deepEqual(joinWarnings(known, 'publisher'), [])
  assert.deepEqual(joinWarnings(known, 'publisher', 'ada'), [])
  assert.match(joinWarnings(known, 'publisher', 'bob').join(), /keeps its name/)
})

test('the example has https only on a network that serves it', () => {
  assert.equal(exampleUrl('cdn.example.org', [{ httpsPort: 443 }]), 'https://mysite.cdn.example.org/')
  assert.equal(exampleUrl('cdn.example.org', [{ httpsPort: 0 }]), 'http://mysite.cdn.example.org/')
})
