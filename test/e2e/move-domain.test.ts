// Follows the guide "Move a domain" with a signed zone of 200 records, while a validating Unbound is asked for every
// record each second and a visitor uses HTTPS. test/domain-tools.ts tests further tools.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { ListedDomain } from '../../client/domains/domain-overview.ts'
import type { CheckedCertificate } from '../../client/domains/early-certificates.ts'
import { labMissing } from '../conformance/tools.ts'
import { projectRoot, until } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { AnswerWatcher } from './answer-watcher.ts'
import {
  DomainLab,
  delegationIn,
  oldDelegation,
  providerAddress,
  recordIn,
  resolverAddress,
  ttlS,
} from './domain-lab.ts'
import { authorityAddress, authorityResolver, HttpsVisitor, startHttps, webHost } from './https-lab.ts'

const laterResolver = '10.0.0.2'
const twoMonthsMs = 61 * 86_400_000
const named = [
  '@ A 192.0.2.1',
  '@ MX 10 mail',
  '@ MX 20 mx.backup.example.',
  '@ TXT "v=spf1 mx -all"',
  '@ CAA 0 issue "letsencrypt.org"',
  'www CNAME @',
  'mail A 192.0.2.25',
  'mail AAAA 2001:db8::25',
  `s1._domainkey TXT "v=DKIM1; k=rsa; p=${'A'.repeat(230)}" "${'B'.repeat(162)}"`,
  '_dmarc TXT "v=DMARC1; p=reject"',
  '_submission._tcp SRV 0 1 587 mail',
  '*.apps A 192.0.2.80',
]
const lines = [
  ...named,
  ...Array.from({ length: 200 - named.length }, (_, i) => `h${i}.lan A 198.51.100.${i}`),
]
const records = `${lines.join('\n')}\nshop A ${providerAddress}\n`
const questions = [
  ...new Set(lines.map(line => line.replace('*', 'any').replace(/^(\S+) (\S+).*/, '$1.example.com $2'))),
  'missing.example.com A',
  'mail.example.com TXT',
  'any.apps.example.com AAAA',
].map(question => question.replace('@.', ''))

const skip = labMissing() || toolsMissing('curl', 'pebble', 'openssl')

