import assert from 'node:assert/strict'
import { test } from 'node:test'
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
