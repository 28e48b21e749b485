import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { Fault, isFault } from '../../base/fault.ts'
import type { EdgeMonitor } from '../io/edge-monitor.ts'
import { registrationWaiter } from './await-registration.ts'

const unknown = () => Promise.reject(new Fault('name/invalid', 'the name is not registered'))

/** Returns a monitor of edges that answer probes with these states. */
async function edgesWith(states: readonly string[], stack: AsyncDisposableStack): Promise<EdgeMonitor> {
  const edges = await Promise.all(
    states.map(async state => {
      const server = createServer((_, response) => {
        response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
        response.end(JSON.stringify({ state, sequence: 0 }))
      })
      await once(stack.use(server).listen(0, '127.0.0.1'), 'listening')
      return { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
    }),
  )
  return { live: () => edges, requireBlocks() {} } as unknown as EdgeMonitor
}

test('an edge that lacks a name is given up when most have it, and not on the word of one', async () => {
  await using stack = new AsyncDisposableStack()
  const most = registrationWaiter(await edgesWith(['unknown', 'empty', 'empty'], stack), 'site')
  const one = registrationWaiter(await edgesWith(['unknown', 'unknown', 'empty'], stack), 'site')
  let isGivenUp = false
  let triesSince = 0
  const patient = one(async () => (isGivenUp && ++triesSince > 2 ? 'stored' : unknown()))
  await assert.rejects(most(unknown), error => isFault(error, 'name/invalid'))
  isGivenUp = true
  let tries = 0
  await assert.rejects(most(() => unknown().finally(() => tries++)))
  assert.deepEqual([tries, await patient], [1, 'stored'])
})
