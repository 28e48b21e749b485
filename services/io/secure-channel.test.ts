import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { acceptChannel, type ChannelKeys, requestChannel } from './secure-channel.ts'
import { acceptConnection, channelProtocol, connectChannel } from './secure-socket.ts'

/** Signatures and boxes that name their keys; the overlay has tests of the real ones. */
const keysOf = (self: string): ChannelKeys => ({
  self,
  now: () => 1000,
  sign: bytes => Buffer.from(`${self} ${Buffer.from(bytes).toString('hex')}`),
  verify: (edge, bytes, signature) =>
    Buffer.from(signature).toString() === `${edge} ${Buffer.from(bytes).toString('hex')}`,
  seal: (to, text) => Buffer.concat([Buffer.from(to), text]),
  open: box => Buffer.from(box).subarray(self.length),
})
const [a, b] = [keysOf('a'), keysOf('b')]

test('an edge accepts a channel that another edge signed for it and for this application', () => {
  const { authorization, key } = requestChannel(a, 'b', 'myapp')
  const accepted = acceptChannel(b, authorization, 'myapp')
  assert.deepEqual([Buffer.from(accepted.key), accepted.from], [key, 'a'])
  const isRefused = (error: unknown): boolean => isFault(error, 'access/denied')
  for (const [keys, text, name] of [
    [b, authorization, 'other'],
    [keysOf('c'), authorization, 'myapp'],
    [{ ...b, now: () => 400_000 }, authorization, 'myapp'],
    [b, authorization.replace(/^a/, 'c'), 'myapp'],
    [b, '', 'myapp'],
  ] as const)
    assert.throws(() => acceptChannel(keys, text, name), isRefused)
})

test('nobody in between can read a connection', async () => {
  const key = new Uint8Array(32).fill(7)
  let seen = ''
  const edge = createServer()
    .on('upgrade', (_, socket) => {
      socket.write(
        `HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: ${channelProtocol}\r\n\r\n`,
      )
      socket.on('data', bytes => (seen += bytes.toString('latin1')))
      socket.on('error', () => {})
      const { outside, secure } = acceptConnection(key)
      secure.on('data', bytes => secure.end(`got ${bytes}`))
      socket.pipe(outside).pipe(socket)
    })
    .listen(0, '127.0.0.1')
  await new Promise(resolve => edge.once('listening', resolve))
  const { port } = edge.address() as { port: number }
  const target = {
    edge: { address: '127.0.0.1', httpPort: port },
    path: '/',
    authorization: 'x',
    timeoutMs: 20_000,
  }
  const socket = await connectChannel({ ...target, key })
  socket.write('a secret')
  let text = ''
  for await (const bytes of socket) text += bytes
  assert.equal(text, 'got a secret')
  assert.ok(seen.length > 0 && !seen.includes('secret'))
  await assert.rejects(connectChannel({ ...target, key: new Uint8Array(32) }))
  edge.close()
})
