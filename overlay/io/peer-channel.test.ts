import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { ChannelStream } from './channel-stream.ts'
import { PeerRequests, type RequestService } from './peer-requests.ts'
import { type TestEdge, TestEdges } from './testing-channel.ts'

const unreachable = { code: 'net/unreachable' }

function greet({ channel }: TestEdge, isPublic = false): void {
  channel.listen('greeting', {
    isPublic,
    accept(from, subject) {
      if (subject === 'closed') throw new Fault('app/failed', 'it does not run here')
      return stream => stream.end(`${subject} ${from.peer}`)
    },
  })
}

function requestsOf({ channel }: TestEdge, answer: RequestService['answer'], timeoutMs = 20_000) {
  return new PeerRequests(channel, {
    name: 'test',
    bytesMax: 1 << 21,
    timeoutMs,
    answer,
    onBug: assert.ifError,
  })
}

test('a service learns the key of the caller, and can refuse a subject', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  greet(b)
  assert.equal(await text(await a.channel.connect(b.peer, 'greeting', 'my site')), `my site ${a.peer}`)
  await assert.rejects(a.channel.connect(b.peer, 'greeting', 'closed'), { code: 'app/failed' })
  await assert.rejects(a.channel.connect(b.peer, 'other'), /has no service "other"/)
})

test('a service cannot replace the listener of another one', async () => {
  await using edges = new TestEdges()
  const edge = await edges.add()
  greet(edge)
  assert.throws(() => greet(edge, true), /two services listen as "greeting"/)
})

test('a stream that is used again keeps no callback of an earlier timeout', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  greet(b)
  const stream = await a.channel.connect(b.peer, 'greeting')
  const before = stream.listenerCount('timeout')
  // An agent of node:http does this for each request.
  for (const ms of [60_000, 0]) stream.setTimeout(ms, assert.fail)
  assert.equal(stream.listenerCount('timeout'), before)
})

test('an edge that claims the address of another one gets nothing, whichever side connects', async () => {
  await using edges = new TestEdges()
  const [holder, admitted, impostor] = [await edges.add(), await edges.add(), await edges.add()]
  for (const edge of [holder, impostor]) greet(edge)
  for (const port of [admitted.host.address.port, impostor.host.address.port]) {
    edges.addresses.set(impostor.peer, { host: admitted.host.address.host, port })
    await assert.rejects(impostor.channel.connect(holder.peer, 'greeting'), unreachable)
    // The impostor has an open connection now, which must not be used either.
    await assert.rejects(holder.channel.connect(impostor.peer, 'greeting'), unreachable)
    await assert.rejects(holder.channel.verify(impostor.peer), unreachable)
  }
  await holder.channel.verify(admitted.peer)
})

test('a peer that is no edge reaches only public services', async () => {
  await using edges = new TestEdges()
  const [edge, stranger] = [await edges.add(), await edges.add()]
  edges.addresses.delete(stranger.peer)
  greet(edge)
  await assert.rejects(stranger.channel.connect(edge.peer, 'greeting'), /is not a registered edge/)
  const open = await edges.add()
  greet(open, true)
  assert.match(await text(await stranger.channel.connect(open.peer, 'greeting', 'hello')), /^hello/)
})

test('nothing is readable on the way, and a small request takes one packet in each direction', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const seen: Buffer[] = []
  const relay = createServer(socket => {
    const onward = connect(b.host.address)
    for (const side of [socket, onward])
      side.on('data', (part: Buffer) => seen.push(part)).on('error', () => {})
    socket.pipe(onward).pipe(socket)
  }).listen(0, b.host.address.host)
  await once(relay.unref(), 'listening')
  edges.addresses.set(b.peer, { ...b.host.address, port: (relay.address() as AddressInfo).port })
  requestsOf(b, request => request)
  const secret = 'password=private'
  const requests = requestsOf(a, request => request)
  assert.equal(fromUtf8(await requests.ask(b.peer, utf8(secret))), secret)
  assert.ok(seen.length > 0 && !Buffer.concat(seen).includes(secret))
  seen.length = 0
  for (let i = 0; i < 200; i++) await requests.ask(b.peer, Uint8Array.of(i))
  // Noise, Yamux and the message add 39 bytes. A window update has 30.
  assert.ok(Buffer.concat(seen).length < 400 * (40 + 15), `${Buffer.concat(seen).length} bytes`)
})

