import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Host, Peer } from '../host.ts'
import { servesSite } from './site-edges.ts'

test('an edge serves a site also after it has left gossip, unless it is excluded or not admitted', () => {
  const edges = (...ids: string[]): readonly Peer[] => ids.map(peer => ({ peer }) as Peer)
  const sites: Partial<Host['sites']> = {
    edgesOf: () => edges('live'),
    registeredEdgesOf: () => edges('live', 'stopping', 'unreachable', 'excluded'),
  }
  const peers: Partial<Host['peers']> = {
    members: () => edges('live', 'unreachable', 'not admitted'),
    isExcluded: peer => peer === 'excluded',
  }
  const all = ['live', 'stopping', 'unreachable', 'excluded', 'not admitted', 'stranger']
  const serving = all.filter(peer => servesSite({ sites, peers } as Host, 'shop', peer))
  assert.deepEqual(serving, ['live', 'stopping'])
})
