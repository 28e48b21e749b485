import assert from 'node:assert/strict'
import type { RequestListener } from 'node:http'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createOrigin } from '../io/origin/origin-client.ts'
import { serveHttp } from '../io/server.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import { type Handler, withChanges } from '../semantics/message.ts'

/** Starts an origin, a shield that serves the version `root`, and an edge that uses it. */
async function shielded(t: TestContext, answer: RequestListener, root = 'root') {
  const { url, seen } = await startOrigin(t, answer)
  const site = { origin: url, settings: { shield: true } }
  const sites = { find: () => ({ root, sequence: 1 }), labelOfDomain: () => 'shop' }
  const shield = await startEdge(t, { ...site, ingress: { sites } })
  const ingress: Handler = request => shield.ingress(withChanges(request, { isFromEdge: true }))
  const server = await serveHttp({
    address: '127.0.0.1',
    port: 0,
    ingress,
    log: silentLog,
    meter: createMeter(),
  })
  const way = createOrigin({
    url: `http://127.0.0.1:${server.port}`,
    connectMs: 20_000,
    headMs: 60_000,
    idleMs: 60_000,
  })
  t.after(() => Promise.all([way.close(), server.close(0)]))
  const { send } = await startEdge(t, { ...site, otherEdges: { shieldOf: async () => way } })
  const proxiesPassed = () => seen.map(({ headersDistinct }) => headersDistinct['cdn-loop']!.length)
  return { send, seen, proxiesPassed }
}

test('a request that the origin drops behind the shield is not sent again', async t => {
  const { send, proxiesPassed } = await shielded(t, ({ socket }) => socket.destroy())
  assert.equal((await send('/once')).status, 502)
  assert.deepEqual(proxiesPassed(), [2])
})

test('a shield with another version of the site declines before it asks the origin', async t => {
  const { send, proxiesPassed } = await shielded(t, (_, to) => to.end('page'), 'newer')
  assert.equal((await send('/once')).text, 'page')
  assert.deepEqual(proxiesPassed(), [1])
})

test('an edge that has seen a 404 does not take the copy of the shield', async t => {
  let status = 200
  const { send, seen } = await shielded(t, (_, to) =>
    to.writeHead(status, { 'cache-control': 'max-age=600' }).end(),
  )
  await send('/file')
  assert.equal(seen[0]!.headers['x-inxt-shield'], undefined)
  status = 404
  await send('/file', { method: 'HEAD', headers: { 'cache-control': 'no-cache' } })
  status = 503
  assert.equal((await send('/file')).status, 503)
})
