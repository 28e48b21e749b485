import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { readDirectly } from './direct-reading.ts'

test('bytes arrive in order and not during a pause, and then the end', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const sent = randomBytes(4 * 1024 * 1024)
  connect((server.address() as AddressInfo).port, '127.0.0.1').end(sent)
  const [socket] = (await once(server, 'connection')) as [Socket]
  const chunks: Buffer[] = []
  readDirectly(socket)
  socket.on('data', (bytes: Buffer) => {
    assert.equal(socket.isPaused(), false)
    if (chunks.push(bytes) % 5 !== 0) return
    socket.pause()
    setImmediate(() => setImmediate(() => socket.resume()))
  })
  await once(socket, 'end')
  assert.ok(Buffer.concat(chunks).equals(sent))
})
