import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Naming, nameServersOf, pairOf } from './name-servers.ts'

const token = 'c'.repeat(32)
const edgesAt = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ peerKey: `0x${i}`, dnsPort: 53, addresses: [`192.0.2.${i}`] }))
const sizes = (edges: ReturnType<typeof edgesAt>, label?: string): number[] =>
  pairOf('cdn.example', label, edges).map(({ addresses }) => addresses.length)

test('edges are split between the two names, in any order of the list', () => {
  assert.deepEqual(
    [1, 2, 3, 40].map(count => `${sizes(edgesAt(count))}`),
    ['1,1', '1,1', '2,1', '4,4'],
  )
  assert.deepEqual(sizes(edgesAt(40), token), [2, 2])
  const pair = pairOf('cdn.example', undefined, edgesAt(5))
  assert.equal(new Set(pair.flatMap(({ addresses }) => addresses)).size, 5)
  assert.deepEqual(pairOf('cdn.example', undefined, edgesAt(5).reverse()), pair)
})

test('both names have IPv6 if any two edges have it', () => {
  for (let first = 0; first < 3; first++) {
    const edges = edgesAt(4)
    for (const i of [first, 3]) edges[i]!.addresses.push(`2001:db8::${i}`)
    assert.deepEqual(sizes(edges), [3, 3])
  }
})

test('an edge at another port is no name server', () => {
  const [first, second] = edgesAt(2)
  const pair = pairOf('cdn.example', undefined, [first!, { ...second!, dnsPort: 5353 }])
  assert.deepEqual(
    pair.flatMap(({ addresses }) => addresses),
    ['192.0.2.0', '192.0.2.0'],
  )
})

test('the names depend on the trust in the claim, the suffix and the releases of the edges', () => {
  const first = (naming: Partial<Naming>, name = 'example.com'): string =>
    nameServersOf({ name, token }, edgesAt(2), {
      suffix: 'cdn.example',
      isTrusted: true,
      ...naming,
    })[0]!.host
  assert.equal(first({}), 'a.ns.cdn.example')
  assert.equal(first({ isTrusted: false }), `${token}.a.ns.cdn.example`)
  assert.equal(first({ admitted: ['192.0.2.1'] }), `${token}.a.ns.cdn.example`)
  assert.equal(first({ suffix: 'cdn.internal' }), `ns1.${token}.example.com`)
  assert.equal(first({ suffix: 'cdn.internal' }, 'lab.internal'), 'a.ns.cdn.internal')
  assert.equal(first({ suffix: 'corp' }, '0/26.2.0.192.in-addr.arpa'), 'a.ns.corp')
})
