import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { unlessFault } from '../../base/fault.ts'
import { parseAddressList } from './address-list.ts'

test('a list may have comments, repeats and any line ends', () => {
  const text = '# list\r\n192.0.2.0/24 ; reason\r\n\r 2001:db8::1\t\n192.0.2.0/24'
  assert.deepEqual(parseAddressList(text, 'list'), ['192.0.2.0/24', '2001:db8::1'])
})

test('an empty list and a wrong line are refused', () => {
  assert.throws(() => parseAddressList('# nothing\n', 'list'), /list has 0 addresses/)
  for (const line of ['<html>', '192.0.2.1 192.0.2.2', '192.0.2.1;192.0.2.2'])
    assert.throws(() => parseAddressList(`::1\n${line}`, 'list'), /list, line 2: /)
})

test('a list gives both of two addresses, whatever stands between them, or names the line', async () => {
  const gap = fc.string({ unit: fc.constantFrom(...',;"“ \t\u00a0\r\n'), minLength: 1, maxLength: 3 })
  const property = fc.property(gap, between => {
    // A semicolon after a space begins a comment.
    fc.pre(!/\s;/.test(between))
    const found = unlessFault(() => parseAddressList(`192.0.2.1${between}192.0.2.2`, 'list'))
    if (found) assert.deepEqual(found, ['192.0.2.1', '192.0.2.2'])
    else assert.throws(() => parseAddressList(`192.0.2.1${between}192.0.2.2`, 'list'), /list, line \d/)
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})
