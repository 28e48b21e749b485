import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entryLine } from '../../resolver/changes/record-sets.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { addedRecords } from './added-records.ts'
import { exportWarnings } from './export-zone.ts'
import { requireMailKept } from './guard-mail.ts'
import { previewImport, requireImportable } from './plan-import.ts'
import { providerRecords, requireOwnMail } from './provider-records.ts'
import { notableChanges, readExport } from './read-export.ts'
import { aliasWarnings, siteAliasWarnings, zoneWarnings } from './zone-warnings.ts'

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
    assert.deepEqual([proxied, serial, changed.length], [['www'], 2049, 5])
  }
})

test('an import names the records whose comments it drops', () => {
  const notesOf = (text: string) => notableChanges(read(text)).filter(line => line.includes('comment'))
  const json = (more: object) =>
    JSON.stringify([{ name: 'a.example.com', type: 'A', content: '192.0.2.1', proxied: false, ...more }])
  const hostile = json({ comment: 'cf-proxied:true\nb A 192.0.2.2' })
  for (const text of [
    'a A 192.0.2.1 ; the office',
    'a A 192.0.2.1 ; the office cf_tags=cf-proxied:false\r\n',
    'a A 192.0.2.1 ; cf_tags=team:web,cf-proxied:false',
    'a A 192.0.2.1 ; inxt weight=2 ; the office',
    json({ tags: ['team:web'] }),
    hostile,
  ])
    assert.deepEqual(notesOf(text), ['the comments of a A are not imported, so keep the export'], text)
  assert.deepEqual([read(hostile).lines, read(hostile).proxied], [['a 300 A 192.0.2.1'], []])
  for (const text of [
    cloudflare.replaceAll('\n', '\r\n'),
    '@ 60 SOA ns hostmaster 1 2 3 4 5 ; serial\na TXT "one; two" ;',
    '_dmarc TXT v=DMARC1; p=reject',
    'a ALIAS lb.example.net.',
    'a CNAME lb.example.net. ; cf_tags=cf-proxied:false,cf-flatten-cname',
    'a A 192.0.2.1 ; inxt weight=2 check=tcp:80',
    'a A 192.0.2.1 ; AWS routing="WEIGHTED" weight=1 identifier="one"',
    json({ comment: null, tags: [] }),
  ])
    assert.deepEqual(notesOf(text), [], text)
  assert.deepEqual(read('; the office\na A 192.0.2.1').changed, ['lines with only a comment are left out'])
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
  assert.deepEqual(lines, [
    '* 60 A 192.0.2.1',
    '@ 60 ALIAS lb.example.net. ; family=4',
    weighted,
    'geo 60 A 192.0.2.3',
  ])
  assert.match(warnings.join(), /app A had a health check.*geo A was chosen by latency/)
  assert.throws(() => read(JSON.stringify({ ResourceRecordSets, IsTruncated: true })), /first page/)
})

for (const text of ['', 'www A 192.0.2', 'other.org. 60 SOA a b 1 1 1 1 1', '{"a":']) {
  test(`the export "${text}" is refused`, () => assert.throws(() => read(text), { code: 'config/invalid' }))
}

test('lost mail is refused, and a CAA record that blocks certificates gets a warning', () => {
  const { sets } = read('@ MX 10 mail\n@ CAA 0 issue "other.example"\n')
  assert.throws(() => requireMailKept({ domain: 'example.com', before: sets, after: [] }), {
    code: 'dns/drops-mail',
  })
  assert.match(zoneWarnings('example.com', sets).join(), /mail\.example\.com has no address.*CAA records/)
})

test('an older export of Cloudflare is known by its notice, and its addresses need consent', () => {
  const notice = ';; This file is intended for use for informational and archival\n'
  const zone = read(`${notice}@ 3600 SOA @ root 1 7200 3600 86400 3600\nwww 1 A 192.0.2.1\n`)
  assert.deepEqual(zone.lines, ['www 300 A 192.0.2.1'])
  for (const proxied of [undefined, 'origin'] as const)
    assert.throws(() => requireImportable('example.com', zone, { proxied }), /does not say which hosts/)
  requireImportable('example.com', zone, { proxied: 'direct' })
  assert.equal(read(notice + cloudflare).lacksProxyTags, undefined)
})

test('a second mail policy at one name gets a warning', () => {
  const warnings = (text: string) => zoneWarnings('example.com', read(text).sets).join()
  assert.equal(warnings('@ TXT "v=spf1 -all"\n@ TXT "other"\nsub TXT "v=spf1 -all"\n'), '')
  assert.match(warnings('@ TXT "v=spf1 -all"\n@ TXT "v=spf1 mx -all"\n'), /several SPF/)
  assert.match(warnings('_dmarc TXT "v=DMARC1; p=none"\n_dmarc TXT "v=DMARC1; p=reject"\n'), /several DMARC/)
})

