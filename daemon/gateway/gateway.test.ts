// The gateway in front of a source of IPFS on loopback, with DNSLink records from a table.

import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { get as httpGet } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, describe, test } from 'node:test'
import { MemoryBlockstore } from 'blockstore-core'
import { importer } from 'ipfs-unixfs-importer'
import { silentLog as log } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import type { Block } from '../../content/dag/block.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { DeniedContent } from '../../content/deny/denied-content.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { startSource } from '../../content/ipfs/io/testing-sources.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { emptyResponse, type Handler } from '../../edge/semantics/message.ts'
import { Gateway } from '../../services/gateway/gateway.ts'
import { openEdgeGateway } from './edge-gateway.ts'

const stack = new AsyncDisposableStack()
const meter = createMeter()
const blocks = new Map<string, Block>()
const cids: Record<string, string> = {}
const files = {
  'site/index.html': '<h1>Home</h1>',
  'site/secret.html': 'secret',
  'site/_redirects': '/old /secret 302\n/api/* https://origin.example/:splat 200\n',
  'site/data/1': '{"name":"one"}',
  'site/data/<b>.txt': 'text',
  'site/data/empty': '',
  'site/image': 'GIF89a…',
  'site/page': '<!DOCTYPE html><p>One file',
}
const sink = Object.assign(new MemoryBlockstore(), {
  async put(cid: Block['cid'], bytes: Uint8Array) {
    blocks.set(formatCid(cid), { cid, bytes })
    return cid
  },
})
const entries = Object.entries(files).map(([path, content]) => ({ path, content: Buffer.from(content) }))
for await (const { path, cid } of importer(entries, sink)) cids[path!] = cid.toString()
const source = stack.use(await startSource({ blocks }))
const root = cids['site']!

async function contextWith(values: object) {
  const { path: folder } = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-gateway-')))
  const own = { 'ens.rpc': source.url, 'ipfs.gateways': source.url, 'ipfs.routers': '', ...values }
  return {
    settings: settingsFrom([{ source: 'test', values: own }]),
    folder,
    log,
    meter,
    stack,
    onReload() {},
  }
}

/** Returns a function that gives status, media type and body of a response as one text. */
async function listen(ingress: Handler): Promise<(host: string, path?: string) => Promise<string>> {
  const server = await serveHttp({ address: '127.0.0.1', port: 0, ingress, meter, log })
  stack.defer(() => server.close(0))
  return (host, path = '/') =>
    new Promise((resolve, reject) => {
      const headers = { host, accept: 'text/html' }
      httpGet({ host: '127.0.0.1', port: server.port, path, headers, agent: false }, async response => {
        const { location, 'content-type': type } = response.headers
        resolve(`${response.statusCode} ${location ?? type} ${await text(response)}`)
      }).on('error', reject)
    })
}

async function start(values: object = {}) {
  let list = new DenyList()
  const lookUpTxt = async (name: string) =>
    /^_dnslink\.(\w+\.)?my-site\.org$/.test(name) ? [`dnslink=/ipfs/${root}`] : []
  const gateway = await Gateway.open(await contextWith(values), {
    domain: 'gw.test',
    denyList: () => list,
    lookUpTxt,
  })
  const deny = (rules: string): Promise<void> => {
    list = new DenyList()
    Array.from(list.add(rules, 'test'))
    return gateway.denyListChanged()
  }
  return { gateway, deny, get: await listen(gateway.handler) }
}

