// Probes the IPv6 address of an edge. Its sites and its speed are those of the IPv4 address.

import { probePath } from '../../../base/api/edge.ts'
import type { Prober } from '../../../overlay/health/edge-probes.ts'
import { isDeferred, isFromEdge, ProbeClient, type ProbeTarget, timeoutMs } from './probe-client.ts'
import { reachesTcp } from './probe-port.ts'

export function ipv6Prober(suffix: string, target: () => ProbeTarget): Prober {
  const client = new ProbeClient(suffix, target)
  const answersHttp = async (): Promise<boolean> => {
    const reply = await client.getPlainly(client.neutralHost, probePath, { method: 'HEAD' })
    return typeof reply !== 'string' && (isFromEdge(reply) || isDeferred(reply))
  }
  return {
    async ports() {
      const { address, browserPorts } = target()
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
