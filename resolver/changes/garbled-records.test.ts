import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseName } from '../wire/name.ts'
import { garbledRecords, requireNewRecordsLegible } from './garbled-records.ts'
import { type RecordSet, typedData } from './record-sets.ts'

function setOf(line: string): RecordSet {
  const [name, type, ...data] = line.split(' ') as [string, string]
  return {
    name,
    type,
    entries: [{ ttlS: 60, data: typedData(type, data.join(' '), parseName('example.com')) }],
  }
}

test('a garbled record is named with its flaw, and refused unless the zone has it already', () => {
  const rows: [line: string, message: RegExp][] = [
    ['a CNAME https://host.example.net/', /is not a host name/],
    ['a CNAME host.example.net:8080', /is not a host name/],
    ['a CNAME host.example.net/page', /target host.example.net\/page of a is not a host name/],
    ['a MX 10 ada@example.net', /is not a host name/],
    ['@ TXT "\\"v=spf1 mx -all\\""', /SPF record of @ has a quote within its text \(U\+0022\) at its start/],
    ['@ TXT " v=spf1 mx -all"', /U\+0020\) at its start/],
    ['@ TXT "v=spf1 mx\\010-all"', /a line break/],
    ['@ TXT "v=spf1 ip4:192.0.2.1" "include:spf.example.net" "-all"', /invalid term "ip4:192.0.2.1include/],
    ['@ TXT "v=spf1 include:spf.example.net" "-all"', /invalid term "include:spf.example.net-all"/],
    ['@ TXT "v=spf1 include:a.example" "include:b.example ~all"', /invalid term "include:a.exampleinclude/],
    ['@ TXT "v=spf1 mx" "-all"', /invalid term "mx-all"/],
    ['@ TXT "v=spf1 ip4:2001:db8::1 -all"', /invalid term "ip4:2001:db8::1"/],
    ['_dmarc TXT "\\"v=DMARC1; p=reject\\""', /DMARC record .* a quote/],
    ['@ TXT "v=spf1 a/99 -all"', /invalid term "a\/99"/],
    ['@ TXT "v=spf1 mx//129 -all"', /invalid term "mx\/\/129"/],
    ['s._domainkey TXT "v=DKIM1; p=-----BEGIN PUBLIC KEY-----MIGf"', /invalid tag "p=-----BEGIN/],
    ['s._domainkey TXT "v=DKIM1; k=rsa p=MIGf"', /lacks the semicolon after its tag "k"/],
    ['s._domainkey TXT "v=DKIM1; p=MIGf\\\\nMA0G"', /a backslash in its tag "p"/],
    ['_dmarc TXT "v=DMARC1; p=none rua=mailto:a@example.com"', /lacks the semicolon after its tag "p"/],
    ['_dmarc TXT "v=DMARC1; p=none; rua=mailto:a@example.com pct=5"', /semicolon after its tag "rua"/],
    ['_dmarc TXT "v=DMARC1; p=rejct"', /invalid tag "p=rejct"/],
    ['_dmarc TXT "v=DMARC1; p=reject\\\\; rua=mailto:a@example.com"', /a backslash in its tag "p"/],
    ['_dmarc TXT "v=DMARC1" "p=reject"', /lacks the semicolon/],
    ['s._domainkey TXT "v=DKIM1; p=AAAA\\" \\"BBBB"', /DKIM record .* a quote .* after "v=DKIM1; p=AAAA"/],
  ]
  for (const [line, message] of rows) {
    const set = setOf(line)
    assert.match(garbledRecords(set.name, set).join(), message)
    assert.throws(() => requireNewRecordsLegible([], [set], String), { code: 'input/invalid', message })
    requireNewRecordsLegible([set], [set], String)
  }
})

test('valid records pass', () => {
  for (const line of [
    'a CNAME @',
    'a CNAME _key.example.net',
    'a CNAME 1.0/26.2.0.192.in-addr.arpa',
    '@ MX 0 .',
    'a TXT https://example.net/',
    's._domainkey TXT "v=DKIM1;\\013\\010 k=rsa; p=AAAA\\013\\010 BBBB\\010"',
    's._domainkey TXT " v=DKIM1 ; n=Schl\\195\\188ssel \\"A\\"; p=AAAA"',
    '_dmarc TXT "v=DMARC1 ; p=reject; rua=mailto:o\'neil@example.com"',
    '@ TXT "v=spf1 ip4:192.0.2.1/24 " "ip6:2001:DB8::/32  +a/24//64 MX:mx.example.net./30 ?ptr ~all "',
    '@ TXT "v=spf1 exists:%{i}._ip.%{h}.example.net include:_spf.xn--p1ai exp=why.%{d} ra=abuse"',
    '@ TXT "v=spf1 redirect=_spf.example.net"',
    '@ TXT "v=spf1"',
    '@ TXT "v=spf1 a/0 a/32//128 mx//0 -all"',
    '*._domainkey TXT "v=DKIM1; p="',
    's._domainkey TXT "h=sha1 : sha256; k = ed25519; s=*; t=y:s; x=a b=\\\\; n=k=a p=b; p=a+/ \\009b= =;"',
    '_dmarc TXT "v=DMARC1;p = Reject ;sp=none;adkim=s;fo=0:d;pct=5;x=a b=;rua=mailto:a@a.test!1m , mailto:b=c@a.test;"',
    'a.test._report._dmarc TXT "v=DMARC1"',
  ])
    assert.deepEqual(garbledRecords('', setOf(line)), [], line)
})
