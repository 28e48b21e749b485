import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entryLine } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { exportWarnings } from './export-zone.ts'
import { requireMailKept, zoneWarnings } from './guard-domain.ts'
import { readExport } from './read-export.ts'

function read(text: string) {
  const zone = readExport({ file: 'export', text }, parseName('example.com'))
  return { ...zone, lines: zone.sets.flatMap(set => set.entries.map(entry => entryLine(set, entry))).sort() }
}

const cloudflare = `;; Domain:     example.com.
example.com\t3600\tIN\tSOA\tada.ns.cloudflare.com. dns.cloudflare.com. 2049 10000 2400 604800 3600
example.com.\t86400\tIN\tNS\tada.ns.cloudflare.com.
www.example.com.\t1\tIN\tA\t192.0.2.1 ; cf_tags=cf-proxied:true
example.com.\t1\tIN\tCNAME\tpages.example.net. ; cf_tags=cf-proxied:false
example.com.\t1\tIN\tMX\t10 mx.example.net.
`

test("Cloudflare's export loses its SOA and NS, and TTL 1 and the CNAME of the domain are converted", () => {
  for (const text of [cloudflare, `\xef\xbb\xbf${cloudflare.replaceAll('\n', '\r\n')}`]) {
    const { lines, proxied, serial, changed } = read(text)
    assert.deepEqual(lines, [
      '@ 300 ALIAS pages.example.net.',
      '@ 300 MX 10 mx.example.net.',
      'www 300 A 192.0.2.1',
    ])
    assert.deepEqual([proxied, serial, changed.length], [['www'], 2049, 4])
  }
})

test('the JSON of Route 53 keeps aliases, weights and wildcards, and names what is lost', () => {
  const address = (Name: string, Value: string) => ({
    Name,
    Type: 'A',
    TTL: 60,
    ResourceRecords: [{ Value }],
  })
  const ResourceRecordSets = [
    { Name: 'example.com.', Type: 'A', AliasTarget: { DNSName: 'lb.example.net.' } },
    address('\\052.example.com.', '192.0.2.1'),
    { ...address('app.example.com.', '192.0.2.2'), Weight: 3, HealthCheckId: 'id' },
    { ...address('geo.example.com.', '192.0.2.3'), Region: 'eu-west-1' },
  ]
  const { lines, warnings } = read(JSON.stringify({ ResourceRecordSets }))
  const weighted = 'app 60 A 192.0.2.2 ; weight=3'
  assert.deepEqual(lines, ['* 60 A 192.0.2.1', '@ 60 ALIAS lb.example.net.', weighted, 'geo 60 A 192.0.2.3'])
  assert.match(warnings.join(), /app A had a health check.*geo A was chosen by latency/)
  assert.throws(() => read(JSON.stringify({ ResourceRecordSets, IsTruncated: true })), /first page/)
})

for (const text of ['', 'www A 192.0.2', 'other.org. 60 SOA a b 1 1 1 1 1', '{"a":']) {
  test(`the export "${text}" is refused`, () => assert.throws(() => read(text), { code: 'config/invalid' }))
}

test('lost mail is refused, and a CAA record that blocks certificates gets a warning', () => {
  const { sets } = read('@ MX 10 mail\n@ CAA 0 issue "other.example"\n')
  assert.throws(() => requireMailKept('example.com', sets, []), { code: 'dns/drops-mail' })
  assert.match(zoneWarnings('example.com', sets).join(), /mail\.example\.com has no address.*CAA records/)
})

test('an older export of Cloudflare is known by its notice, and does not mark proxied hosts', () => {
  const notice = ';; This file is intended for use for informational and archival\n'
  const { lines, warnings } = read(`${notice}@ 3600 SOA @ root 1 7200 3600 86400 3600\nwww 1 A 192.0.2.1\n`)
  assert.deepEqual(lines, ['www 300 A 192.0.2.1'])
  assert.match(warnings.join(), /addresses become public/)
  assert.doesNotMatch(read(notice + cloudflare).warnings.join(), /become public/)
})

test('a second mail policy at one name gets a warning', () => {
  const warnings = (text: string) => zoneWarnings('example.com', read(text).sets).join()
  assert.equal(warnings('@ TXT "v=spf1 -all"\n@ TXT "other"\nsub TXT "v=spf1 -all"\n'), '')
  assert.match(warnings('@ TXT "v=spf1 -all"\n@ TXT "v=spf1 mx -all"\n'), /several SPF/)
  assert.match(warnings('_dmarc TXT "v=DMARC1; p=none"\n_dmarc TXT "v=DMARC1; p=reject"\n'), /several DMARC/)
})

test('an export names the hosts that another provider would answer differently', () => {
  const { sets } = read('app A 192.0.2.1\napp A 192.0.2.2 ; inxt backup\nlb ALIAS lb.example.net.\n')
  assert.match(exportWarnings(sets, ['www']).join(), /addresses of www, lb\..*servers of app\./)
  assert.deepEqual(exportWarnings(read('app A 192.0.2.1\n').sets, []), [])
})
