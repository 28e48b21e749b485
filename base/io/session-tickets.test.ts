import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { connect, type TLSSocket } from 'node:tls'
import { Worker } from 'node:worker_threads'
import { createHttpClient } from './http-client.ts'
import { upgrade } from './http-upgrade.ts'
import { keyCertificate } from './pinned/key-certificate.ts'

/** Runs in a thread of its own, so that its tickets arrive while this one does not read. */
const server = `
  const { parentPort, workerData: { chain, key, sent } } = require('node:worker_threads')
  const server = require('node:https').createServer({ cert: chain, key }, (_, response) => response.end('page'))
  server.on('upgrade', (_, socket) =>
    socket.on('error', () => {})
      .end('HTTP/1.1 101 Switching Protocols\\r\\nConnection: upgrade\\r\\nUpgrade: echo\\r\\n\\r\\n'))
  server.on('secureConnection', () => setImmediate(() => {
    Atomics.add(sent, 0, 1)
    Atomics.notify(sent, 0)
  }))
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port))`

const sent = new Int32Array(new SharedArrayBuffer(4))
const client = createHttpClient({ connectionsMax: 1 })
let worker: Worker
let port: number

before(async () => {
  const certificate = keyCertificate(generateKeyPairSync('ed25519').privateKey)
  worker = new Worker(server, { eval: true, workerData: { ...certificate, sent } })
  port = (await once(worker, 'message'))[0]
})
after(async () => {
  client.close()
  await worker.terminate()
})

/** Returns a new connection whose tickets are in the buffer of the kernel. */
async function withUnreadTickets(): Promise<TLSSocket> {
  const handshakes = Atomics.load(sent, 0)
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  // The last message of the handshake leaves after this event.
  await setImmediate()
  assert.notEqual(Atomics.wait(sent, 0, handshakes, 30_000), 'timed-out')
  return socket
}

const bounds = { bytesMax: 100, totalMs: 30_000 }

test('unread tickets fail no request on a given stream', async () => {
  const { body } = await client.request('http://edge/', { ...bounds, stream: await withUnreadTickets() })
  assert.equal(`${body}`, 'page')
})

test('unread tickets fail no request on a pooled stream, which is then used again', async t => {
  const connect = t.mock.fn(withUnreadTickets)
  for (const path of ['/first', '/second'])
    assert.equal(`${(await client.request(`http://edge${path}`, { ...bounds, connect })).body}`, 'page')
  assert.equal(connect.mock.callCount(), 1)
})

test('unread tickets fail no upgrade', async () => {
  const socket = await withUnreadTickets()
  assert.equal(
    await upgrade(socket, 'http://edge/', { upgrade: 'echo' }, AbortSignal.timeout(30_000)),
    socket,
  )
  socket.on('error', () => {}).destroy()
})
