import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestNetwork } from '../../built-in/io/testing-network.ts'
import { privateChainIds } from '../../deployment/known-chains.ts'
import type { Rpc } from '../json-rpc.ts'
import { NameTransactions } from './name-transactions.ts'
import { createWallet } from './wallet.ts'

/** Returns how often a wallet sends to an endpoint that refuses the nonce 30 times, and then the call itself. */
async function attemptsWith(chainId: number, nonceAfter: (refusals: number) => number): Promise<number> {
  let attempts = 0
  const resultOf = (method: string): unknown =>
    method === 'eth_getTransactionCount'
      ? `0x${nonceAfter(attempts).toString(16)}`
      : method === 'eth_getBlockByNumber'
        ? { baseFeePerGas: '0x1', gasLimit: '0x1000000' }
        : '0x5208'
  const rpc = {
    host: 'node',
    call: async (method: string) => resultOf(method),
    async request(method: string) {
      if (method !== 'eth_sendRawTransaction') return { result: resultOf(method) }
      return { refusal: { message: ++attempts > 30 ? 'no' : 'the nonce is too low', data: '0x' } }
    },
  } as unknown as Rpc
  const wallet = await createWallet({ rpc, chainId, key: { privateKey: `0x${'11'.repeat(32)}` } })
  await assert.rejects(wallet.send({ to: wallet.address, data: '0x' }), /refused the transaction/)
  return attempts
}

test('sixteen wallets with one key all register their name', async () => {
  await using network = await TestNetwork.found()
  const register = async (_: unknown, i: number) => {
    const wallet = await network.edges[0]!.wallet()
    const names = new NameTransactions({ wallet, addresses: network.addresses })
    await names.register(`site-${i}`)
    assert.equal((await names.record(`site-${i}`)).owner, names.address)
  }
  await Promise.all(Array.from({ length: 16 }, register))
})

const rows: [what: string, chainId: number, nonceAfter: (refusals: number) => number, attempts: number][] = [
  ['in a private network, a wallet tries as long as others win the nonce', privateChainIds.first, n => n, 31],
  ['a wallet gives up if the nonce does not move', privateChainIds.first, () => 5, 10],
  ["a stranger's endpoint gets ten signatures at most", 31_337, n => n, 10],
]
for (const [what, chainId, nonceAfter, attempts] of rows) {
  test(what, async t => {
    // The pauses are random parts of a growing time.
    t.mock.method(Math, 'random', () => 0)
    assert.equal(await attemptsWith(chainId, nonceAfter), attempts)
  })
}
