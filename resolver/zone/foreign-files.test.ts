// Zone files as other servers, providers and editors write them.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { parseName } from '../wire/name.ts'
import { recordText } from '../wire/presentation.ts'
import { diagnosticText, readZone } from './parse-zone-file.ts'

const apex = parseName('example.com')
const soa = 'example.com. 3600 IN SOA ns1.example.net. hostmaster.example.com. 1 7200 3600 1209600 300'

function read(text: string): { records: string[]; warnings: string[] } {
  const { records, warnings } = readZone(text, apex)
  return { records: records.map(recordText), warnings: warnings.map(diagnosticText) }
}

const files: [producer: string, text: string, records: string[], warnings?: string[]][] = [
  [
    'dig AXFR',
    `; <<>> DiG 9.18.49 <<>> @192.0.2.1 example.com AXFR -y key
;; global options: +cmd
example.com.\t\t3600\tIN\tSOA\tns1.example.net. hostmaster.example.com. 1 7200 3600 1209600 300
example.com.\t\t3600\tIN\tNS\tns1.example.net.
www.example.com.\t300\tIN\tA\t192.0.2.5
example.com.\t\t3600\tIN\tSOA\tns1.example.net. hostmaster.example.com. 1 7200 3600 1209600 300
key.\t\t\t0\tANY\tTSIG\thmac-sha256. 1766100000 300 32 AAAA= 1 NOERROR 0
;; Query time: 0 msec
;; XFR size: 4 records (messages 1, bytes 200)
`,
    [soa, 'example.com. 3600 IN NS ns1.example.net.', 'www.example.com. 300 IN A 192.0.2.5'],
    ['7:1: the signature of a transfer (TSIG) is ignored'],
  ],
  [
    'BIND as secondary',
    `$ORIGIN .
$TTL 3600\t; 1 hour
example.com\t\tIN SOA\tns1.example.net. hostmaster.example.com. (
\t\t\t\t1          ; serial
\t\t\t\t7200       ; refresh (2 hours)
\t\t\t\t3600       ; retry (1 hour)
\t\t\t\t1209600    ; expire (2 weeks)
\t\t\t\t300        ; minimum (5 minutes)
\t\t\t\t)
\t\t\tNS\tns1.example.net.
$ORIGIN example.com.
$TTL 300\t; 5 minutes
www\t\t\tA\t192.0.2.5
\t\t\tAAAA\t2001:db8::5
`,
    [
      soa,
      'example.com. 3600 IN NS ns1.example.net.',
      'www.example.com. 300 IN A 192.0.2.5',
      'www.example.com. 300 IN AAAA 2001:db8::5',
    ],
  ],
  [
    'Windows DNS',
    `;
;  Database file example.com.dns for example.com zone.
;      Zone version:  1
;

@                       IN  SOA ns1.example.net.  hostmaster.example.com. (
                        \t1            ; serial number
                        \t7200         ; refresh
                        \t3600         ; retry
                        \t1209600      ; expire
                        \t300        ) ; default TTL

@                       NS\tns1.example.net.
ns1.example.net.        A\t192.0.2.1
@                       WINS\tLOCAL L2 C900 ( 192.0.2.9 )
pc                      [AGE:3557574]\t1200\tA\t192.0.2.7
`,
    [
      soa.replace('3600 IN', '300 IN'),
      'example.com. 300 IN NS ns1.example.net.',
      'pc.example.com. 1200 IN A 192.0.2.7',
    ],
    [
      '15:1: the "WINS" record is ignored: only Windows DNS has it',
      '14:1: ns1.example.net. is not in example.com.; the record is ignored',
    ],
  ],
  [
    'Cloudflare',
    `;;
;; Domain:     example.com.
;; SOA Record
example.com\t3600\tIN\tSOA\tns1.example.net. hostmaster.example.com. 1 7200 3600 1209600 300

;; NS Records
example.com.\t86400\tIN\tNS\tns1.example.net.

;; A Records
www.example.com.\t1\tIN\tA\t192.0.2.5 ; cf_tags=cf-proxied:true
`,
    [soa, 'example.com. 86400 IN NS ns1.example.net.', 'www.example.com. 1 IN A 192.0.2.5'],
    ['4:1: "example.com" has no trailing dot, but is read as the name of the zone'],
  ],
  [
    'a program that omits all closing dots of the zone',
    `example.com 3600 IN SOA ns1.example.net. hostmaster.example.com 1 7200 3600 1209600 300
example.com 3600 IN NS ns1.example.net.
www.example.com 300 IN CNAME example.com
mail 300 IN A 192.0.2.5
`,
    [
      soa,
      'example.com. 3600 IN NS ns1.example.net.',
      'www.example.com. 300 IN CNAME example.com.',
      'mail.example.com. 300 IN A 192.0.2.5',
    ],
    ['1:1: "example.com" has no trailing dot, but is read as the name of the zone'],
  ],
  [
    'cli53 for Amazon Route 53',
    `$ORIGIN example.com.
${soa}
@\t172800\tIN\tNS\tns1.example.net.
@\t86400\tAWS\tALIAS\tA web-1.example.net. Z123 false
\\052\t300\tIN\tA\t192.0.2.5
`,
    [soa, 'example.com. 172800 IN NS ns1.example.net.', '*.example.com. 300 IN A 192.0.2.5'],
    [
      '4:1: the "AWS" record is ignored: write the A and AAAA records of its target instead',
      '5:1: "\\052" is read as a wildcard: Amazon Route 53 writes * as \\052',
    ],
  ],
  [
    'cPanel',
    `; cPanel first:110.0.15 (update_time):1700000000 Cpanel::ZoneFile::VERSION:1.3
$TTL 14400
example.com.\t3600\tIN\tSOA\tns1.example.net.\thostmaster.example.com.\t(
\t\t\t\t\t\t1 ;Serial Number
\t\t\t\t\t\t7200 ;refresh
\t\t\t\t\t\t3600 ;retry
\t\t\t\t\t\t1209600 ;expire
\t\t\t\t\t\t300 )
example.com.\t86400\tIN\tNS\tns1.example.net.
default._domainkey\t14400\tIN\tTXT\t"v=DKIM1; k=rsa; p=MIIB" "IDAQAB\\;"
`,
    [
      soa,
      'example.com. 86400 IN NS ns1.example.net.',
      'default._domainkey.example.com. 14400 IN TXT "v=DKIM1; k=rsa; p=MIIB" "IDAQAB;"',
    ],
  ],
  [
    'dnssec-signzone',
    `; File written on Fri Dec 18 22:06:01 2026
; dnssec_signzone version 9.18.49
example.com.\t\t3600\tIN SOA\tns1.example.net. hostmaster.example.com. (
\t\t\t\t\t1          ; serial
\t\t\t\t\t7200 3600 1209600 300 )
\t\t\t3600\tRRSIG\tSOA 13 2 3600 (
\t\t\t\t\t20270117210601 20261218210601 6281 example.com.
\t\t\t\t\tAQID BAUG )
\t\t\t3600\tNS\tns1.example.net.
`,
    [
      soa,
      'example.com. 3600 IN RRSIG SOA 13 2 3600 20270117210601 20261218210601 6281 example.com. AQIDBAUG',
      'example.com. 3600 IN NS ns1.example.net.',
    ],
  ],
]

