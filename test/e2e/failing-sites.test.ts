// Real origins begin to fail in ways that their status line does not show, beside healthy ones with awkward visitors.
// The test reads the statistics, the request log, the states and the messages of a private network.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, get, type RequestListener, type ServerResponse } from 'node:http'
import { connect } from 'node:http2'
import { type AddressInfo, connect as dial } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { delay } from '../../base/io/clock.ts'
import { writeWhole } from '../../base/io/file.ts'
import * as inxt from '../../client/inxt.ts'
import { until } from '../harness/processes.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

const html = { 'content-type': 'text/html', 'cache-control': 'no-store' }
const page = (response: ServerResponse) => response.writeHead(200, html).end('<html></html>')
const redirect = (response: ServerResponse, location: string) => response.writeHead(302, { location }).end()
const scraper = '127.0.0.99'

function cut(headers: Record<string, string>): RequestListener {
  return ({ method, socket }, response) => {
    response.writeHead(200, headers)
    if (method === 'HEAD') response.end()
    else response.write('<html>', () => socket.end())
  }
}

/** What each origin does after it has served its start page, and the cause that must be reported. */
const broken: Record<string, [RequestListener, RegExp]> = {
  cut: [cut(html), /breaks off/],
  cached: [cut({ ...html, 'cache-control': 'max-age=600', 'content-length': '1000' }), /breaks off/],
  hanging: [
    ({ method }, response) =>
      method === 'HEAD' ? page(response) : response.writeHead(200, html).write('<html>'),
    /stalls/,
  ],
  loop: [(_, response) => redirect(response, '/'), /loop/],
  circle: [({ url }, response) => redirect(response, url === '/' ? '/en/' : '/'), /loop/],
  gone: [(_, response) => response.writeHead(404).end(), /404 for its start page/],
  limited: [(_, response) => response.writeHead(429).end(), /refuses most visitors with 429/],
}

