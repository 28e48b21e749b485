import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { PaymentContracts } from '../payments/io/read-payments.ts'
import { type Addresses, contractNames, parseAddresses } from './contract-addresses.ts'

const paymentContracts = (addresses: Addresses) =>
  new PaymentContracts({ rpc: { call: assert.fail }, addresses })

const created = {
  address: `0x${'c0'.repeat(20)}`,
  codeHash: `0x${'00'.repeat(32)}`,
  creationHash: '0'.repeat(64),
  blockNumber: 1,
}

/** The file of a network without these contracts. */
function fileWithout(...absent: readonly string[]): unknown {
  const names = contractNames.filter(name => !absent.includes(name))
  const contracts = Object.fromEntries(names.map(name => [name, created]))
  const suffixNode = `0x${'00'.repeat(32)}`
  return { format: 2, chainId: 1, suffix: 'inxt', suffixNode, deployedAtBlock: 1, contracts }
}

test('a network of an earlier release has no payments, and works without', () => {
  const addresses = parseAddresses(fileWithout('TokenSale', 'PaymentAccounts', 'EdgePayments'), 'file')
  assert.throws(
    () => paymentContracts(addresses),
    error => isFault(error, 'input/invalid'),
  )
  assert.equal(paymentContracts(parseAddresses(fileWithout(), 'file')).accounts, created.address)
})

test('a file without a contract that every network has is rejected by its name', () => {
  assert.throws(
    () => parseAddresses(fileWithout('EdgeRegistry'), 'the file'),
    error => isFault(error, 'state/broken') && /the file has no valid EdgeRegistry/.test(error.message),
  )
})
