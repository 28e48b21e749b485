import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, unlessFault, withoutTerminalHint } from './fault.ts'

test('unlessFault hides a Fault, but neither a bug nor a Fault with another code', () => {
  const succeed = () => 0
  const refuse = () => assert.fail(new Fault('name/invalid', 'not a name'))
  assert.equal(unlessFault(succeed), 0)
  assert.equal(unlessFault(refuse), undefined)
  assert.equal(unlessFault(refuse, 'name/invalid'), undefined)
  assert.throws(() => unlessFault(refuse, 'bytes/malformed'), { code: 'name/invalid' })
  assert.throws(() => unlessFault(() => JSON.parse('{')), SyntaxError)
})

test('the hint ends with the advice for a terminal, which the dashboard can separate', () => {
  const fault = new Fault('publish/broken', 'it fails', { hint: 'Fix it.', terminalHint: 'Or add --force.' })
  assert.deepEqual([fault.lines()[2], withoutTerminalHint(fault)], ['Fix it. Or add --force.', 'Fix it.'])
  assert.equal(new Fault(fault.code, 'a copy', fault).hint, fault.hint)
  assert.equal(withoutTerminalHint(new Fault('publish/broken', 'it fails', { hint: 'Fix it.' })), 'Fix it.')
})
