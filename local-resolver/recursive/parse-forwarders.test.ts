import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nameText } from '../../resolver/wire/name.ts'
import { forwardRules, isAuthentic, parseForwarder, requireNoNewFile } from './parse-forwarders.ts'

/** Returns `DOMAIN KIND ADDRESS PORT`, with the name of the certificate and the path where they matter. */
function read(line: string): string {
  const rows = forwardRules([line]).flatMap(({ domain, forwarders }) =>
    forwarders.map(parseForwarder).map(target => {
      if (target.kind === 'file') return `${nameText(domain)} file ${target.file}`
      const { kind, address, port, host, path } = target
      const more = { udp: [], tcp: [], tls: [host], https: [host, path] }[kind]
      return [nameText(domain), kind, address, port, ...more].join(' ')
    }),
  )
  return rows.join(', ')
}

function stamp(protocol: number, ...fields: (string | readonly number[])[]): string {
  const parts = fields.flatMap(field =>
    typeof field === 'string' ? [field.length, ...Buffer.from(field)] : field,
  )
  return `sdns://${Buffer.from([protocol, ...new Uint8Array(8), ...parts]).toString('base64url')}`
}
const twoHashes = [0x80 + 32, ...new Uint8Array(32), 32, ...new Uint8Array(32)]

test('the notations of other resolvers are read', () => {
  const rows = {
    '192.0.2.1': '. udp 192.0.2.1 53',
    '192.0.2.1:53': '. udp 192.0.2.1 53',
    '127.0.0.1#5335': '. udp 127.0.0.1 5335',
    'localhost#5335': '. udp localhost 5335',
    '::1#5335': '. udp ::1 5335',
    '[::1]:5335': '. udp ::1 5335',
    'fe80::1%eth0': '. udp fe80::1%eth0 53',
    '[fe80::1%eth0]:54': '. udp fe80::1%eth0 54',
    '192.0.2.1@5353': '. udp 192.0.2.1 5353',
    '192.0.2.1@853#dns.example': '. tls 192.0.2.1 853 dns.example',
    '192.0.2.1#dns.example': '. tls 192.0.2.1 853 dns.example',
    '192.0.2.1#remark': '. udp 192.0.2.1 53',
    '192.168.1.1#fritz.box': '. udp 192.168.1.1 53',
    '127.0.0.1@5335#unbound.lan': '. udp 127.0.0.1 5335',
    '192.168.1.1@853#dns.example': '. tls 192.168.1.1 853 dns.example',
    '192.0.2.1:53#dns.example': '. udp 192.0.2.1 53',
    '2001:db8::1@853#dns.example': '. tls 2001:db8::1 853 dns.example',
    'tls://192.0.2.1#8853': '. tls 192.0.2.1 8853 192.0.2.1',
    'TLS://DNS.example.': '. tls dns.example 853 dns.example',
    'tcp-tls:dns.example:853': '. tls dns.example 853 dns.example',
    'tcp-tls:192.0.2.1#dns.example': '. tls 192.0.2.1 853 dns.example',
    'tcp+udp:192.0.2.1': '. udp 192.0.2.1 53',
    'tcp+udp:[2001:db8::1]:54': '. udp 2001:db8::1 54',
    'https://dns.example': '. https dns.example 443 dns.example /dns-query',
    'dns.example/dns-query{?dns}': '. https dns.example 443 dns.example /dns-query',
    'https://192.0.2.1:8443/Q?a=b#dns.example': '. https 192.0.2.1 8443 dns.example /Q?a=b',
    'Lan=192.0.2.1, tcp://192.0.2.2': 'lan. udp 192.0.2.1 53, lan. tcp 192.0.2.2 53',
    '[/lan/]192.0.2.1 192.0.2.2:54': 'lan. udp 192.0.2.1 53, lan. udp 192.0.2.2 54',
    '[/a/b/]https://dns.example/q':
      'a. https dns.example 443 dns.example /q, b. https dns.example 443 dns.example /q',
    '0/26.2.0.192.in-addr.arpa=192.0.2.1': '0/26.2.0.192.in-addr.arpa. udp 192.0.2.1 53',
    '192.168.1.0/24=192.0.2.1': '',
    '192.0.2.1/q?a=b': '. https 192.0.2.1 443 192.0.2.1 /q?a=b',
    '/lan/192.0.2.1': 'lan. udp 192.0.2.1 53',
    'server=/a/b/::1#5335': 'a. udp ::1 5335, b. udp ::1 5335',
    '/#/192.0.2.1': '. udp 192.0.2.1 53',
    '/etc/resolv.conf': '. file /etc/resolv.conf',
    'lan=file:///run/resolv.conf': 'lan. file /run/resolv.conf',
    [stamp(0, '192.0.2.1:54')]: '. udp 192.0.2.1 54',
    [stamp(2, '192.0.2.1', twoHashes, 'dns.example:8443', '/q')]: '. https 192.0.2.1 8443 dns.example /q',
    [stamp(2, '', '', 'dns.example', '/q')]: '. https dns.example 443 dns.example /q',
    [stamp(3, '[2001:db8::1]', '', 'dns.example')]: '. tls 2001:db8::1 853 dns.example',
  }
  for (const [line, expected] of Object.entries(rows)) assert.equal(read(line), expected, line)
})

