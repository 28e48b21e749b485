import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { useOwnEdge } from '../../base/io/own-edge.ts'
import { createSteps, type ProgressEvent } from '../operations/progress.ts'
import { confirmAtEdges } from './await-access-change.ts'

const fail = () => Promise.reject(new Fault('chain/unreachable', 'no answer'))
const silentChain = {
  rpc: { url: 'http://chain.test', call: fail, request: fail },
  addresses: { contracts: { EdgeRegistry: {} } },
}

test('a change that no edge confirms is not shown as applied, and is no error', async () => {
  await using server = createServer(socket => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const chain = {
    ...silentChain,
    edges: [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }],
  }
  const events: ProgressEvent[] = []
  const steps = createSteps(event => events.push(event))
  assert.deepEqual(await confirmAtEdges(chain as never, 7, steps), {
    block: 7,
    unconfirmedEdges: ['127.0.0.1'],
  })
  assert.equal(events.at(-1)!.state, 'failed')
  assert.match(events.at(-1)!.title, /is recorded, but no edge/)
})

test('a restored server asks its own edge at the present address, and the others as listed', async () => {
  await using server = createServer(socket => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const httpPort = (server.address() as AddressInfo).port
  const [former, present] = ['192.0.2.8', '192.0.2.9'] as const
  const ports = [httpPort, 443].map(registered => ({ registered, listening: httpPort }))
  // Both addresses lead to the test's server, and the last one counts as the own.
  for (const address of [former, present])
    useOwnEdge({ address, hasAddress: false, listensAt: '127.0.0.1', ports })
  const keys = ['a', 'b'].map(digit => `0x${digit.repeat(64)}`)
  const chain = { ...silentChain, edges: keys.map(peerKey => ({ address: former, httpPort, peerKey })) }
  const asked = async (ownPeerKey?: string) =>
    (await confirmAtEdges(chain as never, 7, createSteps(), ownPeerKey)).unconfirmedEdges
  assert.deepEqual(await asked(keys[0]), [present, former])
  assert.deepEqual(await asked(), [former, former])
})
