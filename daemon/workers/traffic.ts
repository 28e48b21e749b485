// Brings the traffic of sites from the workers to the main thread.

import { withoutFault } from '../../base/fault.ts'
import { topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import { type Payer, TrafficCounter, type TrafficReport } from '../../services/usage/traffic-counter.ts'
import type { HostTable } from './host-table.ts'
import { labelOfHost } from './host-tenures.ts'
import type { WorkerContext } from './worker-context.ts'

const counted = topic<TrafficReport>('traffic.counted')
const reportAll = topic<undefined>('traffic.report')

const intervalMs = 1000
/** The paths and clients of a host are summed for up to ten intervals, since most of them repeat. */
const detailedShare = 0.1

type Hosts = Pick<HostTable, 'labelOfDomain' | 'tunnelHosts' | 'recordOf' | 'mayExist' | 'find' | 'epoch'>

/** The returned function resolves when `store` has had all responses that have ended. */
export function shareTraffic(
  group: ThreadGroup,
  store: (report: TrafficReport) => void,
): () => Promise<unknown> {
  group.handle(counted, store)
  return () => group.broadcast(reportAll, undefined)
}

export function openTraffic(
  { link, stack }: Pick<WorkerContext, 'link' | 'stack'>,
  suffix: string,
  hosts: Hosts,
) {
  const counter = new TrafficCounter({
    payerOf(text) {
      try {
        return payerOf(parseAuthority(text).host, suffix, hosts)
      } catch (error) {
        return withoutFault(error)
      }
    },
    epoch: () => hosts.epoch,
    send: report => link.send(counted, report),
  })
  link.handle(reportAll, () => counter.report())
  stack.use(setInterval(() => counter.report(detailedShare), intervalMs).unref())
  stack.defer(() => counter.report())
  return { onResponse: counter.count, onTunnelBytes: counter.countBytes }
}

function payerOf(host: string, suffix: string, hosts: Hosts): Payer | undefined {
  const site = labelOfHost(host, suffix, hosts)
  if (hosts.tunnelHosts.has(host)) return { site: site!, tenure: undefined }
  if (site === undefined || !hosts.mayExist(site)) return undefined
  const tenure = hosts.recordOf(site)?.tenure
  return tenure !== undefined && typeof hosts.find(site) === 'string' ? undefined : { site, tenure }
}
