import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { createSteps, type ProgressEvent } from '../operations/progress.ts'
import { confirmAtEdges } from './await-access-change.ts'

test('a change that no edge confirms is not shown as applied, and is no error', async () => {
  await using server = createServer(socket => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const chain = {
    rpc: {
      url: 'http://chain.test',
      call: () => Promise.reject(new Fault('chain/unreachable', 'no answer')),
    },
    addresses: { contracts: { EdgeRegistry: {} } },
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
