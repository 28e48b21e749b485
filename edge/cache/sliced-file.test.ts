import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { eventually } from '../../base/io/eventually.ts'
import { cancellationOf } from '../semantics/cancellation.ts'
import { fieldValue, type IngressResponse } from '../semantics/message.ts'
import { createTestCache, readResponse, respond } from './testing-cache.ts'

test('the fetch of a slice outlasts the visitor who caused it', async () => {
  const part = (text: string): IngressResponse => {
    const range = `bytes 0-${text.length - 1}/1000000`
    return {
      ...respond(text, ['Cache-Control', 'max-age=60'], ['ETag', '"a"'], ['Content-Range', range]),
      status: 206,
    }
  }
  const slice = Promise.withResolvers<IngressResponse>()
  const { send, get, forwarded, bugs } = createTestCache(
    request => {
      if (fieldValue(request.fields, 'range') === 'bytes=0-1') return part('01')
      cancellationOf(request).watch({ cancelled: slice.reject })
      return slice.promise
    },
    { sliceBytes: 8 },
  )
  const leaving = new AbortController()
  await readResponse(await send('/video', { fields: [['Range', 'bytes=0-1']], signal: leaving.signal }))
  await eventually('the slice is requested', () => forwarded.length === 2)
  leaving.abort()
  slice.resolve(part('01234567'))
  await nextTurn()
  assert.deepEqual(bugs, [])
  assert.deepEqual([(await get('/video', ['Range', 'bytes=2-3'])).text, forwarded.length], ['23', 2])
})
