import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { TLSSocket } from 'node:tls'
import { PeerRequests } from './peer-requests.ts'
import { type TestEdge, TestEdges } from './testing-channel.ts'

const open = (from: TestEdge, to: TestEdge) => from.channel.connect(to.peer, 'greeting', '', { isBulk: true })

function greet({ channel, peer }: TestEdge): void {
  channel.listen('greeting', { accept: from => stream => stream.end(`${from.peer} ${peer}`) })
}

test('a bulk stream uses TLS, and admits only edges', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  for (const to of [a, b]) {
    const from = to === a ? b : a
    greet(to)
    const stream = await open(from, to)
    assert.ok(stream instanceof TLSSocket)
    assert.equal(await text(stream), `${from.peer} ${to.peer}`)
  }
  edges.addresses.delete(a.peer)
  await assert.rejects(open(a, b), /is not a registered edge/)
})

test('a bulk stream falls back to libp2p if another key answers TLS', async t => {
  await using edges = new TestEdges()
  const [a, b, other] = [await edges.add(), await edges.add(), await edges.add()]
  for (const edge of [b, other]) greet(edge)
  let connections = 0
  const relay = createServer(socket => {
    const onward = connect((connections++ === 0 ? b : other).host.address)
    for (const side of [socket, onward]) side.on('error', () => {})
    socket.pipe(onward).pipe(socket)
  }).listen(0, b.host.address.host)
  t.after(() => relay.close())
  await once(relay, 'listening')
  edges.addresses.set(b.peer, { ...b.host.address, port: (relay.address() as AddressInfo).port })
  assert.equal(await text(await open(a, b)), `${a.peer} ${b.peer}`)
  assert.equal(connections, 2)
})

test('a request of 25 MiB arrives whole, and a bulk stream ends with its libp2p connection', async () => {
  await using edges = new TestEdges()
  const [a, b] = [await edges.add(), await edges.add()]
  const large = randomBytes(25 * 2 ** 20)
  const service = {
    name: 'test',
    isBulk: true,
    bytesMax: large.length,
    timeoutMs: 60_000,
    answer: (bytes: Uint8Array) =>
      bytes.length > 0 ? Uint8Array.of(Number(large.equals(bytes))) : new Promise<never>(() => {}),
    onBug: assert.ifError,
  }
  const [requests] = [a, b].map(({ channel }) => new PeerRequests(channel, service))
  const failed = assert.rejects(
    requests!.ask(b.peer, new Uint8Array()),
    /the connection to the peer was closed/,
  )
  assert.deepEqual([...(await requests!.ask(b.peer, large))], [1])
  for (const connection of a.host.node.getConnections()) connection.abort(new Error('no answer to a ping'))
  await failed
})
