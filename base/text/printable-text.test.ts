import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Fault } from '../fault.ts'
import { printableJson, printableLines, printableText } from './printable-text.ts'
import { anyText } from './testing-text.ts'

const rows: [text: string, visible: string][] = [
  ['plain ASCII, Grüße, 日本, שלום, 👩‍💻', 'plain ASCII, Grüße, 日本, שלום, 👩‍💻'],
  ['\x1b[2Jcleared', '\\x1b[2Jcleared'],
  ['\x9b31m', '\\x9b31m'],
  ['a\r\nerror: b\tc', 'a\\r\\nerror: b\\tc'],
  ['user\u202egnp.exe', 'user\\u202egnp.exe'],
  ['\u2066a\u2069\u200b\ufeff', '\\u2066a\\u2069\\u200b\\ufeff'],
  ['a\u2028b', 'a\\u2028b'],
  ['\ud800', '\\ud800'],
]

test('control characters, bidirectional marks and line breaks become visible, other text stays', () => {
  for (const [text, visible] of rows) assert.equal(printableText(text), visible)
  assert.equal(printableLines('a\nb\x07'), 'a\nb\\x07')
})

test('errors contain text from others as text', () => {
  const { message, hint } = new Fault('net/unreachable', '\x1b[2Jgone', { hint: '\x9b2J' })
  assert.deepEqual([message, hint], ['\\x1b[2Jgone', '\\x9b2J'])
})

test('JSON keeps its value and contains no control character', async () => {
  await fc.assert(
    fc.property(anyText(), text => {
      const json = printableJson(JSON.stringify({ text }, null, 2))
      assert.equal(JSON.parse(json).text, text)
      // biome-ignore lint/suspicious/noControlCharactersInRegex: the test looks for them
      assert.doesNotMatch(json, /[\0-\x09\x0b-\x1f\x7f-\x9f\u202e]/)
    }),
    { seed: 1 },
  )
})