const healthy: Record<string, RequestListener> = {
  api: (_, response) => response.writeHead(404).end(),
  scraped: ({ headers }, response) =>
    headers['x-forwarded-for'] === scraper ? response.writeHead(429).end() : page(response),
  events: (_, response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n\n'),
  // Its visitors leave before the end.
  endless: (_, response) => {
    const timer = setInterval(() => response.write('<p>'), 200)
    response.writeHead(200, html).once('close', () => clearInterval(timer))
  },
}

const cuttingFunction = `export default {
  fetch: () => new Response(new ReadableStream({
    start: body => body.enqueue(new TextEncoder().encode('<html>')),
    // The platform sends the head before this fails.
    pull: () => scheduler.wait(50).then(() => Promise.reject(new Error('the database is gone'))),
  }), { headers: { 'content-type': 'text/html' } }),
}`

describe('sites whose visits fail', () => {
  const stack = new AsyncDisposableStack()
  const causes = {
    ...Object.fromEntries(Object.entries(broken).map(([site, [, cause]]) => [site, cause])),
    script: /breaks off/,
  }
  const sites = [...Object.keys(causes), ...Object.keys(healthy), 'restarted']
  const messages: { text: string; began: { what: string; subjects: string[] }[] }[] = []
  /** What the origins have received from health checks. */
  const checks = new Set<string>()
  const startedAt = Promise.withResolvers<number>()
  let team: TeamNetwork
  let network: inxt.Network
  let hasBroken = false
  let isRestarting = false

  async function listen(answer: RequestListener): Promise<string> {
    const server = createServer((request, response) => {
      const { method, url, headers } = request
      if (headers['user-agent'] === 'inxt-health-check')
        checks.add(`${method} ${url} for ${headers['x-forwarded-for'] ?? 'no address'}`)
      answer(request, response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => server.close().closeAllConnections())
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }

  /** A visitor follows two redirects and waits six seconds. Those with an odd number use HTTP/2. */
  async function visit(site: string, visitor: number, path = '/', redirects = 2): Promise<void> {
    const { address, httpPort } = team.edges[0]!
    const [url, host] = [`http://${address}:${httpPort}`, `${site}.${team.suffix}`]
    const options = { localAddress: `127.0.0.${visitor}`, signal: AbortSignal.timeout(6000) }
    const createConnection = () => dial({ ...options, host: address, port: httpPort })
    const session = visitor % 2 === 1 ? connect(url, { createConnection }).on('error', () => {}) : undefined
    let location: string | undefined
    const request =
      session
        ?.request({ ':authority': host, ':path': path }, options)
        .on('response', head => (location = head.location))
        .resume() ??
      get(url + path, { ...options, headers: { host }, agent: false }, response => {
        location = response.on('error', () => {}).resume().headers.location
      })
    await new Promise(resolve => request.on('error', () => {}).once('close', resolve))
    session?.destroy()
    if (location !== undefined && redirects > 0) await visit(site, visitor, location, redirects - 1)
  }

  const states = async () =>
    new Map((await inxt.readSitesHealth({ network })).sites.map(one => [one.site, one]))

  before(async () => {
    team = await startTeamNetwork(1, stack, [['origin.privateNetworks=127.0.0.1/32', 'origin.ports=1-65535']])
    for (const kind of ['CONFIG', 'CACHE']) process.env[`XDG_${kind}_HOME`] = join(team.folder, 'ada')
    await team.json('ada', `network join ${team.invitation} --as ada`)
    await team.json('server', `network role ada administrator --data ${team.edges[0]!.data}`)
    network = await inxt.openNetwork(team.suffix)
    const proxy = async (site: string, answer: RequestListener) =>
      inxt.proxySite({ network, site, settings: { origin: await listen(answer) }, skipTrial: true })
    for (const [site, [answer]] of Object.entries(broken)) {
      await proxy(site, (request, response) => (hasBroken ? answer(request, response) : page(response)))
      await visit(site, 2)
    }
    for (const [site, answer] of Object.entries(healthy))
      await proxy(site, (request, response) =>
        (hasBroken && request.method === 'GET') || site === 'api'
          ? answer(request, response)
          : page(response),
      )
    await proxy('restarted', (_, response) => (isRestarting ? response.writeHead(502).end() : page(response)))
    await writeWhole(join(team.folder, 'script/_worker.js'), cuttingFunction)
    await inxt.publish(join(team.folder, 'script'), 'script', { network, skipTrial: true })
    const webhook = await listen(async (request, response) => {
      messages.push((await json(request)) as (typeof messages)[number])
      response.end()
    })
    await inxt.changeNotifications({ network, webhook })
    hasBroken = isRestarting = true
    startedAt.resolve(performance.now())
    void delay(20_000).then(() => (isRestarting = false))
    let turn = 0
    const visitors = setInterval(() => {
      for (const site of sites) void visit(site, 2 + (turn % 9))
      for (let i = 0; i < 5; i++) void visit('scraped', Number(scraper.split('.')[3]))
      turn++
    }, 1000)
    stack.defer(() => clearInterval(visitors))
  })
  after(() => stack.disposeAsync())

  test('the state shows each failure with its cause, and a restart too', async t => {
    const waiting = new Map(Object.entries({ ...causes, restarted: /502|server error/ }))
    await until('all failures are shown', 60_000, async () => {
      for (const { site, state, reason } of (await states()).values())
        if (state === 'failing' && waiting.get(site)?.test(reason)) waiting.delete(site)
      assert.deepEqual([...waiting.keys()], [])
      return true
    })
    t.diagnostic(`after ${Math.round((performance.now() - (await startedAt.promise)) / 1000)} s`)
  })

  test('messages name the lasting failures, and neither the restart nor a healthy site', async t => {
    const reported = () => messages.flatMap(({ began }) => began.flatMap(({ subjects }) => subjects))
    await until(
      'all failures are reported',
      120_000,
      async () => Object.keys(causes).every(site => reported().includes(site)) || undefined,
    )
    t.diagnostic(`after ${Math.round((performance.now() - (await startedAt.promise)) / 1000)} s`)
    for (const { text } of messages) t.diagnostic(text)
    assert.deepEqual(new Set(reported()), new Set(Object.keys(causes)))
    assert.deepEqual(new Set((await states()).keys()), new Set(Object.keys(causes)))
  })

  test('the statistics and the request log have the failures as server errors', async () => {
    const statuses = { cut: 502, cached: 502, script: 502, hanging: 504, loop: 508, circle: 508 }
    const statistics = await inxt.readStatistics({ network, sites, days: 2 })
    const withErrors = statistics
      .filter(({ edges }) => edges[0]!.serverErrors > 0)
      .map(({ name }) => name.split('.')[0])
    assert.deepEqual(new Set(withErrors), new Set([...Object.keys(statuses), 'restarted']))
    for (const [site, status] of Object.entries(statuses)) {
      const { stdout } = await team.run('ada', `logs ${site} --requests --status ${status} --export jsonl`)
      assert.match(stdout, /Status (200|302) was sent, but the page/, site)
    }
  })

  test('`inxt doctor` fails for a site that has lost its start page', async () => {
    const { code, stdout } = await team.run('ada', 'doctor gone')
    assert.match(stdout, /gone: it answers 404 for its start page/)
    assert.equal(code, 1)
  })

  test('health checks have requested only the start page, and in the name of no client', () => {
    assert.deepEqual([...checks], ['HEAD / for no address'])
  })

  test('a restarted edge lists the problem of a failing origin from the start', async () => {
    const edge = team.edges[0]!
    const hasProblem = async () => {
      const response = await fetch(`http://${edge.address}:${edge.httpPort}/inxt/status`)
      const { problems } = (await response.json()) as EdgeStatus
      return problems?.some(({ kind }) => kind === 'origin') || undefined
    }
    await until('an origin is a problem', 60_000, hasProblem)
    await team.kill(edge)
    await team.restart(edge)
    assert.ok(await hasProblem())
  })

  test('the sites are live again when their origins work', async () => {
    hasBroken = false
    await until('only the function fails', 60_000, async () => {
      assert.deepEqual([...(await states()).keys()], ['script'])
      return true
    })
  })
})
