import assert from 'node:assert/strict'
import { test } from 'node:test'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createEdgeAuthorization } from '../../resolver/zone/admitted-edges.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { createDomainZone, withSite } from '../../resolver/zone/domain-zone.ts'
import { edgeRecordsOf } from '../../resolver/zone/edge-records.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { withPresignedAddresses } from '../../resolver/zone/presigned-zone.ts'
import { defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { createKeyAuthorization, createPendingCheck, createSiteAdmission } from './edge-authorization.ts'

const one = { address: '192.0.2.1', ipv6: '' }
const two = { address: '192.0.2.2', ipv6: '2001:db8::2' }
const six = { address: '', ipv6: '2001:db8::6' }

function zoneOf(domain: string, lines: string): Zone {
  const apex = parseName(domain)
  const head = `$ORIGIN ${domain}.\n@ 60 SOA ns hostmaster 1 3600 600 86400 0\n@ 60 NS ns\n`
  return createZone(readZone(`${head}${lines}\n`, apex).records, apex)
}

function siteZone(domain: string): Zone {
  const names = { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 }
  return createDomainZone({ domain, site: 'shop', names, hosts: [], ttlS: 60, ttls: defaultTtls })
}

/** Admits only 192.0.2.1, and always returns it. */
function presignedZone(domain: string, more = ''): Zone {
  const data = [{ kind: 'address', bytes: Uint8Array.of(192, 0, 2, 1) } as const]
  return withPresignedAddresses(zoneOf(domain, `@ 60 A 192.0.2.1\n@ 60 AAAA 2001:db8::2\n${more}`), {
    site: 'shop',
    owners: [parseName(domain)],
    sets: {
      admitted: new Set(['192.0.2.1']),
      choose: (name, type) => (type === types.A ? { name, type, ttlS: 60, data, signatures: [] } : undefined),
    },
  })
}

test('values and secrets stay with the edges that the zone admits, and with none while that is unknown', () => {
  type State = { zone?: Zone; isPending?: boolean; isExpired?: boolean }
  const rows: [what: string, state: State, admitted: (typeof one)[]][] = [
    ['no zone', {}, [one, two]],
    ['presigned addresses', { zone: presignedZone('shop.inxt') }, [one]],
    ['listed addresses', { zone: zoneOf('shop.inxt', '@ 60 A 192.0.2.2') }, [two]],
    ['only an IPv6 address', { zone: zoneOf('shop.inxt', '@ 60 AAAA 2001:db8::2') }, []],
    ['a custom domain with presigned addresses', { zone: presignedZone('shop.example') }, [one]],
    ['a custom domain at another server', { zone: zoneOf('shop.example', '@ 60 A 203.0.113.1') }, [one, two]],
    ['a zone that is not served yet', { isPending: true }, []],
    ['an expired name, which has lost its zone', { isExpired: true }, []],
  ]
  for (const [what, { zone, isPending = false, isExpired }, admitted] of rows) {
    const zones = { zoneOf: () => zone, isPending: () => isPending }
    const admit = createSiteAdmission({ suffix: 'inxt', isRegistered: () => !isExpired, zones })
    assert.deepEqual(admit('shop', [one, two]), admitted, what)
  }
})

test('a zone with keys admits a moved edge to the values, and the next tenant of its address to nothing', () => {
  const [key, otherKey] = [`0x${'a'.repeat(64)}`, `0x${'b'.repeat(64)}`]
  const edges = [
    { address: '192.0.2.1', peerKey: key },
    { address: '192.0.2.3', peerKey: key },
    { address: '192.0.2.1', peerKey: otherKey },
  ]
  const [chosen, moved, tenant] = edges
  const record = `_inxt-edges 60 TXT "${key} 192.0.2.1"`
  const admittedBy = (zone: Zone) => {
    const zones = { zoneOf: () => zone, isPending: () => false }
    return createSiteAdmission({ suffix: 'inxt', isRegistered: () => true, zones })('shop', edges)
  }
  for (const domain of ['shop.inxt', 'shop.example']) {
    const zone = presignedZone(domain, record)
    assert.deepEqual(admittedBy(zone), [chosen, moved])
    const isNamed = createEdgeAuthorization(() => [zone])
    assert.deepEqual(
      edges.filter(edge => isNamed(domain, edge)),
      [chosen],
    )
  }
  assert.deepEqual(admittedBy(presignedZone('shop.inxt')), [chosen, tenant], 'a zone of release 0.7.0')
  const own = zoneOf('shop.inxt', `@ 60 A 192.0.2.2\n${record}`)
  assert.deepEqual(admittedBy(own), [], "keys for other hosts do not widen the owner's own addresses")
  assert.doesNotThrow(() => edgeRecordsOf(zoneOf(`${`${'a'.repeat(59)}.`.repeat(4)}ab`, '')))
})

test('allows every edge if the owner left it open, otherwise listed and presigned addresses', () => {
  const listed = zoneOf(
    'own.example',
    '@ 60 A 192.0.2.2\nwww 60 CNAME own.example.\n*.w 60 A 192.0.2.1\nfar 60 CNAME else.test.\nmx 60 TXT x',
  )
  const presigned = presignedZone('signed.example')
  const isAllowed = createEdgeAuthorization(() => [siteZone('open.example'), listed, presigned])
  const rows: [host: string, edge: typeof one, allowed: boolean][] = [
    ['open.example', one, true],
    ['www.open.example', two, true],
    ['x.open.example', one, false],
    ['own.example', one, false],
    ['own.example', two, true],
    ['www.own.example', one, false],
    ['www.own.example', two, true],
    ['a.w.own.example', one, true],
    ['a.w.own.example', two, false],
    ['far.own.example', one, false],
    ['mx.own.example', one, false],
    ['none.own.example', one, false],
    ['signed.example', one, true],
    // The zone has the IPv6 address of this edge, but any edge can claim that address.
    ['signed.example', two, false],
    ['signed.example', six, false],
    ['elsewhere.test', one, false],
    ['..', one, false],
    [`${'a'.repeat(70)}.example`, one, false],
    ['', one, false],
    ['open.example', { address: '', ipv6: '' }, false],
  ]
  for (const [host, edge, allowed] of rows)
    assert.equal(isAllowed(host, edge), allowed, `${host} ${edge.address}`)
})

test('a loop of aliases allows no edge; a new array of zones takes effect', () => {
  let zones: readonly Zone[] = [zoneOf('loop.example', 'a 60 CNAME b\nb 60 CNAME a')]
  const isAllowed = createEdgeAuthorization(() => zones)
  assert.equal(isAllowed('a.loop.example', one), false)
  assert.equal(isAllowed('open.example', one), false)
  zones = [siteZone('open.example')]
  assert.equal(isAllowed('open.example', one), true)
})

test("an owner's unsigned zone with the site's addresses allows every edge", () => {
  const zone = zoneOf('mixed.example', '@ 60 MX 10 mail\nmail 60 A 192.0.2.9')
  const names = { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 }
  const given = { site: 'shop', owners: [zone.apex], names, contentTtlS: 60 }
  const isAllowed = createEdgeAuthorization(() => [withSite(zone, given)])
  assert.equal(isAllowed('mixed.example', one), true)
  assert.equal(isAllowed('mail.mixed.example', one), false)
})

test('a TLS key goes only to edges that DNS may name, and to none while the zone of the owner is pending', () => {
  const isAllowed = createEdgeAuthorization(() => [siteZone('open.example')])
  const edges = [
    { ...one, peer: 'one' },
    { ...two, peer: 'two' },
  ]
  let isPending = false
  const mayHave = createKeyAuthorization(
    host => edges.filter(edge => isAllowed(host, edge)),
    host => isPending && host === 'open.example',
  )
  assert.deepEqual(
    [mayHave('open.example', 'one'), mayHave('open.example', 'three'), mayHave('other.example', 'one')],
    [true, false, false],
  )
  // Without the owner's zone DNS answers from a generated one, which names every edge.
  isPending = true
  assert.equal(mayHave('open.example', 'one'), false)
})

test('below a public suffix every edge may serve a site, unless its owner has a zone for it', () => {
  const own = zoneOf('shop.inxt.example', '@ 60 A 192.0.2.2')
  const isSite = (host: string): boolean => ['shop.inxt.example', 'blog.inxt.example'].includes(host)
  const isAllowed = createEdgeAuthorization(() => [own], isSite)
  const rows: [host: string, edge: typeof one, allowed: boolean][] = [
    ['blog.inxt.example', one, true],
    ['shop.inxt.example', one, false],
    ['shop.inxt.example', two, true],
    ['free.inxt.example', one, false],
  ]
  for (const [host, edge, allowed] of rows) assert.equal(isAllowed(host, edge), allowed, host)
})

test('the zone of a site is pending for all its hosts', () => {
  const domains = { labelOf: (host: string) => (host.endsWith('shop.example') ? 'shop' : undefined) }
  const isPending = createPendingCheck({ 'edge.suffix': 'inxt' }, domains, {
    isPending: label => label === 'shop',
  })
  for (const host of ['shop.inxt', 'shop.example', 'www.shop.example']) assert.ok(isPending(host), host)
  for (const host of ['blog.inxt', 'inxt', 'shop.test']) assert.ok(!isPending(host), host)
})
