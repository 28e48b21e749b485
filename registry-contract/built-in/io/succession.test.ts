import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { unwritten } from '../../../base/io/file.ts'
import { type TestEdge, TestNetwork } from './testing-network.ts'

describe('the built-in chain when a server is lost, moved or reinstalled', () => {
  let network: TestNetwork
  let [a, b] = [] as unknown as [TestEdge, TestEdge]
  let count = 0

  async function change(through: TestEdge): Promise<string> {
    const data = `0xf14fcbc8${(++count).toString(16).padStart(64, '0')}` // commit(bytes32)
    const to = network.addresses.contracts.NameRegistrar.address
    return (await (await through.wallet()).send({ to, data })).transaction
  }
  const level = (...edges: TestEdge[]) =>
    eventually('the copies are equal', () =>
      edges.every(({ copy, replica }) => copy.tip.hash === edges[0]!.copy.tip.hash && !replica.obstacle()),
    )
  const hasText = ({ replica }: TestEdge, text: RegExp) =>
    eventually(`${text}`, () => text.test(`${replica.obstacle()?.what}: ${replica.obstacle()?.hint}`))
  /** Lets the edges miss a sequencer at once, and returns when the first has asked the others several times. */
  async function assertNoFailover(...edges: TestEdge[]): Promise<void> {
    const [{ isCut }, { number }] = [network, edges[0]!.copy.promise]
    let asked = 0
    network.isCut = (from, to) => {
      if (from === edges[0]) asked++
      return isCut(from, to)
    }
    for (const { times } of edges) times.goneMs = 1
    await eventually('the edges have talked', () => asked > 20)
    for (const { copy } of edges) assert.equal(copy.promise.number, number)
    for (const { times } of edges) times.goneMs = 600_000
    network.isCut = isCut
  }

  beforeEach(async () => {
    network = await TestNetwork.withEdges(2)
    a = network.edges[0]!
    b = network.edges[1]!
  })
  afterEach(() => network[Symbol.asyncDispose]())

  test('a sequencer that cannot write is replaced, but only if two other edges can', async t => {
    const fault = unwritten('file', { code: 'EROFS', message: 'EROFS' })
    await a.replica.checkDisk(fault)
    await hasText(b, /sequencer 192.0.2.1 cannot store changes.*EROFS.*kernel log/)
    await assertNoFailover(b, a)
    await a.replica.checkDisk(undefined)
    const c = await network.addEdge(a)
    const kept = await change(a)
    await level(a, b, c)

    await a.replica.checkDisk(fault)
    // The failure has not lasted yet.
    await assertNoFailover(b, c)
    await c.replica.checkDisk(fault)
    await assertNoFailover(b, c, a)

    for (const write of ['promiseTo', 'adopt'] as const)
      t.mock.method(a.copy, write, () => Promise.reject(fault))
    await c.replica.checkDisk(undefined)
    a.times.goneMs = 1
    await eventually('an edge takes over', () => b.copy.isSequencer || c.copy.isSequencer)
    a.times.goneMs = 600_000
    await level(b, c)
    await eventually('the former sequencer refuses clients', () => a.replica.outdated() !== undefined)
    await hasText(a, /^192.0.2.1 cannot store changes/)
    for (const edge of [b, c]) {
      await edge.stop()
      await edge.start()
      await level(b, c)
      await change(edge)
    }

    t.mock.restoreAll()
    await a.replica.checkDisk(undefined)
    await level(a, b, c)
    await change(a)
    assert.ok(await c.rpc.call('eth_getTransactionReceipt', [kept]))
  })

  test('a sequencer that stops hands over, and a change that meets the handover may be sent again', async () => {
    const never = new AbortController().signal
    const c = await network.addEdge(a)
    await level(a, b, c)
    const [first, second] = b.peerKey < c.peerKey ? [b, c] : [c, b]
    const kept = await change(a)
    const handingOver = a.replica.handOver(never)
    const meeting = change(second).catch(error => assert.equal(error.details.isFailover, true))
    await Promise.all([handingOver, meeting])
    assert.equal(a.copy.term.sequencer, first.peerKey)
    await a.stop()
    await change(second)
    assert.ok(await second.rpc.call('eth_getTransactionReceipt', [kept]))

    await first.replica.handOver(never)
    assert.ok(first.copy.isSequencer, 'a failover needs every edge')
  })

  test('an edge that is stopping does not take over', async () => {
    const never = new AbortController().signal
    const c = await network.addEdge(a)
    await level(a, b, c)
    const [first, second] = b.peerKey < c.peerKey ? [b, c] : [c, b]
    await first.replica.handOver(never)
    await a.replica.handOver(never)
    await level(a, b, c)
    assert.ok(second.copy.isSequencer)
    const { term } = second.copy
    await second.replica.handOver(never)
    await assertNoFailover(a, first)
    assert.deepEqual(a.copy.term, term)
  })

  test('a change is to be sent again only while a failover can follow', async () => {
    const c = await network.addEdge(a)
    await level(a, b, c)
    await a.stop()
    await assertNoFailover(b)
    Object.assign(b.times, { goneMs: 60_000, patienceMs: 1 })
    await assert.rejects(change(b), {
      code: 'chain/unreachable',
      details: { isFailover: true, mayTakeEffect: false },
    })
    await c.stop()
    await hasText(b, /If all their servers/)
    await assert.rejects(change(b), { code: 'chain/unreachable', details: undefined })
  })

  test('one edge takes over, but only when all others miss the sequencer', async () => {
    network.isCut = () => true
    await assertNoFailover(b)
    network.isCut = () => false
    await level(a, b)
    const c = await network.addEdge(a)
    await level(a, b, c)
    const [first, second] = b.peerKey < c.peerKey ? [b, c] : [c, b]
    const apart =
      (...edges: TestEdge[]) =>
      (from: TestEdge, to: TestEdge) =>
        edges.includes(from) && edges.includes(to)

    network.isCut = apart(a, first)
    const onlyOnSecond = await change(a)
    await assertNoFailover(first, second)
    network.isCut = () => true
    await assertNoFailover(first, second)

    network.isCut = (from, to) => from === a || to === a
    await second.stop()
    await second.start()
    await assertNoFailover(first, second)
    await hasText(second, /take-over --without 192.0.2.1/)

    network.isCut = apart(a, first)
    await level(a, second)
    network.isCut = (from, to) => from === a || to === a
    first.times.goneMs = second.times.goneMs = 300
    await eventually('an edge takes over', () => first.copy.isSequencer)
    first.times.goneMs = second.times.goneMs = 600_000
    await level(first, second)
    await change(second)
    await assert.rejects(second.replica.takeOver([]), {
      hint: /remove 192.0.2.1` on .*the working sequencer/,
    })
    network.isCut = () => false
    await a.stop()
    await a.start()
    await level(a, b, c)
    assert.deepEqual(a.copy.term, { number: a.copy.tip.terms[0]!.number + 1, sequencer: first.peerKey })
    assert.ok(await a.rpc.call('eth_getTransactionReceipt', [onlyOnSecond]))

    second.times.goneMs = 600
    await first.copy.promiseTo({ number: a.copy.term.number + 1, sequencer: second.peerKey })
    await eventually('a failover that was cut short is finished', () => second.copy.isSequencer)
  })

  test('the last of three edges names a failover that works', async () => {
    const c = await network.addEdge(a)
    await level(a, b, c)
    for (const edge of [c, b, a]) await edge.stop()
    await c.start()
    await hasText(c, /If all their servers are permanently lost.*take-over --without 192.0.2.1,192.0.2.2`/)
    await assert.rejects(c.replica.takeOver([a.address]), /needs 192.0.2.2/)
    await c.replica.takeOver([a.address, b.address])
    assert.ok(c.copy.isSequencer)
  })

  test('a new address is recorded, and a blocked port is no reason to remove an edge', async () => {
    const edges = [a, b]
    async function move(edge: TestEdge, address: string): Promise<void> {
      await edge.stop()
      edge.address = address
      await edge.start()
      await network.register(edge)
      await level(...edges)
      for (const { copy } of edges) assert.equal(copy.addressOf(edge.peerKey), address)
    }
    await move(a, '192.0.2.11')
    await b.stop()
    await a.stop()
    await a.start()
    await move(b, '192.0.2.12')
    edges.push(await network.addEdge(a))
    await move(a, '192.0.2.21')

    network.isCut = (_, to) => to === a
    await a.stop()
    await a.start()
    for (const edge of edges) await hasText(edge, /both run.*open TCP port 80 of 192.0.2.21/)
  })

  test('a reinstalled server replaces its stale registration in any role, but no edge that runs', async () => {
    const reinstall = async (ghost: TestEdge, through: TestEdge) => {
      await assert.rejects(network.addEdge(through, ghost.address, ghost.peerKey), /still runs/)
      await ghost.stop()
      const edge = await network.addEdge(through, ghost.address, ghost.peerKey)
      await level(through, edge)
      assert.equal(edge.copy.isEdge(ghost.peerKey), false)
      // The removal has closed the invitation with which the earlier edge joined.
      const [sequencer] = network.edges.filter(one => one.isRunning && one.copy.isSequencer)
      const wallet = await sequencer!.wallet()
      await network.members(wallet).invite(wallet, network.invitations.edge)
      await level(through, edge)
      return edge
    }
    network.isCut = from => from === a
    await assert.rejects(network.addEdge(a, b.address, b.peerKey), /still runs/)
    network.isCut = () => false
    const second = await reinstall(b, a)
    const first = await reinstall(a, second)
    const third = await network.addEdge(second)
    await level(first, second, third)
    const ghost = await reinstall(third, first)
    assert.equal(second.copy.confirmed.edges.length, 3)

    // Release 0.3.0 keeps the stale registration. A failover does not wait for it.
    await ghost.stop()
    await assert.rejects(first.replica.takeOver([]), { message: new RegExp(`needs ${ghost.address},`) })
    const successor = await network.addEdge(second, ghost.address)
    await level(first, second, successor)
    for (const edge of [first, successor]) assert.ok((await edge.replica.takeOver([])).isConfirmed)
  })
})
