import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stringify } from 'yaml'
import { entryLine } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { readExport } from './read-export.ts'

function read(content: unknown) {
  const text = Buffer.from(typeof content === 'string' ? content : JSON.stringify(content)).toString('latin1')
  const zone = readExport({ file: 'export', text }, parseName('example.com'))
  return { ...zone, lines: zone.sets.flatMap(set => set.entries.map(entry => entryLine(set, entry))).sort() }
}

test('an older export of Cloudflare has its SOA at the root', () => {
  const text = (zone: string) =>
    `$ORIGIN .\r\n@\t3600\tIN\tSOA\t${zone}.\troot.${zone}.\t(\r\n7 7200 3600 86400 3600)\r\n` +
    `${zone}. 300 IN NS REPLACE&ME$WITH^YOUR@NAMESERVER.\r\nwww.${zone}. 300 IN CNAME host.example.net\r\n`
  const { lines, serial } = read(text('example.com'))
  assert.deepEqual([lines, serial], [['www 300 CNAME host.example.net.'], 7])
  const stray = 'example.com. 60 IN TXT "v=spf1 -all"\tArray  \r\nexample.com. 60 IN A 198.51.100.1\tArray'
  assert.deepEqual(read(text('example.com') + stray).lines.slice(0, 2), [
    '@ 60 A 198.51.100.1',
    '@ 60 TXT "v=spf1 -all"',
  ])
  assert.throws(() => read(text('example.org')), /is the zone example\.org/)
})

test("the JSON of Cloudflare's API keeps priorities, texts and proxied hosts", () => {
  const record = (name: string, type: string, content: string, more = {}) => ({
    name: `${name}example.com`,
    type,
    content,
    ttl: 1,
    proxied: false,
    ...more,
  })
  const result = [
    record('', 'A', '198.51.100.1', { proxied: true }),
    record('', 'MX', 'mx.example.net', { priority: 0 }),
    record('', 'CAA', '0 issue ca.example; validationmethods=dns-01'),
    record('_sip._tcp.', 'SRV', '5\t5060\tsip.example.net', { priority: 10 }),
    record('a.', 'TXT', 'say "ü"; cf-proxied:true'),
    record('b.', 'TXT', '"one" "two"'),
    record('c.', 'CNAME', 'host.example.net', { settings: { flatten_cname: true } }),
  ]
  const page = (result: unknown) => ({ result, success: true, errors: [], result_info: { total_count: 7 } })
  for (const content of [page(result), result, [page(result.slice(0, 2)), page(result.slice(2))]]) {
    const { lines, proxied } = read(content)
    assert.deepEqual(proxied, ['@'])
    assert.deepEqual(lines, [
      '@ 300 A 198.51.100.1',
      '@ 300 CAA 0 issue "ca.example; validationmethods=dns-01"',
      '@ 300 MX 0 mx.example.net.',
      '_sip._tcp 300 SRV 10 5 5060 sip.example.net.',
      'a 300 TXT "say \\"\\195\\188\\"; cf-proxied:true"',
      'b 300 TXT "one" "two"',
      'c 300 ALIAS host.example.net.',
    ])
  }
  assert.throws(() => read(page(result.slice(0, 2))), /only 2 of the 7 records/)
  assert.throws(() => read({ result: null, success: false, errors: [{ message: 'No token' }] }), /No token/)
  assert.throws(() => read([record('a.', 'A', '1.2.3')]), /export: a\.example\.com\. 1 A 1\.2\.3: /)
  assert.throws(() => read([record('a.', 'A', '198.51.100.1\nb A 198.51.100.2')]), /one line/)
  const parts = { content: undefined, data: { flags: 0, tag: 'issue', value: 'ca.example' } }
  assert.deepEqual(read({ success: true, result: [record('', 'CAA', '', parts)] }).lines, [
    '@ 300 CAA 0 issue "ca.example"',
  ])
  assert.throws(
    () => read({ success: true, result: [record('a.', 'SSHFP', '', parts)] }),
    /SSHFP record of a\.example\.com has no content/,
  )
  const place = '52 22 23.000 N 4 53 32.000 E 2.00m 1m 10000m 10m'
  assert.deepEqual(read([record('', 'LOC', `IN LOC ${place}`)]), read([record('', 'LOC', place)]))
})

