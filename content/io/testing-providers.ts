// Providers on real sockets for tests, and the blocks of an edge that fetches from them.

import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import type { Provider } from '../fetch/provider-lookup.ts'
import { createBlocks } from '../store/get-block.ts'
import { createMemoryStore } from '../store/memory-store.ts'
import { createGateway } from './edge-gateway-client.ts'

const servers: Server[] = []
const gateway = createGateway({ connectMs: 1000, idleMs: 2000, connectionsMax: 8 })

/** Call it after all tests. */
export function closeProviders(): void {
  gateway.close()
  for (const server of servers) server.close().closeAllConnections()
}

/** Earlier providers are nearer. */
export async function listenAsProvider(answer: RequestListener): Promise<Provider & { rttMs: number }> {
  const server = createServer(answer)
  servers.push(server)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { id: `provider ${port}`, host: '127.0.0.1', port, rttMs: servers.length }
}

export function blocksFrom(
  providers: readonly Provider[],
  store = createMemoryStore({ bytesMax: 100_000_000 }),
  coldBelow = 1,
) {
  const meter = createMeter()
  const blocks = createBlocks({
    store,
    gateway,
    meter,
    clock: realClock,
    providers: { find: async () => providers },
    memoryBytesMax: 8_000_000,
    requestsMax: 3,
    // Tests count requests, so a stall of the machine must not cause a second one.
    hedgeMs: 60_000,
    roundsMax: 2,
    pauseMs: 1,
    timeoutMs: 60_000,
    requestsPerProviderMax: 8,
    cacheTtlMs: 5000,
    coldBelow,
    banMs: 60_000,
  })
  return { blocks, meter, store }
}
