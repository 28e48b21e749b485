import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pairOf, serversBelowDomain } from '../../registry-contract/names/name-servers.ts'
import { secondServerHint } from '../../services/health/api/second-server-hint.ts'
import { checkGlueOf } from './domain-glue.ts'
import { glueChanges } from './glue.ts'

const claim = { name: 'example.com', token: 'abc' }

/** Returns the changes for name servers and edges with these addresses. */
function changes(glue: string[][], edges: string[][], label = claim.token): string[] {
  return glueChanges(
    claim,
    glue.map((addresses, i) => ({ host: `ns${i + 1}.${label}.example.com`, addresses })),
    edges.map((addresses, i) => ({ peerKey: `0x0${i}`, dnsPort: 53, addresses })),
    'cdn.example.com',
  ).map(({ host, wanted }) => `${host.slice(0, 3)} ${wanted}`)
}

test('only the glue of an edge whose addresses have changed must change', () => {
  const [a, b, c, six] = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '2001:db8::1']
  assert.deepEqual(changes([[a], [b]], [[b], [a], [c]]), [])
  assert.deepEqual(changes([[a], [b]], [[c], [a]]), [`ns2 ${c}`])
  assert.deepEqual(changes([[a], [b]], [[a, six], [b]]), [`ns1 ${a},${six}`])
  assert.deepEqual(changes([[six, a], [b]], [[a], [b]]), [`ns1 ${a}`])
  assert.deepEqual(changes([[a], [a]], [[c]]), [`ns1 ${c}`, `ns2 ${c}`])
  assert.deepEqual(changes([[a], [b]], [[c]], 'provider'), [])
})

test('the only edge gets a second name for registrars that require two', () => {
  const edges = [1, 2].map(n => ({ peerKey: `0x0${n}`, dnsPort: 53, addresses: [`192.0.2.${n}`] }))
  assert.match(
    secondServerHint(serversBelowDomain(claim, edges.slice(1)))!,
    /add ns2\.abc\.example\.com with/,
  )
  assert.equal(secondServerHint(serversBelowDomain(claim, edges)), undefined)
})

test('a domain that depends on one of several edges gets a second one', () => {
  const [a, b, c] = ['192.0.2.1', '192.0.2.2', '192.0.2.3']
  assert.deepEqual(changes([[a]], [[a]]), [])
  assert.deepEqual(changes([[a]], [[a], [b]]), [`ns2 ${b}`])
  assert.deepEqual(changes([[a], [a]], [[a], [b]]), [`ns2 ${b}`])
  assert.equal(new Set(changes([[c]], [[a], [b]]).flatMap(line => line.split(' '))).size, 4)
  assert.deepEqual(changes([[a]], [[a], [b]], 'provider'), [])
  assert.deepEqual(changes([], [[a], [b]]), [])
})

test('the pair gets new addresses at the registrar of the domain that contains the suffix', () => {
  const edges = [1, 3].map(n => ({ peerKey: `0x0${n}`, dnsPort: 53, addresses: [`192.0.2.${n}`] }))
  const [a, b] = pairOf('cdn.example.com', undefined, edges)
  const servers = [a!, { ...b!, addresses: ['192.0.2.2'] }]
  assert.deepEqual(glueChanges(claim, servers, edges, 'cdn.example.com'), [
    { domain: 'example.com', host: 'b.ns.cdn.example.com', present: ['192.0.2.2'], wanted: b!.addresses },
  ])
  const ofOther = (hosts: typeof servers) =>
    glueChanges({ ...claim, name: 'other.com' }, hosts, edges, 'cdn.example.com')
  assert.deepEqual(ofOther(servers), glueChanges(claim, servers, edges, 'cdn.example.com'))
  assert.deepEqual(ofOther(servers.map(({ host }) => ({ host, addresses: [] }))), [])
})

const edgesAt = (...numbers: number[]) =>
  numbers.map(n => ({ peerKey: `0x0${n}`, dnsPort: 53, addresses: [`192.0.2.${n}`] }))
const pairWith = (...glue: number[][]) =>
  glue.map((numbers, i) => ({
    host: `${'ab'[i]}.ns.cdn.example.com`,
    addresses: numbers.map(n => `192.0.2.${n}`),
  }))

test('glue of the pair stays as long as it leads to two edges', () => {
  const changed = (servers: ReturnType<typeof pairWith>, ...edges: number[]) =>
    glueChanges(claim, servers, edgesAt(...edges), 'cdn.example.com')
  assert.deepEqual(changed(pairWith([1], [1]), 1), [])
  for (const servers of [pairWith([1], [2]), pairWith([2], [1])])
    assert.deepEqual(changed(servers, 1, 2, 3, 4), [])
  for (const n of [1, 2, 3]) {
    const changes = changed(pairWith([n], [n]), 1, 2, 3)
    assert.equal(changes.length, 1)
    assert.ok(!changes[0]!.wanted.includes(`192.0.2.${n}`))
  }
})

test('the check of a domain names wrong glue with its replacement, and does not ask a removed edge', () => {
  const check = (hosts: ReturnType<typeof pairWith>, name = claim.name) =>
    checkGlueOf({ ...claim, name }, { isDelegated: true, hosts }, hosts, {
      edges: edgesAt(2, 3),
      suffix: 'cdn.example.com',
      admitted: 'all',
    })
  assert.match(
    check(pairWith([], [])).problems.join(),
    /is missing.*enter a\.ns\S+ with 192.*enter b\.ns\S+ with 192/,
  )
  const stale = check(pairWith([1], [1]))
  assert.match(stale.problems.join(), /no edge \(192\.0\.2\.1\).*change a\.ns\S+ from 192\.0\.2\.1 to/)
  assert.deepEqual(stale.addresses.toSorted(), ['192.0.2.2', '192.0.2.3'])
  assert.match(check(pairWith([2], [2])).problems.join(), /only one edge/)
  assert.deepEqual(check(pairWith([2], [2]), 'other.com').problems, [])
})

test('the check of another domain of the registry compares its referral with the edges', () => {
  const check = (...glue: number[][]) => {
    const hosts = pairWith([2], [2]).map((host, i) => ({ ...host, glue: pairWith(...glue)[i]?.addresses }))
    const network = { edges: edgesAt(2, 3), suffix: 'cdn.example.com', admitted: 'all' } as const
    const { problems, notes } = checkGlueOf(
      { ...claim, name: 'shop.com' },
      { isDelegated: true, hosts },
      hosts,
      network,
    )
    return `${problems}|${notes}`
  }
  assert.deepEqual([check(), check([2], [3]), check([3], [2])], ['|', '|', '|'])
  assert.match(check([1], [3]), /no edge \(192\.0\.2\.1\): at the registrar of example\.com, change a\..*\|$/)
  assert.match(check([2], [2]), /^\|the referral of the registry points to only one edge/)
})
