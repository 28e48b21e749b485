import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import type { Converted } from '../conversion.ts'
import { readExport } from './read-export.ts'
import { gravityDatabase, piHole5Export, piHole6Export, zipOf } from './testing-exports.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-export-'))
after(() => rm(folder, { recursive: true }))
let files = 0

async function read(content: string | Uint8Array): Promise<Converted> {
  const file = join(folder, `export-${files++}`)
  await writeFile(file, content)
  return readExport(file)
}

/** Each omission as `place: entry`, with a `!` before an important one. */
function placesIn({ omissions }: Converted): string[] {
  return omissions.map(
    ({ place, entry, isImportant }) => `${isImportant ? '!' : ''}${place}${entry ? `: ${entry}` : ''}`,
  )
}

function stamp(kind: number, ...fields: string[]): string {
  const bytes = fields.flatMap(field => [field.length, ...Buffer.from(field)])
  return `sdns://${Buffer.from([kind, ...new Uint8Array(8), ...bytes]).toString('base64url')}`
}

describe('AdGuardHome.yaml', () => {
  test('forwarders get our notation', async () => {
    const converted = await read(`dns:
  upstream_dns:
    - '# a comment'
    - 192.0.2.1:53
    - 2001:db8::1
    - h3://dns.example/dns-query
    - ${stamp(3, '192.0.2.2', '', 'dns.example')}
    - ${stamp(1, '192.0.2.3', 'key', 'provider')}
    - quic://abc123.dns.example
    - '[/lan/corp.example/]192.168.1.1 tcp://[fd00::1]:5353'
    - '[/www.corp.example/]#'
    - '[/other.example/]#'
    - '[//]192.168.1.1'
  fallback_dns: [tls://dns.example, 192.0.2.9]
`)
    const usual = ['192.0.2.1', '2001:db8::1', 'https://dns.example/dns-query', 'tls://192.0.2.2#dns.example']
    const local = ['lan', 'corp.example'].map(domain => `${domain}=192.168.1.1,tcp://[fd00::1]:5353`)
    assert.deepEqual(converted.settings.forward, [...usual, ...local, `www.corp.example=${usual}`])
    assert.deepEqual(converted.settings.fallback, ['tls://dns.example'])
    assert.deepEqual(placesIn(converted), [
      'dns.upstream_dns: sdns://AQAA…',
      'dns.upstream_dns: quic://….dns.example',
      'dns.upstream_dns',
      'dns.fallback_dns: 192.0.2.9',
    ])
  })

  test('port 53 of this machine is no forwarder', async () => {
    const own = Object.values(networkInterfaces()).flatMap(entries => entries!.filter(one => !one.scopeid))
    const addresses = ['127.0.0.53', 'localhost', ...own.map(({ address }) => address)]
    const converted = await read(JSON.stringify({ dns: { upstream_dns: [...addresses, '127.0.0.1:5335'] } }))
    assert.deepEqual(converted.settings.forward, ['127.0.0.1:5335'])
    assert.equal(converted.omissions.length, addresses.length + 1)
  })

  test('the home stays admitted if everybody was, and a ClientID is not shown', async () => {
    const converted = await read('dns: {upstream_dns: [], allowed_clients: [10.8.0.0/24, 0.0.0.0/0, secret]}')
    assert.deepEqual(converted.settings.allow, ['10.8.0.0/24', 'local'])
    assert.deepEqual(placesIn(converted), ['dns.allowed_clients: 0.0.0.0/0', '!dns.allowed_clients'])
  })

  test('names what protected the household and unknown keys, but no secret', async () => {
    const converted = await read(`users: [{name: admin, password: SECRET}]
http_proxy: http://user:SECRET@proxy.example
token: SECRET
dns: {upstream_dns: [quic://family.dns.example], aaaa_disabled: true, bogus_nxdomain: [], cache_size: 1}
tls: {enabled: true, private_key: SECRET}
dhcp: {enabled: yes}
filtering: {parental_enabled: true, safebrowsing_enabled: false, future: 0, rewrites: 5}
clients:
  persistent:
    - {name: Phone, ids: [SECRET], safebrowsing_enabled: true}
    - {name: Tablet, ids: [192.168.1.2], use_global_settings: true, parental_enabled: true, upstreams: [1.1.1.3]}
`)
    assert.deepEqual(placesIn(converted).toSorted(), [
      '!clients.persistent[0].ids: Phone',
      '!clients.persistent[0].safebrowsing_enabled: Phone',
      '!clients.persistent[1].upstreams: Tablet',
      '!dhcp',
      '!dns.upstream_dns',
      '!filtering.parental_enabled',
      '!tls',
      'dns.aaaa_disabled',
      'dns.upstream_dns: quic://family.dns.example',
      'filtering.rewrites[0]',
      'http_proxy',
      'token',
    ])
    assert.doesNotMatch(JSON.stringify(converted), /secret/i)
    await assert.rejects(read('dns:\n  a: "SECRET\n b'), /^(?!.*SECRET).*is not valid YAML in line/s)
  })

  test('an early schema has the same settings in other places', async () => {
    const converted = await read(`bind_host: 0.0.0.0
auth_pass: x
dns:
  blocking_mode: nxdomain
  querylog_enabled: true
  querylog_interval: 30
  anonymize_client_ip: true
  safesearch_enabled: true
  blocked_services: [9gag]
  allowed_clients: [192.168.1.0/24]
  rewrites: [{domain: NAS.lan., answer: 192.168.1.9}]
filters: [{enabled: false, url: "https://lists.example/a", name: A, id: 1}]
clients: [{name: TV, ip: 192.168.1.5, mac: AA-BB-CC-00-11-22, use_global_settings: true}]
schema_version: 5
`)
    assert.deepEqual(placesIn(converted), [])
    assert.partialDeepStrictEqual(converted.settings, {
      blockedAnswer: 'nxdomain',
      queryLog: 'names',
      logDays: 30,
      safeSearch: true,
      blockServices: ['9gag'],
      allow: ['192.168.1.0/24'],
      localRecords: ['192.168.1.9 nas.lan'],
      block: ['https://lists.example/a'],
      disabledLists: ['https://lists.example/a'],
      clients: [{ name: 'TV', addresses: ['192.168.1.5', 'aa:bb:cc:00:11:22'], usesCommonLists: true }],
    })
  })

  test('services are blocked outside the pauses of their schedule', async () => {
    const { settings } = await read(`schema_version: 29
filtering:
  blocked_services:
    ids: [tiktok]
    schedule:
      time_zone: Europe/Berlin
      mon: {start: 16h, end: 18h30m}
      fri: {start: 16h, end: 24h}
      sat: {start: 0s, end: 1d}
      sun: {start: 0s, end: 18h30m}
`)
    assert.equal(settings.timeZone, 'Europe/Berlin')
    assert.equal(settings.blockServices, undefined)
    assert.deepEqual(
      settings.schedules!.map(
        ({ days, from, to, blockServices }) => `${days} ${from}-${to} ${blockServices}`,
      ),
      ['mon,fri 00:00-16:00 tiktok', 'mon,sun 18:30-24:00 tiktok', 'tue,wed,thu 00:00-24:00 tiktok'],
    )
  })

  test('a rule that the resolver cannot use is named, and the others stay', async () => {
    const unusable = ['||a.example^$dnstype=AAAA', '/(a)\\1/', '||192.0.2.1^', '||b.example^$client=Nobody']
    const forBrowsers = ['! comment', 'c.example##.banner', '||c.example^$third-party']
    const converted = await read(
      JSON.stringify({ user_rules: [...unusable, ...forBrowsers, '||d.example^'] }),
    )
    assert.deepEqual(converted.settings.rules, ['||d.example^'])
    assert.deepEqual(
      converted.omissions.map(({ entry }) => entry),
      unusable,
    )
  })

  test('a rule with a stray tab stays without effect', async () => {
    const { settings, omissions } = await read(JSON.stringify({ user_rules: ['@@||a.example\t^$important'] }))
    assert.deepEqual(settings.rules, [])
    assert.match(omissions[0]!.what, /no effect in AdGuard Home/)
  })
})

