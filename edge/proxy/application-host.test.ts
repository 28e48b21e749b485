import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createOrigin } from '../io/origin/origin-client.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'

test("an application gets the visitor's host on a domain, unless _proxy.json says otherwise", async t => {
  const { url, seen } = await startOrigin(t, (_, response) => response.end())
  const client = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  t.after(() => client.close())
  const opened: string[] = []
  const open = (origin: string, site: string) => {
    opened.push(`${origin} ${site}`)
    return client
  }
  for (const origins of [undefined, { 'app:api.shop': { host: 'inner.example' } }]) {
    const files = {
      _redirects: '/* app:api.shop 200!',
      ...(origins && { '_proxy.json': JSON.stringify({ origins }) }),
    }
    const edge = await startEdge(t, { files, pull: { open } })
    const response = await edge.open('/', {
      headers: { host: 'www.shop.example', 'x-forwarded-proto': 'https' },
    })
    response.resume()
  }
  assert.deepEqual(
    seen.map(
      ({ headers }) => `${headers.host} ${headers['x-forwarded-host']} ${headers['x-forwarded-proto']}`,
    ),
    ['www.shop.example www.shop.example http', 'inner.example www.shop.example http'],
  )
  assert.equal(opened[0], 'http://api.shop.app.internal shop')
})
