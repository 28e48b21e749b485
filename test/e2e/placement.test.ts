// A Worker with `placement` on a network: every edge passes its requests to one process.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { prepareFolder } from '../../client/project/folder-request.ts'
import { Project } from '../../client/project/project.ts'
import { previewFolder } from '../../client/publish/preview.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { readRequests } from '../../client/request-log/read-requests.ts'
import { readLogs } from '../../client/request-log/site-logs.ts'
import { readStatistics } from '../../client/usage/site-statistics.ts'
import { writeFiles } from '../frameworks/sample-project.ts'
import { until } from '../harness/processes.ts'
import { beginRequest, loadPage, type PageRequest } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { shareDevnet } from './suite-devnet.ts'

const worker = (version: string): string => `let process
export default {
  async fetch(request, env) {
    process ??= crypto.randomUUID()
    const { pathname } = new URL(request.url)
    const headers = { 'x-process': process }
    if (pathname === '/echo') return new Response(request.body, { headers })
    if (pathname === '/throw') throw new Error('on purpose')
    if (pathname === '/asset') return env.ASSETS.fetch(new URL('/file.txt', request.url))
    if (pathname === '/socket') {
      const [webSocket, own] = Object.values(new WebSocketPair())
      own.accept()
      own.addEventListener('message', ({ data }) => own.send(data + process))
      return new Response(null, { status: 101, webSocket })
    }
    await env.KV.get('key')
    const { url, cf } = request
    const seen = { version: '${version}', url, cf, fields: Object.fromEntries(request.headers) }
    return Response.json(seen, { headers })
  },
}`

