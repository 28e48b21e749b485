import assert from 'node:assert/strict'
import { test } from 'node:test'
import { machineText } from './register.ts'

test('the machine of a tunnel is named by its key, and any other by its address', () => {
  const text = (check: string) =>
    machineText({ addresses: ['192.0.2.1'], check, publisher: 'prefix12345678' })
  assert.equal(text('http:/inxt/carried/_21000.db.mysite'), '12345678 via 192.0.2.1')
  assert.equal(text('http:/health'), '192.0.2.1')
})
