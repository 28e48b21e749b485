import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { quantity } from '../../registry-contract/io/log-reader.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { EntryRenewal } from './renew-entry.ts'

const dayMs = 86_400_000
const layer1Fee = 1_000_000

/** An edge whose entry was renewed at time 0. Gas costs 1 wei. */
function edgeWith(balance: number, chainId = 1) {
  const edge = { balance, baseFee: 1, sent: 0, problem: '', hint: '' }
  let now = 0
  const renewal = new EntryRenewal({
    entry: () => ({ renewedBlock: 1, operatorKey: '0xabc' }) as EdgeEntry,
    chainTime: () => now,
    renewedAt: async () => 0,
    async renew() {
      if (edge.balance === 0) throw new Fault('wallet/empty', '0xabc has no ETH.')
      edge.sent++
    },
    endpoint: () => ({
      async call(method, [block]) {
        const baseFeePerGas = quantity(block === 'latest' ? edge.baseFee : 1)
        if (method === 'eth_getBlockByNumber') return { baseFeePerGas }
        if (method === 'eth_call') return `0x${layer1Fee.toString(16).padStart(64, '0')}`
        return quantity({ eth_getBalance: edge.balance, eth_gasPrice: edge.baseFee }[method] ?? 0)
      },
    }),
    chainId,
    problems: { set: (_, problem = '', hint = '') => void Object.assign(edge, { problem, hint }) },
    now: () => now,
  })
  const checkAt = (days: number): Promise<void> => {
    now = days * dayMs
    return renewal.check()
  }
  return Object.assign(edge, { checkAt })
}

test('an edge renews after a week, and at most daily if its endpoint hides the renewal', async () => {
  const edge = edgeWith(1e9)
  for (const [days, sent] of [
    [6.9, 0],
    [7, 1],
    [7.9, 1],
    [8, 2],
  ] as const) {
    await edge.checkAt(days)
    assert.deepEqual([edge.sent, edge.problem], [sent, ''], `day ${days}`)
  }
})

test('an edge warns while it can still renew, names the day of the lapse, and recovers with gas', async () => {
  const edge = edgeWith(100_000)
  await edge.checkAt(1)
  assert.match(edge.problem, /^0xabc has gas for fewer than 8 weekly renewals/)
  edge.balance = 0
  await edge.checkAt(7)
  assert.match(edge.problem, /could not be renewed, and lapses on 1970-01-29 \(0xabc has no ETH\)$/)
  assert.match(edge.hint, /^Send ETH to 0xabc/)
  edge.balance = 1e9
  await edge.checkAt(7.1)
  assert.deepEqual([edge.sent, edge.problem], [1, ''])
})

test('a spike of the gas price is waited out, but only until a week before the lapse', async () => {
  const [passing, lasting] = [edgeWith(1e9), edgeWith(1e9)]
  passing.baseFee = lasting.baseFee = 4
  await passing.checkAt(7)
  await lasting.checkAt(20.9)
  assert.deepEqual([passing.sent, lasting.sent, lasting.problem], [0, 0, ''])
  passing.baseFee = 3
  await passing.checkAt(7.001)
  await lasting.checkAt(21)
  assert.deepEqual([passing.sent, lasting.sent], [1, 1])
})

test('the warning counts the fee for layer 1 of a rollup', async () => {
  const [onEthereum, onBase] = [edgeWith(8 * layer1Fee), edgeWith(8 * layer1Fee, 8453)]
  await Promise.all([onEthereum.checkAt(1), onBase.checkAt(1)])
  assert.equal(onEthereum.problem, '')
  assert.match(onBase.problem, /fewer than 8 weekly renewals/)
})