test('a proxied name with an underscore stays a record', () => {
  const { lines, proxied } = read('k1._domainkey CNAME k1.example.net. ; cf_tags=cf-proxied:true')
  assert.deepEqual(proxied, [])
  assert.match(`${lines}`, /^k1\._domainkey \d+ CNAME k1\.example\.net\.$/)
})

test("Google Cloud's record sets are read from YAML and JSON, with their weights", () => {
  const set = (name: string, type: string, more: object) => ({
    name: `${name}example.com.`,
    type,
    ttl: 60,
    ...more,
  })
  const items = [
    { weight: 0.75, rrdatas: ['198.51.100.1'] },
    { weight: 0.25, rrdatas: ['198.51.100.2'] },
  ]
  const sets = [
    set('', 'TXT', { rrdatas: ['"v=spf1 -all"'] }),
    set('', 'ALIAS', { rrdatas: ['lb.example.net.'] }),
    set('*.', 'A', { routingPolicy: { wrr: { items } } }),
  ]
  const yaml = `# Our zone\n${sets.map(one => `---\n${stringify(one)}`).join('')}---\n`
  for (const content of [
    yaml,
    `\ufeff${yaml.replaceAll('\n', '\r\n')}`,
    stringify(sets),
    sets,
    { rrsets: sets },
  ])
    assert.deepEqual(read(content).lines, [
      '* 60 A 198.51.100.1 ; weight=3',
      '* 60 A 198.51.100.2 ; weight=1',
      '@ 60 ALIAS lb.example.net.',
      '@ 60 TXT "v=spf1 -all"',
    ])
  assert.throws(() => read({ rrsets: sets, nextPageToken: 'a' }), /first page/)
  assert.throws(() => read([set('', 'A', { routingPolicy: { primaryBackup: {} } })]), /health checks/)
  assert.throws(() => read(`${yaml}name: a.example.com.\n`), /record set 4/)
  assert.throws(() => read('rrdatas: [\n'), /not valid YAML/)
})

for (const [name, text] of Object.entries({
  Terraform: 'resource "cloudflare_record" "www" {\n  name = "www"\n}\n',
  Azure: '[{"name":"@","type":"Microsoft.Network/dnszones/A"}]',
  PowerDNS: '{"rrsets":[{"records":[{"content":"198.51.100.1","disabled":false}]}]}',
  octoDNS: "---\n'':\n  - type: A\n    value: 198.51.100.1\n",
  DNSControl: 'D("example.com", REG,\n  A("@", "198.51.100.1"),\n);\n',
  tinydns: '+www.example.com:198.51.100.1:300\n',
  transaction: 'additions:\n- name: example.com.\n  rrdatas:\n  - 198.51.100.1\n',
  CSV: 'Name,Type,Value\nwww,A,198.51.100.1\n',
  'web page': '<!DOCTYPE html>\n<title>Log in</title>\n',
  'after other text': '// Our zone\n{"result":[]}',
  'unknown kind': '{"zone":[]}',
})) {
  test(`a format that is not read is named: ${name}`, () =>
    assert.throws(() => read(text), {
      code: 'config/invalid',
      message: new RegExp(`^export is .*${name}.*not read$`),
    }))
}

test('a table is named also with tabs, a title, or the separator line of Excel', () => {
  const table = 'Name;Type;Value\r\nwww;A;198.51.100.1\r\n'
  for (const text of [
    table.replaceAll(';', '\t'),
    `Records of example.com\r\n\r\n${table}`,
    `sep=;\r\n${table}`,
  ])
    assert.throws(() => read(text), { message: /is a table \(CSV\)/ })
})

const routed = (more: object, ...values: string[]) => ({
  Name: 'app.example.com.',
  Type: 'A',
  TTL: 60,
  ResourceRecords: values.map(last => ({ Value: `198.51.100.${last}` })),
  ...more,
})
const alias = (DNSName: string, more: object = {}) =>
  routed({ AliasTarget: { DNSName, EvaluateTargetHealth: true }, ...more })

