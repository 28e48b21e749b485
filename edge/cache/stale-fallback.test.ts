import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { eventually } from '../../base/io/eventually.ts'
import { cancellationOf } from '../semantics/cancellation.ts'
import type { Field, IngressResponse } from '../semantics/message.ts'
import { fileBytesMin } from './store/body-files.ts'
import { cacheable, createTestCache, readResponse, respond } from './testing-cache.ts'

/** Creates a cache with expired copies of `/a` and `/b`, whose origin then answers only on request. */
async function hangingOrigin(
  control = 'max-age=60',
  options: Parameters<typeof createTestCache>[1] = {},
  sizeBytes = 0,
) {
  const version = (text: string) =>
    respond(text.padEnd(sizeBytes), ['Cache-Control', control], ['ETag', `"${text}"`])
  const pending: ((response: IngressResponse) => void)[] = []
  let isHanging = false
  const health = { isFailing: false }
  const cache = createTestCache(
    request => {
      if (!isHanging) return version('old')
      return new Promise((resolve, reject) => {
        cancellationOf(request).watch({ cancelled: reject })
        pending.push(resolve)
      })
    },
    { isUnhealthy: () => health.isFailing, ...options },
  )
  for (const path of ['/a', '/b']) await cache.get(path)
  await nextTurn()
  isHanging = true
  cache.pass(70_000)
  /** Returns the text that a visitor has after `ms`. */
  const textAfter = async (ms: number, visit: Promise<{ text: string }>): Promise<string> => {
    await nextTurn()
    cache.pass(ms)
    return Promise.race([visit.then(({ text }) => text), nextTurn('waits')])
  }
  return { ...cache, health, pending, version, textAfter }
}

test('visitors wait for a healthy origin, however slow', async () => {
  const options = { bodyBytesMax: fileBytesMin, bytesMax: 32 * fileBytesMin }
  const requests = [{}, { method: 'HEAD' }, { fields: [['Range', 'bytes=0-']] }] as const
  for (const control of ['max-age=60', 'max-age=60, stale-if-error=600'])
    for (const more of requests) {
      const { send, pending, version, textAfter } = await hangingOrigin(control, options, fileBytesMin)
      const visit = send('/a', more).then(readResponse)
      for (const ms of [2000, 2000, 50_000]) assert.equal(await textAfter(ms, visit), 'waits')
      pending[0]!(version('new'))
      assert.equal((await visit).text.trim(), 'new')
    }
})

test('stale-while-revalidate spares visitors the wait', async () => {
  const { get, textAfter } = await hangingOrigin('max-age=60, stale-while-revalidate=600')
  assert.equal(await textAfter(0, get('/a')), 'old')
})

test('waiting visitors get the stale copy once the health check fails, and the one fetch goes on', async () => {
  const { get, send, addThread, health, pending, version, textAfter, bugs } = await hangingOrigin()
  const leaving = new AbortController()
  const first = send('/a', { signal: leaving.signal }).then(readResponse)
  const joined = addThread().get('/a', ['Cache-Control', 'max-age=0'])
  assert.equal(await textAfter(20_000, first), 'waits')
  health.isFailing = true
  assert.deepEqual([await textAfter(1000, first), await textAfter(0, joined)], ['old', 'old'])
  leaving.abort()
  assert.deepEqual([await textAfter(0, get('/a')), pending.length], ['old', 1])
  pending[0]!(version('new'))
  await eventually('the copy is refreshed', async () => (await get('/a')).text === 'new')
  assert.deepEqual(bugs, [])
})

test('no copy stands in that the origin, the owner or the request forbids', async () => {
  const rows: [control: string, fields?: Field[], staleOnErrorMs?: number][] = [
    ['max-age=60, must-revalidate'],
    ['s-maxage=60'],
    ['no-cache'],
    ['max-age=0'],
    ['max-age=60, stale-if-error=5'],
    ['max-age=60', [], 0],
    ['max-age=60', [['Cache-Control', 'no-cache']]],
  ]
  for (const [control, fields = [], staleOnErrorMs] of rows) {
    const { send, textAfter } = await hangingOrigin(control, { isUnhealthy: () => true })
    const proxied = { publicTarget: '/a', alias: '', staleOnErrorMs }
    const visit = send('/a', { fields, proxied }).then(readResponse)
    assert.equal(await textAfter(50_000, visit), 'waits', control)
  }
})

