import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { askEdges } from './ask-edges.ts'

const addresses = { suffix: 'inxt.example.org' } as Addresses
const edgesUpTo = (count: number): EdgeEndpoint[] =>
  Array.from({ length: count }, (_, i) => ({ address: `192.0.2.${i + 1}`, httpPort: 80 }))

const onlyAt = (alive: string) => async (edge: EdgeEndpoint) => {
  if (edge.address !== alive) throw new Fault('net/unreachable', 'no answer')
  return edge.address
}

test("the network's domain is asked only when the known edges are gone", async t => {
  const lookup = t.mock.method(Resolver.prototype, 'resolve4', async () => ['198.51.100.1'])
  const known = { addresses, edges: edgesUpTo(3) }
  assert.deepEqual(await askEdges(known, onlyAt('192.0.2.2')), ['192.0.2.2'])
  assert.equal(lookup.mock.callCount(), 0)
  assert.deepEqual(await askEdges(known, onlyAt('198.51.100.1')), ['198.51.100.1'])
  assert.deepEqual(lookup.mock.calls[0]!.arguments, [addresses.suffix])
})

test('the last living edge of many is found, although the domain is gone too', async t => {
  t.mock.method(Resolver.prototype, 'resolve4', () => Promise.reject(new Error('ESERVFAIL')))
  assert.deepEqual(await askEdges({ addresses, edges: edgesUpTo(60) }, onlyAt('192.0.2.60')), ['192.0.2.60'])
})

test('an edge that never answers does not hold up the answer of another one', async () => {
  const ask = (edge: EdgeEndpoint) =>
    edge.address === '192.0.2.1' ? Promise.resolve('list') : new Promise<string>(() => {})
  assert.deepEqual(await askEdges({ addresses, edges: edgesUpTo(2) }, ask), ['list'])
})