describe('reads the output of', () => {
  for (const [producer, text, records, warnings = []] of files) {
    test(producer, () => assert.deepEqual(read(text), { records, warnings }))
  }
})

const zone = `$TTL 300\n@ SOA ns1.example.net. hostmaster 1 7200 3600 1209600 300\n@ NS ns1.example.net.\n`
const octets = (text: string, encoding: BufferEncoding): string =>
  Buffer.from(text, encoding).toString('latin1')
const big = (text: string): string => Buffer.from(text, 'utf16le').swap16().toString('latin1')
const added = `${zone}a TXT "größe"\n`
const txt = 'a.example.com. 300 IN TXT "gr\\195\\182\\195\\159e"'

describe('reads a file saved as', () => {
  for (const [encoding, text] of [
    ['UTF-8 with a byte-order mark', octets(`\ufeff${added}`, 'utf8')],
    ['UTF-16 with a byte-order mark', octets(`\ufeff${added}`, 'utf16le')],
    ['big-endian UTF-16', big(`\ufeff${added}`)],
    ['UTF-8 with CR only', octets(added.replaceAll('\n', '\r'), 'utf8')],
    ['UTF-8 with CRLF and Ctrl-Z', octets(`${added.replaceAll('\n', '\r\n')}\x1a`, 'utf8')],
    ['UTF-8 with no-break spaces', octets(added.replace('a TXT', 'a\u00a0 TXT\u00a0'), 'utf8')],
  ] as const) {
    test(encoding, () =>
      assert.deepEqual(read(text), { records: [...read(octets(zone, 'utf8')).records, txt], warnings: [] }),
    )
  }
})

