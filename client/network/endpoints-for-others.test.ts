import assert from 'node:assert/strict'
import { test } from 'node:test'
import { publishedEndpoints } from './endpoints-for-others.ts'
import { type Network, withOwnRpc } from './network-profile.ts'

const onBase = (rpc: string) => ({ rpc, addresses: { chainId: 8453 } }) as Network

test('an edge passes on the endpoint of the creator, and neither its own nor one with a key', () => {
  const founders = onBase('https://rpc.example.org')
  const replacedTwice = withOwnRpc(withOwnRpc(founders, 'http://10.0.0.5:8545'), 'http://10.0.0.6:8545')
  for (const network of [founders, replacedTwice])
    assert.equal(publishedEndpoints(network), 'https://rpc.example.org')
  for (const network of [
    withOwnRpc(onBase(''), 'http://10.0.0.5:8545'),
    onBase('https://rpc.example/?key=1'),
  ])
    assert.equal(publishedEndpoints(network), 'https://mainnet.base.org')
})
