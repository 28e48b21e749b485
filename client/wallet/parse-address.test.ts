import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { requireAddress } from './parse-address.ts'

// The examples of EIP-55.
const valid = ['0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed', '0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB']

test('an address is accepted in one case or with its checksum', () => {
  for (const text of valid) {
    const digits = text.slice(2)
    for (const form of [text, `0x${digits.toLowerCase()}`, `0x${digits.toUpperCase()}`])
      assert.equal(requireAddress(form, 'an address'), text.toLowerCase())
  }
})

test('each kind of invalid address has its own error', () => {
  const [text] = valid
  const rows: [text: string, message: RegExp][] = [
    ['0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD', /checksum is wrong/],
    [`0x${'00'.repeat(20)}`, /zero address/],
    [text!.slice(0, -1), /is not an address/],
    [text!.slice(2), /is not an address/],
    [`${text}00`, /is not an address/],
    ['mysite.inxt', /is not an address/],
    ['', /is not an address/],
  ]
  for (const [typed, message] of rows) {
    const isExpected = (error: unknown): boolean =>
      isFault(error, 'input/invalid') && message.test(error.message)
    assert.throws(() => requireAddress(typed, 'an address'), isExpected, typed)
  }
})
