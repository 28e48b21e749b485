import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { realRandom } from '../../base/io/secure-random.ts'
import { createEdgeTimes } from './measure-edges.ts'

test('an edge that has left the registry is dropped, although it still accepts connections', async () => {
  await using server = createServer(socket => socket.destroy())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const departed = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port, httpsPort: 443 }
  let edges = [departed]
  const times = createEdgeTimes(() => edges, realRandom)
  const near = () => times.near().map(({ edge }) => edge)
  await times.refresh()
  assert.deepEqual(near(), edges)
  edges = [{ ...departed, address: 'localhost' }]
  assert.deepEqual(near(), [])
  await times.refresh()
  assert.deepEqual(near(), edges)
})
