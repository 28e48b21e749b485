import assert from 'node:assert/strict'
import { test } from 'node:test'
import { privateChainIds } from '../../registry-contract/deployment/known-chains.ts'
import type { Network } from '../network/network-profile.ts'
import { refusePrivateIfOpen } from './refuse-private.ts'

const check = (chainId: number, ...addresses: string[]) =>
  refusePrivateIfOpen({
    addresses: { chainId },
    edges: addresses.map(address => ({ address })),
  } as never as Network)

test('a private service is refused where a stranger can run an edge', async () => {
  for (const edges of [['192.0.2.1'], ['127.0.0.1', '192.0.2.1'], []])
    await assert.rejects(check(1, ...edges), /cannot keep services private/)
  await assert.doesNotReject(check(1, '127.0.0.1', '127.0.0.2'))
  await assert.doesNotReject(check(privateChainIds.first, '192.0.2.1'))
})
