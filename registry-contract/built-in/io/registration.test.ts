import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NameTransactions, readPrice } from '../../io/wallet/name-transactions.ts'
import { TestNetwork } from './testing-network.ts'

test('a registration on the built-in chain asks for no price, fee or balance', async t => {
  await using network = await TestNetwork.found()
  const { addresses, edges } = network
  const wallet = await edges[0]!.wallet()
  const registrar = new NameTransactions({ wallet, addresses })
  const query = t.mock.method(edges[0]!.ledger, 'query')
  await registrar.register('shop')
  const awaitedBlock = Array(3).fill('eth_blockNumber')
  const transaction = [
    'eth_estimateGas',
    'eth_getTransactionCount',
    'eth_getTransactionReceipt',
    ...awaitedBlock,
  ]
  assert.deepEqual(
    query.mock.calls.map(call => call.arguments[0]),
    ['eth_call', 'eth_call', 'eth_call', ...transaction, ...transaction],
  )
  assert.equal((await registrar.record('shop')).owner, wallet.address)
  await assert.rejects(registrar.register('shop'), { code: 'name/taken' })

  // The contracts agree with what the client assumes.
  const { builtIn: _, ...plain } = addresses
  assert.deepEqual(await registrar.price('a', 1), await readPrice(wallet, plain, 'a', 1))
  assert.equal(await registrar.commitmentAgeMs(), 0)
})
