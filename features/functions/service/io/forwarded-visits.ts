// Carries requests for functions between edges, as HTTP/1.1 in the channel between edges.

import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import type { OtherEdge } from '../../../../edge/io/origin/forward-to-edge.ts'
import { StreamServer } from '../../../../edge/io/serve-stream.ts'
import { passedField } from '../../../../edge/proxy/origin-messages.ts'
import { emptyResponse, emptyTrace, fieldValue, type Handler } from '../../../../edge/semantics/message.ts'
import type { HostedSites, Peer, Peers } from '../../../../services/host.ts'

const service = 'visits'

export interface VisitSources {
  readonly channel: Peers['channel']
  readonly sites: Pick<HostedSites, 'labelOf'>
  readonly serves: (label: string, peer: string) => boolean
  readonly isPrivateNetwork?: boolean
  /** Returns the request pipeline of this edge, once it exists. */
  readonly pipeline: () => Handler | undefined
  readonly onBug: (error: unknown) => void
}

/**
 * Answers forwarded requests. Only an edge that the site admits may say who the visitor is, which id the request
 * has, and, on an open network, that the visitor has a link.
 */
export function acceptVisits(sources: VisitSources): void {
  const { channel, sites, serves, isPrivateNetwork, pipeline, onBug } = sources
  const server = new StreamServer(onBug)
  channel.listen(service, {
    accept(from) {
      const handler = pipeline()
      if (handler === undefined) throw new Fault('net/unreachable', 'this edge is starting')
      return stream =>
        server.serve(stream, request => {
          const { fields } = request
          const label = sites.labelOf((fieldValue(fields, 'host') ?? '').replace(/:\d+$/, ''))
          if (label === undefined) return emptyResponse(421, [])
          const visitor = fieldValue(fields, 'x-forwarded-for') ?? ''
          const isBelieved = isIP(visitor) !== 0 && serves(label, from.peer)
          const secure = fieldValue(fields, 'x-forwarded-proto') === 'https'
          const id = /^[0-9a-f]{16}$/.exec(fieldValue(fields, passedField) ?? '')?.[0]
          return handler({
            ...request,
            trace: { ...emptyTrace(), id: serves(label, from.peer) ? id : undefined },
            secure,
            isFromTeam: isPrivateNetwork || serves(label, from.peer),
            client: isBelieved ? visitor : from.address,
          })
        })
    },
  })
}

export function connectForVisits(
  channel: Peers['channel'],
  peer: string,
  connectMs: number,
): Promise<Duplex> {
  return channel.connect(peer, service, '', { timeoutMs: connectMs })
}

export function wayTo(
  channel: Peers['channel'],
  { peer, address, httpPort }: Pick<Peer, 'peer' | 'address' | 'httpPort'>,
  connectMs: number,
): OtherEdge {
  return { address, httpPort, connect: () => connectForVisits(channel, peer, connectMs), pool: peer }
}
