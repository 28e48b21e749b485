import assert from 'node:assert/strict'
import { test } from 'node:test'
import { leaveDns } from './leave-dns.ts'

const hourMs = 3_600_000

test('the last serving edge stays in DNS and does not wait', { timeout: 10_000 }, async t => {
  const leave = t.mock.fn()
  await leaveDns({ hasOthers: () => false, onChange() {}, leave }, hourMs)
  assert.equal(leave.mock.callCount(), 0)
})

test('an edge leaves, and waits only while another one serves', { timeout: 10_000 }, async t => {
  const leave = t.mock.fn()
  let hasOthers = true
  let changed = (): void => {}
  const onChange = (action: () => void): void => {
    changed = action
  }
  const left = leaveDns({ hasOthers: () => hasOthers, onChange, leave }, hourMs).then(() => 'ended')
  changed()
  assert.equal(leave.mock.callCount(), 1)
  assert.equal(await Promise.race([left, new Promise(resolve => setImmediate(resolve, 'waits'))]), 'waits')
  hasOthers = false
  changed()
  assert.equal(await left, 'ended')
})
