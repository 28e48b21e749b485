import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, fileText, validFileText } from './bytes.ts'

test('reads text as Unix and Windows programs save it', () => {
  const text = '{"größe": 1}'
  for (const bytes of [
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
  ]) {
    assert.equal(fileText(bytes), text)
    assert.equal(validFileText(bytes), text)
  }
})

test('a file in Latin-1 is not valid text, also after a byte-order mark', () => {
  for (const text of ['größe', '\xef\xbb\xbfgröße'])
    assert.equal(validFileText(Buffer.from(text, 'latin1')), undefined)
})

test('joined bytes keep no other memory alive', () => {
  const joined = concatBytes([Buffer.from('a'), new Uint8Array(), Uint8Array.of(1, 2)])
  assert.deepEqual([joined, joined.buffer.byteLength], [Uint8Array.of(97, 1, 2), 3])
})
