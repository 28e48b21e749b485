import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startOrigin } from '../testing-proxy.ts'
import { createOrigin } from './origin-client.ts'
import { createOriginClients } from './origin-clients.ts'

test('a client that makes room for another one finishes its request', async t => {
  const clients = createOriginClients(1)
  t.after(() => clients.clear())
  const open = () => createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000 })
  const { url } = await startOrigin(t, (_, to) => {
    clients.set('second', open())
    setImmediate(() => to.end())
  })
  const first = open()
  clients.set('first', first)
  const request = { method: 'GET', path: '/', fields: [], body: undefined, upgrade: undefined, client: '' }
  const outcome = await first.request({ ...request, signal: t.signal })
  assert.equal('status' in outcome && outcome.status, 200)
})
