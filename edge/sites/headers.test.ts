import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseHeaders } from './headers.ts'

const site = `
# Comment
/*
  X-Frame-Options: DENY
  x-robots-tag: noindex
\tX-Tabbed:   between   words\t

/assets/*
  Cache-Control: public
  # also here
  ! X-Frame-Options
/assets/:name
  cache-control: max-age=60
  X-Robots-Tag: nosnippet
/assets/back
  X-Frame-Options: SAMEORIGIN
  ! Referrer-Policy
`

const rows: [path: string, set: Record<string, string>, without: string][] = [
  ['', { 'X-Frame-Options': 'DENY', 'x-robots-tag': 'noindex', 'X-Tabbed': 'between   words' }, ''],
  ['assets/a/b', { 'x-robots-tag': 'noindex', 'X-Tabbed': 'between   words', 'Cache-Control': 'public' }, ''],
  [
    'assets/back',
    {
      'X-Robots-Tag': 'nosnippet',
      'X-Tabbed': 'between   words',
      'cache-control': 'max-age=60',
      'X-Frame-Options': 'SAMEORIGIN',
    },
    'referrer-policy',
  ],
]

test('all matching blocks apply in order', () => {
  const { headers, errors } = parseHeaders(site)
  assert.deepEqual(errors, [])
  assert.equal(headers.blocks, 4)
  for (const [path, set, without] of rows) {
    const found = headers.find({ segments: path === '' ? [] : path.split('/') })!
    assert.deepEqual(Object.fromEntries(found.set), set, path)
    if (without !== '') assert.ok(found.without.has(without), without)
  }
  assert.equal(parseHeaders('/a\n  B: c').headers.find({ segments: ['b'] }), undefined)
})

const wrong: [text: string, line: number, error: RegExp][] = [
  ['  X-A: b', 1, /before the first path/],
  ['*/\n  X-A: b', 1, /the path does not begin/],
  ['/*\n  X-A', 2, /neither "Name: value" nor "! Name"/],
  ['/*\n  X A: b', 2, /not a valid field name/],
  ['/*\n  X-A:', 2, /has no value/],
  ['/*\n  X-A: a\u0000b', 2, /control character/],
  ['/*\n  Content-Encoding: rot13', 2, /must be br, gzip/],
  ['/*\n  ! Content-Type', 2, /cannot be left out/],
  [`/*\n  X-A: ${'b'.repeat(8000)}`, 2, /more than 8000 characters/],
  ['/a\n'.repeat(1001), 0, /1001 paths; 1000 are allowed/],
  ['/:a\n'.repeat(201), 0, /201 paths with/],
]

test('reserved and invalid fields', () => {
  for (const [text, line, error] of wrong) {
    const { errors } = parseHeaders(text)
    assert.equal(errors.length, 1, `${text.slice(0, 40)}: ${JSON.stringify(errors).slice(0, 200)}`)
    assert.equal(errors[0]!.line, line)
    assert.match(errors[0]!.what, error)
  }
})

const reserved: [text: string, note: RegExp][] = [
  ['/*\n  Set-Cookie: a=b', /same for everybody/],
  ['/*\n  Basic-Auth: me:secret', /anyone can read/],
  ['/*\n  content-LENGTH: 1', /set by the edge only/],
  ['/*\n  Transfer-Encoding: chunked', /set by the edge only/],
  ['/*\n  ETag: "a"', /set by the edge only/],
  ['/*\n  ! Vary', /nothing but the address/],
  ['/*\n  X-Inxt-Edge: me', /set by the edge only/],
  ['https://:project.pages.dev/*\n  X-A: b', /no site here is reached as/],
  ['/*/*\n  X-A: b', /one "\*" at most/],
]

test('reserved fields are skipped, and the others apply', () => {
  for (const [text, note] of reserved) {
    const { headers, errors, notes } = parseHeaders(`${text}\n/*\n  X-B: c`)
    assert.deepEqual([errors, notes.length], [[], 1], text)
    assert.match(notes[0]!.what, note)
    assert.deepEqual(headers.find({ segments: [] })?.set, [['X-B', 'c']])
  }
})

test('one block joins the values of a field, a later block replaces them, and the publisher gets a warning', () => {
  const { headers } = parseHeaders('/*\n  Link: <a>\n  Link: <b>\n  X-A: 1\n/a/*\n  X-A: 2\n/b\n  X-A: 1')
  const set = (segments: string[]) => Object.fromEntries(headers.find({ segments })!.set)
  assert.deepEqual(set(['x']), { Link: '<a>, <b>', 'X-A': '1' })
  assert.deepEqual(set(['a', 'x']), { Link: '<a>, <b>', 'X-A': '2' })
  assert.deepEqual(
    headers.overlaps().map(({ line }) => line),
    [5],
  )
})

test('indentation does not matter', () => {
  const { headers, errors } = parseHeaders('/*\nX-A: b\nX-Frame-Options : DENY\n! X-B\n  /a\n\u00a0 X-A: c')
  assert.deepEqual(errors, [])
  assert.equal(headers.blocks, 2)
  assert.deepEqual(headers.find({ segments: ['a'] })?.set, [
    ['X-A', 'c'],
    ['X-Frame-Options', 'DENY'],
  ])
})

test('values beyond ASCII are sent as UTF-8', () => {
  const { headers } = parseHeaders('/*\n  X-A: ü')
  assert.deepEqual(headers.find({ segments: [] })?.set, [['X-A', Buffer.from('ü').toString('latin1')]])
})

test('a placeholder may be a part of a segment, and is encoded in a value', () => {
  const { headers } = parseHeaders('/movies/top-:name.html\n  X-Movie: :name at https://a.example:8080')
  const valueFor = (segment: string) => headers.find({ segments: ['movies', segment] })?.set[0]?.[1]
  assert.equal(valueFor('top-a\r\nb.html'), 'a%0D%0Ab at https://a.example:8080')
  assert.equal(valueFor('top-.html'), undefined)
})
