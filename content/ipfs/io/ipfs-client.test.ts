import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { base36 } from 'multiformats/bases/base36'
import { createGuard } from '../../../base/io/public-address.ts'
import { formatCid } from '../../dag/cid.ts'
import { buildFixture, noise } from '../../dag/testing-dags.ts'
import { contenthashPath, formatContentPath, parseContentPath, splitGatewayUrl } from '../content-path.ts'
import { IpfsClient, type IpfsOptions } from './ipfs-client.ts'
import { startSource, type TestSource } from './testing-sources.ts'

const { root, blocks } = await buildFixture({ 'a.bin': noise(1, 40_000), docs: { 'index.html': 'docs' } })
const site = `/ipfs/${formatCid(root)}`
const unlimited = { find: async () => undefined, put() {}, bytesMax: 1e9, blocksMax: 1e6 }

function clientOf(
  sources: { gateways?: TestSource[]; routers?: TestSource[]; allowed?: string[] },
  options: Partial<IpfsOptions> = {},
): IpfsClient {
  const { gateways = [], routers = [], allowed = [] } = sources
  return new IpfsClient({
    settings: {
      'ipfs.gateways': gateways.map(({ url }) => `${url}/ipfs/`).join(),
      'ipfs.routers': routers.map(({ url }) => url).join(),
      'ipfs.dnsServers': '',
      'ipfs.timeoutMs': 60_000,
    },
    guard: createGuard({ allowed, isOurs: () => false, resolve: async () => ['127.0.0.1'] }),
    lookUpTxt: async () => [],
    ...options,
  })
}

test('a lying and a silent gateway cost one retry each', async () => {
  using lying = await startSource({ behaviour: 'lying' })
  using silent = await startSource({ behaviour: 'silent' })
  using honest = await startSource({ blocks })
  using client = clientOf({ gateways: [lying, silent, honest] })
  const received = new Map()
  await client.getDag(root, {
    ...unlimited,
    put: block => void received.set(formatCid(block.cid), block.bytes),
  })
  assert.deepEqual(received, new Map([...blocks].map(([key, { bytes }]) => [key, new Uint8Array(bytes)])))
  assert.deepEqual([lying.requests.length, silent.requests.length], [1, 1])
})

test('the error names what each source did', async () => {
  using lying = await startSource({ behaviour: 'lying' })
  using empty = await startSource({})
  using client = clientOf({ gateways: [lying, empty], routers: [empty] })
  const message = /do not have the hash of .*answers 404.*knows no HTTP provider/
  await assert.rejects(client.getBlock(root, root), { code: 'content/missing', message })
})

test('a DAG is bounded in bytes and in blocks', async () => {
  using honest = await startSource({ blocks })
  using client = clientOf({ gateways: [honest] })
  for (const limit of [{ bytesMax: 20_000 }, { blocksMax: 10 }])
    await assert.rejects(client.getDag(root, { ...unlimited, ...limit }), { code: 'bytes/too-large' })
})

test('providers and redirects reach a private address only if the guard permits it', async () => {
  using provider = await startSource({ blocks })
  const byName = provider.multiaddr.replace('/ip4/127.0.0.1', '/dns4/provider.test')
  using router = await startSource({ providers: ['/nonsense/http', provider.multiaddr, byName] })
  using redirecting = await startSource({ redirectTo: provider.url })
  for (const sources of [{ routers: [router] }, { gateways: [redirecting] }]) {
    const before = provider.requests.length
    using strict = clientOf(sources)
    await assert.rejects(strict.getBlock(root, root), /no public address/)
    assert.equal(provider.requests.length, before)
    using lenient = clientOf({ ...sources, allowed: ['127.0.0.0/8'] })
    assert.equal((await lenient.getDag(root, unlimited)).blocks, blocks.size)
  }
})

