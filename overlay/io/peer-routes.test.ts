import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { mock, test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { ChannelStream } from './channel-stream.ts'
import { PeerRequests, type RequestService } from './peer-requests.ts'
import type { RouteOptions } from './peer-routes.ts'
import { type TestEdge, TestEdges } from './testing-channel.ts'

/** One direction of a route. A break silences its connections, and refuses new ones. */
class Route {
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer(socket => {
    const onward = connect(this.#target)
    for (const side of [socket, onward]) this.#sockets.add(side.on('error', () => {}).unref())
    socket.pipe(onward).pipe(socket)
  }).unref()
  readonly #target: Address
  address: Address

  constructor(target: Address) {
    this.#target = target
    this.address = { ...target, port: 0 }
  }

  async open(): Promise<this> {
    await once(this.#server.listen(this.address), 'listening')
    this.address = { ...this.address, port: (this.#server.address() as AddressInfo).port }
    return this
  }

  stall(): void {
    for (const socket of this.#sockets) socket.unpipe().pause()
  }

  /** Loses all handshakes but the next. */
  thinOut(): void {
    this.#server.once('connection', () => this.refuse())
  }

  refuse(): void {
    this.#server.close()
  }
}

/** Edges `a` and `b` have a route that can break, and `relays` reach both. */
async function openNetwork(edges: TestEdges, options: Partial<RouteOptions> = {}, relayCount = 1) {
  const routes = new Map<PeerId, Route>()
  const addressOf = (peer: PeerId) => routes.get(peer)?.address ?? edges.addresses.get(peer)
  const [a, b] = [await edges.add({ ...options, addressOf }), await edges.add({ ...options, addressOf })]
  const relays = await Promise.all(Array.from({ length: relayCount }, () => edges.add(options)))
  for (const { peer, host } of [a, b]) routes.set(peer, await new Route(host.address).open())
  const each = (action: (route: Route) => unknown) => Promise.all([...routes.values()].map(action))
  const cut = () => each(route => [route.stall(), route.refuse()])
  const relayed = () => eventually('a circuit is open', () => a.channel.routes.broken().has(b.peer))
  b.channel.listen('echo', { accept: () => stream => void stream.pipe(stream) })
  return { a, b, relays, each, cut, relayed }
}

function requestsOf({ channel }: TestEdge, answer: RequestService['answer'] = request => request) {
  const limits = { bytesMax: 1024, timeoutMs: 60_000, isBulk: true }
  return new PeerRequests(channel, { name: 'test', ...limits, answer, onBug: assert.ifError })
}

const echo = async (from: TestEdge, to: TestEdge): Promise<string> =>
  text((await from.channel.connect(to.peer, 'echo', '', { timeoutMs: 20_000 })).end('hello'))

/** Has `from` check its route to `to` again and again, as late answers do. */
function doubtUntil(from: TestEdge, to: TestEdge, what: string, isSo: () => boolean): Promise<void> {
  return eventually(what, () => {
    from.channel.routes.doubt(to.peer)
    return isSo()
  })
}

/** Returns `livePeers` for edges, and a function that waits until a whole check has run. Each check asks for them. */
function countChecks(edges: TestEdges) {
  const livePeers = mock.fn(() => [...edges.addresses.keys()])
  const check = (from: TestEdge, to: TestEdge) => {
    const before = livePeers.mock.callCount()
    return doubtUntil(from, to, 'a check is over', () => livePeers.mock.callCount() > before + 2)
  }
  return { livePeers, check }
}

test('requests go through a third edge while the route is broken, and return without a failure', async () => {
  await using edges = new TestEdges()
  const { a, b, relays, each, cut, relayed } = await openNetwork(edges)
  const received: string[] = []
  const held = Promise.withResolvers<Uint8Array>()
  const back = requestsOf(b, request => (received.push(fromUtf8(request)!) === 3 ? held.promise : request))
  const requests = requestsOf(a)
  await requests.ask(b.peer, utf8('before'))
  await back.ask(a.peer, utf8('before'))
  await cut()
  await assert.rejects(requests.ask(b.peer, utf8('lost')), /connection to the peer was closed/)
  await relayed()
  assert.deepEqual([...a.channel.routes.broken()], [[b.peer, relays[0]!.peer]])
  assert.equal(fromUtf8(await requests.ask(b.peer, utf8('relayed'))), 'relayed')
  await eventually('the other side knows', () => b.channel.routes.broken().has(a.peer))
  assert.equal(fromUtf8(await back.ask(a.peer, utf8('back'))), 'back')
  const slow = requests.ask(b.peer, utf8('slow'))
  await eventually('the slow request has arrived', () => received.length === 3)
  const stream = await a.channel.connect(b.peer, 'echo')
  await each(route => route.open())
  await once(stream, 'superseded')
  assert.equal(a.channel.routes.broken().size, 0)
  assert.equal(await text(stream.end('still open')), 'still open')
  await requests.ask(b.peer, utf8('direct'))
  held.resolve(utf8('done'))
  assert.equal(fromUtf8(await slow), 'done')
  await relays[0]!.host.close()
  await requests.ask(b.peer, utf8('without the relay'))
  assert.deepEqual(received, ['before', 'relayed', 'slow', 'direct', 'without the relay'])
})

test('a route is left although a handshake succeeds, and is used again when all do', async () => {
  await using edges = new TestEdges()
  const { a, b, each } = await openNetwork(edges, { isPrivate: true })
  await echo(a, b)
  await each(route => [route.stall(), route.thinOut()])
  a.channel.routes.doubt(b.peer)
  await eventually('the check is over', () => a.channel.routes.broken().has(b.peer))
  assert.equal(await echo(a, b), 'hello')
  await each(route => route.refuse())
  await each(route => route.open())
  await eventually('the route has returned', () => a.channel.routes.broken().size === 0)
  assert.equal(await echo(a, b), 'hello')
})

test('the relay reads nothing, and another one takes over when it stops', async () => {
  await using edges = new TestEdges()
  const { a, b, relays, cut, relayed } = await openNetwork(edges, { isPrivate: true }, 2)
  const seen: Buffer[] = []
  for (const { channel } of relays) {
    const open = channel.connect.bind(channel)
    channel.connect = async (...all) => {
      const stream = await open(...all)
      const write = stream.write.bind(stream)
      return Object.assign(stream, { write: (part: Buffer) => seen.push(part) > 0 && write(part) })
    }
  }
  // On a private network, edges that have never met can use a relay.
  await cut()
  await assert.rejects(echo(a, b), { code: 'net/unreachable' })
  await relayed()
  assert.equal(await echo(a, b), 'hello')
  assert.ok(Buffer.concat(seen).includes('/noise') && !Buffer.concat(seen).includes('hello'))
  const first = relays.find(({ peer }) => peer === a.channel.routes.broken().get(b.peer))!
  await first.host.close()
  const isReplaced = () => ![undefined, first.peer].includes(a.channel.routes.broken().get(b.peer))
  await doubtUntil(a, b, 'the other edge relays', isReplaced)
  assert.equal(await echo(a, b), 'hello')
})

test("checks keep a working circuit, and leave room for libp2p's own ping", async () => {
  await using edges = new TestEdges()
  const { a, b, cut } = await openNetwork(edges, { isPrivate: true })
  await cut()
  await doubtUntil(a, b, 'a circuit is open', () => a.channel.routes.broken().size > 0)
  const circuit = a.host.node.getConnections().find(({ remotePeer }) => `${remotePeer}` === b.peer)!
  // libp2p allows one such stream, and aborts the connection if its monitor cannot open it.
  const ping = await circuit.newStream('/ipfs/ping/1.0.0')
  const pings = mock.method(circuit, 'newStream').mock
  await doubtUntil(a, b, 'a second check begins', () => pings.callCount() > 1 || circuit.status !== 'open')
  assert.deepEqual([circuit.status, ping.status], ['open', 'open'])
})

test('after an outage without a relay, requests do not wait for the old connection', async () => {
  await using edges = new TestEdges()
  const { a, b, each, cut } = await openNetwork(edges, {}, 0)
  const requests = requestsOf(a)
  requestsOf(b)
  await requests.ask(b.peer, utf8('before'))
  await cut()
  await assert.rejects(requests.ask(b.peer, utf8('lost')), /connection to the peer was closed/)
  await each(route => route.open())
  assert.equal(fromUtf8(await requests.ask(b.peer, utf8('after'))), 'after')
})

for (const [name, fault] of [
  ['stalls, but accepts new connections', 'stall'],
  ['accepts no new connections, but has one', 'refuse'],
] as const)
  test(`a route that ${name} is not broken`, async () => {
    await using edges = new TestEdges()
    const { livePeers, check } = countChecks(edges)
    const { a, b, each } = await openNetwork(edges, { livePeers, onRoute: () => assert.fail('relayed') })
    const stream = await a.channel.connect(b.peer, 'echo')
    await each(route => route[fault]())
    await check(a, b)
    assert.ok(!stream.destroyed)
    assert.ok(a.host.node.getConnections().every(({ remotePeer }) => `${remotePeer}` === b.peer))
  })

test('on an open network, a relay cannot vouch for an address', async () => {
  await using edges = new TestEdges()
  const { livePeers, check } = countChecks(edges)
  const [holder, accomplice] = [
    await edges.add({ livePeers }),
    await edges.add({ addressOf: peer => real.get(peer) }),
  ]
  const impostor = await edges.add({
    isPrivate: true,
    addressOf: peer => (peer === holder.peer ? closed : real.get(peer)),
  })
  const real = new Map(edges.addresses)
  const gone = await new Route(holder.host.address).open()
  gone.refuse()
  const closed = gone.address
  edges.addresses.set(impostor.peer, closed)
  for (const { channel } of [holder, impostor])
    channel.listen('echo', { accept: () => stream => void stream.pipe(stream) })
  await accomplice.channel.verify(impostor.peer)
  // The impostor tries its circuit at the same time.
  impostor.channel.routes.doubt(holder.peer)
  await check(holder, impostor)
  await assert.rejects(echo(holder, impostor), { code: 'net/unreachable' })
  await assert.rejects(echo(impostor, holder), { code: 'net/unreachable' })
  assert.equal(holder.channel.routes.broken().size + impostor.channel.routes.broken().size, 0)
})

test('on an open network, a relay limits its rate', async () => {
  await using edges = new TestEdges()
  const { a, b, cut } = await openNetwork(edges)
  await echo(a, b)
  await cut()
  await doubtUntil(a, b, 'a circuit is open', () => a.channel.routes.broken().size > 0)
  const sent = randomBytes(3 * 1024 * 1024)
  const startedAt = performance.now()
  assert.ok(sent.equals(await buffer((await a.channel.connect(b.peer, 'echo')).end(sent))))
  // 6 MiB at 2 MiB a second, of which the first second is free.
  assert.ok(performance.now() - startedAt > 1900)
})

test('an edge gets a share of the circuits, and none to a stranger', async () => {
  await using edges = new TestEdges()
  const [greedy, other, relay, target] = await Promise.all([
    edges.add(),
    edges.add(),
    edges.add(),
    edges.add(),
  ])
  await target.channel.verify(greedy.peer)
  const open = (from: TestEdge, to: string) =>
    from.channel.connect(relay.peer, 'relay', to, { timeoutMs: 20_000 })
  await assert.rejects(async () => text(await open(greedy, 'nobody')))
  const held: ChannelStream[] = []
  const hold = async () => held.push(await open(greedy, target.peer))
  await Promise.allSettled(Array.from({ length: 64 }, hold))
  await eventually('48 circuits are left', () => held.filter(one => !one.destroyed).length === 48)
  await open(other, target.peer)
})
