// Random text gives records and diagnostics, never an exception, and output can be parsed again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { anyText } from '../../base/text/testing-text.ts'
import { parseName } from '../wire/name.ts'
import { masterText, readMaster } from './parse-zone-file.ts'

const piece = fc.constantFrom(
  'a',
  '@',
  '*',
  'IN',
  'CH',
  '5',
  '1h',
  'A',
  'NS',
  'TXT',
  'SOA',
  'HTTPS',
  'LOC',
  'RRSIG',
  'TYPE9',
  '1.2.3.4',
  'b.c.',
  '\\.',
  '\\255',
  '\\256',
  '\\',
  '"',
  '"x y"',
  '(',
  ')',
  ';',
  '\\#',
  '4',
  '01020304',
  'alpn="h2,\\\\,"',
  '\n',
  '\n ',
  ' ',
  '\t',
  '\r\n',
  '$TTL',
  '$ORIGIN',
  '$INCLUDE',
  '\0',
  'ÿ',
  'x'.repeat(64),
  'N',
  '1m',
)
const text = fc.array(piece, { maxLength: 24 }).map(pieces => pieces.join(' '))
const lines = fc
  .array(
    fc.tuple(fc.constantFrom('a 5 ', 'a 5 IN A 1.2.3.4', '@ 5 TXT "a" \\000', 'b 5 NS c.', ' 5 MX 1 '), text),
  )
  .map(rows => rows.map(row => row.join('')).join('\n'))

test('random text', async () => {
  const origin = parseName('example.com')
  let records = 0
  await fc.assert(
    fc.property(fc.oneof(lines, text, anyText(60)), file => {
      const read = readMaster(file, { origin })
      records += read.records.length
      const written = masterText(read.records)
      const again = readMaster(written, { origin })
      assert.deepEqual(again.errors, [])
      assert.equal(masterText(again.records), written)
      for (const { line, column } of read.errors) assert.ok(line > 0 && column > 0)
    }),
    { seed: 1, numRuns: 1500 },
  )
  assert.ok(records > 250, `${records} records were read`)
})
