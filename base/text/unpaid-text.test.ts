import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unpaidText } from './unpaid-text.ts'

test('a command names its site and edge, and has no placeholder for an unknown edge', () => {
  assert.equal(unpaidText('name', 'shop').command, 'inxt account accept shop')
  assert.equal(unpaidText('edge', 'shop', '192.0.2.1').command, 'inxt account allow 192.0.2.1 --cover')
  assert.equal(unpaidText('edge', 'shop').command, 'inxt account show')
})
