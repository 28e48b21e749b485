import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault, type FaultCode, faultCodes } from '../../base/fault.ts'
import { splitAdvice } from './terminal-advice.ts'

test('separates advice that names a command, an option or a variable', () => {
  for (const terminal of [
    'Check that this machine has HTTPS_PROXY set.',
    '`inxt sites` lists your sites.',
    'inxt name renew shop',
    '--copies 1 accepts a single copy.',
    'Run `sudo inxt doctor`. Then try again.',
  ])
    for (const gap of [' ', '\n'])
      assert.deepEqual(splitAdvice(`It failed.${gap}${terminal}`), { plain: 'It failed.', terminal })
  assert.deepEqual(splitAdvice('The key is revoked. See `inxt key list`. Its version is still live.'), {
    plain: 'The key is revoked. Its version is still live.',
    terminal: 'See `inxt key list`.',
  })
})

test('keeps what happened, and names that only resemble a command', () => {
  for (const plain of [
    'The key --note has no value.',
    'These files are public:\n--draft.html\nINXT_KEY.txt\nRemove them.',
    'It failed.\nOpen shop.inxt or main--shop.inxt again. Add the secret API_KEY. Deposit INXT first.',
  ])
    assert.deepEqual(splitAdvice(plain), { plain, terminal: '' })
})

test('no standard hint leaves a command, an option or a variable in view', () => {
  for (const code of Object.keys(faultCodes) as FaultCode[]) {
    const [what, , hint] = new Fault(code, 'It failed.').responseLines()
    assert.doesNotMatch(splitAdvice(`${what}\n${hint}`).plain, /`inxt|--|[A-Z]_[A-Z]/, code)
  }
})
