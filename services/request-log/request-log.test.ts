import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ClockHistory } from '../../base/clock-history.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { linkPair } from '../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { aborted, dial, get, last, raw } from '../../edge/io/testing-server.ts'
import { originFailed } from '../../edge/pipeline/forward-to-origin.ts'
import { emptyResponse, type Handler } from '../../edge/semantics/message.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { ann, bob, TestNetwork } from '../testing-host.ts'
import { type ExportedPage, type RequestLogResponse, requestLogApi } from './api.ts'
import { batchTopic, openWorkerLog } from './io/worker-log.ts'
import { openRequestLog } from './request-log.ts'
import { endedRequest } from './testing-requests.ts'

const mib = 1024 * 1024
const hour = 'sinceMs=3600000'

async function bench(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-requests-'))
  const network = new TestNetwork()
  for (const name of ['shop', 'blog']) network.owners.set(name, ann)
  const world = { hasFullDisk: false, hasRight: true, clockErrorMs: 0 }
  const date = (): number => network.clock.now() + world.clockErrorMs
  const clockHistory = new ClockHistory(network.clock.now, date)
  t.mock.method(Date, 'now', date)
  const all = new AsyncDisposableStack()
  t.after(() => all.disposeAsync().then(() => rm(folder, { recursive: true })))
  const start = (retentionMs = 86_400_000) => {
    const settings = { 'requestLog.bytesMax': 4 * mib, 'requestLog.retentionMs': retentionMs }
    const host = network.start(1, { folder, settings, peers: { hasFullDisk: () => world.hasFullDisk } })
    const publishers = { caller: 'publisher', check: () => ({ isValid: () => world.hasRight }) }
    Object.assign(host, { publishers, date, clockHistory, countryOfClient: () => 'NL' })
    const { routes, requestLog } = openRequestLog(host)
    const [group, { main, thread: link }] = [new ThreadGroup(), linkPair(t)]
    requestLog!.share(group)
    group.add(main)
    const stack = all.use(host.stack)
    const log = openWorkerLog({ link, settings: host.settings, stack }, () => host.tenures.keyOf('shop'))
    const read = (query: string, name = 'shop') =>
      callRoute(routes!, requestLogApi.requests, { params: { name }, query }) as Promise<RequestLogResponse>
    return {
      host,
      link,
      log,
      read,
      page: (query: string) =>
        callRoute(routes!, requestLogApi.exportRequests, {
          params: { name: 'shop' },
          query,
        }) as Promise<ExportedPage>,
      stop: () => stack.disposeAsync(),
      paths: async (query = hour) => (await read(query)).requests.map(({ url }) => new URL(url).pathname),
      visit: (target: string, more = {}) =>
        log.add(host.tenures.keyOf('shop'), endedRequest({ target, begunAt: realClock.now(), ...more })),
      async serve(ingress: Handler) {
        const server = await serveHttp({
          address: '127.0.0.1',
          port: 0,
          log: host.log,
          meter: host.meter,
          ingress,
          requestLog: log,
        })
        t.after(() => server.close(0))
        return server.port
      },
    }
  }
  return { network, world, start, folder, file: join(folder, 'requests.sqlite') }
}

test('visitors who share an error page get their own ids, and each finds its line', async t => {
  const { serve, read } = (await bench(t)).start()
  const page = originFailed({ failure: 'down', what: 'it refused the connection' })
  const port = await serve(() => page)
  for (const agent of ['one', 'two']) {
    const text = await raw(
      port,
      get(
        '/a?secret',
        `User-Agent: ${agent}`,
        'Cookie: secret',
        'Referer: https://u:secret@news.example/a?secret',
        last,
      ),
    )
    const [, id] = /X-Inxt-Request-Id: (\w+).*Request id: \1<\/footer>/s.exec(text)!
    const { requests } = await read(`${hour}&id=${id}`)
    assert.equal(requests.length, 1)
    assert.partialDeepStrictEqual(requests[0], {
      id,
      agent,
      referrer: 'https://news.example/a',
      status: 502,
      client: '127.0.0.0/24',
      country: 'NL',
    })
    assert.match(requests[0]!.reason!, /it refused the connection/)
    assert.doesNotMatch(JSON.stringify(requests), /secret/)
  }
})

