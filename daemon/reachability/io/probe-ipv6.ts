// Probes the IPv6 address of an edge. Its sites and its speed are those of the IPv4 address.

import { probePath } from '../../../base/api/edge.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { isPrivateAddress, parseIpv6 } from '../../../base/ip-address.ts'
import {
  isDeferred,
  isFromEdge,
  ProbeClient,
  type ProbeTarget,
  timeoutMs,
} from '../../../client/checks/probe-client.ts'
import type { Prober } from '../../../overlay/health/edge-probes.ts'
import { isPublic } from '../../../resolver/selection/client-network.ts'
import { reachesTcp } from '../../../services/reachability/io/probe-port.ts'

export interface Ipv6ProberOptions {
  readonly suffix: string
  readonly target: () => ProbeTarget
  readonly ownAddress: string
  readonly isPrivate: boolean
}

/** With only two IPv6 edges, each would be the other's only prober, however large the network is. */
export const ipv6EdgesMin = 3

export function ipv6Prober(options: Ipv6ProberOptions): Prober {
  const { suffix, target } = options
  const client = new ProbeClient(suffix, target)
  const answersHttp = async (): Promise<boolean> => {
    const reply = await client.getPlainly(client.neutralHost, probePath, { method: 'HEAD' })
    return typeof reply !== 'string' && (isFromEdge(reply) || isDeferred(reply))
  }
  return {
    async ports() {
      const { address, browserPorts } = target()
      if (!mayContact(address, options)) return { closed: [], failing: ['HTTP', 'HTTPS'] }
      // In a container or behind a load balancer, an edge may have visitors over IPv6 and no route of its own.
      if ((await addressTowards(address)) === undefined) return { closed: [], failing: [] }
      const works = await Promise.all([
        browserPorts.http === 0 || answersHttp(),
        browserPorts.https === 0 || reachesTcp(address, browserPorts.https, timeoutMs),
      ])
      return { closed: [], failing: (['HTTP', 'HTTPS'] as const).filter((_, i) => !works[i]) }
    },
    site: async () => 'passed',
    speed: async () => 'passed',
  }
}

/** Gossip confirms only IPv4 addresses, so another operator can register an IPv6 address in the prober's network. */
function mayContact(address: string, { ownAddress, isPrivate }: Ipv6ProberOptions): boolean {
  if (isPrivate || (isPrivateAddress(address) && isPrivateAddress(ownAddress))) return true
  const octets = parseIpv6(address)
  return octets !== undefined && isPublic(octets)
}
