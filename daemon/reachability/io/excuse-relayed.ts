// A juror whose route to an edge is broken finds all its ports closed. That says nothing about the edge's visitors.

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Prober } from '../../../overlay/health/edge-probes.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerChannel } from '../../../overlay/io/peer-channel.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'

type Channel = Pick<PeerChannel, 'connect' | 'listen' | 'routes'>

interface Evidence {
  /** Whether the visitors of this edge arrive as usual. */
  readonly hasVisitors: () => boolean
  /** Whether a juror reports that the ports of an edge fail. */
  readonly accuses: (juror: PeerId, peer: PeerId) => boolean
}

/**
 * Returns a wrapper for probers. It passes a relayed edge if its relay does, and if it says that its visitors still
 * arrive. Only the edges of a private network can be believed.
 */
export function excuseRelayed(channel: Channel, log: Pick<Log, 'error'>, { hasVisitors, accuses }: Evidence) {
  const ask = openJsonRequests(channel, log, {
    name: 'visitors',
    request: v.object({}),
    response: v.object({ hasVisitors: v.boolean() }),
    bytesMax: 1024,
    timeoutMs: 4000,
    answer: () => ({ hasVisitors: hasVisitors() }),
  })
  return (peer: PeerId, prober: Prober): Prober => {
    /** The few visitors of a blackholed edge would count as usual after some minutes. */
    let hasLostVisitors = false
    let isExcused = false
    const mayExcuse = async (): Promise<boolean> => {
      const relay = channel.routes.broken().get(peer)
      if (hasLostVisitors || relay === undefined || accuses(relay, peer)) return false
      const answer = await ask(peer, {}).catch(withoutFault)
      hasLostVisitors = answer?.hasVisitors === false
      return answer?.hasVisitors === true
    }
    return {
      site: async label => (isExcused ? 'unclear' : prober.site(label)),
      speed: async () => (isExcused ? 'unclear' : prober.speed()),
      async ports(isHinted) {
        const faults = await prober.ports(isHinted)
        if (faults.closed.length === 0) hasLostVisitors = false
        isExcused = faults.closed.length > 0 && (await mayExcuse())
        return isExcused ? { closed: [], failing: [] } : faults
      },
    }
  }
}
