// An edge that others cannot reach, such as one behind a home router that forwards no ports, supplies the blocks of its
// sites over connections that it opens to the nearest edges.

import { peerApi } from '../../base/api/peers.ts'
import { startInterval } from '../../base/io/interval.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { ReverseConnections } from '../../content/fetch/reverse-connections.ts'
import { serveOverOwnConnection } from '../../content/io/reverse-connection.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Network } from '../../services/live-network.ts'

/** Edges without an open port supply their blocks through this route. */
export function reverseConnectionRoute(suppliers: Pick<ReverseConnections, 'connect'>): Routes {
  return serve(peerApi.supply, ({ client }) => suppliers.connect(client))
}

const checkMs = 10_000
/** Number of edges that this one supplies. They relay the blocks to all others. */
const suppliedMax = 3

/** Supplies other edges while `isReachable` returns false. */
export function openReverseConnections(
  { stack, log, meter }: EdgeContext,
  network: Network,
  { blocks, pinnedSites }: Pick<ContentPart, 'blocks' | 'pinnedSites'>,
  isReachable: () => boolean,
): void {
  const connections = new Map<string, AbortController>()
  const endAll = (): void => {
    for (const connection of connections.values()) connection.abort()
  }
  const supply = async (host: string, port: number): Promise<void> => {
    const connection = new AbortController()
    connections.set(host, connection)
    await serveOverOwnConnection(
      {
        host,
        port,
        path: peerApi.supply.path,
        roots: () => pinnedSites.roots().complete.map(formatCid),
        read: async cid => {
          const block = await blocks.local(parseCid(cid))
          meter.count(block === undefined ? 'blocks.supplied.missing' : 'blocks.supplied')
          return block
        },
      },
      connection.signal,
    )
    connections.delete(host)
  }
  const check = async (): Promise<void> => {
    if (isReachable()) return endAll()
    const live = network.members().filter(({ peer }) => peer !== network.overlay.peer)
    const near = network.nearest(live, suppliedMax)
    for (const { address, httpPort } of near) {
      if (connections.has(address) || connections.size >= suppliedMax) continue
      log.info(
        { edge: address },
        'other edges cannot reach this one: it supplies blocks over connections that it opens',
      )
      void supply(address, httpPort)
    }
  }
  stack.defer(endAll)
  stack.defer(startInterval(checkMs, check, err => log.error({ err }, 'supplying blocks failed')))
}
