import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { type OrderRequest, orderServices } from './order-services.ts'

/** The edge takes every order, and reports machines in these states, none of which has containers. */
async function requestTo(t: TestContext, ...states: readonly string[]): Promise<OrderRequest> {
  const common = { rttMs: null, root: '', why: '', architecture: 'amd64' }
  const machines = states.map((state, i) => ({ ...common, peer: `${i}`, edge: `192.0.2.${i}`, state }))
  const application = { name: 'shop', root: 'first', count: 1, machines }
  const server = createServer((request, response) =>
    response
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify(request.resume().method === 'GET' ? application : {})),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return {
    network: { edges: [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }] },
    chain: { addresses: { chainId: 1, contracts: { NameRegistry: { address: '0x' } } } },
    wallet: { sign: async () => `0x${'1'.repeat(130)}` },
    name: 'shop',
    deadlineMs: 0,
  } as unknown as OrderRequest
}

test('stop and restart fail while only an unreachable machine can have the containers', async t => {
  const request = await requestTo(t, 'silent', 'none')
  await assert.rejects(
    orderServices('stop', request),
    /the stop of shop has not finished yet\n192.0.2.0: silent/,
  )
  await assert.rejects(orderServices('restart', request), /nothing was restarted/)
})

test('a stop succeeds if all machines answer, and none has containers', async t => {
  assert.deepEqual(await orderServices('stop', await requestTo(t, 'refused', 'none')), { machines: [] })
})
