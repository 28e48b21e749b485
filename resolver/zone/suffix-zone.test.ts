import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { childOf, type Name, nameText, parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { Server } from './edge-name-servers.ts'
import type { Site } from './registered-names.ts'
import { createSuffixZone, defaultTtls } from './suffix-zone.ts'
import type { NodeSet } from './zone.ts'

function zoneOf(options: {
  suffix?: string
  site?: (label: string) => Site | undefined
  servers?: Server[]
  serial?: number
}): ReturnType<typeof createSuffixZone> {
  return createSuffixZone({
    suffix: options.suffix ?? 'inxt',
    names: { site: options.site ?? (() => undefined), serial: () => options.serial ?? 1 },
    servers: { servers: () => options.servers ?? [] },
    ttls: defaultTtls,
  })
}

function texts(rrset: NodeSet | undefined): string[] | string | undefined {
  if (rrset !== undefined && 'data' in rrset) return rrset.data.map(data => dataText(data))
  return rrset?.kind
}

const apex = parseName('inxt')

function below(...labels: string[]): Name {
  return labels.reduceRight<Name>((name, label) => childOf(label, name), apex)
}

test('looks up only valid labels', () => {
  const queried: string[] = []
  const zone = zoneOf({
    site(label) {
      queried.push(label)
      return undefined
    },
  })
  const never = ['ns', 'ipfs', '_dnslink', '-a', 'a-', 'a_b', 'a.b', 'ü', 'a\0', 'A']
  for (const label of [...never, 'a', '9', 'a--b', 'x'.repeat(63)]) {
    zone.node(below(label), apex)
    zone.node(below('_dnslink', label), apex)
  }
  const once = ['a', '9', 'a--b', 'x'.repeat(63)]
  assert.deepEqual(
    queried,
    once.flatMap(label => [label, label]),
  )
})

test('answers about missing names do not look at all servers again', () => {
  let reads = 0
  const servers = Array.from({ length: 100 }, (_, i) => ({
    get name() {
      reads++
      return `e${i}`
    },
    address: { ipv4: '192.0.2.1' },
  }))
  const zone = zoneOf({ servers })
  for (let i = 0; i < 100; i++) zone.soa(apex)
  assert.ok(reads <= 300, `${reads}`)
})

test('a published site has addresses, and nothing else, under its CID', () => {
  const isRoot = (label: string): boolean => label === 'bafy1'
  const site = (): Site => ({ contentCid: 'bafy2', sequence: 1 })
  for (const [names, kind] of [
    [{ site, isRoot }, 'site'],
    [{ site }, undefined],
  ] as const) {
    const zone = createSuffixZone({
      suffix: 'inxt',
      names: { ...names, serial: () => 1 },
      servers: { servers: () => [] },
      ttls: defaultTtls,
    })
    const node = zone.node(below('bafy1', 'ipfs'), apex)
    for (const type of [types.A, types.AAAA, types.HTTPS]) assert.equal(texts(node?.rrset(type)), kind)
    for (const type of [types.TXT, types.NS]) assert.equal(node?.rrset(type), undefined)
    for (const labels of [
      ['bafy2', 'ipfs'],
      ['_dnslink', 'ipfs'],
      ['a', 'bafy1', 'ipfs'],
    ])
      assert.equal(zone.node(below(...labels), apex), undefined)
    // The name above exists, but its registered owner cannot change it.
    assert.deepEqual(zone.node(below('ipfs'), apex)?.empty, true)
  }
})

test('the NS set has 13 servers; all others can be looked up', () => {
  const servers = Array.from({ length: 20 }, (_, i) => ({ name: `e-${i}`, address: { ipv4: `10.0.0.${i}` } }))
  const zone = zoneOf({ servers })
  const set = zone.node(apex, apex)?.rrset(types.NS)
  assert.equal(texts(set)?.length, 13)
  assert.equal(set !== undefined && 'data' in set && set.glue?.length, 13)
  assert.deepEqual(texts(zone.node(below('e-19', 'ns'), apex)?.rrset(types.A)), ['10.0.0.19'])
})

test('invalid servers and addresses are left out', () => {
  const servers = [
    { name: 'a.b', address: { ipv4: '10.0.0.1' } },
    { name: 'good', address: { ipv4: '10.0.0', ipv6: 'fd00::1' } },
  ]
  const zone = zoneOf({ servers })
  assert.deepEqual(texts(zone.node(apex, apex)?.rrset(types.NS)), ['good.ns.inxt.'])
  assert.equal(zone.node(below('good', 'ns'), apex)?.rrset(types.A), undefined)
  assert.deepEqual(texts(zone.node(below('good', 'ns'), apex)?.rrset(types.AAAA)), ['fd00::1'])
})

test('without servers there is an SOA, but the NS set is unavailable', () => {
  const zone = zoneOf({ serial: 0x1_0000_0007 })
  assert.equal(texts(zone.node(apex, apex)?.rrset(types.NS)), 'unavailable')
  assert.equal(dataText(zone.soa(apex).data[0]!), 'ns.inxt. hostmaster.inxt. 7 14400 3600 1209600 5')
})

test('a long identifier continues in a second string', () => {
  const zone = zoneOf({ site: () => ({ contentCid: 'b'.repeat(300), sequence: 1 }) })
  const set = zone.node(below('a'), apex)?.rrset(types.TXT)
  const data = set !== undefined && 'data' in set ? set.data[0] : undefined
  assert.deepEqual(data?.kind === 'text' && data.strings.map(({ length }) => length), [255, 314 - 255])
})

test('a suffix must be a valid name that is short enough', () => {
  assert.equal(nameText(zoneOf({ suffix: 'Sites.Example.ORG' }).apex), 'sites.example.org.')
  const long = `${'a'.repeat(63)}.${'b'.repeat(63)}.${'c'.repeat(63)}`
  for (const suffix of ['a..b', 'x'.repeat(64), long]) {
    assert.throws(
      () => zoneOf({ suffix }),
      error => isFault(error, 'name/invalid'),
    )
  }
})

test('the pair leads to the live edges, and below a token to those that its domain admits', () => {
  const [token, other] = ['a'.repeat(32), 'b'.repeat(32)]
  const edge = (n: number): Server => ({
    name: `e${n}`,
    address: { ipv4: `192.0.2.${n}`, ipv6: `2001:db8::${n}` },
  })
  let servers = [edge(1), edge(2)]
  const admitted = new Map([[token, ['192.0.2.2']]])
  const zone = createSuffixZone({
    suffix: 'inxt',
    names: { site: () => undefined, serial: () => 1, admittedByToken: () => admitted },
    servers: { servers: () => servers },
    ttls: defaultTtls,
  })
  const pair = (type: number, ...above: string[]) =>
    ['a', 'b'].flatMap(label => texts(zone.node(below(...above, label, 'ns'), apex)?.rrset(type))).sort()
  assert.deepEqual(pair(types.A), ['192.0.2.1', '192.0.2.2'])
  assert.deepEqual(pair(types.AAAA, other), ['2001:db8::1', '2001:db8::2'])
  assert.deepEqual(pair(types.A, token), ['192.0.2.2', '192.0.2.2'])
  assert.equal(zone.node(below('short', 'a', 'ns'), apex), undefined)
  servers = [edge(1)]
  assert.deepEqual(pair(types.A), ['192.0.2.1', '192.0.2.1'])
  assert.deepEqual(pair(types.A, token), ['unavailable', 'unavailable'])
})

test('resolvers keep the first name of the pair for hours, and the second one for a minute', () => {
  for (const length of [1, 2, 9]) {
    const servers = Array.from({ length }, (_, i) => ({
      name: `e${i}`,
      address: { ipv4: `192.0.2.${i}`, ipv6: `2001:db8::${i}` },
    }))
    const zone = zoneOf({ servers })
    for (const above of [[], ['a'.repeat(32)]])
      for (const type of [types.A, types.AAAA]) {
        const sets = ['a', 'b'].map(label => zone.node(below(...above, label, 'ns'), apex)?.rrset(type))
        assert.deepEqual(
          sets.map(set => set !== undefined && 'data' in set && set.ttlS),
          [3 * 3600, 60],
        )
      }
  }
})

test('the NS set leaves out edges at other ports than 53, unless there are no others', () => {
  const hostsOf = (...ports: number[]) => {
    const servers = ports.map((dnsPort, i) => ({
      name: `e-${i}`,
      address: { ipv4: `192.0.2.${i}` },
      dnsPort,
    }))
    return texts(zoneOf({ servers }).node(apex, apex)?.rrset(types.NS))
  }
  assert.deepEqual(hostsOf(5300, 53), ['e-1.ns.inxt.'])
  assert.deepEqual(hostsOf(5300, 5301), ['e-0.ns.inxt.', 'e-1.ns.inxt.'])
})
