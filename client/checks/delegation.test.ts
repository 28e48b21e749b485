import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import {
  compareDelegation,
  delegationResult,
  isDelegable,
  isLastNameServer,
  nameServersOf,
} from './delegation.ts'

test('a delegation fails if it leads to no edge, and is a warning if it only differs', () => {
  const suffix = 'cdn.example'
  const edges = [1, 2].map(n => ({
    peerKey: `0x${`${n}`.repeat(64)}`,
    addresses: [`192.0.2.${n}`],
    dnsPort: 53,
  }))
  const [a, b] = nameServersOf(suffix, edges).map(({ host }) => host) as [string, string]
  const rows = [
    [{ [a]: '192.0.2.1', [b]: '192.0.2.2' }, 'ok', /^$/],
    [{ [a]: '192.0.2.1' }, 'warning', /^add .* NS .*\nadd .* A 192.0.2.2$/],
    [{ [a]: '192.0.2.1', [b]: '192.0.2.9' }, 'warning', /^add .* A 192.0.2.2\nremove .* A 192.0.2.9$/],
    [{ [a]: '192.0.2.8', [b]: '192.0.2.9' }, 'failed', /^add .* A 192.0.2.1\n/],
    [{}, 'failed', /^add /],
  ] as const
  for (const [glue, state, hint] of rows) {
    const hosts = Object.entries(glue).map(([host, address]) => ({
      name: parseName(host),
      addresses: [address],
    }))
    const check = compareDelegation(suffix, edges, { kind: 'delegated', hosts, ttlS: 60, ds: [] })
    const result = delegationResult(suffix, check)
    assert.equal(result.state, state)
    assert.match(result.hint, hint)
  }
})

test('an edge that DNS does not name is neither added to a delegation nor removed from it', () => {
  const edges = [1, 2, 3].map(n => ({
    peerKey: `0x${`${n}`.repeat(64)}`,
    addresses: [`192.0.2.${n}`],
    dnsPort: 53,
  }))
  const hosts = nameServersOf('cdn.example', edges.slice(0, 2)).map(({ host, addresses }) => ({
    name: parseName(host),
    addresses,
  }))
  const changes = (serving: string[]): number[] => {
    const { missing, outdated } = compareDelegation(
      'cdn.example',
      edges,
      { kind: 'delegated', hosts, ttlS: 60, ds: [] },
      serving,
    )
    return [missing.length, outdated.length]
  }
  assert.deepEqual(changes(['192.0.2.1']), [0, 0])
  assert.deepEqual(changes(['192.0.2.3']), [2, 0])
  assert.deepEqual(changes([]), [2, 0])
})

test('an internal suffix needs no delegation', () => {
  const suffixes = ['inxt', 'cdn.internal', 'a.b.lan', 'cdn.home.arpa', 'internal.example.org', 'cdn.milan']
  assert.deepEqual(
    suffixes.filter(suffix => isDelegable(suffix, [{ dnsPort: 53 }])),
    ['internal.example.org', 'cdn.milan'],
  )
})

test('an edge is the last name server if the others in the parent zone have left or do not answer', async () => {
  const edgeOf = (n: number) => ({
    peerKey: `0x${`${n}`.repeat(64)}`,
    addresses: [`192.0.2.${n}`],
    dnsPort: 53,
  })
  const isLast = (delegated: number[], answers = true): Promise<boolean> => {
    const servers = nameServersOf('cdn.example', delegated.map(edgeOf))
    const hosts = servers.map(({ host, addresses }) => ({ name: parseName(host), addresses }))
    const parent = { kind: 'delegated', hosts, ttlS: 60, ds: [] } as const
    return isLastNameServer('cdn.example', [1, 2].map(edgeOf), edgeOf(1).peerKey, parent, async () => answers)
  }
  const zones = [[1], [1, 3], [1, 2], [2], [3]]
  assert.deepEqual(await Promise.all(zones.map(one => isLast(one))), [true, true, false, false, false])
  assert.deepEqual(await Promise.all(zones.map(one => isLast(one, false))), [true, true, true, false, false])
})

test('a parent zone at the edges needs glue, and no records for the suffix', () => {
  const suffix = 'cdn.example.com'
  const edges = [1, 2, 3].map(n => ({
    peerKey: `0x${`${n}`.repeat(64)}`,
    addresses: [`192.0.2.${n}`],
    dnsPort: 53,
  }))
  const resultOf = (glue: number[], serving: string[], zone = `ns.${suffix}`) => {
    const servers = glue.map((n, i) => ({ host: `${'ab'[i]}.${zone}`, addresses: [`192.0.2.${n}`] }))
    const parent = { kind: 'unclear', why: 'no answer', above: { domain: 'example.com', servers } } as const
    const { state, what, hint } = delegationResult(suffix, compareDelegation(suffix, edges, parent, serving))
    return `${state}: ${what}. ${hint}`
  }
  const live = ['192.0.2.2', '192.0.2.3']
  assert.match(resultOf([1, 2], live), /^ok/)
  assert.match(resultOf([1, 1], []), /^warning: the glue of example\.com points to only one/)
  assert.match(
    resultOf([1, 1], live),
    /^failed: .* no edge that answers.*registrar of example\.com, change a\.ns/,
  )
  assert.match(resultOf([9, 2], live), /^warning: .* no edge \(192\.0\.2\.9\)/)
  assert.match(resultOf([9, 9], live, 'provider.net'), /could not be read/)
})