test('a copy that is purged during the wait replaces neither the delay nor the error', async () => {
  const { get, state, health, pending, textAfter } = await hangingOrigin()
  const visit = get('/a')
  health.isFailing = true
  state.storeOf('shop').purge('all')
  assert.equal(await textAfter(2000, visit), 'waits')
  pending[0]!({ ...respond('failed'), status: 503 })
  assert.equal((await visit).status, 503)
})

test('a copy that is purged while a range is forwarded does not replace its error', async () => {
  const options = { isUnhealthy: () => true, bodyBytesMax: fileBytesMin, bytesMax: 32 * fileBytesMin }
  const { get, state, pending, textAfter } = await hangingOrigin('max-age=60', options, fileBytesMin)
  const visit = get('/a', ['Range', 'bytes=1-2'])
  await eventually('the range is forwarded', () => pending.length === 1)
  state.storeOf('shop').purge('all')
  pending[0]!({ ...respond('failed'), status: 503 })
  assert.deepEqual([await textAfter(0, visit), pending.length], ['failed', 1])
})

test('the copy replaces the error for a range without a second request', async () => {
  const options = { bodyBytesMax: fileBytesMin, bytesMax: 32 * fileBytesMin }
  const { get, pending, textAfter } = await hangingOrigin('max-age=60', options, fileBytesMin)
  const visit = get('/a', ['Range', 'bytes=1-2'])
  await eventually('the range is forwarded', () => pending.length === 1)
  pending[0]!({ ...respond('failed'), status: 503 })
  assert.deepEqual([await textAfter(0, visit), pending.length], ['ld', 1])
})

test('a late private page of a signed-in visitor ends the use of the copy only for such visitors', async () => {
  const { get, pending, textAfter } = await hangingOrigin('public, max-age=60', { isUnhealthy: () => true })
  assert.equal(await textAfter(1500, get('/a', ['Cookie', 'session=1'])), 'old')
  pending[0]!(respond('yours', ['Cache-Control', 'private']))
  await nextTurn()
  assert.equal(await textAfter(2000, get('/a', ['Cookie', 'session=1'])), 'waits')
  assert.equal(await textAfter(1500, get('/a')), 'old')
})

test('while the origin fails its health check, nobody waits', async () => {
  const { get, pending, textAfter } = await hangingOrigin('max-age=60', { isUnhealthy: () => true })
  assert.deepEqual([await textAfter(0, get('/a')), await textAfter(0, get('/a'))], ['old', 'old'])
  assert.equal(pending.length, 1)
})

test('a late response that may not be stored ends the use of the copy', async () => {
  const { get, pending, textAfter } = await hangingOrigin('max-age=60', { isUnhealthy: () => true })
  assert.equal(await textAfter(1500, get('/a')), 'old')
  pending[0]!(respond('yours', ['Cache-Control', 'private']))
  await nextTurn()
  assert.equal(await textAfter(2000, get('/a')), 'waits')
})

test('HEAD and ranges get the copy too', async () => {
  for (const [more, text] of [
    [{ method: 'HEAD' }, 'old'],
    [{ fields: [['Range', 'bytes=1-']] }, 'ld'],
  ] as const) {
    const { send, textAfter } = await hangingOrigin('max-age=60', { isUnhealthy: () => true })
    assert.equal(await textAfter(1500, send('/a', more).then(readResponse)), text)
  }
})

test('a response without a lifetime replaces an error only if a cache rule allows that', async () => {
  let status = 200
  const { send } = createTestCache(() => ({
    ...respond('page', ['ETag', '"1"'], ['Cache-Control', 'max-age=0']),
    status,
  }))
  const statusWith = async (staleOnErrorMs: number | undefined, ...fields: Field[]) =>
    (
      await readResponse(
        await send('/', { fields, proxied: { publicTarget: '/', alias: '', staleOnErrorMs } }),
      )
    ).status
  await statusWith(60_000)
  await new Promise(setImmediate)
  status = 503
  assert.equal(await statusWith(60_000), 200)
  assert.equal(await statusWith(60_000, ['X-API-Key', 'a']), 503)
  assert.equal(await statusWith(undefined), 503)
  assert.equal(await statusWith(undefined, ['Cache-Control', 'max-stale']), 503)
})

test('a 304 that ends the lifetime of a copy also ends its use in outages', async () => {
  let response = cacheable('page', ['ETag', '"1"'])
  const { get, pass } = createTestCache(() => response)
  await get('/')
  await new Promise(setImmediate)
  pass(61_000)
  response = { ...respond('', ['Cache-Control', 'no-cache']), status: 304 }
  assert.equal((await get('/')).text, 'page')
  response = { ...respond('down'), status: 503 }
  assert.equal((await get('/')).status, 503)
})
