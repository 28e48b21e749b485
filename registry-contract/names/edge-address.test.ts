import assert from 'node:assert/strict'
import { isIPv4, isIPv6 } from 'node:net'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ipText, ipv6Hex } from './edge-address.ts'
import { hexBytes } from './testing-events.ts'

test('addresses are converted to text', () => {
  const rows: [hex: string, text: string][] = [
    ['0x7f000101', '127.0.1.1'],
    ['0x00000000', ''],
    ['0x20010db8000000000000000000000001', '2001:db8::1'],
    ['0x00000000000000000000000000000001', '::1'],
    ['0x20010db8000000010000000000000000', '2001:db8:0:1::'],
    ['0x20010db8000000010001000000010001', '2001:db8:0:1:1:0:1:1'],
    ['0x00000000000000000000000000000000', ''],
  ]
  for (const [hex, text] of rows) assert.equal(ipText(hex), text)
})

test('IPv6 addresses are parsed', () => {
  const rows: [text: string, hex: string | undefined][] = [
    ['::1', '0x00000000000000000000000000000001'],
    ['2001:DB8:0:0::1', '0x20010db8000000000000000000000001'],
    ['::ffff:192.0.2.1', '0x00000000000000000000ffffc0000201'],
    ['::', `0x${'00'.repeat(16)}`],
    ...['', '192.0.2.1', ':::', '1::2::3', '::1]/x', '::1%lo', 'fe80', '12345::'].map(
      (text): [string, undefined] => [text, undefined],
    ),
  ]
  for (const [text, hex] of rows) assert.equal(ipv6Hex(text), hex, text)
})

test('every 16 bytes are a valid IPv6 address', async () => {
  await fc.assert(
    fc.property(hexBytes(4), hexBytes(16), (four, sixteen) => {
      assert.ok(ipText(four) === '' || isIPv4(ipText(four)))
      assert.ok(ipText(sixteen) === '' || isIPv6(ipText(sixteen)))
      assert.equal(ipv6Hex(ipText(sixteen) || '::'), sixteen)
    }),
    { numRuns: 300, seed: 13 },
  )
})
