import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { readJsonInSteps } from './json-in-steps.ts'
import { parseJson } from './schema.ts'
import { runToEnd } from './work-in-steps.ts'

const readers = [
  (text: string) => parseJson(v.unknown(), text, 'bytes/malformed', 'the body'),
  (text: string) => runToEnd(readJsonInSteps(text, 'bytes/malformed', 'the body')),
]
const nested = (depth: number): string => `${'[{"a":'.repeat(depth / 2)}1${'}]'.repeat(depth / 2)}`

test('JSON is refused if it is nested too deeply to be written again', () => {
  const message = 'the body is nested more than 256 levels deep'
  for (const read of readers) {
    assert.equal(JSON.stringify(read(nested(256))), nested(256))
    for (const text of [nested(258), nested(30_000), `["${'x'.repeat(20_000)}",${nested(3000)}]`])
      assert.throws(() => read(text), { code: 'bytes/malformed', message })
  }
})
