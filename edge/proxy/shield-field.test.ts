import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgeRequestField, readEdgeRequest, readShieldReply, withShieldReply } from './shield-field.ts'

test('requests have the values that released edges send and read', () => {
  for (const [text, request] of [
    ['root', { version: 'root' }],
    ['root; relay', { version: 'root', isForRelay: true }],
    ['function e30=', { call: '{}' }],
  ] as const) {
    assert.deepEqual(edgeRequestField(request), ['x-inxt-shield', text])
    assert.deepEqual(readEdgeRequest([['X-Inxt-Shield', text]]), request)
  }
})

test('so have replies, which replace the value of an origin', () => {
  for (const [text, reply] of [
    ['root', { version: 'root' }],
    ['ran', { hasRun: true }],
    ['silent', { failure: 'silent' }],
  ] as const) {
    assert.deepEqual(withShieldReply([['X-Inxt-Shield', 'other']], reply), [['x-inxt-shield', text]])
    assert.deepEqual(readShieldReply([['X-Inxt-Shield', text]]), reply)
  }
})
