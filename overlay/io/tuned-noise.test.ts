import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { ChannelStream } from './channel-stream.ts'
import { openClientNode } from './libp2p-host.ts'

/** Opens a stream to an echo on the unchanged packages. `change` sees each packet of the way back. */
async function openEcho(t: TestContext, change = (_packet: Buffer): void => {}): Promise<ChannelStream> {
  const plain = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })
  await plain.handle('/echo', opened => {
    const stream = new ChannelStream(opened)
    stream.pipe(stream)
  })
  const relay = createServer(socket => {
    const onward = connect(Number(plain.getMultiaddrs()[0]!.getComponents()[1]!.value), '127.0.0.1')
    for (const side of [socket, onward]) side.on('error', () => {})
    socket.pipe(onward).on('data', change).pipe(socket)
  }).listen(0, '127.0.0.1')
  await once(relay.unref(), 'listening')
  const tuned = await openClientNode()
  t.after(() => Promise.all([tuned.stop(), plain.stop()]))
  const to = multiaddr(`/ip4/127.0.0.1/tcp/${(relay.address() as AddressInfo).port}`)
  return new ChannelStream(await tuned.dialProtocol(to, '/echo'))
}

test('messages of all sizes reach the unchanged package and come back', async t => {
  const stream = await openEcho(t)
  const messages = [1, 1171, 1172, 1187, 1188, 65_507, 65_508, 300_000].map(size => randomBytes(size))
  const echoed = buffer(stream)
  for (const message of messages) await new Promise(resolve => stream.write(message, resolve))
  stream.end()
  assert.ok((await echoed).equals(Buffer.concat(messages)))
})

test('a changed bit in a long message ends the connection', async t => {
  const stream = await openEcho(t, packet => {
    if (packet.length > 4000) packet[2000]! ^= 1
  })
  await assert.rejects(buffer(stream.end(randomBytes(5000))))
})
