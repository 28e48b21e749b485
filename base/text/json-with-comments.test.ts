import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keepLastKey, parseJsonText } from './json-with-comments.ts'

test('an error names the line and the cause, and quotes no value', () => {
  for (const [text, message] of [
    ['{"a": "hidden",\n"b": {"a": 1},\n"\\u0061": 2}', /^line 3: "a" appears twice/],
    ['{\n"a": “hidden”}', /^line 2: .*straight double quotes/],
    ["{\n'a': 'hidden'}", /^line 2: .*straight double quotes/],
    ['{\n"a":\u00a0"hidden"}', /^line 2: .*special space/],
    ['{\n# hidden\n}', /^line 2: a comment begins/],
    ['{\n"a": hidden}', /^line 2: .*unexpected character/],
    ['{"a": "hidden"\n"b": 1}', /^line 2: Expected ','/],
    ['{\n"a": "hidden"\n}\u00a0', /^line 3: .*special space/],
    ['{\n"a": "hidden",\n\n', /^line 2: /],
    ['name;value\r\na;hidden\r\n', /^line 1: .*CSV/],
  ] as const)
    assert.throws(
      () => parseJsonText(text),
      (error: Error) => message.test(error.message) && !error.message.includes('hidden'),
      text,
    )
})

test('a text that is in use keeps the last of two equal keys', () => {
  assert.deepEqual(parseJsonText('{"a": 1, /* b */ "a": 2,}', keepLastKey), { a: 2 })
})

test('odd texts give the values of plain JSON', () => {
  assert.deepEqual(Object.entries(parseJsonText('{"__proto__": {"a": 1}}') as object), [
    ['__proto__', { a: 1 }],
  ])
  assert.deepEqual(parseJsonText('{"//": 1, "//": [,], "a": [{"a": ":"}, {"a": "}"}],}'), {
    '//': [],
    a: [{ a: ':' }, { a: '}' }],
  })
})

test('deep nesting does not overflow the stack', () => {
  const opening = '{"a":['.repeat(50_000)
  assert.ok(parseJsonText(opening + ']}'.repeat(50_000)))
  assert.throws(() => parseJsonText(opening), SyntaxError)
})
