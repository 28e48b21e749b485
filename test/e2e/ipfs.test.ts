// The real kubo and the edges exchange sites in both directions. The first gateway of the edges lies about everything.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import dnsPacket from 'dns-packet'
import { callEdge } from '../../base/io/edge-client.ts'
import { contenthashOf } from '../../client/publish/point-name.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { noise } from '../../content/dag/testing-dags.ts'
import { startSource, type TestSource } from '../../content/ipfs/io/testing-sources.ts'
import { deployEns } from '../../registry-contract/ens/io/testing-ens.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { followingApi } from '../../services/content/api/following.ts'
import { outputOf, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { startCommandProcess } from './command-process.ts'
import { type Kubo, startKubo } from './kubo.ts'
import { outsideIpfs, shareDevnet } from './suite-devnet.ts'
import { digShort } from './tools.ts'

const film = Buffer.from(noise(1, 300_000))
const pages = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`page-${i}.html`, `page ${i}`]))
const files = {
  ...pages,
  'index.html': '<h1>Home</h1>',
  'film.bin': film,
  'sub/größe 100%.txt': 'odd',
  empty: '',
}
const canonical = (cid: string): string => formatCid(parseCid(cid))

describe('IPFS', { skip: toolsMissing('ipfs', 'dig', 'curl') }, () => {
  const shared = shareDevnet('ipfs')
  const { run, stop } = startCommandProcess()
  const stack = new AsyncDisposableStack()
  let kubo: Kubo
  let liar: TestSource
  /** The TXT records that the edges find. */
  const texts = new Map<string, string>()

  before(async () => {
    const { address, port } = outsideIpfs
    const [edge] = shared.network.edges
    liar = stack.use(await startSource({ behaviour: 'lying', at: outsideIpfs }))
    const dns = stack.use(createSocket('udp4'))
    dns.on('message', (query, from) => {
      const { id, questions = [] } = dnsPacket.decode(query)
      const { name } = questions[0]!
      const answers = texts.has(name) ? [{ name, type: 'TXT' as const, data: texts.get(name)! }] : []
      dns.send(dnsPacket.encode({ id, type: 'response', questions, answers }), from.port, from.address)
    })
    await once(dns.bind(port, address), 'listening')
    const router = `http://${edge!.address}:${edge!.httpPort}`
    const folder = join(shared.folder, 'kubo')
    kubo = stack.use(await startKubo({ folder, gateway: { address, port: port + 1 }, router }))
  })
  after(async () => {
    stop()
    await stack.disposeAsync()
  })

  const inxt = (...words: string[]) => run([...words, '--data', shared.data])
  async function json(...words: string[]) {
    return JSON.parse(outputOf(await inxt(...words, '--json')))
  }
  async function refusal(...words: string[]): Promise<string> {
    const { code, stderr } = await inxt(...words)
    assert.notEqual(code, 0)
    return stderr
  }
  async function folderOf(name: string, content: Record<string, string | Buffer>): Promise<string> {
    for (const [path, bytes] of Object.entries(content)) {
      await mkdir(dirname(join(shared.folder, name, path)), { recursive: true })
      await writeFile(join(shared.folder, name, path), bytes)
    }
    return join(shared.folder, name)
  }
  const add = (path: string, ...options: string[]) => kubo.output('add', '-rQ', ...options, path)
  const addPage = async (text: string) => add(await folderOf(text, { 'index.html': text }))
  async function carOf(cid: string): Promise<string> {
    const file = join(shared.folder, `${cid.slice(-10)}.car`)
    await writeFile(
      file,
      execFileSync('ipfs', ['--repo-dir', join(shared.folder, 'kubo'), 'dag', 'export', cid], {
        maxBuffer: 1e8,
      }),
    )
    return file
  }
  const textsAtEdges = (name: string) =>
    Promise.all(
      shared.network.edges.map(async edge => {
        const { status, body } = await fetchSite(edge, `${name}.inxt`, '/')
        return status === 200 ? `${body}` : `${status}`
      }),
    )
  const allShow = async (name: string, text: string) =>
    assert.deepEqual(await textsAtEdges(name), Array(shared.network.edges.length).fill(text))
  const untilAllShow = (name: string, text: string) =>
    until(`every edge shows ${text}`, 120_000, () => allShow(name, text).then(() => true))

  const guide = (section: string) => stepsIn('features/ipfs.md', section)
  /** Runs a command of the guide, with `values` in place of its placeholders, and compares the output. */
  async function follow(step: Step, values: Record<string, string> = {}): Promise<string> {
    const [program, ...args] = step.command
      .split(' ')
      .map(arg => (arg === 'mysite' ? 'imported' : (values[arg] ?? arg)))
    const output = program === 'ipfs' ? await kubo.output(...args) : outputOf(await inxt(...args))
    assertOutput(step, output.replaceAll('imported', 'mysite'))
    return output
  }

  test('a CAR keeps its CID, and edges serve what each setting of `ipfs add` produces', async () => {
    const folder = await folderOf('site', files)
    await symlink('sub/größe 100%.txt', join(folder, 'link.txt'))
    await symlink('sub', join(folder, 'alias'))
    const settings = {
      v0: [],
      v1: ['--cid-version=1', '--chunker=size-1048576', '--max-directory-links=4'],
      trickle: [
        '--trickle',
        '--chunker=size-10000',
        '--max-file-links=4',
        '--preserve-mtime',
        '--preserve-mode',
      ],
      inline: ['--inline', '--inline-limit=100', '--chunker=rabin-8192-16384-65536', '--hash=sha3-256'],
      narrow: ['--max-directory-links=4', '--max-hamt-fanout=8', '--hash=blake3', '--chunker=buzhash'],
      wide: ['--max-directory-links=4', '--max-hamt-fanout=1024', '--hash=blake2b-256', '--raw-leaves=false'],
    }
    await kubo.output('files', 'mkdir', '--hash=sha2-512', '/all')
    for (const [name, options] of Object.entries(settings))
      await kubo.output('files', 'cp', `/ipfs/${await add(folder, ...options)}`, `/all/${name}`)
    const cid = await kubo.output('files', 'stat', '--hash', '/all')
    const car = await carOf(cid)
    const expected = { ...files, 'link.txt': 'odd', 'alias/größe 100%.txt': 'odd' }
    const published = await json('publish', car, 'imported')
    assert.deepEqual([published.root, published.files], [cid, 6 * (Object.keys(files).length + 1)])
    const { edges } = shared.network
    for (const [i, name] of Object.keys(settings).entries())
      for (const [path, bytes] of Object.entries(expected)) {
        const { status, body } = await fetchSite(
          edges[i % edges.length]!,
          'imported.inxt',
          encodeURI(`/${name}/${path}`),
        )
        assert.ok(status === 200 && body.equals(Buffer.from(bytes)), `${name}/${path}: ${status}`)
      }
    const whole = await readFile(car)
    await writeFile(
      car,
      whole.fill(0, whole.indexOf(film.subarray(0, 99)), whole.indexOf(film.subarray(0, 99)) + 9),
    )
    assert.match(await refusal('publish', car, 'imported'), /has wrong bytes in the block/)
    const secret = await add(await folderOf('secret', { 'index.html': 'a', '.env': 'KEY=1' }), '--hidden')
    assert.match(await refusal('publish', await carOf(secret), 'imported'), /contains \.env/)
  })

  test('ipfs://CID is fetched past a lying gateway, also as a path or a single page', async () => {
    const sources = ['--gateway', liar.url, '--gateway', kubo.gateway]
    const cid = await add(join(shared.folder, 'site'))
    assert.match(cid, /^Qm/)
    assert.equal((await json('publish', `ipfs://${cid}`, 'imported', ...sources)).root, canonical(cid))
    assert.equal(liar.requests.length, 1)
    await allShow('imported', '<h1>Home</h1>')
    const plan = await json('publish', `/ipfs/${cid}/index.html`, 'imported', '--dry-run', ...sources)
    assert.equal(plan.files, 1)
    assert.ok(plan.changes.every(({ path }: { path: string }) => !['', 'index.html'].includes(path)))
    assert.match(
      await refusal('publish', `ipfs://${cid}/film.bin`, 'imported', ...sources),
      /neither a folder nor/,
    )
    assert.match(await refusal('publish', cid, 'imported', '--gateway', liar.url), /do not have the hash/)
  })

  test('kubo finds and fetches a site that only edges hold', async () => {
    const own = { 'index.html': 'only at edges', 'deep/film.bin': Buffer.from(noise(2, 600_000)) }
    const { root } = await json('publish', await folderOf('own', own), 'imported')
    const copy = join(shared.folder, 'copy')
    await kubo.output('get', '--timeout', '120s', '--output', copy, root)
    for (const [path, bytes] of Object.entries(own))
      assert.ok((await readFile(join(copy, path))).equals(Buffer.from(bytes)), path)
    // Public nodes need HTTPS with HTTP/2, which an edge has at its own host.
    const { address, dnsPort, httpsPort } = shared.network.edges[0]!
    const hosts = await digShort(address, dnsPort, 'inxt', 'NS')
    const host = hosts[0]!.slice(0, -1)
    const [at] = await digShort(address, dnsPort, host, 'A')
    const { stdout } = await ran('curl', [
      ...`-sS --max-time 60 -o /dev/null -w %{http_version}:%{http_code} --resolve ${host}:${httpsPort}:${at}`.split(
        ' ',
      ),
      '--cacert',
      join(shared.data, 'authority', 'local-authority.pem'),
      `https://${host}:${httpsPort}/ipfs/bafkqaaa?format=raw`,
    ])
    assert.equal(stdout, '2:200')
  })

  test('a site follows a DNSLink, and keeps its version while the new one cannot be fetched', async () => {
    const link = (path: string) => texts.set('_dnslink.example.test', `dnslink=${path}`)
    assert.match(await refusal('follow', 'imported', 'example.test'), /has no DNSLink record.*is unchanged/s)
    await allShow('imported', 'only at edges')
    link(`/ipfs/${await addPage('first')}`)
    await json('follow', 'imported', 'example.test')
    await allShow('imported', 'first')
    const absent = await add(await folderOf('absent', { 'index.html': 'absent' }), '--only-hash')
    link(`/ipfs/${absent}`)
    await until('an edge names the problem', 120_000, async () => {
      const states = shared.network.edges.map(edge =>
        callEdge(edge, followingApi.state, { params: { name: 'imported' } }),
      )
      return (await Promise.all(states)).find(({ problem }) => problem?.includes('No source delivered'))
    })
    await allShow('imported', 'first')
    const second = await addPage('second')
    const key = await kubo.output('--offline', 'name', 'publish', '--allow-offline', '-Q', second)
    link(`/ipns/${key}`)
    await untilAllShow('imported', 'second')
    // The devnet's local resolver has no CID on chain to go by.
    const { address, dnsPort } = shared.network.edges[0]!
    const local = await digShort(address.replace(/\d+$/, '254'), dnsPort, '_dnslink.imported.inxt', 'TXT')
    assert.deepEqual(local, [`"dnslink=/ipfs/${canonical(second)}"`])
    assert.equal((await json('follow', 'imported', '--stop')).root, canonical(second))
    assert.equal((await json('follow', 'imported')).source, null)
  })

  test('a site follows an ENS name', async t => {
    const rpc = createRpc({ url: shared.network.rpc, timeoutMs: 60_000 })
    t.after(() => rpc.close())
    const ens = await deployEns(rpc)
    const code = await rpc.call('eth_getCode', [ens.universalResolver, 'latest'])
    await rpc.call('anvil_setCode', [settingDefinitions['ens.universalResolver'].default, code])
    const point = async (text: string) =>
      ens.setContent('mysite.eth', contenthashOf(parseCid(await addPage(text))))
    await point('third')
    const [start, show] = await guide('Follow a name')
    await follow(start!)
    await allShow('imported', 'third')
    await until('an edge reports the version as current', 120_000, () => follow(show!))
    await point('fourth')
    await untilAllShow('imported', 'fourth')
  })

  test('`ipfs pin remote` publishes with the pinning key of a deploy key, until that is revoked', async () => {
    const [shown] = await textsAtEdges('imported')
    assert.notEqual(shown, '404')
    const [wallet, passphrase] = [join(shared.folder, 'key.json'), join(shared.folder, 'passphrase')]
    await writeFile(passphrase, 'a long passphrase for the test')
    await json(
      'key',
      'deploy',
      'new',
      'imported',
      '--out',
      wallet,
      '--key-passphrase-file',
      passphrase,
      '--yes',
    )
    const { key, endpoints } = await json(
      'key',
      'pin',
      'imported',
      '--wallet',
      wallet,
      '--passphrase-file',
      passphrase,
    )
    await allShow('imported', shown!)
    for (const [i, name] of ['a', 'b'].entries())
      await kubo.output('pin', 'remote', 'service', 'add', name, endpoints[i], key)
    const pinned = await addPage('pinned')
    assert.match(
      await kubo.output('pin', 'remote', 'add', '--service=a', '--name=v5', pinned),
      /Status:\s+pinned/,
    )
    await untilAllShow('imported', 'pinned')
    assert.match(await kubo.output('pin', 'remote', 'ls', '--service=b', '--name=v5'), /^\w+\s+pinned\s+v5$/)
    const notSite = await add(join(shared.folder, 'site', 'film.bin'))
    assert.match((await kubo.run('pin', 'remote', 'add', '--service=a', notSite)).stderr, /failed to pin/)
    await kubo.output('pin', 'remote', 'rm', '--service=a', '--status=failed', `--cid=${notSite}`)
    await allShow('imported', 'pinned')
    await kubo.output('pin', 'remote', 'rm', '--service=b', `--cid=${canonical(pinned)}`)
    await untilAllShow('imported', '404')
    assert.match((await inxt('key', 'deploy', 'revoke', 'imported', '--yes')).stderr, /follows the pins/)
    assert.match(
      (await kubo.run('pin', 'remote', 'add', '--service=a', pinned)).stderr,
      /may no longer publish/,
    )
    await json('unpublish', 'imported', '--yes')
  })

  test('an import and a pin print what the guide shows', async () => {
    const [, publish] = await guide('Import a CID')
    await follow(publish!, { 'site.car': await carOf(await addPage('Hello')) })
    const [createKey, ...steps] = await guide('Publish by pinning')
    const [, key, endpoint] = /(\S+)\s+Each CID.*service add imported (\S+)/s.exec(await follow(createKey!))!
    const values = { KEY: key!, ENDPOINT: endpoint!, CID: await addPage('Hello again') }
    for (const step of steps) await follow(step, values)
    await untilAllShow('imported', 'Hello again')
    await json('unpublish', 'imported', '--yes')
  })
})