describe('exports of Pi-hole', () => {
  const options = `server=/corp.example/10.0.0.53#5353
address=/dev.example/192.168.1.7
local=/secret.example/
cname=photos.lan,films.lan,nas.lan,300
txt-record=nas.lan,"a, b # c"
srv-host=_ldap._tcp.lan,nas.lan,389
addn-hosts=/etc/more-hosts
ipset=/video.example/vpn
log-async
`
  const expected = {
    forward: [
      '127.0.0.1:5335',
      ...['0.168.192.in-addr.arpa', '1.168.192.in-addr.arpa', 'fritz.box'].map(
        domain => `${domain}=192.168.1.1`,
      ),
      'corp.example=10.0.0.53:5353',
    ],
    rules: ['@@|use-application-dns.net^', '||secret.example^$dnsrewrite=NXDOMAIN'],
    localRecords: [
      'photos.lan CNAME nas.lan',
      'films.lan CNAME nas.lan',
      'nas.lan TXT "a, b # c"',
      '_ldap._tcp.lan SRV 0 0 389 nas.lan',
      '192.168.1.9 nas.lan',
      '192.168.1.20 tablet.lan',
      '192.168.1.20 tablet',
      '192.168.1.7 dev.example',
      '192.168.1.7 *.dev.example',
    ],
    blockedAnswer: 'nxdomain',
    queryLog: 'off',
  }
  const gravity = {
    clients: [
      ['AA:BB:CC:00:11:22', [0]],
      ['tablet.lan', [0]],
      [':wg0', [0]],
    ],
  } as const
  const clients = { clients: gravity.clients.map(([ip, groups]) => [ip, [...groups]] as [string, number[]]) }

  function check(converted: Converted, places: readonly string[]): void {
    for (const [name, value] of Object.entries(expected))
      assert.deepEqual(converted.settings[name as keyof typeof expected], value)
    assert.deepEqual(
      converted.settings.clients!.map(({ name, addresses }) => `${name} ${addresses}`),
      ['tablet aa:bb:cc:00:11:22', 'tablet.lan aa:bb:cc:00:11:22,192.168.1.20'],
    )
    assert.deepEqual(placesIn(converted), [
      places[0],
      'dnsmasq.d/10-own.conf:7: addn-hosts=/etc/more-hosts',
      'dnsmasq.d/10-own.conf:8: ipset',
      ...places.slice(1),
      '!clients: :wg0',
    ])
  }

  test('version 5, also without its compression', async () => {
    const archive = await piHole5Export(clients, {
      'setupVars.conf': `WEBPASSWORD=x\r\nPIHOLE_DNS_1=127.0.0.1#5335\r\nDHCP_ACTIVE=true\r\nPIHOLE_DOMAIN="lan"
REV_SERVER=true\nREV_SERVER_CIDR=192.168.1.0/23\nREV_SERVER_TARGET=192.168.1.1\nREV_SERVER_DOMAIN=fritz.box\nNEW=1`,
      'pihole-FTL.conf': 'BLOCKINGMODE=NXDOMAIN\nPRIVACYLEVEL=2\nMOZILLA_CANARY=false',
      'custom.list': '192.168.1.9 nas.lan\n',
      'etc/hosts': '127.0.1.1 raspberrypi\nff02::1 ip6-allnodes\n',
      'dnsmasq.d/04-pihole-static-dhcp.conf': 'dhcp-host=AA:BB:CC:00:11:22,192.168.1.20,tablet,24h',
      'dnsmasq.d/10-own.conf': options,
    })
    const places = [
      '!setupVars.conf: PIHOLE_DNS_1: 127.0.0.1#5335',
      'setupVars.conf: NEW',
      '!setupVars.conf: DHCP_ACTIVE',
    ]
    check(await read(archive), places)
    check(await read(gunzipSync(archive)), places)
  })

  test('version 6, which reads dnsmasq.d only on request', async () => {
    const toml = (readsFolder: boolean): string => `[dns]
upstreams = ["127.0.0.1#5335"]
hosts = ["192.168.1.9 nas.lan"]
revServers = ["true,192.168.1.0/23,192.168.1.1,fritz.box", "false,10.0.0.0/8,10.0.0.1"]
new = 1
listeningMode = "ALL"
specialDomains = { mozillaCanary = false, iCloudPrivateRelay = true }
domain = { name = "lan", local = true }
blocking = { active = true, mode = "NX" }
[dhcp]
active = true
hosts = ["AA:BB:CC:00:11:22,192.168.1.20,tablet"]
[misc]
privacylevel = 3
etc_dnsmasq_d = ${readsFolder}`
    const own = { 'etc/dnsmasq.d/10-own.conf': options }
    check(await read(piHole6Export(clients, toml(true), own)), [
      '!pihole.toml: dns.upstreams: 127.0.0.1#5335',
      'pihole.toml: dns.listeningMode',
      'pihole.toml: dns.new',
      '!pihole.toml: dhcp.active',
    ])
    assert.equal((await read(piHole6Export({}, toml(false), own))).settings.forward!.length, 4)
    assert.ok(placesIn(await read(toml(false))).includes('!the export'))
  })

  test('the switch for pihole.log leaves the query log on', async () => {
    const five = await piHole5Export({}, { 'setupVars.conf': 'QUERY_LOGGING=false' })
    for (const archive of [five, piHole6Export({}, '[dns]\nqueryLogging = false')]) {
      const converted = await read(archive)
      assert.equal(converted.settings.queryLog, 'clients')
      assert.doesNotMatch(placesIn(converted).join(), /logging/i)
    }
  })

  test('an option that blocked all names is not dropped in silence', async () => {
    const toml = '[dns]\nport = 53\n[misc]\ndnsmasq_lines = ["local=/#/", "address=/#/0.0.0.0", "local=//"]'
    assert.deepEqual(placesIn(await read(piHole6Export({}, toml))), [
      '!pihole.toml: misc.dnsmasq_lines: /#/',
      '!pihole.toml: misc.dnsmasq_lines: /#/0.0.0.0',
    ])
  })

  test('a device comes before a domain with its address, so that a reverse look-up finds the device', async () => {
    const toml =
      '[dns]\nhosts = ["192.168.1.9 nas.lan"]\n[misc]\ndnsmasq_lines = ["address=/home.example/192.168.1.9"]'
    const { settings } = await read(piHole6Export({}, toml))
    assert.deepEqual(settings.localRecords, [
      '192.168.1.9 nas.lan',
      '192.168.1.9 home.example',
      '192.168.1.9 *.home.example',
    ])
  })

  test('other, damaged and hostile files are refused with the reason', async () => {
    const withSql = (sql: string): Buffer =>
      zipOf({ 'gravity.db': gravityDatabase({}, `DROP TABLE adlist; ${sql}`) })
    const whole = piHole6Export({}, '[dns]')
    const rows: [content: string | Uint8Array, reason: RegExp][] = [
      ['queryLog: names\n', /has no settings of AdGuard Home or Pi-hole/],
      [zipOf({ 'photo.jpg': '' }), /has no settings/],
      [whole.subarray(0, -30), /is damaged/],
      [(await piHole5Export({}, {})).subarray(0, -30), /is damaged/],
      [gunzipSync(await piHole5Export({}, {})).subarray(0, -1024), /is damaged: it is truncated/],
      [await piHole5Export({}, { 'adlist.json': '{' }), /adlist.json is not a table/],
      [zipOf({ '../pihole.toml': '' }), /is damaged: invalid relative path/],
      [zipOf({ 'pihole.toml': '' }, 2 ** 30), /has more than 128/],
      [zipOf({ 'pihole.toml': ' '.repeat(100_000) }, 10), /is damaged: too many bytes/],
      [zipOf({ 'gravity.db': 'x'.repeat(1000) }), /gravity.db: file is not a database/],
      [withSql(''), /the table adlist is missing/],
      [
        withSql(
          'CREATE VIEW adlist AS WITH r(id) AS (SELECT 1 UNION ALL SELECT id FROM r) SELECT max(id) FROM r',
        ),
        /not an ordinary table/,
      ],
      [withSql('CREATE TABLE adlist (id, address AS (zeroblob(1e9)))'), /not an ordinary table/],
    ]
    for (const [content, reason] of rows) await assert.rejects(read(content), reason)
  })
})
