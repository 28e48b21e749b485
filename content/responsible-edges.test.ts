// Many edges with their own blocks, connected by function calls instead of sockets: measures the load that a new site
// causes at its only provider.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { Fault } from '../base/fault.ts'
import { delay, realClock } from '../base/io/clock.ts'
import { createMeter } from '../base/meter.ts'
import { rendezvous } from '../base/rendezvous-hash.ts'
import { formatCid } from './dag/cid.ts'
import { readFile } from './dag/read-file.ts'
import { buildFixture, collect, type Fixture, noise } from './dag/testing-dags.ts'
import type { BlockRequest } from './fetch/gateway-interface.ts'
import type { Provider } from './fetch/provider-lookup.ts'
import { type Blocks, createBlocks } from './store/get-block.ts'
import { createMemoryStore } from './store/memory-store.ts'

const replicas = 3

type Edge = { readonly id: string; readonly blocks: Blocks; isDown: boolean }

/** `count` edges around a source of one site; `replicasOf` is the order of responsible edges as one edge sees it. */
function createNetwork(
  { root, get }: Fixture,
  count: number,
  responsibleOrder: (self: string, all: readonly string[]) => readonly string[] = (_, all) => all,
) {
  const requests = new Map<string, number>()
  const edges = new Map<string, Edge>()
  const startProvider = (id: string): Provider => ({ id, host: '127.0.0.1', port: 1 })
  const ids = Array.from({ length: count }, (_, i) => `edge ${i}`)
  const responsibleIds = rendezvous(formatCid(root), ids, replicas)

  const answer = async (to: Provider, { cid, root, signal }: BlockRequest): Promise<Uint8Array> => {
    await delay(2, signal)
    if (to.id === 'source') {
      requests.set(formatCid(cid), (requests.get(formatCid(cid)) ?? 0) + 1)
      return get(cid)
    }
    const edge = edges.get(to.id)!
    if (edge.isDown) throw new Fault('net/unreachable', 'down')
    const bytes = to.fetches
      ? await edge.blocks.get(cid, { root, signal, isForPeer: true })
      : await edge.blocks.local(cid)
    if (bytes === undefined) throw new Fault('content/missing', 'not here')
    return bytes
  }

  const open = (id: string): Edge => {
    const mine = responsibleOrder(id, responsibleIds)
    const rank = mine.indexOf(id)
    const before = (rank < 0 ? mine : mine.slice(0, rank)).map(startProvider)
    const blocks = createBlocks({
      providers: { find: async () => [startProvider('source')], responsible: () => before },
      gateway: { get: answer },
      clock: realClock,
      meter: createMeter(),
      store: createMemoryStore({ bytesMax: 10_000_000 }),
      memoryBytesMax: 10_000_000,
      requestsMax: 3,
      hedgeMs: 60_000,
      roundsMax: 2,
      pauseMs: 1,
      timeoutMs: 60_000,
      requestsPerProviderMax: 8,
      cacheTtlMs: 5000,
      banMs: 60_000,
      coldBelow: replicas,
    })
    return { id, blocks, isDown: false }
  }
  for (const id of ids) edges.set(id, open(id))
  return { root, ids, responsible: responsibleIds, edges, requested: requests }
}

type Network = ReturnType<typeof createNetwork>

async function readAll(
  { root, edges }: Network,
  ids: readonly string[],
  clients: number,
): Promise<Uint8Array[]> {
  const reads = Array.from({ length: clients }, (_, i) => {
    const { blocks } = edges.get(ids[i % ids.length]!)!
    const get = (cid: CID, signal: AbortSignal) => blocks.get(cid, { root, signal })
    return collect(readFile({ get, cid: root }))
  })
  return Promise.all(reads)
}

describe('homes', () => {
  const bytes = noise(1, 8000)

  test('a thousand clients at five edges cost the source one fetch of each block', async () => {
    const all = createNetwork(await buildFixture(bytes), 12)
    const outside = all.ids.filter(id => !all.responsible.includes(id))
    for (const ids of [outside.slice(0, 5), [...all.responsible, ...outside.slice(5, 7)]]) {
      for (const body of await readAll(all, ids, 1000)) assert.equal(Buffer.compare(body, bytes), 0)
    }
    assert.ok(all.requested.size > 8)
    assert.deepEqual(new Set(all.requested.values()), new Set([1]))
  })

  test('if the first responsible edge is down, the second one replaces it', async () => {
    const all = createNetwork(await buildFixture(bytes), 12)
    all.edges.get(all.responsible[0]!)!.isDown = true
    const others = all.ids.filter(id => id !== all.responsible[0])
    for (const body of await readAll(all, others.slice(0, 5), 100))
      assert.equal(Buffer.compare(body, bytes), 0)
    assert.ok(Math.max(...all.requested.values()) <= replicas - 1, `${Math.max(...all.requested.values())}`)
  })

  test('a responsible edge searches only once for a block that nobody has', async () => {
    const get = () => Promise.reject(new Fault('content/missing', 'lost'))
    const all = createNetwork({ ...(await buildFixture(bytes)), get }, replicas)
    const { blocks } = all.edges.get(all.responsible[1]!)!
    await assert.rejects(blocks.get(all.root, { root: all.root }), { code: 'content/missing' })
    // Two rounds of this edge, and two of the one before it.
    assert.deepEqual([...all.requested.values()], [4])
  })

  test('edges that disagree about responsibility cause no loops', async () => {
    // Each edge considers all others responsible before itself.
    const circle = (self: string, all: readonly string[]) => [...all.filter(id => id !== self), self]
    const all = createNetwork(await buildFixture(bytes), 3, circle)
    for (const body of await readAll(all, all.ids, 30)) assert.equal(Buffer.compare(body, bytes), 0)
    assert.ok(Math.max(...all.requested.values()) <= replicas)
  })
})
