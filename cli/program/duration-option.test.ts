import assert from 'node:assert/strict'
import { test } from 'node:test'
import { durationIn, durationMs } from './duration-option.ts'
import { expiryOf } from './keys.ts'

test('a flag accepts the durations of settings', () => {
  const rows = {
    '30s': 30_000,
    '5m': 300_000,
    '5min': 300_000,
    '1.5h': 5_400_000,
    '999999d': 999_999 * 86_400_000,
  }
  for (const [text, ms] of Object.entries(rows)) assert.equal(durationMs(text), ms, text)
  assert.ok(Math.abs(expiryOf('1.5h') - Date.now() - 5_400_000) < 60_000)
})

test('a flag refuses a duration that is ambiguous, empty or too long', () => {
  for (const text of [
    '',
    '30',
    '0s',
    '-5m',
    '1,5h',
    '5M',
    '5 months',
    '1.5s',
    'soon',
    '5m later',
    '999999999999d',
  ])
    assert.throws(() => durationMs(text), /must be a duration/, text)
})

test('a flag with a unit of its own takes a bare number or a duration', () => {
  assert.deepEqual(['0', '90', '5min', '1.5h'].map(durationIn(1)), [0, 90, 300, 5400])
  assert.deepEqual(['90', '2h'].map(durationIn(60)), [90, 120])
  assert.throws(() => durationIn(60)('90s'), /multiple of 1m/)
  for (const text of ['', '-1', '1.5', 'soon']) assert.throws(() => durationIn(1)(text), /must be a duration/)
})
