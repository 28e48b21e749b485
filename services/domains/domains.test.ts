import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import { confirmedText } from '../../resolver/delegation/save-confirmed-domains.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { TestNetwork } from '../testing-host.ts'
import { openDomains } from './domains.ts'
import { openDomainSockets } from './io/domain-sockets.ts'
import { hostOnDisk } from './testing-domain-host.ts'

const claim = (name: string, site: string): ClaimEntry => {
  return { domain: `0x${name}`, name, owner: '0xme', site, token: 'a'.repeat(32) }
}
const claims = [
  claim('later.example', '0xlater'),
  claim('refused.example', '0xshop'),
  claim('shop.example', '0xshop'),
]
const kept = (one: ClaimEntry, ds: Uint8Array[] = []): ConfirmedClaim => ({
  claim: one,
  delegation: {
    kind: 'delegated',
    hosts: [{ name: parseName(`ns1.${one.token}.${one.name}`), addresses: ['192.0.2.1'] }],
    ttlS: 300,
    ds,
  },
  clearAt: 4e12,
})

async function open(folder: string, suffix = 'inxt') {
  const stack = new AsyncDisposableStack()
  const names = new Map([['0xshop', 'shop']])
  const registry = { claims: () => claims, edges: () => [], labelOf: (node: string) => names.get(node) }
  const network = new TestNetwork()
  const host = hostOnDisk(stack, folder, registry, network)
  const sites = { site: () => ({ contentCid: 'bafy', sequence: 3 }), serial: () => 1 }
  const settings = { ...host.settings, 'edge.suffix': suffix }
  const logged: unknown[] = []
  const log = { ...host.log, info: (_: unknown, what?: string) => void logged.push(what) }
  const domains = await openDomains(
    { ...host, settings, log, clock: realClock },
    sites,
    openDomainSockets(host.settings),
  )
  return {
    domains,
    logged,
    meter: host.meter,
    names,
    changed: () => network.changed(),
    close: () => stack.disposeAsync(),
  }
}

test('each host shows the site that the zone names for it or for a wildcard above it', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  await writeFile(join(folder, 'domains.json'), confirmedText([kept(claims[2]!)]))
  const { domains, close } = await open(folder)
  t.after(() => close().then(() => rm(folder, { recursive: true })))
  const sites = [
    ['api', 'api'],
    ['*.apps', 'app'],
  ] as const
  domains.setSites(
    'shop.example',
    new Map(sites.map(([host, site]) => [parseName(`${host}.shop.example`), site])),
  )
  const hosts = ['api', '*.apps', 'a.b.apps', 'other'].map(host => `${host}.shop.example`)
  assert.deepEqual(hosts.map(domains.labelOf), ['api', 'app', 'app', 'shop'])
  assert.deepEqual(hosts.map(domains.announces), [true, true, false, false])
})

test('a domain above the suffix gives no site to the names of the suffix', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  await writeFile(join(folder, 'domains.json'), confirmedText([kept(claims[2]!)]))
  const { domains, close } = await open(folder, 'cdn.shop.example')
  t.after(() => close().then(() => rm(folder, { recursive: true })))
  assert.deepEqual(['blog.shop.example', 'blog.cdn.shop.example'].map(domains.labelOf), ['shop', undefined])
})

test('saved domains are served at once and saved again', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'domains.json')
  await writeFile(
    file,
    confirmedText([kept(claims[2]!), kept(claims[0]!), kept(claim('gone.example', '0xshop'))]),
  )
  const edge = await open(folder)
  const { domains } = edge
  assert.deepEqual(edge.logged, ['watching custom domains'])
  assert.deepEqual(
    ['shop.example', 'www.shop.example', 'a.b.shop.example', 'example', 'xshop.example', 'gone.example'].map(
      domains.labelOf,
    ),
    ['shop', 'shop', 'shop', undefined, undefined, undefined],
  )
  assert.deepEqual(
    [domains.serves('shop.example', 'shop'), domains.serves('shop.example', 'other')],
    [true, false],
  )
  const apexes = (): string[] => domains.zones(own).map(({ apex }) => nameText(apex))
  let own: Parameters<typeof domains.zones>[0] = []
  assert.deepEqual(apexes(), ['shop.example.'])
  assert.equal(domains.zones(own), domains.zones(own))
  // This site is registered after its claim.
  let changes = 0
  domains.onChange(() => changes++)
  assert.equal(domains.labelOf('later.example'), undefined)
  edge.names.set('0xlater', 'later')
  edge.changed()
  assert.equal(domains.labelOf('later.example'), 'later')
  assert.deepEqual([changes, apexes().sort()], [1, ['later.example.', 'shop.example.']])
  // An owner's own zone replaces the generated one.
  const apex = parseName('shop.example')
  own = [
    createZone(
      readZone('@ 60 IN SOA ns hostmaster 1 2 3 4 5\n@ 60 IN NS ns\nns 60 IN A 192.0.2.1\n', apex).records,
      apex,
    ),
  ]
  assert.deepEqual(apexes(), ['shop.example.', 'later.example.'])
  assert.equal(domains.zones(own)[0], own[0])
  await edge.close()
  assert.equal(JSON.parse(await readFile(file, 'utf8')).domains.length, 2)
})

test('reports problems and counts look-ups', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  await writeFile(
    join(folder, 'domains.json'),
    confirmedText([kept(claims[2]!, [Uint8Array.of(1, 2, 13, 2, 9)])]),
  )
  const { domains, meter, close } = await open(folder)
  t.after(() => close().then(() => rm(folder, { recursive: true })))
  const { served, problems } = domains.status()
  assert.deepEqual(
    [served, problems.map(({ domain, site }) => `${domain} ${site}`)],
    [1, ['shop.example shop']],
  )
  assert.match(problems[0]!.what, /DS .* matches no key/)
  await eventually('every look-up has failed', () => {
    const { 'domains.found.unclear': unclear = 0, 'domains.queries': queries } = meter.read()
    return unclear >= 2 && unclear === queries
  })
  assert.equal(domains.statusOf('refused.example')?.resultKind, 'unclear')
})

test('ignores a malformed file', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const text of ['{', '{"version":2}', '[]']) {
    await writeFile(join(folder, 'domains.json'), text)
    const edge = await open(folder)
    assert.deepEqual(edge.domains.zones([]), [])
    await edge.close()
  }
})