describe('a Worker with placement', { skip: toolsMissing('bwrap') }, () => {
  const shared = shareDevnet('placement')
  const site = 'placed.inxt'
  let home: string

  async function project(name: string, version: string, mode = 'smart') {
    const folder = join(shared.folder, name)
    const assets = { directory: 'public', binding: 'ASSETS' }
    await writeFiles(folder, {
      'wrangler.json': { main: 'main.js', compatibility_date: '2025-10-08', assets, placement: { mode } },
      'main.js': worker(version),
      'public/file.txt': 'a file',
    })
    return {
      ...(await prepareFolder(await Project.open(folder), undefined, {})),
      name,
      network: shared.network,
    }
  }
  const at = ({ address, httpPort: port }: NetworkEdge, path: string, more: Partial<PageRequest> = {}) =>
    ({ address, port, host: site, path, ...more }) satisfies PageRequest
  const atAll = (path: string, more?: Partial<PageRequest>) =>
    Promise.all(shared.network.edges.map(edge => loadPage(at(edge, path, more))))
  const oneProcessOf = (host: string): Promise<string> =>
    until(`one process answers for ${host}`, 60_000, async () => {
      const ids = new Set((await atAll('/', { host })).map(({ headers }) => headers['x-process']))
      return ids.size === 1 ? ([...ids][0] as string | undefined) : undefined
    })

  before(async () => {
    await publishFolder(await project('placed', 'live'))
    home = await oneProcessOf(site)
  })

  test('sees the same request as without placement, whatever the visitor claims', async () => {
    await publishFolder(await project('unplaced', 'live', 'off'))
    const forged = Buffer.from('{"route":"{}","address":"192.0.2.1"}').toString('base64')
    const headers = { 'x-inxt-shield': `function ${forged}`, 'x-forwarded-for': '192.0.2.2', 'x-own': 'kept' }
    const more = { headers: { ...headers, 'x-inxt-request-id': 'forged' }, localAddress: '127.0.0.9' }
    const placed = await atAll('/a%20b?c', more)
    const unplaced = await until('all edges have the other site', 60_000, async () => {
      const pages = await atAll('/a%20b?c', { ...more, host: 'unplaced.inxt' })
      return pages.every(({ status }) => status === 200) ? pages : undefined
    })
    assert.equal(new Set(unplaced.map(({ headers }) => headers['x-process'])).size, unplaced.length)
    for (const [i, { headers, body }] of placed.entries()) {
      const seen = JSON.parse(`${body}`)
      const expected = JSON.parse(`${unplaced[i]!.body}`.replaceAll('unplaced.inxt', site))
      expected.fields['x-inxt-request-id'] = headers['x-inxt-request-id']
      assert.deepEqual(seen, expected)
      assert.deepEqual(
        [headers['x-process'], headers['x-inxt-shield'], seen.cf.colo, seen.fields['cf-connecting-ip']],
        [home, undefined, shared.network.edges[i]!.address, '127.0.0.9'],
      )
    }
  })

  test('gets large bodies, reads its files, and fails with the usual page', async () => {
    const body = randomBytes(500_000).toString('hex')
    for (const page of await atAll('/echo', { method: 'POST', body }))
      assert.ok(page.headers['x-process'] === home && `${page.body}` === body)
    for (const page of await atAll('/asset')) assert.equal(`${page.body}`, 'a file')
    for (const page of await atAll('/file.txt')) assert.doesNotMatch(`${page.headers.via}`, /,/)
    for (const page of await atAll('/throw', { method: 'POST' }))
      assert.match(`${page.status} ${page.body}`, /^500 .*threw an error/s)
  })

  test('a failure has one id in the response, the request log and the output at the home edge', async () => {
    const request = { network: shared.network, site: 'placed' }
    for (const { headers } of await atAll('/throw')) {
      const id = `${headers['x-inxt-request-id']}`
      assert.equal((await readRequests({ ...request, id })).requests.length, 1)
      await until('the output has the id', 60_000, async () =>
        (await readLogs(request)).find(({ requestId }) => requestId === id),
      )
    }
  })

  test('streams in both directions, and holds WebSockets', async () => {
    for (const edge of shared.network.edges) {
      const upload = beginRequest(at(edge, '/echo', { method: 'POST' }))
      upload.write('first')
      const [response] = await once(upload, 'response')
      assert.equal(`${(await once(response, 'data'))[0]}`, 'first')
      await once(upload.end() && response, 'end')

      const key = { 'sec-websocket-key': randomBytes(16).toString('base64'), 'sec-websocket-version': '13' }
      const headers = { connection: 'Upgrade', upgrade: 'websocket', ...key }
      const socket: Socket = (await once(beginRequest(at(edge, '/socket', { headers })).end(), 'upgrade'))[1]
      // A text frame with "a", and a mask of zeros (RFC 6455 §5.2).
      socket.write(Buffer.from([0x81, 0x81, 0, 0, 0, 0, 0x61]))
      assert.equal(`${(await once(socket, 'data'))[0].subarray(2)}`, `a${home}`)
      socket.destroy()
    }
  })

  test('runs a preview in a process of its own', async () => {
    const { hostname: host } = new URL((await previewFolder(await project('placed', 'preview'))).url)
    assert.notEqual(await oneProcessOf(host), home)
    for (const { body, headers } of await atAll('/', { host }))
      assert.deepEqual([JSON.parse(`${body}`).version, headers['x-robots-tag']], ['preview', 'noindex'])
  })

  test('can be placed by a _functions.json of its own', async () => {
    const folder = join(shared.folder, 'own')
    await writeFiles(folder, {
      '_functions.json': { $schema: 'inxt:placement' },
      '_worker.js': worker('own'),
    })
    await publishFolder({ folder, name: 'placed-by-hand', network: shared.network })
    assert.notEqual(await oneProcessOf('placed-by-hand.inxt'), home)
  })

  test('is moved for a service binding too, and sees the URL of its caller', async () => {
    const folder = join(shared.folder, 'front')
    await writeFiles(folder, {
      '_functions.json': { services: { BACK: { site: 'placed' } } },
      '_worker.js': `export default {
        fetch: (request, env) => env.BACK.fetch('http://back.example' + new URL(request.url).pathname, request),
      }`,
    })
    await publishFolder({ folder, name: 'front', network: shared.network })
    const more = { host: 'front.inxt', localAddress: '127.0.0.9' }
    assert.equal(await oneProcessOf(more.host), home)
    for (const { body } of await atAll('/a', more)) {
      const { url, fields } = JSON.parse(`${body}`)
      assert.deepEqual([url, fields['cf-connecting-ip']], ['http://back.example/a', '127.0.0.9'])
    }
    for (const page of await atAll('/echo', { ...more, method: 'POST', body: 'form' }))
      assert.deepEqual([page.headers['x-process'], `${page.body}`], [home, 'form'])
  })

  test('is counted once', async () => {
    const counts = async (): Promise<number[]> => {
      const [found] = await readStatistics({ network: shared.network, sites: ['placed'], days: 2 })
      const calls = found!.services.find(
        ({ service, unit }) => service === 'functions' && unit === 'requests',
      )
      return [found!.edges.reduce((sum, { requests }) => sum + requests, 0), calls!.amount]
    }
    const earlier = await counts()
    const { length } = await atAll('/')
    assert.deepEqual(
      await counts(),
      earlier.map(count => count + length),
    )
  })
})
