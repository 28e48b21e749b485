import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { serversBelowDomain } from '../../registry-contract/names/name-servers.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { classes, rcodes, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { leadsToEdges, withAddresses, withClaimedDomains } from './claimed-domains.ts'

const claim = (name: string, owner: string): ClaimEntry => {
  return { domain: `0x${name}`, name, owner, site: '0xsite', token: owner.repeat(32) }
}
const long = (length: number): string => `${'x.'.repeat(100)}${'y'.repeat(length - 200)}`
const claims = [
  claim('one.example', 'a'),
  claim('released.example', 'a'),
  claim('two.example', 'a'),
  claim('two.example', 'b'),
  ...[216, 217, 253].map(length => claim(long(length), 'a')),
]
const edges = ['1', '2', '3'].map(
  number => ({ peerKey: `0x${number}`, address: `192.0.2.${number}`, ipv6: '', dnsPort: 53 }) as EdgeEntry,
)
const respondWith = (zones: () => readonly Zone[]) =>
  createResponder({
    suffixes: [],
    zones,
    names: { site: () => undefined, serial: () => 0 },
    edges: { near: () => [], servers: () => [] },
    meter: createMeter(),
  })
const registry = { claims: () => claims, edges: () => edges }
const respond = withClaimedDomains(
  respondWith(() => []),
  {
    registry,
    ttls: defaultTtls,
    nowS: () => Math.floor(Date.now() / 1000),
    respondWith,
    serversOf: claim => serversBelowDomain(claim, edges.map(withAddresses)),
    logOf: () => undefined,
    keysOf: () => undefined,
    isElsewhere: domain => domain !== 'released.example',
  },
)

function ask(name: string, type: number) {
  const question = { name: parseName(name), type, class: classes.IN }
  const sections = { answers: [], authorities: [], additionals: [] }
  const packet = encodeMessage({ id: 7, flags: 0, questions: [question], ...sections })
  return decodeMessage(respond(packet, { address: '192.0.2.9', port: 53 }, 'udp')!)
}

test('a claimed domain has SOA and NS with authority before its delegation', () => {
  const { flags, answers } = ask('one.example', types.NS)
  assert.ok((flags & flagBits.AA) !== 0)
  const hosts = answers.map(({ data }) => (data.kind === 'host' ? nameText(data.host) : ''))
  assert.deepEqual(
    hosts.sort(),
    [1, 2, 3].map(i => `ns${i}.${'a'.repeat(32)}.one.example.`),
  )
  assert.equal(ask('one.example', types.SOA).answers.length, 1)
})

test('the printed hosts have their addresses, with authority', () => {
  const addresses = [1, 2, 3].flatMap(i => {
    const host = `NS${i}.${'a'.repeat(32)}.one.example`
    const [ipv4, ipv6] = [ask(host, types.A), ask(host, types.AAAA)]
    for (const { flags } of [ipv4, ipv6]) assert.equal(flags & (flagBits.AA | 0xf), flagBits.AA)
    assert.deepEqual(ipv6.answers, [])
    return ipv4.answers.map(({ data }) => (data.kind === 'address' ? data.bytes.join('.') : ''))
  })
  assert.deepEqual(addresses.sort(), ['192.0.2.1', '192.0.2.2', '192.0.2.3'])
})

test("Zonemaster's name that does not exist is denied", () => {
  assert.equal(ask('xx--probe--xx.one.example', types.A).flags & 0xf, rcodes.NXDOMAIN)
})

test('everything else stays refused', () => {
  for (const [name, type] of [
    ['one.example', types.A],
    ['one.example', types.MX],
    ['one.example', types.DNSKEY],
    ['www.one.example', types.NS],
    ['www.one.example', types.A],
    [`ns4.${'a'.repeat(32)}.one.example`, types.A],
    [`ns1.${'b'.repeat(32)}.one.example`, types.A],
    [`ns1.${'a'.repeat(32)}.two.example`, types.A],
    ['two.example', types.NS],
    ['released.example', types.NS],
    [`ns1.${'a'.repeat(32)}.released.example`, types.A],
    ['three.example', types.SOA],
  ] as const)
    assert.equal(ask(name, type).flags & 0xf, rcodes.REFUSED, name)
})

test('a claimed domain without room for the names of its servers is refused', () => {
  const answers = [216, 217, 253].map(length => ask(long(length), types.SOA).flags & 0xf)
  assert.deepEqual(answers, [rcodes.NOERROR, rcodes.REFUSED, rcodes.REFUSED])
})

test('a parent leads to the edges by an address or a token, also for the names below a domain', () => {
  const leads = (kind: 'delegated' | 'unclear', host: string, ...addresses: string[]): boolean => {
    const hosts = [{ name: parseName(host), addresses }]
    return leadsToEdges(
      { kind, hosts, ttlS: 60, ds: [], why: 'refused' },
      'cdn.example',
      address => address === '192.0.2.1',
    )
  }
  assert.ok(leads('delegated', 'ns.example', '198.51.100.1', '192.0.2.1'))
  assert.ok(leads('delegated', `${'c'.repeat(32)}.ns.example`))
  assert.ok(leads('delegated', 'a.ns.cdn.example'))
  assert.ok(leads('unclear', 'ns.example', '192.0.2.1'))
  assert.ok(!leads('delegated', 'ns.example', '198.51.100.1'))
  assert.ok(!leads('unclear', 'ns.example'))
})
