import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, unlessFault } from './fault.ts'

test('unlessFault hides a Fault, but neither a bug nor a Fault with another code', () => {
  const succeed = () => 0
  const refuse = () => assert.fail(new Fault('name/invalid', 'not a name'))
  assert.equal(unlessFault(succeed), 0)
  assert.equal(unlessFault(refuse), undefined)
  assert.equal(unlessFault(refuse, 'name/invalid'), undefined)
  assert.throws(() => unlessFault(refuse, 'bytes/malformed'), { code: 'name/invalid' })
  assert.throws(() => unlessFault(() => JSON.parse('{')), SyntaxError)
})