test('the addresses of a weighted set of Route 53 divide its weight', () => {
  const weightsOf = (...sets: object[]) => read(sets).sets[0]!.entries.map(({ weight }) => weight)
  const sets = [routed({ Weight: 50 }, '1', '2', '3'), routed({ Weight: 50 }, '4')]
  assert.deepEqual(weightsOf(...sets), [50, 50, 50, 150])
  assert.match(read(sets).changed.join(), /^app A answers with one address/)
  assert.deepEqual(
    weightsOf(routed({ Weight: 2 }, '1', '2'), routed({ Weight: 2 }, '2'), routed({ Weight: 0 }, '3')),
    [1, 3, 0],
  )
  assert.deepEqual(read([routed({ Weight: 1 }, '1'), routed({ Weight: 2 }, '2')]).changed, [
    'app A keeps its weights',
  ])
})

test('routing of Route 53 that changes is never reported as kept', () => {
  for (const [sets, says] of [
    [[alias('a.test', { Failover: 'PRIMARY' }), alias('b.test', { Failover: 'SECONDARY' })], /never used/],
    [
      [alias('a.test', { Weight: 1 }), alias('b.test', { Weight: 1 })],
      /had a health check.*more than its share/,
    ],
    [[alias('a.test', { Weight: 1 }), alias('a.test', { Type: 'AAAA' })], /different routing for A and AAAA/],
  ] as const) {
    const { changed, warnings } = read(sets)
    assert.match([...changed, ...warnings].join(), says)
    assert.doesNotMatch(changed.join(), /keeps/)
  }
  const both = read([alias('a.test'), alias('a.test', { Type: 'AAAA' })])
  assert.deepEqual([both.lines, both.changed.length, both.warnings], [['app 60 ALIAS a.test.'], 1, []])
  const { lines } = read([routed({ Failover: 'PRIMARY' }, '1'), routed({ Failover: 'SECONDARY' }, '1', '2')])
  assert.deepEqual(lines, ['app 60 A 198.51.100.1', 'app 60 A 198.51.100.2 ; backup'])
})

test('an alias of Route 53 gains no address family, also through an export of ours', () => {
  const { lines } = read([alias('a.test'), alias('b.test', { Type: 'AAAA' })])
  assert.deepEqual(lines, ['app 60 ALIAS a.test. ; family=4', 'app 60 ALIAS b.test. ; family=6'])
  assert.deepEqual(read(`@ 60 TXT x\n; inxt: ${lines[0]}\n`).lines, ['@ 60 TXT "x"', lines[0]])
})

test("DNSimple's commented ALIAS is imported, and other commented records are named", () => {
  const text = (provider: string) => `$ORIGIN example.com.
example.com. 3600 IN SOA ns1.${provider}. admin.${provider}. 7 86400 7200 604800 300
; example.com. 600 IN ALIAS app.example.net.
; old.example.com. 3600 IN URL https://example.com/new
; off.example.com. 3600 IN A 198.51.100.1
`
  for (const end of ['\n', '\r\n']) {
    const { lines, warnings } = read(text('dnsimple.com').replaceAll('\n', end))
    assert.deepEqual(lines, ['@ 600 ALIAS app.example.net.'])
    assert.match(warnings.join('\n'), /^the comment "old\.example\.com.*_redirects$/)
  }
  const other = read(text('example.net'))
  assert.deepEqual(other.lines, [])
  assert.match(other.warnings.join(), /ALIAS app\.example\.net\." is not imported/)
})

test("Cloudflare's limit of a host to one address family is named", () => {
  const record = { name: 'example.com', type: 'CNAME', content: 'app.example.net', proxied: true }
  const warningsOf = (settings: object) => read([{ ...record, settings }]).warnings.join()
  assert.match(warningsOf({ ipv4_only: true, ipv6_only: false }), /@ was limited to IPv4/)
  assert.match(warningsOf({ ipv6_only: true }), /@ was limited to IPv6/)
  assert.doesNotMatch(warningsOf({ ipv4_only: false }), /limited/)
})
