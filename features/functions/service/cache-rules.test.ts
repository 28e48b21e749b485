import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { answerFromCache, toCached } from './cache-rules.ts'

type Fields = Record<string, string>

const cached = (fields: Fields, status = 200) =>
  toCached([], { status, fields: Object.entries(fields), body: utf8('0123456789') }, 0)

test('the fields and the status of a response decide its lifetime', () => {
  const rows: [fields: Fields, ms: number | undefined, status?: number][] = [
    [{}, 7_200_000],
    [{}, 180_000, 404],
    [{}, 0, 500],
    [{ 'cache-control': 'MAX-AGE=60', age: '20' }, 40_000],
    [{ expires: new Date(5000).toUTCString() }, 5000],
    [{ 'cache-control': 'no-cache' }, 0],
    [{ 'cache-control': 'private' }, undefined],
    [{ 'set-cookie': 'a=1' }, undefined],
  ]
  for (const [fields, ms, status] of rows)
    assert.equal(cached(fields, status)?.expiresAt, ms, JSON.stringify(fields))
  const control = { 'cache-control': 'private=Set-Cookie' }
  assert.deepEqual(cached({ ...control, 'Set-Cookie': 'a=1' })!.fields, Object.entries(control))
})

test('conditions come before ranges', () => {
  const rows: [request: Fields, status: number][] = [
    [{ range: 'bytes=0-1' }, 206],
    [{ range: 'bytes=0-1,4-5' }, 206],
    [{ range: 'bytes=10-' }, 416],
    [{ range: 'bytes=0-1', 'if-range': '"b"' }, 200],
    [{ range: 'bytes=10-', 'if-none-match': 'W/"a"' }, 304],
  ]
  for (const [request, status] of rows)
    assert.equal(answerFromCache(Object.entries(request), cached({ etag: '"a"' })!, 0).status, status)
})
