import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { type Addresses, contractNames } from '../../registry-contract/deployment/contract-addresses.ts'
import { requireReceiver } from './send-funds.ts'

test('nothing is sent to a contract that cannot return it', () => {
  const addressOf = (i: number): string => `0x${String(i + 10).repeat(20)}`
  const created = { codeHash: '', creationHash: '', blockNumber: 0 }
  const contracts = Object.fromEntries(
    contractNames.map((name, i) => [name, { ...created, address: addressOf(i) }]),
  )
  const addresses = { contracts } as unknown as Addresses
  const accepting = (currency: 'inxt' | 'eth'): string[] =>
    contractNames.filter((_, i) => {
      try {
        requireReceiver(addresses, addressOf(i), currency)
        return true
      } catch (error) {
        assert(isFault(error, 'input/invalid'))
        return false
      }
    })
  assert.deepEqual(accepting('inxt'), ['Treasury'])
  assert.deepEqual(accepting('eth'), ['TokenSale'])
  requireReceiver(addresses, addressOf(80), 'inxt')
})
