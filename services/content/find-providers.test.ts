import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { ProviderStats } from '../../content/fetch/provider-stats.ts'
import { encodeProvider } from '../../overlay/records/value-formats.ts'
import { testKey } from '../../overlay/testing-peers.ts'
import type { Network } from '../live-network.ts'
import { createProviders } from './find-providers.ts'

const [self, near, next, bad] = [0, 1, 2, 3].map(i => testKey(i).id)
const rttsMs = new Map([
  [near, 20],
  [next, 25],
  [bad, 20],
])
const edges = [...rttsMs.keys()].map(peer => ({ peer, address: '192.0.2.1', httpPort: 80 }))
const loads = new Map()
const network = {
  overlay: {
    peer: self,
    rttMs: (peer: string) => rttsMs.get(peer),
    coordinateOf: () => undefined,
    records: {
      get: async () =>
        edges.map(({ peer }) => ({
          publisher: peer,
          value: encodeProvider({ provider: peer!, isComplete: true, coordinate: new Uint8Array() }),
        })),
    },
  },
  liveEdges: () => edges,
  responsibleEdges: () => edges,
  outsiders: { answering: () => [] },
  loads,
} as unknown as Network

test('content is fetched from near edges, later from overloaded ones and those with a bad reputation', async () => {
  const reputation = {
    of: (peer: string) => ({ score: peer === bad ? 0.1 : 0.9, excluded: false, evidence: [] }),
  }
  const providers = createProviders(network, 3, reputation)
  const order = async (): Promise<string[]> =>
    new ProviderStats({ banMs: 1, hedgeMs: 1 }).order(await providers.find('root'), 0, 1).map(({ id }) => id)
  assert.deepEqual(await order(), [near, next, bad])
  loads.set(near, { load: 2, traffic: 1, price: undefined })
  assert.deepEqual(await order(), [next, near, bad])
})

test('an edge without gossip fetches from the registered edges that answer over TCP', async t => {
  let holders: { peer: string; address: string }[] = []
  const server = createServer((_, response) => response.end(JSON.stringify({ holders })))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const outsider = { peer: near, address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const alone = {
    ...network,
    liveEdges: () => [],
    registered: () => edges,
    outsiders: { answering: () => [outsider] },
  } as unknown as Network
  const providers = createProviders(alone, 3, { of: () => ({ score: 1, excluded: false, evidence: [] }) })
  const found = async () => (await providers.find('root')).map(({ id, isComplete }) => [id, isComplete])
  assert.deepEqual(await found(), [[near, false]])
  holders = [next!, 'unregistered'].map(peer => ({ peer, address: '192.0.2.1' }))
  assert.deepEqual(await found(), [[next, true]])
})

test('an edge outside of gossip is not asked for content that a member has', async t => {
  let requests = 0
  const server = createServer(() => requests++)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const outsider = {
    peer: 'outsider',
    address: '127.0.0.1',
    httpPort: (server.address() as AddressInfo).port,
  }
  const withOutsider = {
    ...network,
    registered: () => edges,
    outsiders: { answering: () => [outsider] },
  } as unknown as Network
  const reputation = { of: () => ({ score: 1, excluded: false, evidence: [] }) }
  const found = await createProviders(withOutsider, 3, reputation).find('root')
  assert.deepEqual([found.map(({ id }) => id), requests], [[near, bad, next], 0])
})
