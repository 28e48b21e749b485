import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { test } from 'node:test'
import { Fault, isFault } from '../../base/fault.ts'
import { UnknownServiceFault } from './peer-channel.ts'
import { proposal, replyIn } from './stream-opening.ts'
import { type TestEdge, TestEdges } from './testing-channel.ts'

const eager = { isEager: true, timeoutMs: 20_000 }

function echo({ channel }: TestEdge): void {
  channel.listen('echo', {
    accept(_, subject) {
      if (subject === 'closed') throw new Fault('app/failed', 'it does not run here')
      return stream => stream.pipe(stream)
    },
  })
}

/** Connects `from` to `to` through a relay. The returned function makes the relay drop all that `to` sends. */
async function relayBetween(edges: TestEdges, from: TestEdge, to: TestEdge): Promise<() => void> {
  let isMuted = false
  const relay = createServer(socket => {
    const onward = connect(to.host.address)
    for (const side of [socket, onward]) side.on('error', () => {})
    socket.pipe(onward).on('data', part => isMuted || socket.write(part))
  }).listen(0, to.host.address.host)
  await once(relay.unref(), 'listening')
  edges.addresses.set(to.peer, { ...to.host.address, port: (relay.address() as AddressInfo).port })
  echo(to)
  ;(await from.channel.connect(to.peer, 'echo', '', { timeoutMs: 20_000 })).destroy()
  return () => {
    isMuted = true
  }
}

test('a service reads an eager stream before the caller has heard anything, and a break is no refusal', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const mute = await relayBetween(edges, a, b)
  const read = Promise.withResolvers<Buffer>()
  b.channel.listen('order', { accept: () => stream => stream.once('data', read.resolve) })
  mute()
  const stream = await a.channel.connect(b.peer, 'order', '', eager)
  stream.write('one pizza')
  assert.equal(`${await read.promise}`, 'one pizza')
  const late = await a.channel.connect(b.peer, 'order', '', { isEager: true, timeoutMs: 1000 })
  await assert.rejects(text(late), (error: Error) => !isFault(error) && error.name === 'TimeoutError')
  const failed = assert.rejects(text(stream), error => !isFault(error))
  for (const connection of a.host.node.getConnections()) connection.abort(new Error('broken'))
  await failed
})

test('eager streams carry every byte and their end, also many at once', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  echo(b)
  const sizes = [0, 1, 6_000_000, ...new Array(60).fill(10_000)]
  const echoed = sizes.map(async size => {
    const sent = randomBytes(size)
    const stream = await a.channel.connect(b.peer, 'echo', '', eager)
    assert.ok(sent.equals(await buffer(stream.end(sent))), `${size} bytes`)
  })
  await Promise.all(echoed)
})

test('the refusal of an eager stream is its error', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  echo(b)
  const ask = async ({ peer }: TestEdge, service: string, subject = ''): Promise<string> =>
    text((await a.channel.connect(peer, service, subject, eager)).end(Buffer.alloc(1_000_000)))
  await assert.rejects(ask(b, 'echo', 'closed'), { code: 'app/failed' })
  await assert.rejects(ask(b, 'other'), UnknownServiceFault)
})

test('a reply may arrive in any pieces, and is bounded', () => {
  const whole = Buffer.concat([proposal, Buffer.from('0000000200000000017b7d', 'hex')])
  for (let end = 0; end < whole.length; end++) assert.equal(replyIn(whole.subarray(0, end)), undefined)
  const reply = { id: 0, isError: true, payload: Buffer.from('{}') }
  assert.deepEqual(replyIn(Buffer.concat([whole, Buffer.from('more')])), [reply, Buffer.from('more')])
  assert.throws(() => replyIn(Buffer.concat([proposal, Buffer.alloc(9, 1)])), /the limit is 4096/)
  assert.throws(() => replyIn(Buffer.alloc(100)), /another protocol/)
})
