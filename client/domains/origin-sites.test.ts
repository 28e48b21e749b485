import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { type ProxiedZone, planOriginSites } from './origin-sites.ts'
import { readExport } from './read-export.ts'

/** A line that ends in "!" is proxied. */
function plan(lines: readonly string[], more: Partial<ProxiedZone> = {}) {
  const text = lines.map(line => line.replace(/!$/, ' ; cf_tags=cf-proxied:true')).join('\n')
  const { sets, proxied } = readExport({ file: 'export', text }, parseName('example.com'))
  const result = planOriginSites({
    domain: 'example.com',
    token: 'token',
    sets,
    proxied,
    scheme: 'https',
    isEdge: server => ['203.0.113.1', 'shop.cdn.test'].includes(server),
    ...more,
  })
  const origins = result.sites.flatMap(({ names, origins }) => names.map(name => [name, origins.join()]))
  return { ...result, origins: Object.fromEntries(origins) }
}

test('60 hosts on 12 servers become 12 sites, whose labels stay the same', () => {
  const lines = Array.from({ length: 60 }, (_, i) => `h${i} A 198.51.100.${i % 12}!`)
  const { sites, origins } = plan(lines)
  assert.equal(new Set(sites.map(({ label }) => label)).size, 12)
  for (let i = 0; i < 60; i++) assert.equal(origins[`h${i}`], `https://198.51.100.${i % 12}`)
  assert.match(sites[0]!.label, /^example-com-[0-9a-f]{8}$/)
  assert.equal(
    plan(lines.toReversed()).sites.find(({ names }) => names.includes('h0'))!.label,
    sites[0]!.label,
  )
  assert.equal(plan(lines.slice(12, 13)).sites[0]!.fingerprint, sites[0]!.fingerprint)
  assert.notEqual(plan(lines, { scheme: 'http' }).sites[0]!.fingerprint, sites[0]!.fingerprint)
})

test('a label says nothing about the origin', () => {
  const { label } = plan(['a A 198.51.100.1!']).sites[0]!
  assert.equal(plan(['a A 198.51.100.2!'], { scheme: 'http' }).sites[0]!.label, label)
})

test('aliases lead to a server, and never back to the edges', () => {
  const lines = [
    '@ A 198.51.100.1!',
    '@ AAAA 2001:db8::1!',
    'www CNAME @!',
    'six AAAA 2001:db8::6!',
    '*.apps CNAME LB.example.net.!',
    'wiki CNAME a.apps!',
    'home A 198.51.100.2',
    'nas CNAME home!',
  ]
  assert.deepEqual(plan(lines).origins, {
    '@': 'https://198.51.100.1',
    www: 'https://198.51.100.1',
    six: 'https://[2001:db8::6]',
    '*.apps': 'https://lb.example.net',
    wiki: 'https://lb.example.net',
    nas: 'https://home.example.com',
  })
  assert.equal(plan(lines, { shown: ['home'] }).origins.nas, 'https://198.51.100.2')
})

test('several addresses are used round-robin, and verified for the host', () => {
  const { files } = plan(['a A 198.51.100.2!', 'a A 198.51.100.1!']).sites[0]!
  assert.equal(files.get('_redirects')!.replace(/^#.*\n/, ''), '/* https://198.51.100.1/:splat 200!\n')
  assert.deepEqual(parseProxyFile(files.get('_proxy.json')!).errors, [])
  assert.deepEqual(JSON.parse(files.get('_proxy.json')!).origins, {
    'https://198.51.100.1': { fallbacks: ['https://198.51.100.2'], balance: true, tlsName: 'visitor' },
  })
})

test('mail servers and hosts without a server get no origin, and are named', () => {
  const { sites, warnings } = plan([
    '@ MX 10 mail',
    'mail CNAME @',
    '@ A 198.51.100.1!',
    'worker AAAA 100::!',
    'tunnel CNAME a.cfargotunnel.com.!',
    'behind CNAME tunnel!',
    'loop CNAME loop!',
    'typo CNAME nowhere!',
  ])
  assert.deepEqual(sites, [])
  assert.match(warnings[0]!, /^example\.com gets no origin.*receives mail/)
  assert.equal(warnings.filter(text => text.endsWith('does not point to a server')).length, 5)
})

test('hosts of other services, and hosts that lead to the edges, keep their records', () => {
  const { origins, warnings } = plan([
    '_game._tcp SRV 0 0 25565 game',
    '_matrix._tcp SRV 0 0 443 chat',
    'game A 198.51.100.1!',
    'chat A 198.51.100.1!',
    'edge A 203.0.113.1',
    'beside CNAME edge!',
    'shop CNAME shop.cdn.test.!',
  ])
  assert.deepEqual(Object.keys(origins), ['chat'])
  assert.match(
    warnings.join('\n'),
    /^game.*SRV record.*\nbeside.*already points to the edges\nshop.*already points to the edges$/,
  )
})
