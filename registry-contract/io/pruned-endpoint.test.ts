import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex } from '../../base/bytes.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { type Addresses, contractNames } from '../deployment/contract-addresses.ts'
import { nodeOf } from '../names/label.ts'
import { followChain } from './follow-chain.ts'
import type { Rpc } from './json-rpc.ts'

const codeHash = `0x${toHex(keccak_256(Uint8Array.of(0x60)))}`
const created = (i: number) => {
  return { address: `0x1${i}${'00'.repeat(19)}`, codeHash, creationHash: '00'.repeat(32), blockNumber: 7 }
}
const addresses: Addresses = {
  format: 2,
  chainId: 5,
  suffix: 'inxt',
  suffixNode: nodeOf('inxt'),
  deployedAtBlock: 7,
  contracts: Object.fromEntries(contractNames.map((name, i) => [name, created(i)])) as Addresses['contracts'],
}
const hash = (number: number): string => `0x${number.toString(16).padStart(64, '0')}`

/** An endpoint at block 9 that answers every request for logs with none. */
const results: Record<string, (first: unknown) => unknown> = {
  eth_chainId: () => '0x5',
  eth_getCode: () => '0x60',
  eth_getLogs: () => [],
  eth_getBlockByNumber(first) {
    const number = first === 'latest' ? 9 : Number(first)
    return { number: `0x${number}`, hash: hash(number), parentHash: hash(number - 1), timestamp: '0x1' }
  },
}
const call: Rpc['call'] = async (method, [first]) => results[method]!(first)
const rpc: Rpc = {
  url: 'http://pruned/',
  host: 'pruned',
  call,
  close: async () => {},
  request: async (method, params) => ({ result: await call(method, params) }),
}

test('an endpoint without the receipts of the deployment is refused, not taken for an empty network', async () => {
  const seen = Promise.withResolvers<Fault>()
  const follower = await followChain({ rpc, addresses, pollMs: 10, onFault: seen.resolve })
  const fault = await seen.promise
  assert.ok(isFault(fault, 'chain/unreachable'))
  assert.match(fault.message, /pruned has no events of block 7/)
  assert.match(fault.hint, /keeps the receipts/)
  assert.equal(follower.status().height, -1)
  await follower.stop()
})