test('an alias to the domain or its www gets a warning unless a site is implied there', () => {
  const { sets } = read('@ MX 0 .\na CNAME www\nb CNAME @\n')
  assert.deepEqual(zoneWarnings('example.com', sets), [])
  assert.match(
    zoneWarnings('example.com', sets, ['@']).join('\n'),
    /^[^\n]*www\.example\.com, which does not exist[^\n]*$/,
  )
  assert.deepEqual(zoneWarnings('example.com', sets, ['www']), [
    'the CNAME of b.example.com points to example.com, which has no address',
  ])
})

test('an export names the hosts that another provider would answer differently', () => {
  const { sets } = read('app A 192.0.2.1\napp A 192.0.2.2 ; inxt backup\nlb ALIAS lb.example.net.\n')
  assert.match(exportWarnings(sets, ['www']).join(), /addresses of www, lb\..*servers of app\./)
  assert.deepEqual(exportWarnings(read('app A 192.0.2.1\n').sets, []), [])
})

test('mail policies without quotes keep their spaces and tags', () => {
  const { lines, changed } = read(
    [
      'example.com. 60 IN TXT v=spf1 include:mail.example.net ~all ; a comment',
      'a._domainkey 60 IN TXT k=rsa; p=MIGf+/==',
      '_dmarc 60 IN TXT v=DMARC1\\; p=none;',
      'printer._ipp._tcp 60 IN TXT v=1 path=/',
      '',
    ].join('\r\n'),
  )
  assert.deepEqual(lines, [
    '@ 60 TXT "v=spf1 include:mail.example.net ~all"',
    '_dmarc 60 TXT "v=DMARC1; p=none;"',
    'a._domainkey 60 TXT "k=rsa; p=MIGf+/=="',
    'printer._ipp._tcp 60 TXT "v=1" "path=/"',
  ])
  assert.equal(changed.filter(line => line.includes('had no quotes')).length, 3)
})

test("GoDaddy's @ at the end of a name is the domain", () => {
  assert.deepEqual(read('_sip._tls.@ 60 IN SRV 1 1 443 sip.example.net.\n').lines, [
    '_sip._tls 60 SRV 1 1 443 sip.example.net.',
  ])
})

for (const [text, warning] of [
  ['@ MX 0 mail\nmail CNAME @\n; inxt: @ 60 SITE shop', /mail\.example\.com shows a site/],
  ['@ TXT "v=spf1 a mx -all"\n; inxt: @ 60 SITE shop', /SPF record .* addresses of example\.com, which/],
  ['@ TXT "v=spf1 +a:W.example.com/24 -all"\nw CNAME @\n; inxt: @ 60 SITE shop', /addresses of w\.example/],
  ['@ TXT "v=spf1 a -all"\n@ A 192.0.2.1\n; inxt: www 60 SITE shop', /^$/],
  [
    '@ TXT "v=spf1 -a a:a..b a:example.net all"\n; inxt: @ 60 SITE shop',
    /^[^,]* invalid term "a:a..b" [^,]*, in quotes$/,
  ],
  ['@ MX 0 mail\nmail CNAME @', /mail\.example\.com has no address/],
  ['@ MX 0 a.mail\nmail A 192.0.2.1', /a\.mail\.example\.com has no address/],
  ['shop CNAME shops.example.net', /shops\.example\.net\.example\.com, which does not exist/],
  ['@ ALIAS lb\nlb TXT "text"', /lb\.example\.com, which has no address/],
  ['@ TXT "v=spf1\xc2\xa0-all"', /SPF record .* no-break space/],
  ['@ TXT "v=spf1" "-all"', /SPF record .* lacks its spaces/],
  [
    '@ MX 0 .\na CNAME www\nb CNAME x.sub\nsub NS ns.example.net.\nc CNAME c\nd CNAME e\ne TXT "v=spf1 " "-all"',
    /^$/,
  ],
  ['@ MX 0 mail\n* A 192.0.2.1', /^$/],
] as const) {
  test(`the warnings of ${JSON.stringify(text)}`, () =>
    assert.match(zoneWarnings('example.com', read(text).sets).join(), warning))
}

test('records that the old provider serves get a warning, and do not stop a move', async () => {
  const zone = read('@ TXT "v=spf1 mx" "-all"\nhelp CNAME elb.example.net/.\n')
  requireImportable('example.com', zone, {})
  const choices = { domain: 'example.com', label: undefined, proxied: undefined, isEdge: () => false }
  const preview = await previewImport(zone, choices)
  for (const warnings of [zoneWarnings('example.com', zone.sets), preview.warnings])
    assert.match(warnings.join(), /invalid term "mx-all".*is not a host name/)
})

