import assert from 'node:assert/strict'
import { cp, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { newInvitation } from './members.ts'
import { type TestEdge, TestNetwork } from './testing-network.ts'

describe('three copies of the built-in chain', () => {
  let network: TestNetwork
  let [a, b, c] = [] as unknown as [TestEdge, TestEdge, TestEdge]
  let count = 0

  /** Makes a change through an edge, and returns its transaction. */
  async function change(through: TestEdge): Promise<string> {
    const data = `0xf14fcbc8${(++count).toString(16).padStart(64, '0')}` // commit(bytes32)
    const to = network.addresses.contracts.NameRegistrar.address
    return (await (await through.wallet()).send({ to, data })).transaction
  }
  /** A change that must fail waits only briefly. */
  async function refused(
    through: TestEdge,
    reason: RegExp,
    attempt = () => change(through) as Promise<unknown>,
  ) {
    const { patienceMs } = through.times
    through.times.patienceMs = 100
    await assert.rejects(attempt(), reason)
    through.times.patienceMs = patienceMs
  }
  const has = async (edge: TestEdge, hash: string) =>
    (await edge.rpc.call('eth_getTransactionReceipt', [hash])) !== null
  const isolate = (...edges: TestEdge[]): void => {
    network.isCut = (from, to) => edges.includes(from) || edges.includes(to)
  }
  const level = (edges = [a, b, c]) =>
    eventually('the copies are equal', () =>
      edges.every(({ copy, replica }) => copy.tip.hash === edges[0]!.copy.tip.hash && !replica.obstacle()),
    )

  before(async () => {
    network = await TestNetwork.found()
    a = network.edges[0]!
    await cp(join(a.folder, 'blocks'), join(network.folder, 'first-day', 'blocks'))
    b = await network.addEdge(a)
    c = await network.addEdge(a)
    await level()
  })
  after(() => network[Symbol.asyncDispose]())

  test('a change through any edge reaches all', async () => {
    const hash = await change(c)
    assert.ok(await has(c, hash))
    await level()
    assert.ok(await has(b, hash))
  })

  test('a sequencer from a backup that knows no other edge gets the blocks from them', async () => {
    const { hash } = a.copy.tip
    await a.stop()
    await rm(a.folder, { recursive: true })
    await cp(join(network.folder, 'first-day'), a.folder, { recursive: true })
    await a.start()
    await level()
    assert.equal(a.copy.tip.hash, hash)
  })

  test('a change is confirmed and visible only when a second edge has it', async () => {
    isolate(a)
    const { number } = a.copy.tip
    await refused(a, /not confirmed, but may still take effect/)
    assert.equal(a.copy.tip.number, number + 1)
    await a.stop()
    await a.start()
    assert.equal(Number(await a.rpc.call('eth_blockNumber', [])), number)
    await eventually(
      'the edges notice',
      () =>
        /is waiting for 192.0.2.2, 192.0.2.3/.test(`${a.replica.obstacle()?.what}`) && !!b.replica.obstacle(),
    )
    await refused(a, /Nothing was changed: the sequencer 192.0.2.1 restarted/)
    await refused(b, /Nothing was changed: the sequencer 192.0.2.1 does not answer/)
    assert.equal(
      b.replica.obstacle(() => true)?.what,
      '192.0.2.2 and 192.0.2.1 both run, but 192.0.2.2 does not reach 192.0.2.1',
    )
    assert.equal(a.copy.tip.number, number + 1)
    isolate()
    await level()
    assert.equal(a.copy.confirmed.number, number + 1)
  })

  test('a failover keeps a change that only one other edge has, and the old sequencer steps down', async () => {
    isolate(b)
    const confirmed = await change(a)
    isolate(a, c)
    await refused(a, /not confirmed/)
    assert.equal(await has(b, confirmed), false)
    await assert.rejects(b.replica.takeOver([]), /needs 192.0.2.3/)
    assert.equal(b.copy.isTakenOver, false)
    isolate(a)
    const { isConfirmed, unreachable } = await b.replica.takeOver([])
    assert.deepEqual([isConfirmed, unreachable], [true, [a.address]])
    assert.ok(await has(b, confirmed))
    const next = await change(c)
    isolate()
    // The old sequencer asks the other edges once it has not heard of them for a while.
    const { answerMs } = a.times
    a.times.answerMs = 0
    await eventually('it learns of the failover', () => !a.copy.isSequencer)
    a.times.answerMs = answerMs
    await level()
    assert.deepEqual([a.copy.isSequencer, await has(a, next)], [false, true])
    assert.ok(a.logged.some(line => line.includes('steps down')))
    assert.ok((await readdir(a.folder)).some(name => name.startsWith('blocks.discarded-')))
    assert.equal((await b.replica.takeOver([])).isChanged, false)
  })

  test('an edge that has promised confirms nothing for the old sequencer, also after a restart', async () => {
    isolate(c)
    await a.copy.promiseTo({ number: a.copy.term.number + 1, sequencer: c.peerKey })
    await a.stop()
    await a.start()
    const { number } = b.copy.confirmed
    await refused(b, /192.0.2.3 has begun to take over|not confirmed/)
    assert.equal(b.copy.confirmed.number, number)
    isolate()
  })

  test('of two edges that take over at once, one remains', async () => {
    const outcomes = await Promise.allSettled([a.replica.takeOver([]), c.replica.takeOver([])])
    assert.ok(outcomes.some(({ status }) => status === 'fulfilled'))
    await level()
    assert.equal([a, b, c].filter(({ copy }) => copy.isSequencer).length, 1)
    await a.replica.takeOver([])
    await level()
  })

  test('a sequencer from an old backup catches up before it adds a block', async () => {
    await a.stop()
    await cp(a.folder, `${a.folder}-backup`, { recursive: true })
    await a.start()
    const hash = await change(a)
    await a.stop()
    await rm(a.folder, { recursive: true })
    await cp(`${a.folder}-backup`, a.folder, { recursive: true })
    await a.start()
    await change(a)
    await level()
    assert.ok(await has(a, hash))
  })

  test('the last edge can remove all others, and a removed edge cannot take over', async () => {
    isolate(a)
    const wallet = await a.wallet()
    const members = network.members(wallet)
    const [second, third] = [(await b.wallet()).address, (await c.wallet()).address]
    await refused(a, /not confirmed/, () => members.remove(wallet, second))
    await members.remove(wallet, third)
    await members.invite(wallet, newInvitation('edge', 1, 1))
    assert.deepEqual(
      a.copy.confirmed.edges.map(({ address }) => address),
      [a.address],
    )
    const { hash } = a.copy.tip
    await b.replica.takeOver([])
    isolate()
    await assert.rejects(
      a.ledger.adopt(await b.ledger.blocksAfter(b.copy.tip.number - 1), [a.peerKey]),
      /no edge has taken over/,
    )
    assert.equal(a.copy.tip.hash, hash)
    await change(a)
  })
})
