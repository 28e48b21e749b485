// Clients of real servers that have a worker for each connection, and no idle timeout.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { createServer as createTlsServer } from 'node:tls'
import { Worker } from 'node:worker_threads'
import { eventually } from '../../../base/io/eventually.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { reportFull, wasFull } from './full-origins.ts'
import { createOrigin } from './origin-client.ts'

const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'
const plain = { method: 'GET', path: '/', fields: [], body: undefined, upgrade: undefined, client: '' }
const { chain: ca, key } = createTestCertificate('a.example')

/** A request for `/slow` is answered once the origin has closed another connection. */
async function listen(t: TestContext, workers: number, hasTls = false) {
  const state = { busy: 0, closed: 0, requests: [] as Socket[] }
  const slow: Socket[] = []
  const serve = (socket: Socket): void =>
    void socket
      .resume()
      .on('error', () => {})
      .on('data', bytes => {
        state.requests.push(socket)
        if (bytes.includes('/slow')) slow.push(socket)
        else socket.write(ok)
      })
  const secure = createTlsServer({ cert: ca, key }, serve)
  const backlog: Socket[] = []
  const accept = (): void => {
    if (state.busy === workers || backlog.length === 0) return
    const socket = backlog.shift()!
    state.busy++
    socket.on('close', () => {
      state.busy--
      state.closed++
      for (const waiting of slow.splice(0)) waiting.write(ok)
      accept()
    })
    if (hasTls) secure.emit('connection', socket)
    else serve(socket)
  }
  const server = createServer({ pauseOnConnect: true }, socket => {
    backlog.push(socket.on('error', () => {}))
    accept()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close())
  const { port } = server.address() as AddressInfo
  const url = `${hasTls ? 'https' : 'http'}://127.0.0.1:${port}`
  const options = { url, ca, site: 'shop', connectMs: 20_000, headMs: 20_000, idleMs: 20_000 }
  const openClient = () => {
    const origin = createOrigin(options)
    t.after(() => origin.close())
    return async (path = '/'): Promise<void> => {
      const outcome = await origin.request({ ...plain, path, signal: new AbortController().signal })
      assert.equal('failure' in outcome ? outcome.what : outcome.status, 200)
    }
  }
  return { state, port, options, openClient }
}

describe('idle connections', { concurrency: true }, () => {
  for (const hasTls of [false, true]) {
    const kind = hasTls ? 'with TLS' : 'without TLS'
    for (const workers of [1, 4])
      test(`give way to the requests of all clients of ${workers} workers ${kind}`, async t => {
        const { state, options, openClient } = await listen(t, workers, hasTls)
        for (const visit of [openClient(), openClient(), openClient()])
          await Promise.all(Array.from({ length: 6 }, () => visit()))
        assert.deepEqual([state.requests.length, wasFull(options.url, performance.now())], [18, true])
        await eventually('no connection is left', () => state.busy === 0)
      })

    test(`stay beside a slow page ${kind}`, async t => {
      const { state, openClient } = await listen(t, 100, hasTls)
      const visit = openClient()
      await visit()
      await openClient()('/slow')
      await visit()
      assert.deepEqual([state.requests[2] === state.requests[0], state.closed], [true, 1])
    })
  }

  test('give way behind a relay that would pass the check by itself', async t => {
    const { state, port, options } = await listen(t, 1)
    // As a tunnel does, the relay connects to the origin only for a request.
    const relay = createServer(near =>
      near
        .on('error', () => {})
        .once('data', first => {
          const far = connect(port, '127.0.0.1').on('error', () => {})
          far.write(first)
          near.pipe(far).pipe(near)
        }),
    )
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    t.after(() => void relay.close())
    const url = 'http://behind-a-relay.example'
    const origin = createOrigin({
      ...options,
      url,
      connect: async () => connect((relay.address() as AddressInfo).port, '127.0.0.1'),
    })
    t.after(() => origin.close())
    const { signal } = new AbortController()
    await Promise.all(Array.from({ length: 4 }, () => origin.request({ ...plain, path: '/', signal })))
    assert.deepEqual([state.requests.length, wasFull(`shop ${url}`, performance.now())], [4, true])
  })

  test('give way to a request of another thread', async t => {
    const { options, openClient } = await listen(t, 1)
    // The connection would otherwise end at its own check.
    const thread = new Worker(
      `const { parentPort, workerData: { file, options, plain } } = require('node:worker_threads')
      parentPort.on('message', () => {})
      import(file).then(async ({ createOrigin }) => {
        const { signal } = new AbortController()
        await createOrigin({ ...options, isConcurrent: true }).request({ ...plain, signal })
        parentPort.postMessage('idle')
      })`,
      { eval: true, workerData: { file: import.meta.resolve('./origin-client.ts'), options, plain } },
    )
    t.after(() => thread.terminate())
    await once(thread, 'message')
    await openClient()()
  })

  test("end after another edge's report for their own site only", async t => {
    const { state, options, openClient } = await listen(t, 100)
    const visit = openClient()
    await visit()
    for (const site of ['other', 'shop']) {
      reportFull({ id: `${site} ${options.url}` })
      await visit()
    }
    assert.deepEqual(
      state.requests.map(socket => socket === state.requests[0]),
      [true, true, false],
    )
  })

  test('give way to another program', async t => {
    const { port, openClient } = await listen(t, 1)
    await openClient()()
    const socket = connect(port, '127.0.0.1')
    t.after(() => void socket.destroy())
    socket.write('GET / HTTP/1.1\r\n\r\n')
    await once(socket, 'data', { signal: AbortSignal.timeout(20_000) })
  })

  test('are not the only ones: a busy connection gives way too', async t => {
    const { openClient } = await listen(t, 1)
    const busy = openClient()
    await busy()
    let isServed = false
    const other = openClient()().finally(() => (isServed = true))
    while (!isServed) await busy()
    await other
  })
})
