import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { fromUtf8, utf8 } from './bytes.ts'
import { jsonPieces, readJsonInSteps, writeJsonInSteps } from './json-in-steps.ts'
import { runToEnd } from './work-in-steps.ts'

const read = (text: string, pieceLength?: number): unknown =>
  runToEnd(readJsonInSteps(text, 'bytes/malformed', 'it', pieceLength))
const pieceLengths = fc.integer({ min: 1, max: 40 })
const texts = fc.oneof(
  fc.json(),
  fc.json({ stringUnit: 'binary' }),
  fc.constantFrom(
    '{"a":"first","__proto__":{"b":[1,2]},"a":["last",[],{}]}',
    String.raw`["\ud83d\ude00\\\"\\u0041",{"\"]":"},"},[[[[[[[[[[["deep"]]]]]]]]]]]]`,
  ),
)

test('JSON in pieces is accepted and read exactly as by JSON.parse, also after damage', async () => {
  const damage = fc.tuple(fc.nat(), fc.nat(1), fc.constantFrom('', ...' \n,:"\\[]{}0u'))
  await fc.assert(
    fc.property(texts, fc.array(damage, { maxLength: 2 }), pieceLengths, (whole, edits, pieceLength) => {
      let text = whole
      for (const [position, count, added] of edits) {
        const at = position % (text.length + 1)
        text = text.slice(0, at) + added + text.slice(at + count)
      }
      let expected: unknown
      try {
        expected = JSON.parse(text)
      } catch {
        return assert.throws(() => read(text, pieceLength), { code: 'bytes/malformed' })
      }
      assert.deepEqual(read(text, pieceLength), expected)
    }),
    { seed: 1, numRuns: 5000 },
  )
})

test('pieces of JSON give the same value when each is encoded by itself', async () => {
  await fc.assert(
    fc.property(texts, pieceLengths, (text, pieceLength) => {
      const value = { absent: undefined, list: [JSON.parse(text), undefined], text }
      const bytes = Buffer.concat(Array.from(jsonPieces(value, pieceLength), utf8))
      assert.deepEqual(JSON.parse(bytes.toString()), JSON.parse(JSON.stringify(value)))
    }),
    { seed: 1 },
  )
})

test('no step handles more than a piece of a large change or of its message', t => {
  const change = { writes: Array.from({ length: 10_000 }, (_, i) => ({ name: `host-${i}`, after: [{ i }] })) }
  const message = { changes: [{ body: JSON.stringify(change), signature: '0x' }] }
  const [parse, stringify] = [t.mock.method(JSON, 'parse'), t.mock.method(JSON, 'stringify')]
  assert.deepEqual(read(fromUtf8(runToEnd(writeJsonInSteps(message)))!), message)
  assert.deepEqual(read(message.changes[0]!.body), change)
  assert.ok(parse.mock.calls.every(call => call.arguments[0].length < 25_000))
  assert.ok(stringify.mock.calls.every(({ result }) => result!.length < 25_000))
  assert.ok([...readJsonInSteps(message.changes[0]!.body, 'bytes/malformed', 'it')].length > 20)
})