test('other lines are refused with the right form', () => {
  const general = ['', 'quad9', '1.2.3', 'ftp://127.0.0.1', 'https://', '192.0.2.0/24', 'http://dns.example/']
  const ports = ['udp://127.0.0.1:0', 'udp://192.0.2.1:99999', '192.0.2.1:53#54', '192.0.2.1#0']
  const rows = {
    ...Object.fromEntries([...general, ...ports].map(line => [line, /must be the address of a resolver/])),
    [`${'a'.repeat(64)}.example`]: /must be the address/,
    'quic://dns.example:784': /write tls:..dns.example$/,
    'h3://dns.example/dns-query': /write https:..dns.example.dns-query$/,
    '[/*.lan/]192.0.2.1': /write \[.lan.\]192.0.2.1$/,
    '[//]192.0.2.1': /as in lan=192.0.2.1$/,
    '[/www.lan/]#': /write DOMAIN=ADDRESS/,
    '/lan/': /write DOMAIN=ADDRESS/,
    [stamp(1, '192.0.2.1')]: /DNSCrypt.* tls:.* or https:/,
    [stamp(4, '192.0.2.1', '', 'dns.example')]: /write tls:..dns.example$/,
    [stamp(2, '192.0.2.1', [0xff])]: /incomplete/,
  }
  for (const [line, message] of Object.entries(rows))
    assert.throws(() => forwardRules([line]), { code: 'input/invalid', message }, line)
})

test('a label has no key of an account', () => {
  const rows = {
    'https://dns.nextdns.io/abcdef/Laptop': 'https://dns.nextdns.io/…',
    'https://dns.example/dns-query?key=abc': 'https://dns.example/…',
    'tcp-tls:abcdef.dns.nextdns.io:853': 'tls://….dns.nextdns.io:853',
    '192.0.2.1#abcdef.dns.nextdns.io': 'tls://192.0.2.1#….dns.nextdns.io',
    [stamp(2, '', '', 'dns.example', '/abcdef')]: 'https://dns.example/…',
    'https://dns.quad9.net/dns-query': 'https://dns.quad9.net/dns-query',
    'https://doh.familyshield.opendns.com/dns-query': 'https://doh.familyshield.opendns.com/dns-query',
    'tls://unfiltered.adguard-dns.com': 'tls://unfiltered.adguard-dns.com',
    'tls://abcdef12.d.adguard-dns.com': 'tls://….….adguard-dns.com',
    'https://dns.example/doh/family-filter/': 'https://dns.example/doh/family-filter/',
    'https://dns.example/doh/family-filter/abcdef': 'https://dns.example/…',
    '127.0.0.1#5335': '127.0.0.1#5335',
  }
  for (const [text, label] of Object.entries(rows)) assert.equal(parseForwarder(text).label, label)
})

test('a network can imitate a forwarder, unless that is encrypted or on this machine', () => {
  const authentic = ['tls://192.0.2.1', 'https://dns.example', '127.0.0.1#5335', 'tcp://[::1]', 'localhost']
  const others = ['192.0.2.1', 'tcp://192.0.2.1', '192.168.1.1', '127.dns.example', '/etc/resolv.conf']
  assert.deepEqual(
    [...authentic, ...others].filter(text => isAuthentic(parseForwarder(text))),
    authentic,
  )
})

test('only a file that was named before may be named again', () => {
  const before = ['/etc/resolv.conf']
  requireNoNewFile(['lan=/etc/resolv.conf', '/lan/192.0.2.1'], before)
  for (const line of [
    ' /etc/passwd',
    'file:///etc/passwd',
    'lan=192.0.2.1,/etc/passwd',
    '[/lan/]/etc/passwd',
  ])
    assert.throws(() => requireNoNewFile([line], before), /only the configuration file/, line)
})