test('a slow reader slows the writer and gets every byte', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const parts = Array.from({ length: 96 }, () => randomBytes(256 * 1024))
  b.channel.listen('file', {
    accept: () => stream => {
      for (const part of parts) stream.write(part)
      stream.end(() => stream.destroy())
    },
  })
  const stream = await a.channel.connect(b.peer, 'file')
  const hash = createHash('sha256')
  for (let bytes = 0; bytes < parts.length * parts[0]!.length; await nextTurn()) {
    assert.ok(stream.readableLength <= 5 * 1024 * 1024 && !stream.errored, `${stream.errored}`)
    const part: Buffer | null = stream.read(16 * 1024)
    bytes += part?.length ?? 0
    hash.update(part ?? '')
  }
  assert.equal(hash.digest('hex'), createHash('sha256').update(Buffer.concat(parts)).digest('hex'))
  assert.equal((await buffer(stream)).length, 0)
})

test('a stream that breaks never looks complete', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const accepted: ChannelStream[] = []
  b.channel.listen('file', { accept: () => stream => void (accepted.push(stream) && stream.write('half')) })
  for (const end of [() => accepted.at(-1)!.destroy(), () => b.host.close()]) {
    const failed = assert.rejects(text(await a.channel.connect(b.peer, 'file')))
    await end()
    await failed
  }
})

test('requests share a stream, are answered in any order, and bring errors back', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const slow = Promise.withResolvers<Uint8Array>()
  requestsOf(b, (request, from) => {
    assert.equal(from, a.peer)
    if (fromUtf8(request) === 'full') throw new Fault('store/full', 'no room\u001b')
    return fromUtf8(request) === 'slow' ? slow.promise : request
  })
  const requests = requestsOf(a, request => request)
  const late = requests.ask(b.peer, utf8('slow'))
  const sent = [0, 1, 9, 70_000, 1 << 21, ...new Array(600).fill(5)].map(bytes => randomBytes(bytes))
  const received = await Promise.all(sent.map(bytes => requests.ask(b.peer, bytes)))
  assert.ok(received.every((bytes, i) => sent[i]!.equals(bytes)))
  await assert.rejects(requests.ask(b.peer, utf8('full')), { code: 'store/full', message: /no room\\/ })
  await assert.rejects(requests.ask(b.peer, new Uint8Array((1 << 21) + 1)), { code: 'bytes/too-large' })
  slow.resolve(utf8('at last'))
  assert.equal(fromUtf8(await late), 'at last')
})

test('a request fails when its connection breaks or its time is over, and the next one connects again', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  let ignored = 0
  requestsOf(b, request => (request.length > 0 ? request : new Promise(() => ignored++)))
  const requests = requestsOf(a, request => request)
  const failed = assert.rejects(requests.ask(b.peer, new Uint8Array()), unreachable)
  await eventually('the request has arrived', () => ignored === 1)
  for (const connection of b.host.node.getConnections()) connection.abort(new Error('broken'))
  await failed
  assert.equal(fromUtf8(await requests.ask(b.peer, utf8('again'))), 'again')
  const impatient = await edges.add()
  await assert.rejects(
    requestsOf(impatient, request => request, 200).ask(b.peer, new Uint8Array()),
    unreachable,
  )
})

test('strangers of one network get a part of the streams, and an edge has one stream of requests', async () => {
  await using edges = new TestEdges()
  const [edge, other, stranger] = [await edges.add(), await edges.add(), await edges.add()]
  edges.addresses.delete(stranger.peer)
  edge.channel.listen('wait', { isPublic: true, accept: () => () => {} })
  const open = (from: TestEdge, service = 'wait') =>
    from.channel.connect(edge.peer, service, '', { timeoutMs: 20_000 })
  const held: ChannelStream[] = []
  await assert.rejects(async () => {
    while (held.length < 200) held.push(await open(stranger))
  }, unreachable)
  assert.equal(held.length, 96)
  await open(other)
  for (const stream of held) stream.destroy()
  await open(stranger)
  requestsOf(edge, request => request)
  const isClosed = assert.rejects(text(await open(other, 'test')))
  await open(other, 'test')
  await isClosed
})