test('the newest valid IPNS record counts, also when only an older one is offered later', async () => {
  const [key, other] = [await generateKeyPair('Ed25519'), await generateKeyPair('Ed25519')]
  const name = key.publicKey.toCID().toString(base36)
  const recordOf = async (by: typeof key, value: string, sequence: number, lifetimeMs = 3_600_000) =>
    new Map([[name, marshalIPNSRecord(await createIPNSRecord(by, value, sequence, lifetimeMs))]])
  const records = await recordOf(key, site, 2)
  using newest = await startSource({ records })
  using old = await startSource({ records: await recordOf(key, '/ipfs/bafkqaaa', 1) })
  using forged = await startSource({ records: await recordOf(other, '/ipfs/bafkqaaa', 9) })
  using expired = await startSource({ records: await recordOf(key, '/ipfs/bafkqaaa', 9, -1000) })
  using client = clientOf({ gateways: [old, forged], routers: [expired, newest] })
  const path = parseContentPath(`ipns://${key.publicKey}`)
  assert.deepEqual((await client.resolve(path)).steps, [`/ipns/${name}`, site])
  records.clear()
  assert.equal((await client.resolve(path)).steps[1], site)
  using misled = clientOf({ gateways: [forged, expired] })
  await assert.rejects(misled.resolve(path), { code: 'content/missing' })
})

test('names lead through ENS and DNSLink to a path, and loops end', async () => {
  const texts: Record<string, string[]> = {
    '_dnslink.a.test': ['v=spf1', 'dnslink=/swarm/x', `dnslink=${site}/`],
    '_dnslink.loop.test': ['dnslink=/ipns/loop.test'],
  }
  using honest = await startSource({ blocks })
  using client = clientOf(
    { gateways: [honest] },
    {
      lookUpTxt: async name => texts[name] ?? [],
      resolveEns: async () => parseContentPath('/ipns/A.test./docs'),
    },
  )
  const resolve = (text: string) => client.resolve(parseContentPath(text))
  const { cid, steps } = await resolve('ipns://name.eth/index.html')
  assert.equal(steps.at(-1), `${site}/docs/index.html`)
  assert.equal(Buffer.from(await client.getBlock(cid, root)).toString(), 'docs')
  await assert.rejects(resolve('ipns://loop.test'), /more than 8 names/)
  await assert.rejects(resolve('ipns://other.test'), /no DNSLink record/)
  await assert.rejects(resolve('ipns://a.test/absent'), /does not exist/)
})

test('links that IPFS programs and gateways show are understood', () => {
  for (const end of ['?filename=site', '#/route', '/?a=b'])
    assert.equal(formatContentPath(parseContentPath(`ipfs://${root}${end}`)), site)
  const links = {
    [`http://127.0.0.1:8080${site}/a?filename=b`]: [`ipfs://${root}/a`, 'http://127.0.0.1:8080'],
    [`https://${root}.ipfs.gw.test/a`]: [`ipfs://${root}/a`, 'https://gw.test'],
    'https://my--site-org.ipns.gw.test': ['ipns://my-site.org/', 'https://gw.test'],
  }
  for (const [link, [content, gateway]] of Object.entries(links))
    assert.deepEqual(splitGatewayUrl(link), { content, gateway })
  for (const text of ['https://a.test/b', site, `ipfs://${root}`])
    assert.equal(splitGatewayUrl(text), undefined)
})

test('a contenthash names a CID, an IPNS key or a domain', async () => {
  const key = (await generateKeyPair('Ed25519')).publicKey.toCID()
  const read = (...parts: Iterable<number>[]) =>
    formatContentPath(contenthashPath(Uint8Array.from(parts.flatMap(part => [...part]))))
  assert.equal(read([0xe3, 1], root.bytes), site)
  assert.equal(read([0xe5, 1], key.bytes), `/ipns/${key.toString(base36)}`)
  assert.equal(read([0xe5, 1, 1, 0x70, 0, 6], Buffer.from('a.test')), '/ipns/a.test')
  assert.throws(() => read([0xe4, 1], root.bytes), { code: 'content/unsupported' })
  assert.throws(() => read([0xe5, 1, 1]), { code: 'bytes/malformed' })
  for (const text of ['ipfs://', 'ipfs://x', 'ipns://a b', `ipfs://${root}/%zz`, 'https://a.test'])
    assert.throws(() => parseContentPath(text), { code: 'bytes/malformed' }, text)
})
