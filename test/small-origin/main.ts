// `npm run test:long -- small-origin`: an edge answers every visitor that nginx with a cache answers, in front of
// Django under gunicorn's default workers. On a bad day its default settings do as well as a tuned nginx.
// It needs root, and Debian's gunicorn, python3-django and nginx.

import assert from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { delay } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { sloppyResponses } from '../../edge/http1/testing-responses.ts'
import { must } from '../applications/origins.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { inxtPath } from '../harness/processes.ts'
import { beginRequest } from '../harness/visitor.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { besideScraper, duringHang, summary } from './bad-days.ts'
import { nginxAddress, oneWayMs, origins, startServers, ttlS } from './servers.ts'

enterPrivateNetwork()
assert.ok(process.env['INXT_NETWORK_OWNER'] && isNetworkPrivate(), 'This needs root and network namespaces.')

const folder = await mkdtemp(join(tmpdir(), 'inxt-small-origin-'))
process.env['HOME'] = folder
const data = ['--data', join(folder, '.inxt')]
const inxt = (...words: string[]) => must(process.execPath, [inxtPath, ...words, ...data])
const addresses = { nginx: nginxAddress, edge: '' }
let visitors = 0

type Begin = (path: string, headers?: object, method?: string) => ClientRequest

/** Sends each request from a new address by default, and gives up before gunicorn kills its worker after 30 s. */
const through =
  (proxy: keyof typeof addresses, site: keyof typeof origins, from?: string): Begin =>
  (path, headers, method = 'GET') =>
    beginRequest({
      address: addresses[proxy],
      localAddress: from ?? `127.200.${++visitors >> 7}.${1 + (visitors & 127)}`,
      method,
      path,
      host: `${site}.inxt`,
      headers: { ...headers },
      signal: AbortSignal.timeout(25_000),
    })

async function responseTo(sent: ClientRequest, body?: Buffer): Promise<IncomingMessage> {
  const [response] = await once(sent.end(body), 'response')
  if (response.statusCode !== 200) assert.fail(`${sent.path}: ${response.statusCode} ${await text(response)}`)
  return response
}

const read = async (sent: ClientRequest, body?: Buffer) => text(await responseTo(sent, body))
const differentPages = async (count: number, begin: (i: number) => ClientRequest) =>
  new Set(await Promise.all(Array.from({ length: count }, (_, i) => read(begin(i)))))