describe('names the kind of a file that is not text:', () => {
  for (const [kind, text, message] of [
    ['compressed', '\x1f\x8b\x08\0', /gunzip/],
    ['UTF-32', '\xff\xfe\0\0;\0\0\0', /saved as UTF-8/],
    ['UTF-16 without a byte-order mark', big(added), /saved as UTF-8/],
    ['BIND raw', '\0\0\0\x02\0\0\0\x01', /named-compilezone/],
    ['other', 'MZ\x90\0\x03', /binary/],
    ['empty', '\r\n', /empty/],
  ] as const) {
    test(kind, () => {
      const isNamed = (error: unknown): boolean =>
        isFault(error, 'config/invalid') && message.test(error.message)
      assert.throws(() => readZone(text, apex), isNamed)
    })
  }
})

test('names in other scripts become A-labels', () => {
  const text = `${zone}bücher A 192.0.2.4\n*.東京.bücher CNAME Straße.test.\nx MX 10 münchen\nmünchen A 192.0.2.5\n`
  for (const [encoding, isShort] of [
    ['utf8', false],
    ['latin1', true],
  ] as const) {
    const { records, warnings } = read(octets(isShort ? text.replace('東京', 'kyoto') : text, encoding))
    assert.deepEqual(records.slice(2), [
      'xn--bcher-kva.example.com. 300 IN A 192.0.2.4',
      `*.${isShort ? 'kyoto' : 'xn--1lqs71d'}.xn--bcher-kva.example.com. 300 IN CNAME xn--strae-oqa.test.`,
      'x.example.com. 300 IN MX 10 xn--mnchen-3ya.example.com.',
      'xn--mnchen-3ya.example.com. 300 IN A 192.0.2.5',
    ])
    assert.equal(
      warnings[isShort ? 1 : 0],
      '4:1: "bücher" is written as xn--bcher-kva, the name that resolvers ask for',
    )
  }
})

test('text in another encoding is kept, with a note', () => {
  assert.deepEqual(read(octets(added, 'latin1')), {
    records: [...read(zone).records, 'a.example.com. 300 IN TXT "gr\\246\\223e"'],
    warnings: ['1:1: the file is not in UTF-8; its text is served octet for octet'],
  })
  assert.deepEqual(read(zone.replace('NS', '\x1b[1mNS\x1b[0m')), read(zone))
})

test('messages quote the text as the file shows it', () => {
  assert.throws(() => readZone(octets(`${zone}www A größe\x07\n`, 'utf8'), apex), {
    message: '4:7: not an IPv4 address: "größe\\007"',
  })
})

