import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { createGuard } from '../../../base/io/public-address.ts'
import { callReceiver } from './call-receiver.ts'

test('reports how a receiver answered, without its URL', async t => {
  const server = createServer(({ url }, response) => {
    if (url === '/reset') response.destroy()
    else response.writeHead(Number(url!.slice(-3)), { 'retry-after': '7' }).end(url)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const call = (path: string, allowed = ['127.0.0.1/32']) =>
    callReceiver(
      createHttpClient({ connectionsMax: 1, guard: createGuard({ allowed, isOurs: () => false }) }),
      `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
    )
  assert.equal(await call('/204'), undefined)
  assert.deepEqual(await call('/429'), {
    why: 'it answered with status 429',
    isAnswered: true,
    retryAfterMs: 7000,
  })
  assert.equal((await call('/api/webhooks/1/429'))?.retryAfterMs, 7)
  assert.equal((await call('/api/v10/webhooks/1/429'))?.retryAfterMs, 7000)
  assert.equal((await call('/302'))?.why, 'it answered with status 302')
  assert.deepEqual(await call('/reset'), { why: 'the request failed with ECONNRESET', isAnswered: false })
  assert.match((await call('/204', []))!.why, /origin.privateNetworks/)
})
