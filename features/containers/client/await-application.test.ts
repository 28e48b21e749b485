import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { Network } from '../../../client/network/network-profile.ts'
import { awaitApplication } from './await-application.ts'

test('a failed first deployment does not advise a rollback', async () => {
  const failed = { peer: '1', edge: '192.0.2.1', state: 'starting', root: 'new', failedRoot: 'new' }
  const machines = [{ ...failed, rttMs: null, why: 'it ended' }]
  const text = JSON.stringify({ name: 'shop', root: 'new', count: 1, machines })
  await using server = createServer((_, response) => response.setHeader('connection', 'close').end(text))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  const session = { network: { edges, addressesFile: '' } as unknown as Network }
  await assert.rejects(awaitApplication(session, 'shop', { isFirst: true }), {
    hint: 'Fix the cause, and deploy again.',
  })
  await assert.rejects(awaitApplication(session, 'shop'), { hint: /inxt rollback shop/ })
})

test('an edge that does not answer for a moment does not end the wait', async () => {
  const machines = [{ peer: '1', edge: '192.0.2.1', state: 'running', root: 'new', rttMs: null, why: '' }]
  const text = JSON.stringify({ name: 'shop', root: 'new', count: 1, machines })
  let requests = 0
  await using server = createServer((_, response) =>
    ++requests <= 2 ? response.destroy() : response.setHeader('connection', 'close').end(text),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  const network = { edges, addressesFile: '', suffix: 'inxt' } as unknown as Network
  assert.deepEqual((await awaitApplication({ network }, 'shop')).machines, ['192.0.2.1'])
})
