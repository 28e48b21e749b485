import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { unwritten } from '../../../base/io/file.ts'
import { type TestEdge, TestNetwork } from './testing-network.ts'

test('an edge is sure of its chain unless two silent edges may have confirmed a block', async t => {
  await using network = await TestNetwork.withEdges(3)
  const [a, b, c] = network.edges as [TestEdge, TestEdge, TestEdge]
  const cutOff = (edge?: TestEdge): void => {
    network.isCut = (from, to) => from === edge || to === edge
  }
  const compare = async ({ replica }: TestEdge, patienceMs = 30_000) => {
    const { isBehind, unheard } = await replica.compare(patienceMs)
    return isBehind ? 'behind' : unheard.map(({ address }) => address).sort()
  }
  const change = async (digit: string): Promise<void> => {
    const to = network.addresses.contracts.NameRegistrar.address
    await (await a.wallet()).send({ to, data: `0xf14fcbc8${digit.repeat(64)}` }) // commit(bytes32)
  }
  for (const edge of [a, b, c]) assert.deepEqual(await compare(edge), [])

  cutOff(c)
  await change('1')
  assert.deepEqual([await compare(a), await compare(b), await compare(c)], [[], [], [a.address, b.address]])

  // Without the sequencer, the only other witness has every confirmed block.
  cutOff(a)
  assert.deepEqual(await compare(c), [])
  assert.equal(c.copy.tip.hash, a.copy.tip.hash)
  assert.deepEqual(await compare(a), [b.address, c.address])

  cutOff()
  const hanging = Promise.withResolvers<never>()
  const answers = t.mock.method(a.replica, 'answerSync', () => hanging.promise)
  assert.deepEqual(await compare(c, 3_600_000), [], 'a sequencer that hangs is not awaited')
  answers.mock.restore()
  hanging.reject(new Fault('net/unreachable', 'no answer'))

  t.mock.method(c.ledger, 'adopt', () => Promise.reject(unwritten('blocks', { code: 'ENOSPC' })))
  await change('2')
  const endsAt = performance.now() + 60_000
  while ((await compare(c, 500)) !== 'behind')
    assert.ok(performance.now() < endsAt, 'a full disk stays behind')
})
