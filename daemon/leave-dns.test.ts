// Test inputs: deploy

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { backgroundMs } from '../config/function-settings.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { handoverMsMax } from './edge.ts'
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

test('by default, an edge outlasts its answers in Chromium, and no service manager kills it earlier', () => {
  const settings = settingsFrom([])
  const delayMs = settings['edge.shutdownDelayMs']
  const chromiumMs = 60_000
  assert.ok(delayMs > 1000 * settings['dns.addressTtlS'] + chromiumMs)
  const stopMs = handoverMsMax + delayMs + settings['http.drainMs'] + backgroundMs
  for (const [file, pattern, unitMs] of [
    ['systemd/inxt-edge.service', /^TimeoutStopSec=(\d+)$/m, 1000],
    ['kubernetes/edge.yaml', /terminationGracePeriodSeconds: (\d+)$/m, 1000],
    ['container/compose.yaml', /stop_grace_period: (\d+)m$/m, 60_000],
    ['ansible/roles/edge/templates/inxt-edge.sh', /--retry TERM\/(\d+)/, 1000],
  ] as const) {
    const text = readFileSync(new URL(`../deploy/${file}`, import.meta.url), 'utf8')
    assert.ok(Number(pattern.exec(text)?.[1]) * unitMs > stopMs, file)
  }
})
