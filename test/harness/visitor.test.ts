import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { loadPage } from './visitor.ts'

test('a connection that was accepted while the test process was blocked is no failure', async () => {
  await using server = createServer((_, response) => response.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  // From here, the event loop runs its timers before it polls the sockets.
  await setImmediate()
  const loading = loadPage({ address: '127.0.0.1', port, host: 'example.com', connectMs: 1 })
  await new Promise(resolve => process.nextTick(resolve))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  assert.equal((await loading).status, 200)
})
