// `npm run test:long -- domain-moves`: a private network of two edges at public addresses, in a network namespace
// without a route out. Zonemaster runs its whole test before delegation, and one import moves 60 proxied hosts on 12
// servers.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DomainLab, delegationIn, privateRoot, recordIn, resolverAddress } from './e2e/domain-lab.ts'
import { invitationFor, startInxt } from './harness/launcher.ts'
import type { Started } from './harness/processes.ts'
import { searchPath } from './tools.ts'

process.env['PATH'] = searchPath

const suffix = 'cdn.provider.com'
const edges = ['46.1.1.1', '47.1.1.1'] as const
const servers = Array.from({ length: 12 }, (_, i) => `60.1.1.${i + 1}`)
const hosts = Array.from(
  { length: 60 },
  (_, i) => [`h${i}.example.com`, servers[i % servers.length]] as const,
)

const origins = `const pem = name => fs.readFileSync(name)
const answer = ({ headers, socket }, response) => response.end(headers.host + ' ' + socket.localAddress)
for (const address of ${JSON.stringify(servers)})
  https.createServer({ key: pem('origin.key'), cert: pem('origin.pem') }, answer).listen(443, address)`

describe('domains in a private network', () => {
  const stack = new AsyncDisposableStack()
  let lab: DomainLab
  let claimed: string
  let suffixRecords: string
  const inxt = (words: string): Promise<string> => lab.type(`inxt ${words} --data e0`)
  const environment = () => ({ XDG_CONFIG_HOME: join(lab.namespace.folder, 'first') })
  const startEdge = async (index: number, command: string): Promise<Started> =>
    stack.use(await lab.setUpEdge(command, index, edges[index]!, '60.1.1.0/24', environment()))

  async function passesZonemaster(more = ''): Promise<void> {
    const given = `--ns a.ns.${suffix} --ns b.ns.${suffix}`
    const report = await lab.type(
      `zonemaster-cli --no-ipv6 --no-progress --level INFO ${given} ${more} example.com`,
    )
    console.log(report.match(/^.*(WARNING|ERROR|CRITICAL).*/gm)?.join('\n') ?? 'no warning')
    assert.match(report, /INFO/)
    assert.doesNotMatch(report, /ERROR|CRITICAL/)
  }

  before(async () => {
    lab = await DomainLab.withoutEdges(stack, '', [...edges, ...servers])
    await lab.setParent('')
    await lab.startResolver(resolverAddress)
    const founder = await startEdge(0, `network create --domain ${suffix} --authority none`)
    await startEdge(1, `edge join ${await invitationFor('edge', founder)}`)
    suffixRecords = (await inxt('network delegation')).match(/\S+\. .*\b(NS|A) +\S+\n/g)!.join('')
    await lab.setParent(suffixRecords)
    await lab.type('mkdir mysite && echo home >mysite/index.html')
    await inxt('publish mysite mysite --yes')
    for (const edge of edges) await lab.answered(edge, `+short mysite.${suffix} A`, /^4[67]\./m)
    claimed = await inxt('domain claim example.com mysite --yes')
  })
  after(() => stack.disposeAsync())

  test('Zonemaster finds no error in a newly claimed domain', async () => {
    for (const edge of edges) await lab.answered(edge, '+short example.com NS', /(^[ab]\.ns\..*){2}/ms)
    await passesZonemaster()
  })

  test('Zonemaster finds no error after that domain is signed', async () => {
    const ds = recordIn(await inxt('domain dns sign example.com'), 'DS')
    for (const edge of edges) await lab.answered(edge, '+short example.com DNSKEY', /^257/m)
    await passesZonemaster(`--ds ${ds.trim().split(' ').slice(3).join()}`)
  })

  test('an interrupted import of 60 proxied hosts continues, and each host reaches its own server', async () => {
    const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout origin.key -out origin.pem'
    await lab.type(`openssl req -x509 ${key} -subj /CN=origin -addext 'subjectAltName=DNS:*.example.com'`)
    await lab.namespace.start('origins', process.execPath, ['-e', origins])
    const lines = hosts.map(([host, server]) => `${host}. 1 IN A ${server} ; cf_tags=cf-proxied:true\n`)
    await lab.namespace.file('export.txt', lines.join(''))
    const command = 'domain import example.com export.txt --proxied origin --ca origin.pem --yes'
    const newSites = async (): Promise<number> =>
      (await inxt(`${command} --dry-run`)).match(/the new site/g)?.length ?? 0
    assert.equal(await newSites(), servers.length)

    const interrupted = stack.use(
      startInxt(`${command} --data e0`.split(' '), { ...lab.namespace.launch, env: environment() }),
    )
    await interrupted.printed(/(was free and is registered.*){3}/s)
    assert.doesNotMatch(interrupted.output(), /^error/m)
    interrupted.child.kill('SIGKILL')
    await once(interrupted.child, 'exit')
    const left = await newSites()
    assert.ok(left > 0 && left < servers.length, `${left} sites are left`)
    assert.match(await inxt(command), /need 62 certificates.*is stored on 2 edges/s)
    assert.equal(await newSites(), 0)
    assert.match(await inxt(command), /No change was necessary/)

    await lab.setParent(suffixRecords + delegationIn(claimed))
    for (const edge of edges) {
      await lab.answered(edge, '+short h59.example.com A', /^4[67]\./m)
      const urls = hosts.map(([host]) => `http://${host}/`).join(' ')
      const pages = await lab.type(`curl -sS --noproxy '*' --connect-to ::${edge}: -w '\\n' ${urls}`)
      assert.deepEqual(
        pages.trim().split('\n'),
        hosts.map(words => words.join(' ')),
      )
    }
    assert.match(await inxt('domain check example.com'), /need 62 certificates.*No problem/s)
  })

  test('a limited publisher gets no answer for a domain that is at the edges for another claim', async () => {
    await lab.setParent(`${suffixRecords}${delegationIn(claimed)}left NS ns.left\nns.left A ${edges[0]}\n`)
    // The domains of other members are added to the team, and served at once.
    const { invitation } = JSON.parse(await inxt('network invite publisher --site mysite --json'))
    await lab.type(`inxt network join ${invitation} --as limited`, 'limited')
    const domains = ['left.com', 'shop.left.com', 'new.com']
    for (const domain of domains) await lab.type(`inxt domain claim ${domain} mysite --yes`, 'limited')
    await lab.answered(edges[0], '+short new.com NS', /^\w{32}\.a\.ns\./m)
    for (const domain of domains.slice(0, 2)) {
      // An edge refuses every domain until its own look-up has ended, which takes no longer than this one.
      await lab.try(`inxt domain show ${domain} --roots ${privateRoot} --data e0`)
      assert.match(await lab.dig(edges[0], domain, 'NS'), /REFUSED/)
    }
  })
})