test('an ALIAS gets a warning if its target is known to have no address', async () => {
  const codes: Record<string, string> = {
    'gone.test. A': 'ENOTFOUND',
    'gone.test. AAAA': 'ENOTFOUND',
    'six.test. A': 'ENODATA',
    'slow.test. A': 'ETIMEOUT',
  }
  const resolve = async (host: string, type?: string) => {
    const code = codes[`${host} ${type}`]
    if (code !== undefined) throw Object.assign(new Error(code), { code })
    return [] as never
  }
  const { sets } = read('a ALIAS gone.test.\nb ALIAS six.test.\nc ALIAS slow.test.\n')
  assert.deepEqual(await aliasWarnings('example.com', sets, { resolve }), [
    'a.example.com is an ALIAS to gone.test., for which no address is found',
  ])
})

test('records that work only at the old provider are named, and its mail is refused', () => {
  const found = (text: string) => providerRecords('example.com', read(text).sets)
  for (const [text, loss, says] of [
    ['@ MX 1 route1.mx.cloudflare.net.\n@ MX 2 route2.mx.cloudflare.net.', 'mail', /Email Routing/],
    ['sub MX 10 eforward1.registrar-servers.com.', 'mail', /^sub\.example\.com MX .*Namecheap/],
    ['a CNAME 0a1b.CFargotunnel.com.', 'host', /tunnel/],
    ['@ CNAME public.r2.dev.', 'host', /R2/],
    ['@ CNAME shop.pages.dev.', 'host', /Pages/],
    ['a AAAA 0100:0::', 'placeholder', /placeholder/],
    ['a A 192.0.2.1', 'placeholder', /placeholder/],
    ['a A 104.21.3.4', 'doubt', /address of Cloudflare's proxy/],
    ['a A 213.186.33.5', 'doubt', /OVH/],
    ['@ TXT "1|www.example.com"', 'doubt', /OVH/],
    ['www CNAME webredir.vip.gandi.net.', 'doubt', /Gandi/],
  ] as const) {
    const records = found(text)
    assert.deepEqual(
      records.map(one => one.loss),
      [loss],
      text,
    )
    assert.match(records[0]!.text, says)
    const guard = () => requireOwnMail('example.com', records)
    if (loss === 'mail') assert.throws(guard, { code: 'dns/drops-mail' })
    else guard()
  }
  assert.deepEqual(
    found('@ MX 1 mx.example.net.\nwww CNAME shop.pages.dev.\na A 192.0.2.10\nb TXT "100::"'),
    [],
  )
})

test('the addresses that edges add are listed', () => {
  const added = (text: string) => {
    const { sets } = read(text)
    const entriesOf = (name: string, type: string) =>
      sets.find(set => set.name === name && set.type === type)?.entries ?? []
    const zone = { apex: parseName('example.com'), settings: {}, entriesOf }
    return addedRecords('example.com', zone, 'shop').map(line => line.split(' ')[0])
  }
  assert.deepEqual(added('1 PTR host.example.net.'), ['example.com', 'www.example.com'])
  assert.deepEqual(added('@ A 192.0.2.7'), ['www.example.com'])
  assert.deepEqual(added('@ A 192.0.2.7\n* A 192.0.2.7'), [])
})

test('the parameters of an imported CAA record count', () => {
  const warnings = (parameter: string) =>
    zoneWarnings('example.com', read(`@ CAA 0 issue "letsencrypt.org; ${parameter}"`).sets).join()
  assert.match(warnings('validationmethods=dns-01'), /by tls-alpn-01 or http-01/)
  assert.match(warnings('accounturi=https://ca.example/1'), /accounturi/)
  assert.equal(warnings('validationmethods=http-01,dns-01'), '')
})

test('a CNAME to a site of the network gets a warning that names the SITE record', () => {
  const { sets } = read(
    'docs CNAME Manual.cdn.example.org.\ndb CNAME db.shop.cdn.example.org.\nx CNAME example.net.',
  )
  assert.deepEqual(siteAliasWarnings('example.com', sets, 'cdn.example.org'), [
    'the CNAME of docs.example.com does not select the site manual: replace it with SITE manual',
  ])
})

test('text after the data of a record is named', () => {
  for (const line of ['a ALIAS b.test. c.test.', 'a ALIAS b.test. // why', 'a A 192.0.2.1 // why'])
    assert.throws(() => read(line), /export:1:\d+: unexpected text/, line)
  for (const data of ['"x" // why', '"x" # why', '"x",', "'x y'", '( "x"\nb TXT "y" )'])
    assert.match(read(`a TXT ${data}`).warnings.join(), /a string of its own/, data)
  for (const target of ['b.test.,', 'https://b.test/'])
    assert.match(read(`a CNAME ${target}`).warnings.join(), /needs one host name/, target)
  for (const line of ['a TXT word', 'a TXT "x" "y" ; why', 'a CNAME 1.0/25.2.0.192.in-addr.arpa.'])
    assert.deepEqual(read(line).warnings, [], line)
})
