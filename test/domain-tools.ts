// `npm run test:long -- domain-tools`: the records of a domain with real tools. lego and certbot get wildcard
// certificates from Pebble, Terraform and ddclient change records, Knot is a secondary of the edges, and BIND is their
// primary. It runs as root, in a network namespace.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DomainLab, delegationIn, providerAddress, resolverAddress } from './e2e/domain-lab.ts'
import { startInxt } from './harness/launcher.ts'
import { inxtPath, until } from './harness/processes.ts'
import { condaFolder, searchPath } from './tools.ts'

process.env['PATH'] = searchPath

const [knot, bind, server, spare] = ['51.1.1.1', '52.1.1.1', '53.1.1.1', '53.1.1.2']
const authority = 'https://127.0.0.1:14000/dir'
/** Tools ask for a challenge before it exists, so the authority must not share their cache. */
const authorityResolver = '10.0.0.2'
const certificateMsMax = 15_000

/** Describes 200 records, whose data depend on `version`. */
function terraformConfig(nameServer: string, secret: string, version: number): string {
  const key = { key_name: 'terraform.example.com.', key_algorithm: 'hmac-sha256', key_secret: secret }
  const fifty = (prefix: string, data: object) => ({
    all: { count: 50, zone: 'example.com.', name: `${prefix}-\${count.index}.tf`, ttl: 60, ...data },
  })
  return JSON.stringify({
    // As in docs/domains/updates.md: the provider repeats a late update without its signature.
    provider: { dns: { update: { server: nameServer, timeout: '30s', ...key } } },
    resource: {
      dns_a_record_set: fifty('a', { addresses: [`192.0.2.${version}`] }),
      dns_aaaa_record_set: fifty('aaaa', { addresses: [`2001:db8::${version}`] }),
      dns_txt_record_set: fifty('txt', { txt: [`version ${version}`] }),
      dns_cname_record: fifty('cname', { cname: `host-${version}.example.net.` }),
    },
  })
}

