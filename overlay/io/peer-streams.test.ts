// Checks the cost of a frame on the network: its bytes once, in one write to the socket. A relay between two
// hosts counts.

import assert from 'node:assert/strict'
import { type AddressInfo, connect, createServer, Socket } from 'node:net'
import { after, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { eventually } from '../../base/io/eventually.ts'
import { createMeter } from '../../base/meter.ts'
import { streamFrameBytesMax } from '../frames.ts'
import { openHost } from './libp2p-host.ts'
import { openPeerStreams } from './peer-streams.ts'
import { countRoundTrips } from './round-trips.ts'
import { freshIdentity } from './testing-identity.ts'

type Flow = { bytes: number }

const meter = createMeter()
const protocol = '/inxt/lines-test/1'
const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())

/** A TCP relay that counts the traffic in each direction. */
async function openRelay(to: { host: string; port: number }) {
  const there: Flow = { bytes: 0 }
  const back: Flow = { bytes: 0 }
  const sockets = new Set<Socket>()
  const pass = (from: Socket, into: Socket, flow: Flow): void => {
    sockets.add(from.setNoDelay())
    from.on('error', () => into.destroy())
    from.on('close', () => into.destroy())
    from.on('data', chunk => {
      flow.bytes += chunk.length
      into.write(chunk)
    })
  }
  const server = createServer(near => {
    const far = connect(to.port, to.host)
    pass(near, far, there)
    pass(far, near, back)
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  stack.defer(async () => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return { port: (server.address() as AddressInfo).port, there, back }
}

async function openPair() {
  const [ours, theirs] = await Promise.all([freshIdentity(), freshIdentity()])
  const hosts = await Promise.all(
    [ours, theirs].map(identity => openHost({ identity, host: '127.0.0.1', port: 0 })),
  )
  for (const host of hosts) stack.defer(() => host.close())
  const received: Uint8Array[] = []
  const streams = await openPeerStreams({ node: hosts[0]!.node, protocol, meter, onFrame: () => {} })
  const far = await openPeerStreams({
    node: hosts[1]!.node,
    protocol,
    meter,
    onFrame: (_, frame) => void received.push(frame),
  })
  stack.defer(() => streams.close())
  stack.defer(() => far.close())
  const relay = await openRelay(hosts[1]!.address)
  return {
    streams,
    relay,
    received,
    near: hosts[0]!.node,
    to: { id: theirs.id, host: '127.0.0.1', port: relay.port },
  }
}

test('a small frame takes one packet without a reply', async t => {
  const { streams, relay, received, to } = await openPair()
  const send = async (frame: Uint8Array): Promise<void> => {
    const before = received.length
    streams.send(to, frame)
    await eventually('the frame arrives', () => received.length > before)
  }
  const rest = (): number => relay.there.bytes + relay.back.bytes
  const settle = async (): Promise<void> => {
    let known = -1
    let seen = 0
    // Both hosts exchange identify and ping messages beside the first frame.
    await eventually('nobody speaks', () => {
      seen = known === rest() ? seen + 1 : 0
      known = rest()
      return seen > 20
    })
  }
  await send(new Uint8Array(100))
  const writes = t.mock.method(Socket.prototype, 'write')
  const count = 50
  // Length and tag of Noise, header of Yamux, length of a frame (overlay/frames.ts).
  const frameBytes = 2 + 16 + 12 + 4 + 100
  const expected = { there: count * frameBytes, writes: count, back: 0 }
  let measured = {}
  // On a busy machine, the last message of another protocol may come among the frames.
  await eventually('fifty frames take their own bytes only', async () => {
    await settle()
    writes.mock.resetCalls()
    const before = { there: relay.there.bytes, back: relay.back.bytes }
    for (let i = 0; i < count; i++) await send(new Uint8Array(100))
    measured = {
      there: relay.there.bytes - before.there,
      writes: writes.mock.calls.filter(call => (call.this as Socket).remotePort === to.port).length,
      back: relay.back.bytes - before.back,
    }
    return isDeepStrictEqual(measured, expected)
  }).catch(() => assert.deepEqual(measured, expected))

  // Much more than a window: without window updates this would never end.
  const backBefore = relay.back.bytes
  const large = new Uint8Array(streamFrameBytesMax).fill(7)
  for (let i = 0; i < 40; i++) await send(large)
  assert.deepEqual(received.at(-1), large)
  const updates = (relay.back.bytes - backBefore) / (frameBytes - 4 - 100)
  assert.ok(updates <= 20, `${updates} updates for ten windows`)
})

test('opens another stream after one that broke or refused a frame', async t => {
  const { streams, received, near, to } = await openPair()
  const dial = near.dialProtocol.bind(near)
  const broken = new Error('broken')
  const opened: Awaited<ReturnType<typeof dial>>[] = []
  const dialled = t.mock.method(near, 'dialProtocol', async (...words: Parameters<typeof dial>) => {
    const stream = await dial(...words)
    opened.push(stream)
    if (opened.length === 1) stream.abort(broken)
    return stream
  })
  const roundTripsTo = countRoundTrips(near, protocol)
  assert.equal(roundTripsTo(to.id), 6, 'it needs a connection and streams')
  const unsent = (): number => meter.read()['overlay.streams.dropped'] ?? 0
  const before = unsent()
  streams.send(to, Uint8Array.of(1))
  await eventually('the lost frame is counted', () => unsent() === before + 1)
  streams.send(to, Uint8Array.of(2))
  await eventually('the next frame arrives', () => received.length === 1)
  assert.equal(roundTripsTo(to.id), 1)
  t.mock.method(opened[1] as unknown as { sendData(): never }, 'sendData', () => {
    throw broken
  })
  streams.send(to, Uint8Array.of(3))
  assert.equal(unsent(), before + 2)
  streams.send(to, Uint8Array.of(4))
  await eventually('the frame after it arrives', () => received.length === 2)
  assert.deepEqual(received, [Uint8Array.of(2), Uint8Array.of(4)])
  assert.equal(dialled.mock.callCount(), 3)
})