describe('a small origin', () => {
  const stack = new AsyncDisposableStack()
  let servers: Awaited<ReturnType<typeof startServers>>
  const flags = [...data, '--edges', '1', '--http-port', '80', '--set', 'http.workers=2']
  let devnet: Devnet
  before(async () => {
    stack.defer(() => removeFolder(folder))
    servers = await startServers(folder, stack)
    devnet = await startDevnet({ flags })
    stack.defer(() => devnet[Symbol.asyncDispose]())
    addresses.edge = devnet.edges[0]!.address
    for (const [label, url] of Object.entries(origins)) await inxt('proxy', label, url)
  })
  after(() => stack.disposeAsync())

  for (const proxy of ['nginx', 'edge'] as const) {
    const django = through(proxy, 'django')

    test(`${proxy}: a crowd on a slow page takes one worker`, async () => {
      const crowd = differentPages(100, () => django('/news?seconds=6'))
      assert.equal(await read(django('/')), 'page')
      assert.equal((await crowd).size, 1)
    })

    test(`${proxy}: a burst on different paths is served`, async () => {
      assert.deepEqual([...(await differentPages(800, i => django(`/${i}`)))], ['page'])
    })

    test(`${proxy}: slow uploads hold no worker, and arrive whole also in chunks`, async () => {
      const body = randomBytes(400_000)
      const sized = { 'content-length': body.length }
      const uploads = [sized, sized, {}, {}].map(headers => django('/upload', headers, 'POST'))
      for (let at = 0; at < 300_000; at += 30_000) {
        for (const upload of uploads) upload.write(body.subarray(at, at + 30_000))
        assert.equal(await read(django('/')), 'page')
      }
      for (const upload of uploads)
        assert.equal(await read(upload, body.subarray(300_000)), hash('sha256', body))
    })

    test(`${proxy}: slow readers hold no worker`, async () => {
      const unread = await Promise.all([1, 2, 3].map(i => responseTo(django(`/export/${i}`))))
      assert.equal(await read(django('/')), 'page')
      for (const response of unread) assert.equal((await buffer(response)).length, 40_000_000)
    })

    test(`${proxy}: no POST is lost when gunicorn with threads closes its connections`, async () => {
      const distant = through(proxy, 'distant')
      await differentPages(40, i => distant(`/${i}`))
      const post = async (afterMs: number): Promise<void> => {
        await delay(afterMs)
        const body = randomBytes(100)
        assert.equal(await read(distant('/upload', {}, 'POST'), body), hash('sha256', body))
      }
      await Promise.all(Array.from({ length: 40 }, (_, i) => post(2000 - 2 * oneWayMs + 2 * i)))
    })

    test(`${proxy}: sloppy responses pass`, async () => {
      for (const [i, what] of Object.keys(sloppyResponses).entries()) {
        // nginx passes on header lines that node:http refuses.
        const url = `http://${addresses[proxy]}/${i}`
        assert.equal(
          await must('curl', ['-sS', '--noproxy', '*', '-H', 'Host: sloppy.inxt', url]),
          'a\r\n\r\nb',
          what,
        )
      }
    })

    test(`${proxy}: steady traffic follows the name of the origin`, async () => {
      const moving = through(proxy, 'moving')
      // Each proxy sees one move. After a move back, a thread that lags by a second would seem to have followed.
      const stops = ['127.0.0.20', '127.0.0.21']
      for (const address of proxy === 'nginx' ? stops : stops.toReversed()) {
        await servers.moveTo(address)
        await eventually(`requests reach ${address}`, async () => (await read(moving('/'))) === address)
      }
    })
  }

  test('edge: a crowd with cookies takes one worker after a purge', async () => {
    await inxt('purge', 'django', '--all')
    const django = through('edge', 'django')
    assert.equal((await differentPages(100, i => django('/news?seconds=6', { cookie: `sid=${i}` }))).size, 1)
  })

  test('edge: an expired address is used while the resolver pauses', async t => {
    servers.resolver.kill('SIGSTOP')
    t.after(() => servers.resolver.kill('SIGCONT'))
    await delay(1000 * ttlS)
    const moving = through('edge', 'moving')
    assert.deepEqual([...(await differentPages(20, i => moving(`/${i}`)))], ['127.0.0.20'])
  })

  const visit = (proxy: keyof typeof addresses, from?: string) => (path: string) =>
    read(through(proxy, 'shop', from)(path))

  test('beside a scraper, a visitor waits for no more pages than behind nginx', async t => {
    const scraped = async (proxy: keyof typeof addresses) => {
      const { aloneMs, firstWaitMs, waitsMs, pagesAhead, scraper } = await besideScraper(
        visit(proxy),
        visit(proxy, '127.201.0.1'),
      )
      t.diagnostic(`${proxy}: alone ${summary(aloneMs)}; beside the scraper ${summary(waitsMs)}`)
      t.diagnostic(`${proxy}: just after the scraper began, a visitor waited ${Math.round(firstWaitMs)} ms`)
      t.diagnostic(`${proxy}: ${pagesAhead} pages of the scraper ended during these visits`)
      t.diagnostic(`${proxy}: the scraper got ${scraper.pages} pages and ${scraper.errors} errors`)
      return pagesAhead
    }
    const behindNginx = await scraped('nginx')
    assert.ok((await scraped('edge')) <= behindNginx)
  })

  test('the 30 slow queries of one client reach an idle origin together', async t => {
    const load = async (proxy: keyof typeof addresses, round: number): Promise<number> => {
      const dashboard = through(proxy, 'dashboard', '127.201.0.2')
      const startedAt = performance.now()
      await differentPages(30, i => dashboard(`/query/${round}/${i}`))
      return performance.now() - startedAt
    }
    for (const round of [1, 2, 3]) {
      const nginxMs = await load('nginx', round)
      servers.queries.openMax = 0
      const edgeMs = await load('edge', round)
      t.diagnostic(
        `nginx ${Math.round(nginxMs)} ms, edge ${Math.round(edgeMs)} ms, ratio ${(edgeMs / nginxMs).toFixed(2)}`,
      )
      assert.equal(servers.queries.openMax, 30)
    }
  })

  test('while the origin hangs, every visitor gets the expired copy after the timeout', async t => {
    // The timeout of the tuned nginx.
    await devnet[Symbol.asyncDispose]()
    devnet = await startDevnet({ flags: [...flags, '--set', 'origin.headMs=5000'] })
    t.after(() => void (servers.shop.state = 'up'))
    for (const proxy of ['nginx', 'edge'] as const) {
      servers.shop.state = 'up'
      const { copies, waitsMs } = await duringHang(visit(proxy), () => void (servers.shop.state = 'hanging'))
      t.diagnostic(`${proxy}: ${copies} of ${waitsMs.length} visitors got the copy, ${summary(waitsMs)}`)
      assert.equal(copies, waitsMs.length, proxy)
    }
  })

  test('after a restart while the origin is down, every cached page is still served', async t => {
    const paths = Array.from({ length: 20 }, (_, i) => `/article/${i}?ttl=${i % 2 ? 1 : 600}`)
    const restartEdge = async (): Promise<void> => {
      await devnet[Symbol.asyncDispose]()
      devnet = await startDevnet({ flags })
    }
    for (const [proxy, restart] of [
      ['nginx', servers.restartNginx],
      ['edge', restartEdge],
    ] as const) {
      servers.shop.state = 'up'
      const before: string[] = []
      for (const path of paths) before.push(await visit(proxy)(path))
      servers.shop.state = 'down'
      await restart()
      const later = await Promise.all(paths.map(path => visit(proxy)(path).catch(() => 'an error')))
      t.diagnostic(
        `${proxy}: ${later.filter((page, i) => page === before[i]).length} of ${paths.length} pages`,
      )
      assert.deepEqual(later, before, proxy)
    }
  })
})
