import assert from 'node:assert/strict'
import { test } from 'node:test'
import { failureOf } from './origin-connector.ts'

test('a failed connection does not tell visitors the address of the origin', () => {
  const error = new Error('connect ECONNREFUSED 192.0.2.7:80')
  const { what } = failureOf(Object.assign(error, { code: 'ECONNREFUSED', syscall: 'connect' }), false)
  assert.equal(what, 'connect econnrefused')
})
