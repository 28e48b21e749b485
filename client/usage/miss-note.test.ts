import assert from 'node:assert/strict'
import { test } from 'node:test'
import { missReasonOf } from '../../edge/cache/miss-reason.ts'
import { missNotes } from './miss-note.ts'

type Field = readonly [name: string, value: string]

const lifetime: Field = ['Cache-Control', 'max-age=60']
const cookie: Field = ['Cookie', '_ga=1; sid=secret']

test('each miss has the first obstacle as its reason, and no value of a credential', () => {
  const rows: [sent: Field[], head: Field[], how: string, wanted: string][] = [
    [[cookie], [['Cache-Control', 'no-store']], 'uri-miss', 'private'],
    [[], [lifetime, ['Set-Cookie', 'a=1']], 'uri-miss', 'sets-cookie'],
    [[cookie], [['ETag', '"1"']], 'stale; fwd-status=304; stored', 'no-lifetime'],
    [[cookie], [lifetime], 'uri-miss', 'cookie sid'],
    [[['Cookie', 'secret']], [lifetime], 'uri-miss', 'cookie'],
    [[['Client-Id', 'secret']], [lifetime], 'uri-miss', 'header client-id'],
    [[], [lifetime], 'bypass', 'bypass'],
    [[cookie], [lifetime], 'uri-miss; stored', 'not-yet'],
  ]
  for (const [sent, head, how, wanted] of rows) {
    const fields: Field[] = [...head, ['Cache-Status', `inxt; fwd=${how}`]]
    assert.equal(missReasonOf(sent, { status: 200, fields }), wanted)
  }
  assert.equal(missReasonOf([cookie], { status: 200, fields: [] }, true), 'cookie sid')
  assert.equal(missReasonOf([], { status: 404, fields: [] }), 'status')
})

test('the note names the commonest reason, with its commonest cookie', () => {
  const misses = new Map(
    Object.entries({ 'not-yet': 40, 'cookie lang': 20, 'cookie sid': 30, constructor: 99 }),
  )
  assert.match(missNotes(misses)[0]!, /\(50 of 189 requests\): the request has a cookie, most often sid\./)
  assert.deepEqual(missNotes(new Map()), [])
})
