import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { nativeTcp } from '../../../base/io/native-tcp.ts'
import { descriptorOf } from '../../../base/io/socket-handle.ts'
import { UnsentLimit } from './unsent-limit.ts'

const native = nativeTcp()!
const skip = native === undefined && 'needs the add-on'

async function newSocket(t: TestContext): Promise<Socket> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = (await once(server, 'connection')) as [Socket]
  t.after(() => {
    socket.destroy()
    client.destroy()
    server.close()
  })
  return socket
}

/** Returns a socket whose client does not read. Loopback is fast, so the add-on is asked for a reserve of 0 ms. */
async function stalledSocket(t: TestContext): Promise<Socket> {
  const socket = await newSocket(t)
  const { limitUnsent } = native
  t.mock.method(native, 'limitUnsent', (descriptor: number) => limitUnsent(descriptor, 0))
  assert.equal(new UnsentLimit(socket, () => {}).allowedBytes, 4096)
  socket.write(Buffer.alloc(16 * 1024 * 1024))
  return socket
}

test('the kernel takes little for a slow connection, and few connections poll at once', { skip }, async t => {
  const socket = await stalledSocket(t)
  const bytes = native.unsentBytes(descriptorOf(socket)!)
  assert.ok(bytes > 0 && bytes <= 80 * 1024, `${bytes} bytes`)
  t.mock.method(native, 'unsentBytes', () => 16 * 1024)
  const retries = Array.from({ length: 40 }, () => Promise.withResolvers<void>())
  const waiting = retries.filter(({ resolve }) => new UnsentLimit(socket, resolve).allowedBytes === 0)
  assert.equal(waiting.length, 32)
  await Promise.all(waiting.map(({ promise }) => promise))
})

test('records are small during the first congestion window, unless the client is near', { skip }, async t => {
  const socket = await newSocket(t)
  const windowBytes = 10 * 1448
  const limitUnsent = t.mock.method(native, 'limitUnsent')
  t.mock.method(native, 'unsentBytes', () => 0)
  const writeBytesAt = (rttMs: number): number => {
    limitUnsent.mock.mockImplementation((_, ms) => (ms * windowBytes) / rttMs)
    return new UnsentLimit(socket, () => {}).writeBytes
  }
  assert.deepEqual([5, 10, 30, 100].map(writeBytesAt), [16_384, 4096, 4096, 4096])
  socket.write(Buffer.alloc(16_384))
  assert.deepEqual([5, 10, 30, 100].map(writeBytesAt), [16_384, 16_384, 16_384, 4096])
})

test('polling ends if the client reads nothing', { skip }, async t => {
  const socket = await stalledSocket(t)
  t.mock.method(native, 'unsentBytes', () => 16 * 1024)
  const limit = new UnsentLimit(socket, () => socket.emit('retry'))
  let polls = 0
  for (; limit.allowedBytes === 0; polls++) {
    await once(socket, 'retry')
    limit.renew('page')
  }
  assert.equal(polls, 32)
})
