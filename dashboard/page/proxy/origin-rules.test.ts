import assert from 'node:assert/strict'
import { test } from 'node:test'
import { changedLines, readFields, withFields } from './origin-rules.ts'

const origin = 'https://origin.example.com'
const text = `{
  // The office only.
  "access": [{ "path": "/admin/*", "allow": "198.51.100.0/24" }],
  "origins": { "https://Origin.example.com/": { "shield": "203.0.113.7", "host": "origin", "headers": {"X-A": "b"} } },
}`

test('a form changes its own fields, and keeps every other rule', () => {
  const fields = readFields(text, origin)
  assert.equal(withFields(text, origin, fields), text)
  const changed = withFields(text, origin, {
    ...fields,
    host: '',
    concurrency: '5',
    fallbacks: 'https://b.example, https://c.example',
  })
  assert.deepEqual(JSON.parse(changed), {
    access: [{ path: '/admin/*', allow: '198.51.100.0/24' }],
    origins: {
      'https://Origin.example.com/': {
        shield: '203.0.113.7',
        headers: { 'X-A': 'b' },
        concurrency: 5,
        fallbacks: ['https://b.example', 'https://c.example'],
      },
    },
  })
  assert.equal(readFields(withFields('', origin, { ...fields, httpsOnly: true }), origin).httpsOnly, true)
})

test('the difference of two texts has no line of their common beginning and end', () => {
  assert.deepEqual(changedLines('a\r\nb\r\nc\r\n', 'a\nx\ny\nc'), ['- b', '+ x', '+ y'])
  assert.deepEqual(changedLines('a\n', 'a'), [])
})