test('a search finds a country, slow responses, and a path as people type it', async t => {
  const { visit, paths } = (await bench(t)).start()
  visit('/api/slow?k=x', { begunAt: realClock.now() - 60_000 })
  visit('/quick')
  for (const query of ['slowerThanMs=50000', 'path=/api/*', 'path=/api/slow%3Fk=x'])
    assert.deepEqual(await paths(`${hour}&${query}`), ['/api/slow'])
  assert.deepEqual(await paths(`${hour}&country=nl`), ['/api/slow', '/quick'])
  assert.deepEqual(await paths(`${hour}&country=BR`), [])
})

test('a bug, a cut body and a client that leaves have their reasons', async t => {
  const { serve, read } = (await bench(t)).start()
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(1)
    throw new Fault('net/unreachable', 'the origin hung up')
  }
  const port = await serve(async ({ target, signal }) => {
    if (target === '/cut') return { status: 200, fields: [], body: broken(), sizeBytes: undefined }
    if (target === '/bug') throw new Error('secret')
    leaving.resetAndDestroy()
    await aborted(signal)
    return emptyResponse(200, [])
  })
  const leaving = dial(port)
  leaving.write(get('/slow'))
  for (const path of ['/bug', '/cut']) await raw(port, get(path, last))
  await eventually('all have ended', async () => (await read(hour)).requests.length === 3)
  assert.deepEqual((await read(hour)).requests.map(({ status, reason }) => `${status} ${reason}`).sort(), [
    '499 The client closed the connection before the response.',
    '500 Internal error: An error in the software of this edge ended the request.',
    '502 Status 200 was sent, but the page breaks off in the middle of its response. ' +
      'The response was cut off: the origin hung up',
  ])
})

test('searches outlast a restart, need the right, and show nothing to the next owner', async t => {
  const { network, world, start, file } = await bench(t)
  const first = start()
  first.visit('/old', { address: '2001:db8:1:2::3' })
  await network.pass(300_000, 300_000)
  first.visit('/new', { status: 404 })
  await first.paths()
  await first.stop()
  assert.equal((await stat(file)).mode & 0o777, 0o600)
  const { paths } = start()
  assert.deepEqual(await paths(), ['/old', '/new'])
  assert.deepEqual(await paths('sinceMs=60000'), ['/new'])
  for (const filter of ['untilMs=60000', 'client=2001:db8::/32', 'status=200', 'path=/o'])
    assert.deepEqual(await paths(`${hour}&${filter}`), ['/old'], filter)
  for (const filter of ['status=4xx', 'limit=1']) assert.deepEqual(await paths(`${hour}&${filter}`), ['/new'])
  await assert.rejects(paths(`${hour}&client=x`), { code: 'input/invalid' })
  network.owners.set('shop', bob)
  assert.deepEqual(await paths(), [])
  world.hasRight = false
  await assert.rejects(paths(), { code: 'access/denied' })
})

test('a full log drops the oldest lines of the largest site, and says so', async t => {
  const { network, start, file } = await bench(t)
  const { host, link, visit, paths, read, stop } = start()
  await network.pass(7_200_000, 7_200_000)
  visit('/quiet')
  const [line] = (await read(hour)).requests
  const text = JSON.stringify(Array(250).fill([1, { ...line, agent: 'x'.repeat(300) }]))
  for (let i = 0; i < 50; i++)
    link.send(batchTopic, { tenure: host.tenures.keyOf('blog'), lastAt: line!.at + i, text })
  const { total, beginsAt } = (await read(hour, 'blog')).summary!
  assert(total > 3000 && total < 5000, `${total} lines`)
  assert.equal(beginsAt, line!.at + 49 - total / 250)
  assert.deepEqual([await paths(), (await read(hour)).summary!.beginsAt], [['/quiet'], undefined])
  await stop()
  assert((await stat(file)).size <= 4 * mib)
})

