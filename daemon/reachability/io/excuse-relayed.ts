// A juror whose route to an edge is broken finds all its ports closed. That says nothing about the edge's visitors.

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Prober } from '../../../overlay/health/edge-probes.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerChannel } from '../../../overlay/io/peer-channel.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'

type Channel = Pick<PeerChannel, 'connect' | 'listen' | 'routes'>

/**
 * Returns a wrapper for probers. It passes a relayed edge that says that its visitors still arrive. Only the edges of a
 * private network can be believed.
 */
export function excuseRelayed(channel: Channel, log: Pick<Log, 'error'>, hasVisitors: () => boolean) {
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
    return {
      site: label => prober.site(label),
      speed: () => prober.speed(),
      async ports(isHinted) {
        const faults = await prober.ports(isHinted)
        if (faults.closed.length === 0) hasLostVisitors = false
        if (faults.closed.length === 0 || hasLostVisitors || !channel.routes.broken().has(peer)) return faults
        const answer = await ask(peer, {}).catch(withoutFault)
        hasLostVisitors = answer?.hasVisitors === false
        return answer?.hasVisitors ? { closed: [], failing: [] } : faults
      },
    }
  }
}
