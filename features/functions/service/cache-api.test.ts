import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { openSqliteStore } from '../../../services/key-value/io/sqlite-store.ts'
import { ReplicatedValues } from '../../../services/key-value/replicated-values.ts'
import type { KeyOptions, KeyValues } from '../../stores/service/site-keys.ts'
import { cacheBinding, createResponseCache } from './cache-api.ts'
import { keysOf } from './site-key-values.ts'

const now = (): number => 1000

test('all edges use a response, a large one stays at its edge, and a failing store costs nothing', async () => {
  const stored = new Map<string, KeyOptions & { readonly value: Uint8Array }>()
  let isDown = false
  const answer = <Result>(result: () => Result): Promise<Result> =>
    isDown ? Promise.reject(new Fault('net/unreachable', 'no edge answers')) : Promise.resolve(result())
  const shared: KeyValues = {
    get: key => answer(() => stored.get(key)),
    put: (key, value, options) => answer(() => void stored.set(key, { ...options, value })),
    delete: key => answer(() => void stored.delete(key)),
    list: async () => assert.fail('it lists nothing'),
  }
  const edges = ['one', 'other'].map(() => cacheBinding(createResponseCache(1e7), shared, 'site', now))
  const ask = async (edge: number, method: string, url: string, text = '', name = ''): Promise<string> => {
    const fields = name ? [['CF-Cache-Namespace', name]] : []
    const body = (async function* () {
      yield Buffer.from(text)
    })()
    const answered = await edges[edge]!({ method, url, fields, body } as never)
    return `${answered.status} ${Buffer.from((answered.body as Uint8Array | undefined) ?? [])
      .toString()
      .slice(0, 9)}`
  }
  const message = (text: string): string => `HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\n\r\n${text}`
  assert.equal(await ask(0, 'PUT', '/a', message('hello')), '204 ')
  assert.equal(stored.get('/a')!.expiresAt, 61_000)
  assert.equal(await ask(1, 'GET', '/a'), '200 hello')
  assert.equal(await ask(1, 'PURGE', '/a'), '200 ')
  assert.equal(await ask(0, 'GET', '/a'), '504 ')
  await ask(0, 'PUT', '/large', message('x'.repeat(2e6)))
  assert.equal(await ask(0, 'GET', '/large'), '200 xxxxxxxxx')
  assert.equal(await ask(1, 'GET', '/large'), '504 ')
  await ask(1, 'PURGE', '/large')
  assert.equal(await ask(0, 'GET', '/large'), '504 ')

  await ask(0, 'PUT', '/a', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nstreamed', 'named')
  assert.deepEqual(
    [await ask(1, 'GET', '/a', '', 'named'), await ask(1, 'GET', '/a')],
    ['200 streamed', '504 '],
  )
  // An entry of release 0.4.0.
  stored.set('/a', {
    value: Buffer.from('personal'),
    metadata: '{"status":200,"fields":[]}',
    expiresAt: 61_000,
  })
  assert.equal(await ask(1, 'GET', '/a'), '504 ')
  await ask(1, 'PURGE', '/a', '', 'named')
  assert.deepEqual([...stored.keys()], ['/a'])

  isDown = true
  await ask(0, 'PUT', '/b', message('kept'))
  assert.equal(await ask(0, 'GET', '/b'), '200 kept')
  assert.equal(await ask(1, 'GET', '/b'), '504 ')
})

test('a smoke test bypasses the cache, but a flood with its User-Agent does not', async () => {
  const stored = new Map<string, KeyOptions & { readonly value: Uint8Array }>()
  const shared: KeyValues = {
    get: async key => stored.get(key),
    put: async (key, value, options) => void stored.set(key, { ...options, value }),
    delete: async () => assert.fail('it deletes nothing'),
    list: async () => assert.fail('it lists nothing'),
  }
  const cache = cacheBinding(createResponseCache(1e7), shared, 'site', now)
  const body = (async function* () {
    yield Buffer.from('HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\n\r\nhello')
  })()
  await cache({ method: 'PUT', url: '/a', fields: [], body } as never)
  const request = { method: 'GET', url: '/a', fields: [['User-Agent', 'inxt-smoke-test']] }
  const statuses: number[] = []
  for (let i = 0; i < 300; i++) statuses.push((await cache(request as never)).status)
  assert.deepEqual([statuses[0], statuses.indexOf(200), statuses.lastIndexOf(504)], [504, 200, 199])
})

test('a lookup asks one replica, this edge if it is one, but a deletion reaches all of them', async () => {
  const names = ['a', 'b', 'c', 'd']
  const space = 'site responses'
  const edges = new Map<string, ReplicatedValues>()
  const state = { now: now(), asked: 0, down: undefined as ReplicatedValues | undefined }
  for (const self of names) {
    const limits = { bytesMax: 1e7, siteBytesMax: 1e6, onBroken() {} }
    const values = new ReplicatedValues({
      self,
      now: () => state.now++,
      store: await openSqliteStore({ path: ':memory:', ...limits, now }),
      edgesOf: () => names,
      async ask(peer, question) {
        state.asked++
        if (edges.get(peer) === state.down) throw new Fault('net/unreachable', peer)
        return edges.get(peer)!.answer(question)
      },
    })
    edges.set(self, values)
  }
  const statusAt = async (values: ReplicatedValues, method: string): Promise<number> => {
    const body = (async function* () {
      yield Buffer.from('HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\n\r\nhello')
    })()
    const cache = cacheBinding(createResponseCache(1e7), keysOf(values, space), 'site', now)
    return (await cache({ method, url: '/a', fields: [], body } as never)).status
  }
  const all = [...edges.values()].sort((a, b) => a.rankOf(space) - b.rankOf(space))
  const lookups = async (): Promise<string[]> => {
    const results: string[] = []
    for (const values of all) {
      state.asked = 0
      results.push(`${await statusAt(values, 'GET')} ${state.asked}`)
    }
    return results
  }
  const misses = ['504 1', '504 0', '504 0', '504 0']
  assert.deepEqual(await lookups(), misses)
  state.down = all[3]
  await statusAt(all[1]!, 'PUT')
  state.down = undefined
  assert.deepEqual(await lookups(), ['200 1', '200 0', '200 0', '504 0'])
  assert.equal(await statusAt(all[3]!, 'PURGE'), 200, 'at the replica that lacks the response')
  assert.deepEqual(await lookups(), misses)
})