describe('the records of a domain, with real tools', () => {
  const stack = new AsyncDisposableStack()
  let lab: DomainLab
  let edge: string
  let delegation: string
  const read = (file: string): Promise<string> => readFile(join(lab.namespace.folder, file), 'utf8')
  const secretOf = async (key: string, domain = 'example.com'): Promise<string> =>
    /secret "(.*)"/.exec(await read(`${key}.${domain}.key`))![1]!
  const timed = async (line: string): Promise<number> => {
    const startedAt = performance.now()
    await lab.type(line)
    return Math.round(performance.now() - startedAt)
  }

  async function startPebble(): Promise<void> {
    await lab.startResolver(authorityResolver)
    const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout pebble.key'
    await lab.type(
      `openssl req -x509 ${key} -subj /CN=pebble -addext subjectAltName=IP:127.0.0.1 -out pebble.pem`,
    )
    const addresses = { listenAddress: '127.0.0.1:14000', managementListenAddress: '127.0.0.1:15000' }
    const pebble = {
      ...addresses,
      certificate: 'pebble.pem',
      privateKey: 'pebble.key',
      httpPort: 80,
      tlsPort: 443,
    }
    await lab.namespace.file('pebble.json', JSON.stringify({ pebble }))
    const settings = ['PEBBLE_VA_NOSLEEP=1', 'PEBBLE_WFE_NONCEREJECT=0', 'PEBBLE_AUTHZREUSE=0']
    const words = ['pebble', '-config', 'pebble.json', '-dnsserver', `${authorityResolver}:53`]
    await lab.namespace.start('pebble', 'env', [...settings, ...words])
    const root = 'curl -sSk -o root.pem https://127.0.0.1:15000/roots/0'
    await until('the authority', 60_000, async () => (await lab.try(root)).code === 0 || undefined)
  }

  before(async () => {
    lab = await DomainLab.open(stack, '@ MX 10 mx.provider.com.\nwww A 192.0.2.1\n', [
      knot,
      bind,
      server,
      spare,
      authorityResolver,
    ])
    edge = lab.network.edges[0]!.address
    await lab.startResolver(resolverAddress)
    await startPebble()
    for (const one of lab.network.edges) {
      const trust = `certificates.trustFile=${join(lab.namespace.folder, 'pebble.pem')}`
      await lab.restartEdge(one, [
        `certificates.authority=${authority}`,
        trust,
        `origin.privateNetworks=${[knot, bind, server, spare].map(address => `${address}/32`)}`,
        'certificates.handshakeWaitMs=60000',
      ])
    }
    for (const site of ['mysite', 'blog'])
      await lab.type(
        `mkdir ${site} && echo ${site} >${site}/index.html && inxt publish ${site} ${site} --yes`,
      )
  })
  after(() => stack.disposeAsync())

  const page = (host: string): Promise<string> =>
    lab.type(`curl -sS -m 70 --cacert root.pem https://${host}/`)

  test('one host shows a site with HTTPS while the DNS is elsewhere', async () => {
    const { records } = JSON.parse(
      await lab.type('inxt domain claim shop.example.com blog --cname --yes --json'),
    )
    const added = (records as Record<string, string>[]).map(
      ({ name, type, data }) => `${name}. ${type} ${data}\n`,
    )
    await lab.setProvider(`@ MX 10 mx.provider.com.\nwww A 192.0.2.1\n${added.join('')}`)
    await lab.type('inxt domain claim shop.example.com blog --cname --watch')
    await lab.atEdges('+short shop.example.com A', /^127/m)
    assert.equal(await page('shop.example.com'), 'blog\n')
    await lab.type('inxt domain release shop.example.com --yes')
  })

  test('the import asks the present name servers', async () => {
    await lab.type('inxt domain claim example.com mysite --yes')
    const imported = await lab.type('inxt domain import example.com --edges all')
    assert.match(imported, /\+ www 2 A 192\.0\.2\.1/)
    delegation = `${delegationIn(imported)}${/\S+ IN DS .*\n/.exec(imported)![0]}`
    await lab.setParent(delegation)
    await lab.atEdges('+short example.com MX', /mx\.provider/)
    await lab.stopProvider()
    await lab.answered(resolverAddress, 'example.com A', / ad;.*IN\sA\s127/s)
  })

  test('any host and a wildcard show any site, with HTTPS', async () => {
    await lab.type(
      'inxt domain dns set example.com api SITE blog && inxt domain dns set example.com "*.apps" SITE blog',
    )
    const pages = await Promise.all(['example.com', 'api.example.com', 'any.apps.example.com'].map(page))
    assert.deepEqual(pages, ['mysite\n', 'blog\n', 'blog\n'])
  })

  test('lego gets a wildcard certificate through an edge', async t => {
    await lab.type('inxt key dns add example.com acme --name "_acme-challenge*" --type TXT')
    const key = `RFC2136_TSIG_KEY=acme.example.com RFC2136_TSIG_SECRET=${await secretOf('acme')}`
    const where = `RFC2136_NAMESERVER=${edge} RFC2136_TSIG_ALGORITHM=hmac-sha256. LEGO_CA_CERTIFICATES=pebble.pem`
    const lego = `lego -a -m a@example.com -s ${authority} --dns rfc2136 -d '*.example.com' run`
    const ms = await timed(`${key} ${where} ${lego}`)
    t.diagnostic(`${ms} ms`)
    assert(ms < certificateMsMax, `${ms} ms`)
  })

  test('certbot gets one through the bridge, with a key that no edge knows', async t => {
    await lab.type('inxt key dns add example.com local --local --name _acme-challenge --type TXT')
    const words = ['domain', 'dns', 'bridge', 'example.com', '--key', 'local.example.com.key']
    await lab.namespace.start('bridge', process.execPath, [inxtPath, ...words])
    await lab.answered('127.0.0.1', '-p 5335 example.com SOA', /flags: qr aa/)
    const values = { server: '127.0.0.1', port: 5335, name: 'local.example.com.', algorithm: 'HMAC-SHA256' }
    const lines = Object.entries({ ...values, secret: await secretOf('local') })
    await lab.namespace.file(
      'dns.ini',
      lines.map(([name, value]) => `dns_rfc2136_${name} = ${value}\n`).join(''),
    )
    const folders = '--config-dir certbot --work-dir certbot --logs-dir certbot'
    const account = `-n --agree-tos -m a@example.com --server ${authority}`
    const dns = '--dns-rfc2136 --dns-rfc2136-credentials dns.ini --dns-rfc2136-propagation-seconds 2'
    const ms = await timed(
      `REQUESTS_CA_BUNDLE=pebble.pem certbot certonly ${folders} ${account} ${dns} -d '*.example.com'`,
    )
    t.diagnostic(`${ms} ms`)
    assert(ms < certificateMsMax, `${ms} ms`)
  })

  test('an ALIAS follows its target, and a backup replaces a failing server', async () => {
    await lab.type('inxt domain dns set example.com copy ALIAS ns.provider.com')
    await lab.answered(
      resolverAddress,
      'copy.example.com A',
      new RegExp(` ad;.*IN\\sA\\s${providerAddress}`, 's'),
    )
    const running = await lab.namespace.start('server', 'python3', [
      '-m',
      'http.server',
      '-b',
      server,
      '8080',
    ])
    await lab.type(`inxt domain dns add example.com app A ${server} --check http:8080/`)
    await lab.type(`inxt domain dns add example.com app A ${spare} --backup`)
    await lab.atEdges('+short app.example.com A', new RegExp(`^${server}\n$`))
    running.kill()
    await lab.atEdges('+short app.example.com A', new RegExp(`^${spare}\n$`), 10_000)
    await lab.answered(resolverAddress, 'app.example.com A', / ad;/)
  })

  test('concurrent changes both apply, and undo takes one back', async () => {
    await Promise.all(
      ['one', 'two', 'three'].map(text => lab.type(`inxt domain dns add example.com race TXT ${text}`)),
    )
    await lab.atEdges('race.example.com TXT', /ANSWER: 3,/, 2000)
    await lab.type('inxt domain dns undo example.com')
    await lab.atEdges('race.example.com TXT', /ANSWER: 2,/, 2000)
    assert.match(await lab.type('inxt domain dns history example.com'), /undo/)
    await lab.type(
      'inxt domain dns export example.com >export.zone && named-checkzone example.com export.zone',
    )
    const again = JSON.parse(await lab.type('inxt domain import example.com export.zone --dry-run --json'))
    assert.deepEqual(again.difference, [])
  })

  test('Terraform creates, changes and destroys 200 records in parallel, as at Knot', async t => {
    await lab.type('inxt key dns add example.com terraform --name "*.tf"')
    const [key, secret] = ['terraform.example.com', await secretOf('terraform')]
    await lab.type('mkdir primary')
    await lab.namespace.file(
      'primary/zone',
      `$TTL 60\n@ SOA ns hostmaster 1 60 60 60 60\n@ NS ns\nns A ${server}\n`,
    )
    const sections = [
      `server:\n  listen: ${server}\n  rundir: primary\n  user: root\ndatabase:\n  storage: primary`,
      `key:\n  - id: ${key}\n    algorithm: hmac-sha256\n    secret: ${secret}`,
      `acl:\n  - id: tool\n    key: ${key}\n    action: [update, transfer]`,
      'zone:\n  - domain: example.com\n    storage: primary\n    file: zone\n    acl: tool\n',
    ]
    const config = await lab.namespace.file('primary.conf', sections.join('\n'))
    const primary = await lab.namespace.start('primary', 'knotd', ['-c', config])
    await lab.answered(server, 'example.com SOA', /flags: qr aa/)
    const program = `CHECKPOINT_DISABLE=1 ${condaFolder}/bin/terraform`
    const recordsAt = async (address: string): Promise<string[]> => {
      const zone = await lab.type(`dig +time=10 -k ${key}.key @${address} example.com AXFR`)
      assert.match(zone, /XFR size/)
      const lines = zone.split('\n').map(line => line.split(/\s+/).join(' '))
      return lines.filter(line => /^\S+\.tf\.example\.com\. \d+ IN (?!RRSIG|NSEC)/.test(line)).sort()
    }
    for (const [version, verb, summary, count] of [
      [1, 'apply', /200 added, 0 changed/, 200],
      [2, 'apply', /0 added, 200 changed/, 200],
      [2, 'destroy', /200 destroyed/, 0],
    ] as const) {
      for (const [name, address] of Object.entries({ knot: server, edge })) {
        const terraform = `${program} -chdir=tf-${name}`
        await lab.type(`mkdir -p tf-${name}`)
        await lab.namespace.file(`tf-${name}/main.tf.json`, terraformConfig(address, secret, version))
        if (version === 1) await lab.type(`${terraform} init -plugin-dir=${condaFolder}/plugins`)
        const startedAt = performance.now()
        assert.match(await lab.type(`${terraform} ${verb} -auto-approve -no-color -parallelism=32`), summary)
        t.diagnostic(`${verb} at ${name}: ${Math.round(performance.now() - startedAt)} ms`)
      }
      const wanted = await recordsAt(server)
      assert.equal(wanted.length, count)
      for (const { address } of lab.network.edges) assert.deepEqual(await recordsAt(address), wanted)
    }
    primary.kill()
  })

  test('the edges publish a new key, and those of a provider to which the domain moves', async () => {
    await lab.type('inxt domain zone roll --zone example.com --role zsk && inxt domain dns sign example.com')
    await lab.answered(resolverAddress, 'example.com DNSKEY', / ad;.*ANSWER: 3,/s, 10_000)
    await lab.type('mkdir next && cp export.zone next')
    await lab.type('inxt domain zone sign next/export.zone --zone example.com --keys other --out other.zone')
    const words = [inxtPath, 'serve', 'dns', 'example.com=other.zone', '--dns', `${spare}:53`]
    await lab.namespace.start('other', process.execPath, words)
    await lab.answered(spare, 'example.com DNSKEY', /ANSWER: 1,/)
    await lab.type(`inxt domain dns sign example.com --with ${spare}`)
    await lab.answered(resolverAddress, 'example.com DNSKEY', / ad;.*ANSWER: 4,/s, 10_000)
    await lab.answered(resolverAddress, 'example.com MX', / ad;/, 10_000)
  })

  const inPrivate = (line: string) => lab.type(`inxt ${line} --data own`, 'own-settings')

  test('a private network signs by default', async () => {
    const create =
      'network create --domain cdn.provider.com --address 127.0.2.2 --data own --foreground --authority local'
    const env = { XDG_CONFIG_HOME: `${lab.namespace.folder}/own-settings` }
    stack.use(
      startInxt(create.split(' '), {
        ...lab.namespace.launch,
        env,
        set: ['admin.port=0'],
        stopSignal: 'SIGKILL',
      }),
    )
    await lab.answered('127.0.2.2', 'cdn.provider.com SOA', /flags: qr aa/)
    await until('the network', 60_000, () => inPrivate('publish blog blog --yes').catch(() => undefined))
    await inPrivate('domain claim other.com blog --yes')
    await lab.namespace.file('few', '@ 60 TXT private\n')
    await inPrivate('domain import other.com few')
    await lab.setParent(`${delegation}cdn.provider A 127.0.2.2\n`)
    await lab.answered('127.0.2.2', '+dnssec other.com TXT', /"private".*RRSIG/s)
  })

  test('ddclient keeps a host at its address over HTTPS, until its key is revoked', async () => {
    await inPrivate('key dns add other.com router --name home --type A,AAAA')
    const password = await secretOf('router', 'other.com')
    await lab.answered(resolverAddress, '+short cdn.provider.com A', /^127/)
    const server = ['server=cdn.provider.com', 'ssl_ca_file=own/authority/local-authority.pem']
    const update = async (host: string, address: string, ssl = 'yes'): Promise<string> => {
      const lines = ['protocol=dyndns2', ...server, `ssl=${ssl}`, 'login=router']
      const config = [...lines, `password='${password}'`, 'use=ip', `ip=${address}`, `${host}.other.com`]
      await lab.namespace.file('ddclient.conf', `${config.join('\n')}\n`)
      const ddclient = 'ddclient -daemon 0 -file ddclient.conf -cache ddclient.cache -force'
      return (await lab.try(`chmod 600 ddclient.conf && ${ddclient} 2>&1`)).stdout
    }
    for (const [type, address] of [
      ['A', '198.51.100.7'],
      ['A', '198.51.100.8'],
      ['AAAA', '2001:db8::8'],
    ] as const) {
      assert.match(await update('home', address), /SUCCESS.*good/)
      await lab.answered('127.0.2.2', `+short home.other.com ${type}`, new RegExp(`^${address}\n$`))
    }
    assert.match(await update('home', '198.51.100.8'), /nochg/)
    assert.match(await update('www', '198.51.100.9'), /FAILED.*nohost/)
    assert.match(await update('home', '198.51.100.9', 'no'), /FAILED.*badagent/)
    await inPrivate('key dns revoke other.com router')
    assert.match(await update('home', '198.51.100.9'), /FAILED.*auth/)
    await lab.answered('127.0.2.2', '+dnssec home.other.com A', /198\.51\.100\.8.*RRSIG/s)
  })

  test('Knot transfers the signed zone, and follows a change after NOTIFY', async () => {
    await lab.type('inxt key dns add example.com knot --read-only')
    await lab.type(`inxt domain dns secondary add example.com ${knot} --key-name knot`)
    const key = 'knot.example.com'
    const edges = `[${lab.network.edges.map(({ address }) => address)}]`
    const sections = [
      `server:\n  listen: ${knot}\n  rundir: .\n  user: root\ndatabase:\n  storage: .`,
      'log:\n  - target: stdout\n    any: info',
      `key:\n  - id: ${key}\n    algorithm: hmac-sha256\n    secret: ${await secretOf('knot')}`,
      `remote:\n  - id: edges\n    address: ${edges}\n    key: ${key}`,
      `acl:\n  - id: edges\n    key: ${key}\n    action: notify`,
      'zone:\n  - domain: example.com\n    storage: .\n    file: knot.zone\n    master: edges\n    acl: edges',
      '    dnssec-validation: on\n',
    ]
    await lab.namespace.start('knot', 'knotd', [
      '-c',
      await lab.namespace.file('knot.conf', sections.join('\n')),
    ])
    await lab.answered(knot, '+dnssec example.com MX', /RRSIG\sMX/, 20_000)
    await lab.type('inxt domain dns add example.com news TXT notified')
    await lab.answered(knot, 'news.example.com TXT', /notified/, 10_000)
    assert.match(await lab.namespace.logOf('knot'), /IXFR, incoming.*finished/)
    assert.doesNotMatch(await lab.namespace.logOf('knot'), /AXFR-style/)
  })

  test('the edges follow a hidden primary, which is BIND', async () => {
    await lab.type('inxt key dns add example.com main')
    const servers = delegation.replaceAll('example NS', '@ NS').replace(/.* IN DS .*\n/, '')
    const soa = '@ SOA hidden hostmaster 9000000 3600 600 1209600 2'
    await lab.namespace.file(
      'hidden.zone',
      `$TTL 2\n${soa}\n${servers}@ MX 10 mx.provider.com.\nfrom TXT bind\n`,
    )
    const notified = lab.network.edges.map(({ address }) => `${address} key main.example.com;`).join(' ')
    const allowed = 'allow-transfer { key main.example.com; }; allow-update { key main.example.com; };'
    const lines = [
      'include "main.example.com.key";',
      `options { directory "."; pid-file none; session-keyfile none; listen-on { ${bind}; }; recursion no;`,
      'dnssec-validation no; notify-delay 0; }; controls {};',
      `zone "example.com" { type primary; file "hidden.zone"; ${allowed}`,
      `notify explicit; also-notify { ${notified} }; };`,
    ]
    await lab.namespace.start('bind', 'named', [
      '-g',
      '-c',
      await lab.namespace.file('bind.conf', lines.join('\n')),
    ])
    await lab.answered(bind, 'from.example.com TXT', /"bind"/, 20_000)
    await lab.type(`inxt domain dns primary set example.com ${bind} --tsig-file main.example.com.key`)
    await lab.answered(resolverAddress, 'from.example.com TXT', / ad;.*"bind"/s, 10_000)
    await lab.type(
      `echo 'server ${bind}\nupdate add next.example.com 2 TXT later\nsend' | nsupdate -k main.example.com.key`,
    )
    await lab.atEdges('next.example.com TXT', /"later"/, 10_000)
    assert.match(await lab.namespace.logOf('bind'), /IXFR started/)
  })
})
