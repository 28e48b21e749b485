import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Field, nothingDerived, preparedPart } from './message.ts'

test('prepared fields are used only while a response begins with all of them', () => {
  const fields: Field[] = [
    ['Content-Type', 'text/html'],
    ['ETag', '"a"'],
    ['Cache-Control', 'max-age=60'],
  ]
  const prepared = { fields, derived: nothingDerived() }
  assert.equal(preparedPart({ fields: [...fields, ['Age', '1']], prepared }), prepared)
  for (const at of fields.keys()) {
    assert.equal(preparedPart({ fields: fields.with(at, ['ETag', '"b"']), prepared }), undefined)
    assert.equal(preparedPart({ fields: fields.toSpliced(at, 1), prepared }), undefined)
  }
})
