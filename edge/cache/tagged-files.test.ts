import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { fileServer, session, typed } from '../io/testing-file-server.ts'
import { type Field, fieldValue, hasField } from '../semantics/message.ts'
import { createTestCache, respond } from './testing-cache.ts'

const modified: Field = ['Last-Modified', new Date(0).toUTCString()]

test('a file with an ETag and no lifetime is revalidated at each request, and never stale', async () => {
  const heads: Field[][] = [
    [typed('image/jpeg')],
    [typed('text/html'), modified],
    [typed('text/css'), ['Cache-Control', 'public, max-age=0']],
    [typed('text/css'), ['Cache-Control', 'no-cache']],
  ]
  for (const fields of heads) {
    let text: string | number = 'first'
    const { visit, statuses, forwarded } = fileServer(() =>
      typeof text === 'number' ? text : { text, fields, isGenerated: true },
    )
    const seen = async (next: string | number, ...sent: Field[]) => {
      text = next
      const response = await visit('/file', ...sent)
      return response.status === 200 ? response.text : response.status
    }
    for (const next of ['first', 'first', 'first', 'second', 'second', 503, 'second', 403])
      assert.equal(await seen(next, ['Cache-Control', 'max-stale']), next)
    assert.deepEqual(statuses(), [200, 304, 304, 200, 304, 503, 304, 403])
    assert(forwarded.every(request => !hasField(request.fields, 'if-modified-since')))
  }
})

test('the answer of an application, a private file and a user’s file are not kept', async () => {
  const rows: [head: Field[], sent: Field[]][] = [
    [[typed('application/json')], []],
    [[typed('image/png'), ['Cache-Control', 'private']], []],
    [[typed('image/png'), ['Set-Cookie', 'a=1']], []],
    [[typed('image/png'), ['Cache-Control', 'public, max-age=0']], [session('a')]],
  ]
  for (const [fields, sent] of rows) {
    const { visit, state } = fileServer(() => ({ text: 'file', fields, isGenerated: true }))
    await visit('/file', ...sent)
    assert.equal(state.storeOf('shop').usage().entries, 0, `${fields}`)
  }
})

test('the origin confirms the copy for each user with her own credentials', async () => {
  const { visit, statuses } = fileServer((_, user) =>
    user === 'banned'
      ? 403
      : { text: user === 'admin' ? 'own' : 'common', fields: [typed('text/javascript')] },
  )
  const texts = []
  for (const user of ['a', 'b', 'banned', 'c', 'admin'])
    texts.push((await visit('/a.js', session(user))).text)
  assert.deepEqual(texts, ['common', 'common', 'refused', 'common', 'own'])
  assert.deepEqual(statuses().slice(0, 4), [200, 200, 304, 403])
})

test('a video that a player requests from its first byte is kept, and its ranges are revalidated', async () => {
  let text = 'abcdefg'.repeat(1000)
  const { visit, statuses } = fileServer(() => ({ text, fields: [typed('video/mp4')] }))
  const play = async (range: string) => (await visit('/film', ['Range', `bytes=${range}`])).text
  assert.deepEqual([await play('7-9'), await play('0-'), await play('8-10')], ['abc', text, 'bcd'])
  assert.deepEqual(statuses(), [206, 206, 304])
  text = text.toUpperCase()
  assert.equal(await play('8-10'), 'BCD')
})

test('a user gets the fields with which the origin has confirmed the copy', async () => {
  let policy = 'old'
  const { visit } = fileServer(() => ({ text: 'code', fields: [typed('text/css'), ['Policy', policy]] }))
  await visit('/a.css', session('a'))
  policy = 'new'
  const { how, fields } = await visit('/a.css', session('a'))
  assert.deepEqual([/fwd-status=304/.test(how!), fieldValue(fields, 'policy')], [true, 'new'])
})

test('a file without a lifetime is not fetched further once its visitor has left', async () => {
  let sent = 0
  async function* body(): AsyncGenerator<Uint8Array> {
    for (; sent < 40; sent++) yield await nextTurn(new Uint8Array(1000))
  }
  const { send } = createTestCache(() => ({
    ...respond('', typed('video/mp4'), ['ETag', '"1"']),
    body: body(),
    sizeBytes: 40_000,
  }))
  const visitor = new AbortController()
  await send('/film', { signal: visitor.signal })
  visitor.abort()
  for (let turn = 0; turn < 50; turn++) await nextTurn()
  assert(sent < 3, `${sent}`)
})

test('a file that Apache has compressed is confirmed by its tag without the coding', async () => {
  const { get } = createTestCache(({ fields }) => ({
    ...respond('coded', typed('text/css'), ['ETag', '"1-gzip"'], ['Content-Encoding', 'gzip']),
    ...(fieldValue(fields, 'if-none-match')?.split(', ').includes('"1"') && { status: 304 }),
  }))
  await get('/a.css').then(nextTurn)
  assert.match((await get('/a.css')).how!, /fwd-status=304/)
})
