// The gateway in front of two edges on loopback: one that serves a site, and one that sends wrong bytes.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { after, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { toHex } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { writeCar } from '../../content/dag/car.ts'
import { encodeContenthash, formatCid, parseCid } from '../../content/dag/cid.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { importFolder } from '../../content/io/import-folder.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import type { SiteFunctions } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { serve } from '../../edge/serve-route.ts'
import { addressesFileName, zoneFileName } from '../../resolver/dnssec/validate-publication.ts'
import { version } from '../../resolver/owner-zones/testing-owner-zones.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { dagsOver } from '../../services/content/gateway-dags.ts'
import { storedContent } from '../../services/content/stored-content.ts'
import type { ProvenSite, RegistryNames } from '../registry-names.ts'
import { openLocalGateway } from './local-gateway.ts'
import { openPublishedZones } from './published-zones.ts'
import { openSiteGateway } from './site-gateway.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = await mkdtemp(join(tmpdir(), 'inxt-gateway-'))
stack.defer(() => rm(folder, { recursive: true, force: true }))
const meter = createMeter()
const welcome = join(import.meta.dirname, '../../examples/sites/welcome')
const store = await openDiskStore({ folder: join(folder, 'edge'), bytesMax: 1 << 28, meter })
const { cid } = await importFolder({ scan: await scanFolder(welcome), sink: store.put })
const root = formatCid(cid)

/** Stand-in for an edge's functions, without a sandbox. */
const functions: SiteFunctions = {
  connect() {},
  find: () => ({ answersRest: false, match: () => ({ route: '' }) }),
  async request(site, _, { path }) {
    const body = Readable.from([Buffer.from(`${site.label}${path} at an edge`)])
    return { status: 200, fields: [], body, trailers: () => [], ended: Promise.resolve() }
  },
}

/** An edge that has the site. Every edge names the liar as a holder, nearest first. */
async function startEdge(address: string, isLiar: boolean) {
  const { content } = storedContent(store, 1 << 20)
  const dags = dagsOver(async cid => store.get(cid))
  const wrongCar = (root: string) =>
    writeCar([parseCid(root)], [{ cid: parseCid(root), bytes: Buffer.from('wrong') }])
  const ingress = createIngress({
    gateway: { dags: isLiar ? { ...dags, car: wrongCar } : dags },
    suffixes: ['inxt'],
    ownHosts: [address],
    meter,
    functions,
    sites: { find: label => (label === 'app' ? { root, sequence: 1 } : 'unknown') },
    content: {
      ...content,
      async block(cid) {
        const bytes = await content.block(cid)
        return isLiar && bytes ? Uint8Array.from(bytes, octet => octet ^ 1) : bytes
      },
    },
    routes: serve(edgeApi.holders, () => ({
      holders: ['127.0.0.3', '127.0.0.2'].map(address => ({ peer: '', address })),
    })),
  })
  const server = await serveHttp({ address, port: 0, ingress, log: silentLog, meter })
  stack.defer(() => server.close(0))
  return { edge: { address, httpPort: server.port, httpsPort: 0 }, rttMs: isLiar ? 1 : 2 }
}

function get(port: number, host: string, path = '/'): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, headers: { host } }, async response => {
      const chunks: Buffer[] = []
      for await (const chunk of response) chunks.push(chunk)
      resolve({ status: response.statusCode!, text: Buffer.concat(chunks).toString() })
    })
      .on('error', reject)
      .end()
  })
}

/** Returns the root of a site with these files, which the edges have. */
async function published(files: Readonly<Record<string, string>>): Promise<string> {
  const site = await mkdtemp(join(folder, 'site-'))
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(site, path)), { recursive: true })
    await writeFile(join(site, path), text)
  }
  return formatCid((await importFolder({ scan: await scanFolder(site), sink: store.put })).cid)
}

test('a site is checked by its hash, an edge that changes it is caught, and it can be read offline', async () => {
  const edges = [await startEdge('127.0.0.3', true), await startEdge('127.0.0.2', false)]
  const named = (contentCid: string) => ({ site: { contentCid, sequence: 1 } }) as unknown as ProvenSite
  const names = new Map([
    ['mysite', named(root)],
    ['forwarding', named(await published({ _redirects: '/* http://127.0.0.1/:splat 200\n' }))],
    ['app', named(await published({ '_functions.json': '{}', 'functions/api.js': '', 'a.txt': 'file' }))],
  ])
  const registry = {
    latest: (label: string) => names.get(label),
    find: async () => ({ site: undefined }),
  } as unknown as RegistryNames
  const liars = new Set<string>()
  let near = edges
  const http = { address: '127.0.0.1', port: 0 }
  const sites = await openSiteGateway(
    {
      http,
      folder,
      bytesMax: 1 << 28,
      suffix: 'inxt',
      names: registry,
      near: () => near,
      meter,
      log: silentLog,
      onMismatch: edge => liars.add(edge),
    },
    stack,
  )
  const { port } = (
    await openLocalGateway({ http, https: undefined }, [sites], { meter, log: silentLog, stack })
  ).http
  const page = await get(port, 'mysite.inxt')
  assert.equal(page.status, 200, page.text)
  assert.match(page.text, /<!doctype html>/i)
  assert.deepEqual([...liars], ['127.0.0.3'])
  assert.equal((await get(port, 'other.inxt')).status, 404)
  const origin = await get(port, 'forwarding.inxt')
  assert.equal(origin.status, 502)
  assert.match(origin.text, /no public address/, 'a site must not reach into the network of its visitor')
  assert.equal((await get(port, 'app.inxt', '/api')).text, 'app/api at an edge')
  assert.equal((await get(port, 'app.inxt', '/a.txt')).text, 'file')
  assert.equal((await get(port, 'app.inxt', '/functions/api.js')).status, 404)
  near = []
  assert.equal((await get(port, 'app.inxt', '/api')).status, 503)
  assert.equal((await get(port, 'mysite.inxt')).text, page.text)
})

test('the zone of an owner is read by its hash and validated', async () => {
  const published = await mkdtemp(join(folder, 'zone-'))
  const files = version(7, { zone: 'mysite.inxt', atS: Math.floor(Date.now() / 1000) })
  await writeFile(join(published, zoneFileName), files.zone)
  await writeFile(join(published, addressesFileName), files.addresses!)
  const { cid } = await importFolder({ scan: await scanFolder(published), sink: store.put })
  const record = { zonehash: `0x${toHex(encodeContenthash(cid))}`, owner: '0xA' }
  const names = { latest: () => ({ site: { sequence: 1 }, record }) } as unknown as RegistryNames
  const edge = await startEdge('127.0.0.2', false)
  const zones = await openPublishedZones(
    {
      folder: join(folder, 'zones'),
      bytesMax: 1 << 26,
      suffix: 'inxt',
      names,
      near: () => [edge],
      onMismatch: () => assert.fail('the edge is honest'),
      meter,
      log: silentLog,
    },
    stack,
  )
  await eventually('the zone is loaded', async () => {
    await zones.load('mysite')
    return zones.zones().length > 0
  })
  assert.deepEqual(
    zones.zones().map(({ apex }) => nameText(apex)),
    ['mysite.inxt.'],
  )
})
