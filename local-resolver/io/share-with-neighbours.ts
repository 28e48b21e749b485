// Shares visited sites with the resolvers of the local network: a neighbour's copy is the nearest.
//
// The resolvers find each other by multicast DNS. Each serves its blocks to neighbours that know their hashes, and
// fetches none for others.

import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { Provider } from '../../content/fetch/provider-lookup.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import { createIngress } from '../../edge/ingress.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { serve } from '../../edge/serve-route.ts'
import { type Discovery, discoverServices } from '../../resolver/io/multicast-dns.ts'

export interface NeighboursOptions {
  /** IPv4 address of this machine on the local network. */
  readonly share: ListenAddress
  readonly multicastPort?: number
  readonly meter: Meter
  readonly log: Log
}

export interface Neighbours extends AsyncDisposable {
  /** The neighbours that have the root of a site. Never rejects. */
  holdersOf(root: string): Promise<Provider[]>
}

const service = '_inxt-blocks._tcp'
/** Short, because a working neighbour answers within milliseconds. */
const answerMs = 300

/** Faults: net/port-taken, config/invalid. */
export async function openNeighbours(
  blocks: Pick<Blocks, 'local'>,
  { share, multicastPort, meter, log }: NeighboursOptions,
): Promise<Neighbours> {
  const ingress = createIngress({
    suffixes: ['invalid'],
    ownHosts: [share.address],
    sites: { find: () => 'unknown' },
    meter,
    content: {
      resolve: async () => ({ kind: 'missing' }),
      async *read() {},
      block: cid => blocks.local(parseCid(cid)),
    },
    routes: serve(edgeApi.holders, async ({ params }) => {
      const hasRoot = (await blocks.local(parseCid(params.cid))) !== undefined
      return { holders: hasRoot ? [{ peer: '', address: share.address }] : [] }
    }),
  })
  const server = await serveHttp({ ...share, ingress, meter, log })
  const announced = { ...share, port: server.port }
  const discovery: Discovery | undefined = await discoverServices({
    service,
    ...announced,
    ...(multicastPort !== undefined && { multicastPort }),
  }).catch(error => {
    log.warn({ what: (error as Error).message }, 'the local network has no multicast: sites are not shared')
    return undefined
  })
  return {
    async holdersOf(root) {
      const holders = (discovery?.found() ?? []).map(async ({ address, port }): Promise<Provider[]> => {
        const params = { cid: formatCid(parseCid(root)) }
        const neighbour = { address, httpPort: port }
        const { holders } = await callEdge(neighbour, edgeApi.holders, { params, timeoutMs: answerMs })
        return holders.length === 0 ? [] : [{ id: `${address}:${port}`, host: address, port, rttMs: 0 }]
      })
      const settled = await Promise.allSettled(holders)
      return settled.flatMap(result => (result.status === 'fulfilled' ? result.value : []))
    },
    async [Symbol.asyncDispose]() {
      discovery?.[Symbol.dispose]()
      await server.close(0)
    },
  }
}
