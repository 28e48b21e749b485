import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Network } from '../live-network.ts'
import { OutdatedSites } from './outdated-sites.ts'

test('a stale edge leaves a site only while another one has the current version', async () => {
  let [holders, left, isStale] = [['a'], '', true]
  const network = {
    overlay: { peer: 'a' },
    members: () => ['a', 'b'],
    registered: () => [],
    outsiders: { answering: () => [] },
    providers: async () => holders.map(peer => ({ peer })),
    withdrawals: { hasLeft: (peer: string) => peer === left },
  } as unknown as Network
  const sites = new OutdatedSites(network, {
    unreachableSites: () => (isStale ? [{ label: 'shop', isStale }] : []),
    undecidedSites: () => [],
    find: () => ({ root: 'old', sequence: 1, unreachable: 'new' }),
  })
  const afterTurn = (): Promise<string[]> => sites.turn().then(() => sites.list())
  assert.deepEqual(sites.list(), ['shop'], 'a restart does not end the withdrawal')
  assert.deepEqual(await afterTurn(), [])
  holders = ['b']
  assert.deepEqual(await afterTurn(), ['shop'])
  left = 'b'
  assert.deepEqual(await afterTurn(), [])
  left = ''
  await sites.turn()
  isStale = false
  assert.deepEqual(sites.list(), [])
})
