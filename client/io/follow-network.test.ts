import assert from 'node:assert/strict'
import { test } from 'node:test'
import { edgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { startEdge } from '../../registry-contract/built-in/io/testing-edge.ts'
import { TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { status } from '../inxt.ts'
import { type Network, parseProfile } from '../network/network-profile.ts'
import { followNetwork } from './follow-network.ts'

const portsOf = (edges: Network['edges']): number[] => edges.map(({ httpPort }) => httpPort)

test('neither a profile of 0.4.0 nor a running program keeps a removed server', async t => {
  await using chain = await TestNetwork.found()
  const { addresses } = chain
  const [a, b, removed] = [await startEdge(t), await startEdge(t), await startEdge(t)]
  for (const { says } of [a, b]) says.edges = [a, b]
  const edges = [a, b, removed].map(({ address, httpPort }) => ({ address, httpPort, dnsPort: 53 }))
  const profile = { version: 1, suffix: addresses.suffix, addresses, rpc: edgeUrls([a, b]), edges }
  const network = await followNetwork(parseProfile(JSON.stringify(profile), 'the profile'), addresses)
  assert.deepEqual(portsOf(network.edges), [a.httpPort, b.httpPort])

  Object.assign(a.says, { height: 2, edges: [a] })
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 })
  assert.deepEqual(portsOf((await status(network)).map(({ edge }) => edge)), [a.httpPort])
})
