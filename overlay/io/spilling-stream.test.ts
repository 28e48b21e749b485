import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { Fault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { readExactly } from '../../base/io/read-exactly.ts'
import type { ChannelStream } from './channel-stream.ts'
import { advanceBytesMax, burst, type SpillingStream } from './spilling-stream.ts'
import { type TestEdge, TestEdges } from './testing-channel.ts'

const large = randomBytes(8 * 2 ** 20)

/** Returns two edges, the bulk streams that the second one opens, and the bytes on its shared connection. */
async function pair(edges: TestEdges, serve: (stream: ChannelStream) => void) {
  const [a, b] = [await edges.add(), await edges.add()]
  const bulk: TLSSocket[] = []
  b.channel.listen('test', {
    accept: () => stream => {
      const { route } = stream as SpillingStream
      const open = async () => bulk[bulk.push((await route!.open()) as TLSSocket) - 1]!
      if (route) (stream as SpillingStream).route = { ...route, open }
      serve(stream)
    },
  })
  const open = (options = {}) => a.channel.connect(b.peer, 'test', '', options)
  await a.channel.verify(b.peer)
  return { a, b, bulk, open, shared: countReceived(a) }
}

function countReceived({ host }: TestEdge): { bytes: number } {
  const count = { bytes: 0 }
  const connection = host.node.getConnections()[0]!
  const newStream = connection.newStream.bind(connection)
  connection.newStream = async (...args) => {
    const stream = await newStream(...args)
    stream.addEventListener('message', ({ data }) => (count.bytes += data.byteLength))
    return stream
  }
  return count
}

test('downloads leave the shared connection, and arrive whole', async () => {
  await using edges = new TestEdges()
  const { open, shared, bulk } = await pair(edges, stream => stream.resume().end(large))
  const streams = await Promise.all([1, 2, 3, 4].map(() => open({ isEager: true })))
  for (const got of await Promise.all(streams.map(stream => buffer(stream.end()))))
    assert.ok(large.equals(got))
  assert.equal(bulk.length, 4)
  assert.ok(shared.bytes <= 4 * (advanceBytesMax + burst.bytesMax), `${shared.bytes}`)
  await eventually('the bulk streams are closed', () => bulk.every(socket => socket.destroyed))
})

test('both directions spill at once, with any size', async () => {
  await using edges = new TestEdges()
  const { open } = await pair(edges, stream => stream.pipe(stream))
  for (const size of [0, burst.bytesMax, burst.bytesMax + 1, 300_000, advanceBytesMax + 1, large.length]) {
    const sent = large.subarray(0, size)
    const stream = await open({ isEager: true })
    assert.ok(sent.equals(await buffer(stream.end(sent))), `${size}`)
  }
})

test('a small response stays on the shared connection, and a spilled stream carries further ones', async () => {
  await using edges = new TestEdges()
  const { open, bulk } = await pair(edges, stream =>
    stream.on('data', (size: Buffer) => stream.write(large.subarray(0, Number(`${size}`)))),
  )
  const stream = await open()
  for (const [size, count] of [
    [100_000, 0],
    [large.length, 1],
    [5, 1],
    [large.length, 1],
  ] as const) {
    stream.write(`${size}`)
    assert.ok(large.subarray(0, size).equals(await readExactly(stream, size)))
    assert.equal(bulk.length, count)
  }
})

test('a break of the bulk stream is an error, and never an end', async () => {
  await using edges = new TestEdges()
  const served: ChannelStream[] = []
  const { open, bulk } = await pair(edges, stream => served.push(stream) && stream.write(large))
  const stream = await open()
  await readExactly(stream, large.length)
  bulk[0]!.end()
  await assert.rejects(buffer(stream))
  await eventually('the writer is closed', () => served[0]!.destroyed)
})

test('a reader that pauses stops the writer, and one that leaves closes it', async () => {
  await using edges = new TestEdges()
  let served!: ChannelStream
  const endless = Readable.from(
    (function* () {
      for (;;) yield large
    })(),
    { highWaterMark: 1 },
  )
  const { open, bulk } = await pair(edges, stream => endless.pipe((served = stream)))
  const stream = await open()
  await readExactly(stream, large.length)
  await eventually('the bulk stream is full', () => bulk[0]!.writableLength > 0)
  assert.ok(stream.readableLength < 2 ** 20)
  stream.destroy()
  await new Promise(resolve => served.once('close', resolve))
  assert.ok(bulk[0]!.destroyed)
})

test('without a bulk stream, the data stays on the shared connection', async () => {
  await using edges = new TestEdges()
  let attempts = 0
  const { open } = await pair(edges, stream => {
    const spilling = stream as SpillingStream
    const refuse = async () => Promise.reject(new Fault('net/unreachable', `refusal ${++attempts}`))
    spilling.route &&= { ...spilling.route, open: refuse }
    stream.end(large)
  })
  // A caller that sends no number cannot take a bulk stream.
  for (const options of [{ isDirect: true }, {}]) assert.ok(large.equals(await buffer(await open(options))))
  assert.equal(attempts, 1)
})

test('only the edge at the other end can continue a stream', async () => {
  await using edges = new TestEdges()
  const { a, b, open } = await pair(edges, () => {})
  const other = await edges.add()
  const connect = a.channel.connect.bind(a.channel)
  const asked = Promise.withResolvers<string>()
  const stream = await open()
  a.channel.connect = async (_peer, _service, subject) => new Promise(() => asked.resolve(subject!))
  stream.write(large.subarray(0, burst.bytesMax + 1))
  const subject = await asked.promise
  await assert.rejects(other.channel.connect(b.peer, 'spill', subject, { isBulk: 'only' }), /has ended/)
  await connect(b.peer, 'spill', subject, { isBulk: 'only' })
  await once(stream.destroy(), 'close')
})