describe('$INCLUDE', () => {
  const texts: Readonly<Record<string, string>> = {
    'mail.txt': 'mail._domainkey IN TXT ( "v=DKIM1; k=rsa; "\n  "p=MIIB" ) ; ----- DKIM key\n',
    'sub/hosts': '$TTL 60\na A 192.0.2.1\n$INCLUDE more\n',
    more: 'b A 192.0.2.2\n',
    self: '$INCLUDE self\n',
    bad: '\n\nc A 1\n',
  }
  const options = {
    file: 'zone',
    include: (path: string) => ({ file: `/etc/${path}`, text: texts[path]! }),
  }
  const records = (text: string): string[] =>
    readZone(zone + text, apex, options)
      .records.slice(2)
      .map(recordText)
  test('reads files, with their own origin, and restores origin and owner', () => {
    assert.deepEqual(
      records(
        'www A 192.0.2.9\n$INCLUDE mail.txt\n  AAAA ::1\n$include "sub/hosts" dept ; x\nz A 192.0.2.8\n',
      ),
      [
        'www.example.com. 300 IN A 192.0.2.9',
        'mail._domainkey.example.com. 300 IN TXT "v=DKIM1; k=rsa; " "p=MIIB"',
        'www.example.com. 300 IN AAAA ::1',
        'a.dept.example.com. 60 IN A 192.0.2.1',
        'b.dept.example.com. 60 IN A 192.0.2.2',
        'z.example.com. 60 IN A 192.0.2.8',
      ],
    )
  })
  test('reports errors with the name of the included file, and stops a loop', () => {
    assert.throws(() => records('$INCLUDE bad\n'), { message: '/etc/bad:3:5: not an IPv4 address: "1"' })
    assert.throws(() => records('$INCLUDE self\n'), {
      message: '/etc/self:1:1: more than 10 files include each other',
    })
  })
})

test('without $TTL and a TTL of the SOA, its last field is the default, as Windows DNS expects', () => {
  const ttls = (soaTtl: string): number[] => {
    const text = `@ ${soaTtl} SOA ns. hm. 1 900 600 86400 3600\n@ NS ns.\nfast 60 A 192.0.2.2\nslow A 192.0.2.3\n`
    return readZone(text, apex).records.map(({ ttlS }) => ttlS)
  }
  assert.deepEqual(ttls(''), [3600, 3600, 60, 3600])
  assert.deepEqual(ttls('900'), [900, 900, 60, 60], 'RFC 1035 §5.1 applies otherwise')
})

test('an alias that is written twice is one record', () => {
  for (const type of ['CNAME', 'DNAME']) {
    const text = (target: string): string => `${soa}\n@ NS ns.\nwww ${type} a.net.\nwww ${type} ${target}\n`
    const { records, warnings } = read(text('A.net.'))
    assert.deepEqual(records.slice(2), [`www.example.com. 3600 IN ${type} a.net.`])
    assert.deepEqual(warnings, [`4:1: a repeated record: www.example.com. ${type}`])
    assert.throws(() => read(text('b.net.')), new RegExp(`has a second ${type}`))
  }
})

test('$GENERATE creates a record for each number of a range', () => {
  const lines = [
    '$GENERATE 1-3/2 host-$ 60 A 192.0.2.$',
    `$GENERATE 9-10 ${'$'}{0,3,d}.${'$'}{-9}x\\$ CNAME h${'$'}{1,2,X}.test.`,
    `$GENERATE 18-18 ${'$'}{0,3,n} TXT "is $$ and $"`,
  ]
  assert.deepEqual(read(`${zone}${lines.join('\n')}\n`).records.slice(2), [
    'host-1.example.com. 60 IN A 192.0.2.1',
    'host-3.example.com. 60 IN A 192.0.2.3',
    '009.0x\\$.example.com. 300 IN CNAME h0A.test.',
    '010.1x\\$.example.com. 300 IN CNAME h0B.test.',
    '2.1.example.com. 300 IN TXT "is $ and 18"',
  ])
  const bounded = { recordsMax: 1000 }
  assert.throws(
    () => readZone(`${zone}$GENERATE 0-4000 h$ A 192.0.2.1\n`, apex, bounded),
    /more than 1000 records/,
  )
})

