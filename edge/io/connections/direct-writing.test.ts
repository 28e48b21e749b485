import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { writeDirectly } from './direct-writing.ts'

test('keeps bytes and order when the kernel is full and the caller uses its buffer again', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = (await once(server, 'connection')) as [Socket]
  const reused = Buffer.alloc(10_007)
  const sent: Buffer[] = []
  let directBytes = 0
  while (socket.writableLength < 100_000) {
    sent.push(Buffer.from(reused.fill(sent.length % 251)), Buffer.of(0xe9))
    directBytes += writeDirectly(socket, reused) + writeDirectly(socket, 'é')
  }
  const countedBytes = directBytes + socket.bytesWritten
  socket.end()
  const received = await buffer(client)
  assert.ok(received.equals(Buffer.concat(sent)))
  assert.ok(directBytes > 0)
  assert.equal(countedBytes, received.length)
})
