// The three uses of the README on a private network of one server: publishing, a domain, and the local resolver. It
// needs neither root nor a compiler, so it runs without the add-ons, and all name servers listen on a high port.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { writeFiles } from '../frameworks/sample-project.ts'
import { runInxt, startInxt } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import type { RoundTrips } from '../harness/round-trips.ts'
import { fetchSite, stubResolver } from '../harness/visitor.ts'
import { startTeamNetwork, type TeamEdge, type TeamNetwork } from './team-network.ts'

/** Preloaded into each process: queries for port 53 go to the port in `DNS_PORT`, as a router would forward them. */
const forwardPort53 = `import { Socket } from 'node:dgram'
const { connect } = Socket.prototype
Socket.prototype.connect = function (port, ...rest) {
  return connect.call(this, port === 53 ? Number(process.env.DNS_PORT) : port, ...rest)
}`

describe('the three uses', () => {
  const stack = new AsyncDisposableStack()
  let network: TeamNetwork
  let edge: TeamEdge
  const inxt = <T>(line: string): Promise<T> => network.json<T>('ada', line)
  const page = async (host: string): Promise<string> => (await fetchSite(edge, host, '/')).body.toString()
  const shows = (host: string, text: string): Promise<true> =>
    until(`${host} shows ${text}`, 60_000, async () => (await page(host)) === text || undefined)

  const dnsAt = (address: string) => stubResolver([`${address}:${edge.dnsPort}`], { timeout: 5000 })

  function start(line: string): void {
    const { folder } = network
    stack.use(startInxt(line.split(' '), { cwd: folder, home: join(folder, 'ada'), stopSignal: 'SIGKILL' }))
  }

  async function publish(text: string): Promise<void> {
    await writeFile(join(network.folder, 'site', 'index.html'), text)
    await inxt('publish site shop')
  }

  before(async () => {
    const place = await reservePlace()
    Object.assign(process.env, {
      INXT_NATIVE: 'off',
      DNS_PORT: place.ports.dns,
      NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(forwardPort53)}`,
    })
    const https = ['certificates.authority=local', `http.tlsPort=${place.ports.https}`]
    network = await startTeamNetwork(1, stack, [['domains.retryMs=500', ...https]], place)
    edge = network.edges[0]!
    await mkdir(join(network.folder, 'site'))
    await inxt(`network join ${network.invitation}`)
  })
  after(() => stack.disposeAsync())

  test('a site is published, replaced and rolled back', async () => {
    const host = `shop.${network.suffix}`
    await publish('first')
    assert.deepEqual(await dnsAt(edge.address).resolve4(host), [edge.address])
    assert.equal(await page(host), 'first')
    await publish('second')
    assert.equal(await page(host), 'second')
    await inxt('rollback shop --yes')
    await shows(host, 'first')
  })

  test('one changed page of 3,000 takes one handshake, and at most 12 round trips in sequence', async () => {
    const folder = join(network.folder, 'manual')
    for (let chapter = 0; chapter < 30; chapter++) {
      await mkdir(join(folder, `${chapter}`), { recursive: true })
      for (let i = 0; i < 100; i++)
        await writeFile(join(folder, `${chapter}`, `${i}.html`), `chapter ${chapter}`)
    }
    await writeFile(join(folder, 'index.html'), 'contents')
    await inxt('publish manual manual')
    await writeFile(join(folder, '7', '7.html'), 'corrected')

    const { code, stderr } = await runInxt(['publish', 'manual', 'manual'], {
      cwd: network.folder,
      home: join(network.folder, 'ada'),
      nodeFlags: ['--import', import.meta.resolve('../harness/round-trips.ts')],
    })
    assert.equal(code, 0, stderr)
    const { sequence, handshakes }: RoundTrips = JSON.parse(/^round trips: (.*)$/m.exec(stderr)![1]!)
    assert.deepEqual(sequence.slice(0, 2), ['TCP', 'TLS'])
    assert.ok(
      sequence.some(step => step.startsWith('/inxt/uploads/blocks')) && sequence.length <= 12,
      sequence.join('\n'),
    )
    assert.equal(handshakes, 1)
    assert.equal(`${(await fetchSite(edge, `manual.${network.suffix}`, '/7/7.html')).body}`, 'corrected')
  })

  test('a project without inxt.json is built under a guessed name, but never replaces a site', async () => {
    const run = (name: string, line: string) =>
      runInxt(line.split(' '), { cwd: join(network.folder, name), home: join(network.folder, 'ada') })
    const command = 'mkdir -p out && cp page out/index.html'
    const files = { 'netlify.toml': `build = { publish = "out", command = "${command}" }`, page: 'built' }
    for (const name of ['shop', 'blog']) await writeFiles(join(network.folder, name), files)
    const refused = await run('shop', 'publish --yes')
    assert.notEqual(refused.code, 0)
    assert.match(refused.stderr, /a site named shop exists already/)
    assert.equal(await page(`shop.${network.suffix}`), 'first')
    assert.equal(JSON.parse(outputOf(await run('shop', 'init --folder out --json'))).build, command)

    for (const text of ['built', 'built again']) {
      await writeFiles(join(network.folder, 'blog'), { page: text })
      outputOf(await run('blog', 'publish'))
      assert.equal(await page(`blog.${network.suffix}`), text)
    }
  })

  test('a domain that is delegated to the edge has the site and its mail record', async () => {
    const { folder, rootAddress } = network
    const claimed = await network.run('ada', 'domain claim shop.test shop --yes')
    const [host] = /a\.ns\.[\w.]+/.exec(claimed.stdout) ?? assert.fail(claimed.stderr)
    const added = await network.run('ada', 'domain dns add shop.test @ MX 10 mail.example.org.')
    assert.equal(added.code, 0, added.stderr)

    const hints = `. 60 NS a.root.\na.root. 60 A ${rootAddress}\n`
    const delegation = `shop.test. 60 NS ${host}.\n${host}. 60 A ${edge.address}\n`
    await writeFile(join(folder, 'root.hints'), hints)
    await writeFile(
      join(folder, 'root.zone'),
      `. 60 SOA a.root. h.root. 1 60 60 600 60\n${hints}${delegation}`,
    )
    start(`serve dns .=root.zone --dns ${rootAddress}:${edge.dnsPort}`)

    const dns = dnsAt(edge.address)
    const [mail] = await until('the mail record', 120_000, () => dns.resolveMx('shop.test'))
    assert.deepEqual([mail!.priority, mail!.exchange], [10, 'mail.example.org'])
    assert.deepEqual(await dns.resolve4('shop.test'), [edge.address])
    await shows('shop.test', 'first')
  })

  test('an added domain is answered before its delegation, with the same name servers and without a site', async () => {
    const added = await network.run('ada', 'domain add parked.test --yes')
    assert.equal(added.code, 0, added.stderr)
    const dns = dnsAt(edge.address)
    const hosts = await until('the name servers', 60_000, () => dns.resolveNs('parked.test'))
    assert.equal(hosts.length, 2)
    for (const host of hosts) assert.deepEqual(await dns.resolve4(host), [edge.address])
    await assert.rejects(dns.resolve4('parked.test'), { code: 'ENODATA' })
    // The edge serves shop.test before it has looked up the delegation.
    const listed = await until('the look-up of shop.test', 120_000, async () => {
      const { stdout } = await network.run('ada', 'domain list')
      return /shop\.test +unknown/.test(stdout) ? undefined : stdout
    })
    assert.match(listed, /parked\.test .*\n.*shop\.test +the edges/)
  })

  test('the check of the domain passes with a local authority, and says that it has no HTTPS', async () => {
    const { code, stdout } = await network.run('ada', 'domain check shop.test')
    assert.equal(code, 0, stdout)
    assert.match(stdout, /the local authority of .* only with http:.*2 hosts lack their certificate/s)
  })

  test('the resolver finds the site in the network, and the domain from the root', async () => {
    const address = network.rootAddress.replace(/\d+$/, '54')
    const root = '--root-hints root.hints --negative-trust-anchor . --router never'
    start(`resolver --listen ${address}:${edge.dnsPort} --page off ${root}`)
    const dns = dnsAt(address)
    const site = await until('the site', 60_000, () => dns.resolve4(`shop.${network.suffix}`))
    assert.deepEqual(site, [edge.address])
    await assert.rejects(dns.resolve4(`nothing.${network.suffix}`), { code: 'ENOTFOUND' })
    const [mail] = await until('the domain', 60_000, () => dns.resolveMx('shop.test'))
    assert.equal(mail!.exchange, 'mail.example.org')
  })
})