test('ignores the signature of a transfer in every format of dig', () => {
  for (const line of ['tk. 0 ANY TSIG x 1 2', 'tk. TSIG x 1 2', 'tk. 0 CLASS255 TYPE250 \\# 1 00']) {
    const { records, warnings } = read(`${zone}${line}\n`)
    assert.deepEqual([records.length, warnings.length], [2, 1], line)
  }
})

test('reads records of providers that DNS does not have', () => {
  const text = `${zone}@ ALIAS lb.example.net.\n@ ANAME lb.example.net.\nx LUA A "pickrandom({'192.0.2.1'})"\n`
  const { records, warnings } = read(text)
  assert.equal(records.length, 2)
  assert.deepEqual(warnings, [
    '4:1: the "ALIAS" record is ignored: write the A and AAAA records of its target instead',
    '5:1: the "ANAME" record is ignored: write the A and AAAA records of its target instead',
    '6:1: the "LUA" record is ignored: only PowerDNS has it',
  ])
  assert.throws(() => read(`${zone}@ CNAME site.pages.dev.\n`), {
    message:
      /^4:1: example.com. has a CNAME and SOA: .*; write the A and AAAA records of its target instead$/,
  })
})

describe('text', () => {
  const texts = (line: string): readonly [record: string, ...warnings: string[]] => {
    const { records, warnings } = read(octets(`${zone}${line}\n`, 'utf8'))
    return [records[2]!.replace('a.example.com. 300 IN TXT ', ''), ...warnings]
  }
  test('that is longer than a string becomes several strings', () => {
    const warning = '4:7: the string has 600 octets and is served as 3 strings'
    const parts = `"${'x'.repeat(255)}" "${'x'.repeat(255)}" "${'x'.repeat(88)}\\"y"`
    assert.deepEqual(texts(`a TXT "${'x'.repeat(598)}\\"y"`), [parts, warning])
    assert.deepEqual(texts(`a TXT "${'\\120'.repeat(255)}"`), [`"${'x'.repeat(255)}"`])
  })
  test('that a comment cuts off, or with typographic quotes, is reported', () => {
    const cut = '4:7: the text ends here, because ; begins a comment: write the text in quotes'
    assert.deepEqual(texts('a TXT v=DKIM1; k=rsa'), ['"v=DKIM1"', cut])
    assert.deepEqual(texts('a TXT "v=DKIM1";comment'), ['"v=DKIM1"'])
    assert.match(texts('a TXT “v=spf1 -all”')[1]!, /^4:7: typographic quotes/)
  })
})

test('warns of the mistakes that other checkers report', () => {
  const text = `${zone}@ MX 10 mail.example.com
@ MX 20 192.0.2.3
_sip._tcp SRV 1 1 5060 sip.example.com
none SRV 0 0 0 .
www.example.com A 192.0.2.1
my_host A 192.0.2.1
a.*.b TXT x
old SPF "v=spf1 -all"
x DS 1 13 2 AA
any MX 10 m1.any
*.any A 192.0.2.1
gc._msdcs A 192.0.2.1
`
  assert.deepEqual(read(text).warnings, [
    '4:1: the mail server mail.example.com.example.com. has no address in this zone; is the trailing dot missing?',
    '5:1: the mail server 192.0.2.3.example.com. is an address: MX needs a name',
    '6:1: the server sip.example.com.example.com. has no address in this zone; is the trailing dot missing?',
    '8:1: www.example.com.example.com. contains the name of the zone twice; is the trailing dot missing?',
    '9:1: my_host.example.com. has an address, but is not a valid host name (RFC 1123 §2.1)',
    '10:1: a.*.b.example.com. has a * that is not its first label, so it is not a wildcard',
    '11:1: old.example.com. has an SPF record, which mail servers ignore: use TXT (RFC 7208 §3.1)',
    '12:1: x.example.com. has a DS, but is not a delegation',
  ])
  const mailbox = zone.replace('hostmaster', 'me@example.com.')
  assert.match(read(mailbox).warnings[0]!, /^2:1: the mailbox of the SOA contains @/)
})
