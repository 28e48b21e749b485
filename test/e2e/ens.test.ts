// Sites that kubo added and ENS names point to, in Chromium: through `inxt resolver --gateway`, and through
// `inxt serve gateway` with certificates from pebble. The first endpoint and the first IPFS gateway lie. Every address
// is one of loopback, and there is no INXT network. The other single servers get their certificates from pebble too.

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { chmod, mkdir, mkdtemp, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connect } from 'node:tls'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { type Browser, chromium, type Page } from 'playwright-core'
import { toHex } from '../../base/bytes.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { CheckResult } from '../../client/checks/check-result.ts'
import { startSource, type TestSource } from '../../content/ipfs/io/testing-sources.ts'
import { resolverApi } from '../../local-resolver/api/routes.ts'
import { deployEns, relayEndpoint, type TestEns } from '../../registry-contract/ens/io/testing-ens.ts'
import { startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { type Pebble, startPebble } from '../conformance/pebble.ts'
import { inxt, inxtPath, outputOf, ran, startProcess, until } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { trusting } from './browser-trust.ts'
import { dig, digShort } from './tools.ts'

const skip =
  (process.getuid?.() !== 0 && 'needs root, for ports 53 and 443 and a mount namespace') ||
  toolsMissing('ipfs', 'pebble', 'openssl', 'curl', 'dig', 'chromium', 'certutil')
const deadlineMs = 120_000
const reader = '127.0.92.1'
const challengeServer = { address: '127.0.92.2', port: 53 }
const hashOf = (cid: string): string => `0xe301${toHex(CID.parse(cid).toV1().bytes)}`
const digestOf = (cid: string): string => toHex(CID.parse(cid).multihash.digest)

describe('sites of ENS and IPFS', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let folder: string
  let pebble: Pebble
  let ens: TestEns
  let liar: TestSource
  let browser: Browser
  let page: Page
  let roots: Record<'first' | 'second' | 'forged', string>
  let key: string
  let sources: string[]
  let resolver: Awaited<ReturnType<typeof start>>
  let gateway: typeof resolver

  const file = async (name: string, text: string): Promise<string> => {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, name), text)
    return join(folder, name)
  }
  /** Resolves when the program prints that it is ready. */
  async function start(program: string, words: readonly string[]) {
    const env = { XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder, IPFS_TELEMETRY: 'off' }
    const started = stack.use(startProcess([program, ...words], { cwd: folder, env }))
    await started.printed(/ready\b/, deadlineMs)
    return started
  }
  const startInxt = (...words: string[]) => start(process.execPath, [inxtPath, ...words])
  const settings = (...all: string[]): string[] => all.flatMap(one => ['--set', one])
  const byPebble = (): string[] =>
    settings(
      `certificates.authority=${pebble.directoryUrl}`,
      `certificates.trustFile=${pebble.own.certificateFile}`,
      'certificates.handshakeWaitMs=60000',
    )
  const startGateway = () =>
    startInxt(
      ...`serve gateway --domain example.test --dns ${challengeServer.address}`.split(' '),
      ...`--http 127.0.0.1:${pebble.httpPort} --https 127.0.0.1:${pebble.tlsPort}`.split(' '),
      ...settings(
        `ipfs.dnsServers=127.0.0.1:${pebble.dnsPort}`,
        `content.denyLists=${join(folder, 'own.deny')}`,
      ),
      ...sources,
      ...byPebble(),
    )
  const atGateway = (host: string, path = '/'): string =>
    `https://${host}example.test:${pebble.tlsPort}${path}`
  /** Returns the heading of the page, after its script has run. */
  const open = async (url: string): Promise<string | null> => {
    await page.goto(url, { waitUntil: 'load', timeout: deadlineMs })
    return page.locator('h1').textContent()
  }
  const why = (name: string) =>
    until(`the look-up of ${name}`, deadlineMs, async () => {
      const page = { address: reader, httpPort: 5380 }
      const answer = await callEdge(page, resolverApi.why, {
        query: { name, type: 'A' },
        timeoutMs: deadlineMs,
      })
      return /still running/.test(answer.source) ? undefined : answer
    })
  /** Returns the certificate of a server, if pebble has issued it for the host. */
  const certificateAt = async (host: string, port: number, servername: string): Promise<X509Certificate> => {
    const socket = connect({ host, port, servername, ca: await readFile(join(folder, 'pebble-root.pem')) })
    await once(socket, 'secureConnect')
    const certificate = new X509Certificate(socket.getPeerCertificate().raw)
    socket.destroy()
    return certificate
  }

  /** Adds three sites with kubo's default settings, and publishes the second under a key. Returns its gateway. */
  async function startKubo(): Promise<string> {
    const repository = ['--repo-dir', join(folder, 'kubo')]
    const ipfs = async (...words: string[]): Promise<string> =>
      outputOf(await ran('ipfs', [...repository, ...words])).trim()
    await ipfs('init', '--profile', 'test', '--empty-repo')
    for (const name of ['first', 'second', 'forged']) {
      await file(`sites/${name}/index.html`, '<!doctype html><h1></h1><script src="/js/main.js"></script>')
      // The script has several blocks.
      const code = `document.querySelector('h1').textContent = '${name}'`
      await file(`sites/${name}/js/main.js`, `/*${'long '.repeat(120_000)}*/${code}`)
    }
    const added = await ipfs('add', '-r', join(folder, 'sites'))
    roots = Object.fromEntries(
      [...added.matchAll(/added (\w+) sites\/(\w+)$/gm)].map(([, cid, name]) => [name, cid]),
    )
    key = /k51\w+/.exec(await ipfs('name', 'publish', '--allow-offline', roots.second))![0]
    const daemon = await start('ipfs', [...repository, 'daemon', '--offline'])
    return `http://127.0.0.1:${/Gateway server listening on \S+\/(\d+)/.exec(daemon.output())![1]}`
  }

  /** Returns the endpoints. The first replaces the hash of the first site in all its answers. */
  async function startChain(): Promise<string> {
    const anvil = stack.adopt(await startAnvil({ port: 0 }), started => started.stop())
    ens = await deployEns(
      stack.adopt(createRpc({ url: anvil.url, timeoutMs: deadlineMs }), rpc => rpc.close()),
    )
    for (const name of ['site.eth', 'blog.site.eth', '🚀🚀🚀.eth', 'changing.eth'])
      await ens.setContent(name, hashOf(roots.first))
    await ens.setContent('key.eth', `0xe501${toHex(CID.parse(key, base36).bytes)}`)
    await ens.setContent('link.eth', `0xe50101700011${toHex(Buffer.from('docs.example.test'))}`)
    await ens.setContent('swarm.eth', `0xe40101fa011b20${'a1'.repeat(32)}`)
    await ens.setResolver('odd.eth', 'BlockHashResolver', hashOf(roots.first))
    // A slot of storage has only a part of the hash.
    const [real, forged] = [roots.first, roots.forged].map(cid => digestOf(cid).slice(0, 40))
    const lying = stack.use(await relayEndpoint(anvil.url, (_, answer) => answer.replaceAll(real!, forged!)))
    const honest = stack.use(await relayEndpoint(anvil.url, (_, answer) => answer))
    return [lying.url, anvil.url, honest.url].join()
  }

  /** Only this browser sees another /etc/resolv.conf. */
  async function startBrowser(authorities: readonly string[]): Promise<Browser> {
    const configuration = await file('resolv.conf', `nameserver ${reader}\n`)
    const mount = `mount --bind "${configuration}" /etc/resolv.conf && exec /usr/bin/chromium "$@"`
    const executablePath = await file('chromium', `#!/bin/sh\nexec unshare -m sh -c '${mount}' sh "$@"\n`)
    await chmod(executablePath, 0o755)
    const env = { ...process.env, HOME: await trusting(folder, ...authorities) }
    return chromium.launch({
      executablePath,
      env,
      args: [
        '--no-sandbox',
        '--disable-gpu',
        '--disable-software-rasterizer',
        '--disable-site-isolation-trials',
        '--renderer-process-limit=1',
      ],
    })
  }

  before(async () => {
    folder = stack.adopt(await mkdtemp(join(tmpdir(), 'inxt-ens-')), removeFolder)
    const kubo = await startKubo()
    liar = stack.use(await startSource({ behaviour: 'lying' }))
    const endpoints = await startChain()
    sources = settings(
      `ens.rpc=${endpoints}`,
      'ens.chainId=31337',
      `ens.universalResolver=${ens.universalResolver}`,
      `ipfs.gateways=${liar.url},${kubo}`,
      'ipfs.routers=',
      'gateway.nameTtlMs=1000',
    )
    const link = `docs 0 A 127.0.0.1\n_dnslink.docs 0 TXT "dnslink=/ipfs/${roots.second}"\n`
    const records = `${link}files 0 A 127.0.92.3\ndns 0 A 127.0.92.4\n`
    pebble = await startPebble({ badNonces: 0, records, challengeServer }, stack)
    await file('own.deny', '')
    const names = `127.0.0.1:${pebble.dnsPort}`
    const hints = await file('root.hints', '. 60 NS a.\na. 60 A 127.0.92.9\n')
    const upstream = ['--forward', `example.test=${names}`, '--root-hints', hints, '--router', 'never']
    ;[resolver, gateway] = await Promise.all([
      startInxt(
        'resolver',
        '--gateway',
        '--listen',
        `${reader}:53`,
        '--page',
        `${reader}:5380`,
        ...upstream,
        ...sources,
      ),
      startGateway(),
    ])
    const [, authority] = /sites of \.eth: .* must trust (.*)/.exec(resolver.output())!
    browser = await startBrowser([authority!, await file('pebble-root.pem', await pebble.root())])
    stack.defer(() => browser.close())
    page = await browser.newPage()
  })
  after(() => stack.disposeAsync())

  test('open through the resolver, which says how it verified each name', async () => {
    assert.match(resolver.output(), /names of a network: none/)
    assert.equal(await open('https://site.eth/'), 'first')
    assert.match(resolver.output(), /the nodes do not lead from the root/)
    assert.ok(liar.requests.length > 0)
    for (const [name, heading] of Object.entries({
      '🚀🚀🚀': 'first',
      odd: 'first',
      key: 'second',
      link: 'second',
    }))
      assert.equal(await open(`https://${name}.eth/`), heading, name)
    assert.equal(await open('https://swarm.eth/'), 'This site is not in IPFS')
    const [proved, agreed] = [await why('site.eth'), await why('odd.eth')]
    assert.deepEqual([proved.security, agreed.security], ['proved', 'insecure'])
    assert.match(
      proved.source,
      /^ENS: storage proof at block \d+, header from 2 of 3 endpoints → \/ipfs\/bafy/,
    )
    assert.match(
      agreed.source,
      /^ENS: quorum of 2 of 3 endpoints at block \d+, because the resolver contract/,
    )
    assert.match((await dig(reader, 53, 'nobody.eth')).stdout, /status: NXDOMAIN/)
    const root = CID.parse(roots.first).toV1()
    assert.deepEqual(await digShort(reader, 53, '_dnslink.site.eth', 'TXT'), [`"dnslink=/ipfs/${root}"`])
  })

  test('the examples of the guide print what they show', async () => {
    const prelude = `export XDG_CONFIG_HOME=$PWD XDG_CACHE_HOME=$PWD
      inxt() { ${process.execPath} ${inxtPath} "$@" --page ${reader}; }`
    for (const step of await stepsIn('ens.md')) {
      if (step.output === undefined) continue
      const line = step.command
        .replace(/^sudo /, '')
        .replace('127.0.0.1', reader)
        .replace('name.eth', 'site.eth')
      // As in `why`, a look-up may still be running when a command ends.
      await until(line, deadlineMs, async () => {
        const output = outputOf(await ran('sh', ['-c', `${prelude}\n${line}`], { cwd: folder }), line)
        assertOutput(step, output.replaceAll('site.eth', 'name.eth').replaceAll(reader, '127.0.0.1'))
        return true
      })
    }
  })

  test('`inxt doctor` tests the sources of the resolver', async () => {
    const { stdout } = await inxt(['doctor', '--resolver', reader, '--json'])
    const { checks } = JSON.parse(stdout) as { checks: CheckResult[] }
    const whatOf = (setting: string): string => checks.find(({ name }) => name === setting)!.what
    assert.match(whatOf('ens.rpc'), /^[1-9] of \d work/)
    assert.match(whatOf('ipfs.gateways'), new RegExp(`^1 of 2 work; ${new URL(liar.url).host}`))
  })

  test('open through the gateway, each at an origin of its own', async () => {
    assert.equal(await open(atGateway('site.eth.')), 'first')
    await page.evaluate('localStorage.mark = 1')
    assert.match(gateway.output(), /the nodes do not lead from the root/)
    for (const [url, heading, host] of [
      [atGateway('blog.site.eth.'), 'first', 'blog.site.eth.'],
      [atGateway('key.eth.'), 'second', 'key.eth.'],
      [atGateway('docs.'), 'second', 'docs.'],
      [atGateway('', `/ipfs/${roots.first}`), 'first', `${CID.parse(roots.first).toV1()}.ipfs.`],
      [atGateway('', `/ipns/${key}`), 'second', `${key}.ipns.`],
      [atGateway('', '/ipns/docs.example.test'), 'second', 'docs-example-test.ipns.'],
    ] as const) {
      assert.equal(await open(url), heading, url)
      assert.equal(page.url(), atGateway(host))
      assert.equal(await page.evaluate('localStorage.length'), 0)
    }
    assert.equal(await open(atGateway('nobody.eth.')), 'This name has no site')
  })

  test('the gateway has wildcards, orders no certificate for a host without a site, and keeps them', async () => {
    await assert.rejects(
      certificateAt('127.0.0.1', pebble.tlsPort, 'nothing.example.test'),
      /unrecognized name/,
    )
    const serialOf = async () =>
      (await certificateAt('127.0.0.1', pebble.tlsPort, 'a.eth.example.test')).serialNumber
    const serial = await serialOf()
    const files = await readdir(join(folder, 'inxt', 'serve-example.test', 'certificates'))
    const hosts = ['*.eth.', '*.ipfs.', '*.ipns.', 'blog.site.eth.', 'docs.', ''].map(
      host => `${host}example.test`,
    )
    assert.deepEqual(files.flatMap(name => /^(.*\.test)\.json$/.exec(name)?.[1] ?? []).sort(), hosts)
    await gateway.stop()
    gateway = await startGateway()
    assert.equal(await serialOf(), serial)
  })

  test('a new content hash and a new rule of the deny list take effect', async () => {
    const url = atGateway('changing.eth.')
    const shows = (heading: string) =>
      until(heading, deadlineMs, async () => (await open(url)) === heading || undefined)
    await shows('first')
    await ens.setContent('changing.eth', hashOf(roots.second))
    await shows('second')
    await file('own.deny', 'changing.eth\n')
    await shows('This edge refuses the content')
    assert.equal(await open(atGateway('key.eth.')), 'second')
  })

  test('`inxt serve files` and `inxt serve dns` get certificates for --domain', async () => {
    const zone = await file('zone', '@ 60 SOA ns hostmaster 1 3600 600 86400 60\n@ 60 NS ns.example.\n')
    const files = `serve files sites/first --domain files.example.test --https 127.0.92.3:${pebble.tlsPort}`
    const dns = `serve dns a.test=${zone} --domain dns.example.test --dns 127.0.92.4 --dot 127.0.92.4`
    await startInxt(...files.split(' '), ...byPebble())
    await startInxt(...dns.split(' '), '--http', `127.0.92.4:${pebble.httpPort}`, ...byPebble())
    assert.equal(await open(atGateway('files.')), 'first')
    await until('a certificate for DoT', deadlineMs, () =>
      certificateAt('127.0.92.4', 853, 'dns.example.test'),
    )
  })
})
