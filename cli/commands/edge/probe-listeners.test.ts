import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { listenTcp } from '../../../base/io/listen.ts'
import { callRoute } from '../../../edge/testing-routes.ts'
import { reachabilityApi } from '../../../services/reachability/api.ts'
import { createPortCheck } from '../../../services/reachability/io/port-check-route.ts'
import { openProbeListeners } from './probe-listeners.ts'

/** A port that was free a moment ago. */
async function freePort(): Promise<number> {
  const server = createServer()
  const port = await listenTcp(server, 'TCP', { address: '127.0.0.1', port: 0 })
  await new Promise(resolve => server.close(resolve))
  return port
}

const routes = createPortCheck()
const check = (query: string) => callRoute(routes, reachabilityApi.ports, { client: '127.0.0.1', query })

test('an edge reaches the ports of a machine that prepares to run another one, and no others', async () => {
  const [http, dns, closed] = [await freePort(), await freePort(), await freePort()]
  await using _ = await openProbeListeners(['127.0.0.1'], [http], dns)
  const found = await check(`tcp=${http},${closed}&dns=${dns}`)
  assert.deepEqual(found, {
    address: '127.0.0.1',
    tcp: { [http]: true, [closed]: false },
    dns: { [dns]: true },
  })
  await assert.rejects(openProbeListeners(['127.0.0.1'], [http], dns), error =>
    isFault(error, 'net/port-taken'),
  )
})

test('ports are checked a few at a time', async () => {
  for (const query of ['tcp=1,2,3,4,5', 'tcp=0', 'tcp=70000', 'dns=x'])
    await assert.rejects(check(query), error => isFault(error, 'input/invalid'))
})