describe('moving a signed domain to the edges', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let lab: DomainLab
  let watcher: AnswerWatcher
  let guide: string
  /** Records in the parent zone after the move. */
  let [delegation, ds] = ['', '']
  /** Returns the line of the guide that begins with these words, without its comment. */
  const step = (words: string): string => new RegExp(`^(?:\\$ )?(inxt ${words}[^#\n]*)`, 'm').exec(guide)![1]!

  /** Tests the name servers in the output of a command, and the DS record for them, as a registry does. */
  async function passesRegistry(output: string): Promise<void> {
    const servers = [...delegationIn(output).matchAll(/^(\S+)\. A (\S+)$/gm)]
    const hosts = servers.map(([, host, address]) => `--ns ${host}/${address}`).join(' ')
    const dsWords = recordIn(output, 'DS').trim().split(' ').slice(3).join()
    // The other tests concern the addresses of the lab.
    const tests =
      'basic02 connectivity01 connectivity02 consistency05 delegation04 dnssec02 dnssec08 dnssec09'
    const chosen = tests.replace(/(\D+?)\d+ ?/g, (name, group) => `--test ${group}/${name}`)
    const report = await lab.type(
      `zonemaster-cli --no-ipv6 --no-progress --level WARNING ${chosen} ${hosts} --ds ${dsWords} example.com`,
    )
    assert.match(report, /^Looks OK/m)
  }

  before(async () => {
    guide = await readFile(join(projectRoot, 'docs', 'domains.md'), 'utf8')
    lab = await DomainLab.open(
      stack,
      records,
      [laterResolver, authorityAddress, authorityResolver],
      startHttps,
    )
    lab.poolCommands(stack)
    await lab.setParent(`${oldDelegation}${await lab.dsOf('example.com')}`)
    await lab.startResolver(resolverAddress)
    await lab.startResolver(authorityResolver)
    watcher = new AnswerWatcher(lab, questions, () => true)
    stack.defer(() => watcher.stop())
    watcher.start(resolverAddress)
  })
  after(() => stack.disposeAsync())

  test('the steps of the guide give no wrong answer', async () => {
    const reader = new HttpsVisitor(lab)
    stack.defer(() => reader.stop())
    await lab.type('mkdir mysite && echo home >mysite/index.html && inxt publish mysite mysite --yes')
    await lab.type('cp example.com.zone.signed export.txt')
    await lab.type(`${step('domain claim')} --yes`)
    const imported = await lab.type(`${step('domain import')} --site shop`)
    await lab.atEdges('example.com DNSKEY', /IN\sDNSKEY\s257/)
    await passesRegistry(imported)
    await lab.atEdges('example.com MX', /REFUSED/)
    assert.match(imported, /take the key instead.*\s+example\.com\. IN DNSKEY 257 /)
    const confirmed = `${records}${recordIn(imported, 'TXT')}`
    await lab.setProvider(confirmed)
    await lab.type('inxt domain check example.com || true')
    await lab.atEdges('example.com MX', /mail\.example\.com/)
    const early = await lab.try(step('domain check example'))
    assert.equal(early.code, 1, early.stdout)
    assert.match(early.stdout, /does not publish the key of the edges/)

    assert.match(early.stdout, /shop\.example\.com has no certificate/)
    const orders = async () => (await lab.namespace.logOf('pebble')).match(/Added order/g)?.length ?? 0
    assert.equal(await orders(), 0)

    // The suffix of a devnet is not in the public DNS, so only the JSON has the record.
    const certificate = async (): Promise<CheckedCertificate> =>
      JSON.parse((await lab.try(`${step('domain check example')} --json`)).stdout).certificates[0]
    const { host, record } = await certificate()
    assert.equal(host, webHost)
    await lab.setProvider(`${confirmed}${recordIn(imported, 'DNSKEY')}${record}\n`)
    await until(
      'the certificate',
      60_000,
      async () => (await certificate()).missingAt.length === 0 || undefined,
    )
    const [oldDs, newDs] = [await lab.dsOf('example.com'), recordIn(imported, 'DS')]
    await lab.setParent(`${oldDelegation}${oldDs}${newDs}`)
    const checked = await lab.type(step('domain check example'))
    assert.match(checked, /\d{3} record sets were compared/)
    await watcher.passed()

    await lab.setParent(`${delegationIn(checked)}${oldDs}${newDs}`)
    await watcher.passed()
    await lab.stopProvider()
    await lab.setParent(`${delegationIn(checked)}${newDs}`)
    delegation = delegationIn(checked)
    ds = newDs
    assert.match(await lab.type(step('domain dns sign')), /example\.com +publishes only its own keys/)
    await watcher.passed()
    await reader.stop()
    assert.deepEqual(reader.failures, [])
    assert.ok(reader.servers.has(providerAddress))
    assert.ok(lab.network.edges.some(({ address }) => reader.servers.has(address)))
    assert.equal(await orders(), 1)
  })

  test('a second machine changes records, but cannot break the domain', async () => {
    await lab.type('inxt domain dns set example.com "*.blog" SITE mysite', 'second')
    await lab.atEdges('a.blog.example.com A', /IN\sA\s127/, 2000)
    await lab.answered(resolverAddress, 'a.blog.example.com A', / ad;.*IN\sA\s127/s)
    await lab.answered(resolverAddress, 'a.blog.example.com AAAA', /NOERROR.* ad;/s)
    assert.match(
      (await lab.try('inxt domain dns sign example.com', 'second')).stderr,
      /would reject the domain/,
    )
    await lab.namespace.file('few', '@ 60 A 192.0.2.1\n')
    assert.match(
      (await lab.try('inxt domain import example.com few', 'second')).stderr,
      /would lose all MX records/,
    )
  })

  test('the second machine replaces the keys without those of the first, and no answer is wrong', async () => {
    const shown = await lab.type('inxt domain show example.com', 'second')
    assert.match(shown, /inxt domain dns sign example\.com --new-key/)
    const replace = 'inxt domain dns sign example.com --new-key'
    const newDs = recordIn((await lab.try(replace, 'second')).stderr, 'DS')
    await lab.setParent(`${delegation}${ds}${newDs}`)
    assert.match((await lab.try(replace, 'second')).stderr, /may not know the new DS record/)
    // The records of the lab are cached for seconds.
    const endWaiting = (field: string) =>
      lab.type(`sed -i -E 's/("${field}": )[0-9]+/\\11/' second/inxt/zones/example.com/*keyring.json`)
    await watcher.passed()
    await endWaiting('dsSeenAtS')
    assert.match(await lab.type(replace, 'second'), /remove the old DS record/)
    await watcher.passed()
    assert.match((await lab.try('inxt domain dns sign example.com')).stderr, /would reject the domain/)
    await lab.setParent(`${delegation}${newDs}`)
    await endWaiting('sinceS')
    await lab.type('inxt domain dns sign example.com', 'second')
    await lab.atEdges('+short example.com DNSKEY', /^(25\d .*\n){2}$/)
    await watcher.passed()
  })

  test('a host and its alias have certificates when they change from an address to a site', async () => {
    await lab.type(`inxt domain dns set example.com store A ${providerAddress} --ttl 3600`)
    await lab.type('inxt domain dns set example.com www.store CNAME store')
    // With the old address in this cache, only DNS-01 can succeed.
    await lab.answered(authorityResolver, '+short www.store.example.com A', new RegExp(providerAddress))
    const [move] = await stepsIn('operating/certificates.md', 'Move a host to a site')
    const printed = await lab.type(move!.command)
    assertOutput(move!, printed.replace(providerAddress, '192.0.2.10'))
    for (const { address } of lab.network.edges)
      for (const host of ['store.example.com', 'www.store.example.com']) {
        const visit = `curl -fsS --noproxy '*' --cacert roots.pem --resolve ${host}:443:${address} https://${host}/`
        assert.match(await lab.type(visit), /^home/)
      }
  })

  test('a host keeps its address if CAA records forbid its certificate', async () => {
    await lab.type(`inxt domain dns set example.com bank A ${providerAddress}`)
    await lab.type('inxt domain dns set example.com bank CAA 0 issue other.example')
    const [, refused] = await stepsIn('operating/certificates.md', 'Move a host to a site')
    const { code, stderr } = await lab.try(refused!.command)
    assert.equal(code, 1)
    assertOutput(refused!, stderr)
    await lab.atEdges('+short bank.example.com A', new RegExp(providerAddress))
  })

  test('the host of an origin cannot become its site, and the check finds an origin at the edges', async () => {
    await lab.type(`inxt domain dns set example.com depot A ${providerAddress}`)
    await lab.type('inxt proxy front https://depot.example.com --fallback https://spare.example.com --yes')
    const ofFallback = await lab.try('inxt domain dns set example.com spare SITE front')
    assert.match(ofFallback.stderr, /spare\.example\.com of front would lead to the edges.*"fallbacks"/s)
    const { stderr } = await lab.try('inxt domain dns set example.com depot SITE front')
    assert.match(stderr, /the origin https:\/\/depot\.example\.com of front would lead to the edges/)
    await lab.atEdges('+short depot.example.com A', new RegExp(providerAddress))
    await lab.type('inxt domain dns set example.com portal SITE front')
    await lab.type('inxt proxy front --url https://store.example.com --skip-trial --yes')
    const { stdout } = await lab.try('inxt domain check example.com')
    assert.match(stdout, /problem the origin https:\/\/store\.example\.com of front leads to the edges/)
    await lab.type('inxt domain dns remove example.com portal SITE')
  })

  test('nsupdate changes what its key allows, until the key is revoked', async () => {
    await lab.type('inxt key dns add example.com acme --name _acme-challenge --type TXT')
    const update = (record: string) => {
      const script = `server ${lab.network.edges[0]!.address}\nzone example.com\nupdate add ${record}\nsend\n`
      return lab.try(`echo '${script}' | nsupdate -k acme.example.com.key`)
    }
    assert.equal((await update('_acme-challenge.example.com 2 TXT token')).stderr, '')
    await lab.atEdges('_acme-challenge.example.com TXT', /"token"/, 2000)
    assert.match((await update('mail.example.com 2 A 203.0.113.1')).stderr, /REFUSED/)
    await lab.type('inxt key dns revoke example.com acme')
    assert.match((await update('_acme-challenge.example.com 2 TXT late')).stderr, /NOTAUTH/)
  })

  test('a service directly below the domain is signed, and all other answers stay', async () => {
    await lab.type(
      'inxt service register demo --type http --port 80 --host 192.0.2.77 --check none --under mysite --yes',
    )
    await lab.answered(resolverAddress, 'demo.example.com A', / ad;.*IN\sA\s192\.0\.2\.77/s)
    await lab.answered(resolverAddress, 'demo._http._tcp.example.com SRV', / ad;.* 80 demo\.example\.com/s)
    await lab.answered(resolverAddress, 'demo.example.com MX', /NOERROR.* ad;/s)
    await watcher.passed()
    await lab.type('inxt service remove demo --under mysite --yes')
  })

  test('a folder adds zones without sites, and a bad file stops no other', async () => {
    await lab.type('mkdir exports')
    await lab.namespace.file('exports/db.dev.example.com', `$TTL ${ttlS}\n@ MX 10 mail.example.com.\n`)
    await lab.namespace.file('exports/lan.example.com.zone', `$TTL ${ttlS}\nh0 A 198.51.100.0\n`)
    const added = await lab.try(`${step('domain add')} --yes`)
    assert.equal(added.code, 1, added.stderr)
    assert.match(added.stdout, /✔ dev\.example\.com +1 record\n.*✖ lan\.example\.com +.* hides .*h1\.lan/s)
    await lab.answered(resolverAddress, 'dev.example.com MX', /IN\sMX\s10/)
    await lab.atEdges('www.dev.example.com A', /NXDOMAIN/)
    const { domains } = JSON.parse(await lab.type('inxt domain list --json'))
    assert.deepEqual(
      domains.map(({ domain, parent, sites }: ListedDomain) => [domain, parent, sites]),
      [
        ['dev.example.com', 'example.com', []],
        ['example.com', undefined, ['mysite']],
      ],
    )
    await lab.type('inxt domain release dev.example.com --drop-mx --yes')
  })

  test('all edges restart', async () => {
    for (const edge of lab.network.edges) await lab.restartEdge(edge)
    await watcher.passed()
  })

  test('the signatures are valid two months later', async () => {
    await watcher.stop()
    const dayOf = (ms: number) => new Date(Date.now() + ms).toISOString().replace(/\D/g, '').slice(0, 8)
    // Signatures last 21 days and the TTL.
    const ends = [21, 22].map(days => dayOf(twoMonthsMs + days * 86_400_000)).join('|')
    await lab.namespace.file('clock', `${twoMonthsMs}`)
    await lab.startResolver(laterResolver, twoMonthsMs)
    await lab.atEdges('+dnssec example.com SOA', new RegExp(`RRSIG\\sSOA( \\d+){3} (${ends})`))
    watcher.start(laterResolver)
    await watcher.passed()
  })
})
