import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isTrustedBySite, servesSite } from './calling-edge.ts'
import type { Host, Peer } from './host.ts'

const edges = (...ids: string[]): readonly Peer[] => ids.map(peer => ({ peer }) as Peer)
const sites: Partial<Host['sites']> = {
  edgesOf: () => edges('live', 'abroad'),
  trustedEdgesOf: label => (label === 'restricted' ? edges('live') : edges('live', 'abroad')),
  restrictsEdges: label => label === 'restricted',
  registeredEdgesOf: () => edges('live', 'abroad', 'stopping', 'unreachable', 'excluded'),
}
const peers: Partial<Host['peers']> = {
  members: () => edges('live', 'abroad', 'unreachable', 'not admitted'),
  isExcluded: peer => peer === 'excluded',
}
const all = ['live', 'abroad', 'stopping', 'unreachable', 'excluded', 'not admitted', 'stranger']
const passing = (check: typeof servesSite, label: string): string[] =>
  all.filter(peer => check({ sites, peers } as Host, label, peer))

test('an edge serves a site also after it has left gossip, unless it is excluded or not admitted', () => {
  assert.deepEqual(passing(servesSite, 'shop'), ['live', 'abroad', 'stopping'])
})

test('it still gets the secrets, unless the site restricts its edges', () => {
  assert.deepEqual(passing(isTrustedBySite, 'shop'), ['live', 'abroad', 'stopping'])
  assert.deepEqual(passing(isTrustedBySite, 'restricted'), ['live'])
})
