import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inxtText } from './format-amounts.ts'

test('small amounts are not shown as nothing', () => {
  assert.equal(inxtText('0'), '0')
  assert.equal(inxtText('1'), '< 0.000001')
  assert.equal(inxtText(`${25n * 10n ** 17n}`), '2.5')
})