test('an export has each line once, ends in spite of new ones, and reports what is lost meanwhile', async t => {
  const { network, world, start } = await bench(t)
  const { host, link, visit, page } = start()
  await network.pass(1000, 1000)
  visit('/first')
  const [line] = (await page('')).requests
  let count = 0
  const store = (batches: number): void => {
    for (let i = 0; i < batches; i++) {
      const lines = Array.from({ length: 250 }, () => [1, { ...line, at: Date.now(), url: `/${count++}` }])
      link.send(batchTopic, {
        tenure: host.tenures.keyOf('shop'),
        lastAt: Date.now(),
        text: JSON.stringify(lines),
      })
    }
  }
  store(24)
  const pages = [await page('')]
  while (pages.at(-1)!.next !== undefined) {
    await network.pass(1000, 1000)
    store(1)
    pages.push(await page(`cursor=${pages.at(-1)!.next}`))
  }
  const urls = pages.flatMap(({ requests }) => requests.map(({ url }) => url))
  assert.deepEqual([urls.length, new Set(urls).size], [6001, 6001])
  assert.ok(pages.length > 2 && pages.every(({ hasGap, isSampled }) => !hasGap && !isSampled))
  assert.equal((await page('path=/first')).requests.length, 1)
  store(120)
  await page('')
  assert.equal((await page(`cursor=${pages[0]!.next}`)).hasGap, true)
  await assert.rejects(page('cursor=1'), { code: 'input/invalid' })
  world.hasRight = false
  await assert.rejects(page(''), { code: 'access/denied' })
})

test('expired lines leave the disk, and turning the log off deletes it', async t => {
  const { network, start, folder, file } = await bench(t)
  const on = start(60_000)
  on.visit('/private')
  assert.deepEqual(await on.paths(), ['/private'])
  await network.pass(700_000, 100_000)
  assert.deepEqual(await on.paths(), [])
  assert.equal((await on.page(hour)).beginsAt, Date.now() - 60_000)
  for (const path of [file, `${file}-wal`]) assert(!(await readFile(path)).includes('/private'))
  await on.stop()
  const off = start(0)
  assert.equal((await off.read(hour)).summary!.isOn, false)
  await off.stop()
  assert.deepEqual(await readdir(folder), [])
})

test('a jump of the clock deletes no line, and lines with its dates expire too', async t => {
  const { network, world, start, file } = await bench(t)
  const edge = start(3_600_000)
  edge.visit('/before')
  assert.deepEqual(await edge.paths(), ['/before'])
  world.clockErrorMs = 365 * 86_400_000
  edge.visit('/during')
  await network.pass(700_000, 100_000)
  assert.deepEqual(await edge.paths(), ['/during'])
  world.clockErrorMs = 0
  await network.pass(700_000, 100_000)
  assert((await edge.paths()).includes('/before'))
  await network.pass(7_200_000, 100_000)
  assert.deepEqual(await edge.paths(), [])
  assert.doesNotMatch(await readFile(file, 'latin1'), /\/before|\/during/)
})

test('after damage or a full disk, the log goes on and says since when it is complete', async t => {
  const { network, world, start, file } = await bench(t)
  let edge = start()
  const changes = [(text: string) => text.replaceAll('/page', '/fake'), (text: string) => `junk${text}`]
  for (const change of changes) {
    edge.visit('/page')
    assert.deepEqual(await edge.paths(), ['/page'])
    await edge.stop()
    await writeFile(file, change(await readFile(file, 'latin1')), 'latin1')
    await network.pass(1000, 1000)
    edge = start()
    if (change === changes[0]) await assert.rejects(edge.paths(), { code: 'edge/failed' })
    assert.partialDeepStrictEqual((await edge.read(hour)).summary, { total: 0, beginsAt: Date.now() })
  }
  await network.pass(1000, 1000)
  world.hasFullDisk = true
  edge.visit('/page')
  assert.partialDeepStrictEqual((await edge.read(hour)).summary, { total: 0, beginsAt: Date.now() })
})

test('following works without the stored log, counts its losses, and ends by itself', async t => {
  const { network, start } = await bench(t)
  const { visit, read, log } = start(0)
  visit('/before')
  const { last: first } = await read('')
  for (const address of ['2001:db8:1:2::3', '192.0.2.77']) visit('/a', { address })
  const clients = async (more = '') => (await read(`after=${first}${more}`)).requests.map(one => one.client)
  assert.deepEqual(await clients(), ['2001:db8:1::/48', '192.0.2.0/24'])
  assert.equal((await clients('&addresses=full'))[1], '192.0.2.77')
  for (let i = 0; i < 2003; i++) visit('/a')
  const { dropped, requests } = await read(`after=${first + 2}`)
  assert.deepEqual([dropped, requests.length], [3, 2000])
  const keyBeforeSale = log.keyOf('shop.inxt')!
  network.owners.set('shop', bob)
  await clients()
  log.add(keyBeforeSale, endedRequest())
  assert.deepEqual(await clients(), [])
  await network.pass(16_000, 1000)
  await eventually('the thread stops recording', async () => log.keyOf('shop.inxt') === undefined)
})
