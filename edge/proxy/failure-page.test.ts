import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'

test("a site's _502.html replaces the edge's page, but no error of the origin itself", async t => {
  const { url: origin } = await startOrigin(t, ({ url }, to) =>
    url === '/own' ? to.writeHead(502).end('own') : to.destroy(),
  )
  const edge = await startEdge(t, { origin, files: { '_502.html': 'Back soon' } })
  for (const method of ['GET', 'POST', 'HEAD']) {
    const { status, text, headers } = await edge.send('/', { method })
    assert.deepEqual(
      [status, text, headers['cache-control'], headers['content-length'], headers['content-security-policy']],
      [502, method === 'HEAD' ? '' : 'Back soon', 'no-store', '9', undefined],
    )
  }
  assert.equal((await edge.send('/own')).text, 'own')
  assert.match((await edge.send('/', { headers: { 'user-agent': 'inxt' } })).text, /origin server failed/)
})

test('an ordinary page named 502.html is no error page', async t => {
  const { url: origin } = await startOrigin(t, (_, to) => to.destroy())
  const edge = await startEdge(t, { origin, files: { '502.html': 'Invoice 502' } })
  assert.match((await edge.send('/')).text, /origin server failed/)
})