describe('a gateway', () => {
  after(() => stack.disposeAsync())

  test('serves sites, single files and folders, each at a host of its own', async () => {
    const { get } = await start()
    const rows: [host: string, path: string, expected: RegExp][] = [
      ['my-site.org', '/', /^200 text\/html.*Home/],
      ['my--site-org.ipns.gw.test', '/old', /^302 \/secret/],
      ['my-site.org', '/api/a', /does not contact origin servers/],
      ['my-site.org', '/data/1', /^200 application\/json/],
      ['my-site.org', '/data/empty', /^200 text\/plain/],
      ['my-site.org', '/data/', /^200 text\/html.*href="\/data\/%3Cb%3E.txt">&lt;b&gt;.txt/s],
      ['my-site.org', '/nothing', /^404/],
      [`${cids['site/image']}.ipfs.gw.test`, '/', /^200 image\/gif/],
      [`${cids['site/page']}.ipfs.gw.test`, '/', /^200 text\/html.*One file/],
      [`${cids['site/page']}.ipfs.gw.test`, '/favicon.ico', /^404/],
      ['gw.test', `/ipfs/${root}/a?b`, new RegExp(`^301 http://${root}.ipfs.gw.test/a\\?b`)],
      ['gw.test', '/ipns/my-site.org/a', /^301 http:\/\/my--site-org.ipns.gw.test\/a/],
      ['gw.test', '/ipns/%F0%9F%9A%80.eth', /^301 http:\/\/xn--158h.eth.gw.test\//],
      ['gw.test', '/ipns/a%0d%0ab.eth', /^40[04]/],
      ['gw.test', `/ipfs/${cids['site/secret.html']}?format=raw`, /^200 application\/vnd.ipld.raw secret/],
      ['gw.test', `/ipfs/${root}?format=car`, /^200 application\/vnd.ipld.car.*One file/s],
      ['other.org', '/', /^404.*has no DNSLink record/s],
      ['intranet', '/', /^404/],
      ['a_b.eth.gw.test', '/', /^404.*not a valid ENS name/s],
    ]
    for (const [host, path, expected] of rows) assert.match(await get(host, path), expected, host + path)
    const before = source.requests.length
    assert.match(await get(`${root}.ipfs.gw.test`), /Home/)
    assert.equal(source.requests.length, before)
  })

  test('refuses what the deny list names, also if it has served it', async () => {
    const { gateway, get, deny } = await start()
    const file = cids['site/secret.html']
    for (const rule of [
      'my-site.org',
      '/ipns/my-site.org/secret.html',
      root,
      `/ipfs/${root}/secret*`,
      file,
    ]) {
      await deny('')
      assert.match(await get('my-site.org', '/secret'), /^200/)
      await deny(`${rule}\n`)
      for (const host of ['my-site.org', 'my--site-org.ipns.gw.test'])
        assert.match(await get(host, '/secret'), /^451/, rule)
    }
    assert.match(await get(`${root}.ipfs.gw.test`, '/secret'), /^451/)
    assert.match(await get('gw.test', `/ipfs/${file}?format=raw`), /^451/)
    assert.match(await get('my-site.org'), /^200/)
    await deny(`${root}\n`)
    assert.equal(await gateway.hasSite('my-site.org'), false)
  })

  test('with an allow list serves and looks up nothing else', async () => {
    const { gateway, get } = await start({ 'gateway.allow': `*.My-Site.org,${cids['site/image']},🚀.eth` })
    for (const host of ['www.my-site.org', `${cids['site/image']}.ipfs.gw.test`]) {
      assert.match(await get(host), /^200/)
      assert.equal(await gateway.hasSite(host), true)
    }
    const before = source.requests.length
    for (const host of ['my-site.org', 'name.eth.gw.test', `${root}.ipfs.gw.test`]) {
      assert.match(await get(host), /^40[34]/)
      assert.equal(await gateway.hasSite(host), false)
    }
    for (const format of ['raw', 'car'])
      assert.match(await get('gw.test', `/ipfs/${root}?format=${format}`), /^404/)
    assert.equal(source.requests.length, before)
    await assert.rejects(start({ 'gateway.allow': 'https://name.eth/' }), /gateway.allow: https/)
  })

  test("at an edge gets the hosts that are not the network's", async () => {
    const content = { denied: new DeniedContent({} as never), onDenyListChange() {} }
    const open = async (domain: string) =>
      openEdgeGateway(await contextWith({ 'gateway.domain': domain, 'http.tlsPort': 0 }), content, host =>
        host === 'claimed.org' ? 'shop' : undefined,
      )
    const get = await listen((await open('gw.test')).before(() => emptyResponse(204, [])))
    assert.match(await get(`${root}.ipfs.gw.test`), /Home/)
    for (const host of [
      'mysite.inxt',
      'inxt',
      `${root}.ipfs.inxt`,
      'claimed.org',
      '127.0.0.1',
      '[::1]',
      'a b',
    ])
      assert.match(await get(host), /^204/, host)
    await assert.rejects(open('gw.inxt'), /belongs to the suffix/)
  })
})
