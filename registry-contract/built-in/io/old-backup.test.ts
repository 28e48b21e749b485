import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { type TestEdge, TestNetwork } from './testing-network.ts'

describe('the backup of a first edge from before the others joined', () => {
  let network: TestNetwork
  let [old, present] = [] as unknown as [TestEdge, TestEdge]
  let count = 0

  async function change(through: TestEdge): Promise<void> {
    const data = `0xf14fcbc8${(++count).toString(16).padStart(64, '0')}` // commit(bytes32)
    await (await through.wallet()).send({ to: network.addresses.contracts.NameRegistrar.address, data })
  }

  beforeEach(async () => {
    network = await TestNetwork.found()
    old = network.edges[0]!
    const restore = await old.snapshot()
    present = await network.addEdge(old)
    await present.replica.takeOver([])
    const wallet = await present.wallet()
    await network.members(wallet).remove(wallet, (await old.wallet()).address)
    await restore()
  })
  afterEach(() => network[Symbol.asyncDispose]())

  test('takes the chain of a server that it finds, before it makes a change', async () => {
    old.possibleEdges = [present]
    old.times.patienceMs = 100
    await old.start()
    await assert.rejects(change(old))
    await eventually('it has the present chain', () => old.copy.tip.hash === present.copy.tip.hash)
    assert.deepEqual([old.copy.isSequencer, old.copy.isEdge(old.peerKey)], [false, false])
  })

  test('takes the chain of an edge that finds it', async () => {
    await old.start()
    present.possibleEdges = [old]
    await eventually('it has the present chain', () => old.copy.tip.hash === present.copy.tip.hash)
  })

  test('loses the split if it has made a change, while the network goes on', async () => {
    await old.start()
    await change(old)
    old.possibleEdges = [present]
    present.possibleEdges = [old]
    await eventually('both report the split', () => old.replica.split() && present.replica.split())
    assert.deepEqual([old.replica.hasLostSplit(), present.replica.hasLostSplit()], [true, false])
    assert.match(present.replica.split()!.what, /outside this network.*192\.0\.2\.1/)
    old.times.patienceMs = 100
    await assert.rejects(change(old), /has split/)
    await change(present)
    await assert.rejects(present.replica.planRepair(), /not on the losing side/)
    await old.replica.repair((await old.replica.planRepair())!)
    assert.equal(old.copy.tip.hash, present.copy.tip.hash)
    await eventually('the split is over', () => !old.replica.split() && !present.replica.split())
  })

  test('believes no chain whose block is forged', async () => {
    await old.start()
    await change(old)
    const blocksAfter = present.ledger.blocksAfter.bind(present.ledger)
    const [genesis] = await blocksAfter(-1)
    const { hash, signature } = genesis!
    present.ledger.blocksAfter = async number => {
      const blocks = await blocksAfter(number)
      return blocks.map(block => (block.number < old.copy.tip.number ? block : { ...block, hash, signature }))
    }
    await old.stop()
    old.possibleEdges = [present]
    await old.start()
    await change(old)
    assert.equal(old.replica.split(), undefined)
  })
})
