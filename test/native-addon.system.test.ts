import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nativeTcp } from '../base/io/native-tcp.ts'
import { toolsMissing } from './tools.ts'

test('the add-on is used where it can be built', { skip: toolsMissing('g++') }, () => {
  assert.notEqual(nativeTcp(), undefined)
})
