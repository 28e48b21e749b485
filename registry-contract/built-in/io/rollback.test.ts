import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { unwritten } from '../../../base/io/file.ts'
import { NameTransactions } from '../../io/wallet/name-transactions.ts'
import { describeChanges } from './describe-changes.ts'
import { newPrivateKey, type TestEdge, TestNetwork } from './testing-network.ts'

describe('the built-in chain after the disk of one edge was rolled back', () => {
  let network: TestNetwork
  let [a, b, c] = [] as unknown as [TestEdge, TestEdge, TestEdge]
  let count = 0

  async function change(through: TestEdge): Promise<string> {
    const data = `0xf14fcbc8${(++count).toString(16).padStart(64, '0')}` // commit(bytes32)
    const to = network.addresses.contracts.NameRegistrar.address
    return (await (await through.wallet()).send({ to, data })).transaction
  }
  async function waits(edge: TestEdge, cause: RegExp): Promise<void> {
    const text = (): string => `${edge.replica.obstacle()?.what} ${edge.replica.obstacle()?.hint}`
    await eventually(`${edge.address} names the cause`, () => cause.test(text()))
    const { patienceMs } = edge.times
    edge.times.patienceMs = 100
    await assert.rejects(change(edge), /Nothing was changed/)
    edge.times.patienceMs = patienceMs
  }
  const level = (edges = [a, b, c]) =>
    eventually('the copies are equal', () =>
      edges.every(
        ({ copy, replica }) =>
          copy.tip.hash === edges[0]!.copy.tip.hash && !replica.obstacle() && !replica.split(),
      ),
    )
  async function assertAllHave(hash: string): Promise<void> {
    await level()
    for (const edge of [a, b, c]) assert.ok(await edge.rpc.call('eth_getTransactionReceipt', [hash]))
  }

  beforeEach(async () => {
    network = await TestNetwork.withEdges(3)
    a = network.edges[0]!
    b = network.edges[1]!
    c = network.edges[2]!
  })
  afterEach(() => network[Symbol.asyncDispose]())

  /** Afterwards only b, which is stopped, has the blocks of `work`. */
  async function rollBackSequencer<T>(work: () => Promise<T>): Promise<T> {
    const rollBack = await a.snapshot()
    await c.stop()
    const result = await work()
    await b.stop()
    await rollBack()
    await c.start()
    await a.start()
    return result
  }

  test('a sequencer waits for every edge, and each edge names the one that is awaited', async () => {
    const hash = await rollBackSequencer(() => change(a))
    a.times.patienceMs = 100
    for (const edge of [a, c]) await waits(edge, /is waiting for 192.0.2.2.*take-over --without 192.0.2.2/)
    await assert.rejects(a.replica.takeOver([]), /needs 192.0.2.2/)
    a.times.patienceMs = c.times.patienceMs
    await b.start()
    await change(c)
    await assertAllHave(hash)
  })

  const unheardAt = async (edge: TestEdge): Promise<string> =>
    `${(await edge.replica.compare(30_000)).unheard.map(({ address }) => address)}`

  test('one silent edge may know of a revocation that the sequencer has lost', async () => {
    await rollBackSequencer(() => change(a))
    assert.deepEqual([await unheardAt(a), await unheardAt(c)], [b.address, b.address])
  })

  test('a silent sequencer may know of a revocation that a witness has lost', async () => {
    const rollBack = await b.snapshot()
    network.isCut = (from, to) => from === c || to === c
    await change(a)
    await a.stop()
    await rollBack()
    network.isCut = () => false
    await b.start()
    assert.deepEqual([await unheardAt(b), await unheardAt(c)], [a.address, a.address])
  })

  test('a failover needs the old sequencer if a witness has started since their last contact', async () => {
    const rollBack = await b.snapshot()
    await c.stop()
    const hash = await change(a)
    await c.start()
    await level()
    network.isCut = (from, to) => from === c || to === c
    const onlyThere = await change(a)
    await a.stop()
    await rollBack()
    network.isCut = () => false
    await b.start()
    for (const edge of [b, c])
      await assert.rejects(edge.replica.takeOver([]), { message: /needs 192.0.2.1/, meaning: /192.0.2.2/ })
    await a.start()
    await c.replica.takeOver([])
    await assertAllHave(hash)
    await assertAllHave(onlyThere)
  })

  test('a witness that has lost its promise confirms nothing for the replaced sequencer', async () => {
    const rollBack = await c.snapshot()
    network.isCut = (from, to) => from === a || to === a
    a.times.patienceMs = 100
    await assert.rejects(change(a), /not confirmed/)
    const { number } = a.copy.confirmed
    await b.replica.takeOver([])
    const hash = await change(b)
    await rollBack()
    network.isCut = (from, to) => from === b || to === b
    await c.start()
    await eventually('it has the block that was not confirmed', () => c.copy.tip.hash === a.copy.tip.hash)
    a.times.answerMs = 0
    await waits(a, /192.0.2.3 has restarted.*heard from 192.0.2.2/)
    assert.equal(a.copy.confirmed.number, number)
    network.isCut = () => false
    await assertAllHave(hash)
  })

  test('a former sequencer from a backup of its term steps down', async () => {
    const rollBack = await a.snapshot()
    await b.replica.takeOver([])
    const hash = await change(b)
    await rollBack()
    await a.start()
    await assertAllHave(hash)
    assert.ok(b.copy.isSequencer)
  })

  test('changes continue while one witness is down, and its removal ends the wait of the other', async () => {
    await b.stopDuringRequestTo(a)
    await change(a)
    await c.stop()
    await c.start()
    await waits(a, /network remove 192.0.2.2/)
    const wallet = await a.wallet()
    await network.members(wallet).remove(wallet, (await a.wallet(b.privateKey)).address)
    await change(c)
  })

  test('the last report of a stopped witness does not advise removing the one that runs', async () => {
    await c.stopDuringRequestTo(a)
    await b.stop()
    await b.start()
    await waits(a, /network remove 192.0.2.3/)
    assert.ok(await a.replica.isRunning(b))
    await b.stop()
    await c.start()
    await waits(a, /192.0.2.3 has restarted.*network remove 192.0.2.2/)
  })

  test('a witness with a full disk reports it, refuses clients, and recovers by itself', async t => {
    await b.stop()
    const full = t.mock.method(c.ledger, 'adopt', () =>
      Promise.reject(unwritten('blocks', { code: 'ENOSPC' })),
    )
    a.times.answerMs = 0
    await assert.rejects(change(a), /not confirmed/)
    for (const edge of [a, c]) await waits(edge, /192.0.2.3 cannot store changes.*no space/)
    assert.match(`${c.replica.outdated()}`, /no space/)
    full.mock.restore()
    await change(a)
    assert.equal(c.replica.outdated(), undefined)
  })

  test('all edges name a sequencer that cannot write, until it can again', async t => {
    const failWith = (code: string) => () => Promise.reject(unwritten('file', { code, message: code }))
    const allName = (cause: RegExp) =>
      eventually('all edges name the cause', () =>
        [a, b, c].every(({ replica }) => cause.test(`${replica.obstacle()?.what}`)),
      )
    await a.replica.checkDisk(unwritten('file', { code: 'ENOSPC' }))
    await allName(/sequencer 192.0.2.1 cannot store changes.*no space/)
    const { number } = a.copy.tip
    await a.replica.checkDisk(undefined)
    await level()
    assert.equal(a.copy.tip.number, number)

    const broken = t.mock.method(a.ledger, 'seal', failWith('EIO'))
    await assert.rejects(change(b), /Nothing was changed.*EIO/)
    await a.replica.checkDisk(undefined)
    await allName(/sequencer 192.0.2.1 cannot store changes.*EIO/)
    broken.mock.restore()
    await a.replica.checkDisk(undefined)
    await level()
  })

  async function forceSplit(): Promise<void> {
    await rollBackSequencer(async () => {
      const ada = await a.wallet(newPrivateKey())
      await network.members(ada).join(ada, network.invitations.publisher, 'publisher', 'ada')
      const names = new NameTransactions({ wallet: ada, addresses: network.addresses })
      await names.register('shop')
      for (const digit of 'ab') await names.setContenthash('shop', `0xe30101701220${digit.repeat(64)}`)
    })
  }

  async function assertRepairs(kept: string): Promise<void> {
    const { hash } = b.copy.tip
    await b.start()
    await eventually('all report the split', () => [a, b].every(({ replica }) => replica.split()))
    assert.deepEqual(
      [b.copy.tip.hash, b.replica.hasLostSplit(), a.replica.hasLostSplit()],
      [hash, true, false],
    )
    await waits(b, /has split.*inxt network repair/)
    await assert.rejects(a.replica.planRepair(), /not on the losing side/)
    const plan = (await b.replica.planRepair())!
    assert.deepEqual(await describeChanges(b.ledger, network.addresses, plan), [
      'ada joined',
      'ada registered shop',
      'ada published shop (2 times)',
    ])
    await assert.rejects(b.replica.repair({ ...plan, hash: a.copy.tip.hash }), /has changed meanwhile/)
    const lines = (await readFile(await b.replica.repair(plan), 'utf8')).trim().split('\n')
    assert.deepEqual([lines.length, JSON.parse(lines.at(-1)!).hash], [5, hash])
    await assertAllHave(kept)
    assert.equal(await b.replica.planRepair(), undefined)
    await change(b)
  }

  test('a split by --without is reported, and only a repair discards the losing side', async () => {
    await forceSplit()
    const { isChanged, isConfirmed } = await a.replica.takeOver([b.address])
    assert.deepEqual([isChanged, isConfirmed], [true, true])
    await assertRepairs(await change(a))
  })

  /** Continues in the old term, as release 0.3.0 did. */
  async function goOnInOldTerm(count: number): Promise<string> {
    for (let i = 0; i < count; i++) await a.copy.seal([])
    await a.replica.takeOver([b.address])
    return change(a)
  }

  test('a split within one term is found by hashes', async () => {
    await forceSplit()
    await assertRepairs(await goOnInOldTerm(5))
  })

  test('the losing side can take over instead, even at the same height and term', async () => {
    const hash = await rollBackSequencer(() => change(a))
    await a.copy.seal([])
    await b.start()
    await eventually('both report the split', () => a.replica.split() && b.replica.hasLostSplit())
    assert.deepEqual(a.copy.tip.terms, b.copy.tip.terms)
    await eventually('the witness follows the sequencer', () => c.copy.tip.hash === a.copy.tip.hash)
    await assert.rejects(b.replica.takeOver([]), /has split from this one/)
    await b.replica.takeOver([a.address, c.address])
    for (const edge of [a, c]) await edge.replica.repair((await edge.replica.planRepair())!)
    await assertAllHave(hash)
  })
})
