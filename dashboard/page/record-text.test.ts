import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readableData, readableLine } from './record-text.ts'

test('UTF-8 in a TXT record is shown as text, and other bytes stay escaped', () => {
  assert.equal(readableLine(String.raw`+ @ 300 TXT "Gr\195\188\195\159e"`), '+ @ 300 TXT "Grüße"')
  for (const data of String.raw`\255 \\195\188 \010 \226\128\174 \239\187\191\195\188`.split(' '))
    assert.equal(readableData('TXT', `"${data}"`), `"${data}"`)
  assert.equal(readableData('CNAME', '\\195\\188.'), '\\195\\188.')
})
