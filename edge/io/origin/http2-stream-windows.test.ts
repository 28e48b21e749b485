import assert from 'node:assert/strict'
import { createServer, type ServerHttp2Session } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import type { OriginAnswer } from '../../proxy/origin-messages.ts'
import { listen, startDistantRelay } from '../testing-proxy.ts'
import { firstWindowBytes } from './http2-stream-windows.ts'
import { createOrigin } from './origin-client.ts'

const mib = 1024 * 1024

test('the window for a distant origin grows while a response is read, and its streams share it', async t => {
  let session: ServerHttp2Session
  const server = createServer({ maxSessionMemory: 100 }, ({ url }, to) =>
    to.end(Buffer.alloc(Number(url.slice(1)))),
  )
  const port = await listen(
    t,
    server.on('session', one => (session = one)),
  )
  const url = `http://127.0.0.1:${await startDistantRelay(t, port, 100)}`
  const origin = createOrigin({ url, http2: true, connectMs: 20_000, headMs: 20_000, idleMs: 20_000 })
  t.after(() => origin.close())
  const sent = { method: 'GET', fields: [], body: undefined, upgrade: undefined, client: '192.0.2.1' }
  const { signal } = new AbortController()
  const get = (bytes: number) =>
    origin.request({ ...sent, signal, path: `/${bytes}` }) as Promise<OriginAnswer>
  const read = async (answer: OriginAnswer) => (await buffer(answer.body)).length
  const windowBytes = (): number => session.remoteSettings.initialWindowSize!

  const paused = await get(12 * mib)
  assert.equal(await read(await get(1)), 1)
  assert.equal(windowBytes(), firstWindowBytes)

  assert.equal(await read(await get(16 * mib)), 16 * mib)
  assert.ok(windowBytes() > firstWindowBytes && windowBytes() <= 4 * mib, `${windowBytes()}`)

  const others = await Promise.all(Array.from({ length: 9 }, () => get(1)))
  assert.deepEqual(await Promise.all(others.map(read)), Array(9).fill(1))
  await read(await get(1))
  assert.equal(windowBytes(), firstWindowBytes)
  assert.equal(await read(paused), 12 * mib)
})
