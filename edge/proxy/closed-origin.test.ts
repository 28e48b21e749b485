import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createOrigin } from '../io/origin/origin-client.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'
import type { Origin } from './origin-messages.ts'

test('the cache does not answer for an application that is closed to the site', async t => {
  const { url, seen } = await startOrigin(t, (_, to) =>
    to.setHeader('Cache-Control', 'max-age=600, stale-if-error=600').end('page'),
  )
  const client = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => client.close())
  let isClosed = false
  const open = (): Origin => ({
    name: client.name,
    isClosed: async () => isClosed,
    request: async request => (isClosed ? { failure: 'refused', what: 'closed' } : client.request(request)),
  })
  for (const more of [{}, { '_proxy.json': JSON.stringify({ origins: { 'app:api.shop': {} } }) }]) {
    const files = { _redirects: '/* app:api.shop 200!', ...more }
    const { send } = await startEdge(t, { files, pull: { open } })
    const before = seen.length
    assert.deepEqual([(await send('/')).text, (await send('/')).text], ['page', 'page'])
    isClosed = true
    const headers = [{ range: 'bytes=0-1' }, { 'cache-control': 'only-if-cached' }]
    for (const sent of [{}, { method: 'HEAD' }, ...headers.map(headers => ({ headers }))])
      assert.equal((await send('/', sent)).status, 502, JSON.stringify(sent))
    isClosed = false
    assert.deepEqual([(await send('/')).text, seen.length], ['page', before + 1])
  }
})
