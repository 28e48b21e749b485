import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { writeParts } from './write-buffer.ts'

test('writes that wait for a slow and a quick client do not overwrite each other', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const open = async () => {
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
    const [socket] = (await once(server, 'connection')) as [Socket]
    return { client, socket, sent: [] as Buffer[] }
  }
  const [slow, quick] = [await open(), await open()]
  const quickBytes = buffer(quick.client)
  for (let i = 0; i < 80; i++) {
    for (const { socket, sent } of [slow, quick]) {
      const parts = [randomBytes(9), randomBytes(128 * 1024)]
      sent.push(...parts)
      writeParts(socket, parts)
    }
    await setImmediate()
  }
  for (const { socket } of [slow, quick]) socket.end()
  assert.ok((await quickBytes).equals(Buffer.concat(quick.sent)))
  assert.ok((await buffer(slow.client)).equals(Buffer.concat(slow.sent)))
})
