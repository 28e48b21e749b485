// Brings a sample of the failed requests of visitors from the workers to the main thread.

import { withoutFault } from '../../base/fault.ts'
import { topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { OnFailure } from '../../edge/io/client-limits.ts'
import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import { hasField } from '../../edge/semantics/message.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import { targetLengthMax, type VisitorFailure } from '../../overlay/health/path-checks.ts'
import type { HostTable } from './host-table.ts'
import type { WorkerContext } from './worker-context.ts'

const sampled = topic<VisitorFailure[]>('traffic.failures')

const intervalMs = 1000
const clientsMax = 32
const perClientMax = 32

export function receiveFailures(group: ThreadGroup, add: (failure: VisitorFailure) => void): void {
  group.handle(sampled, failures => {
    for (const failure of failures) add(failure)
  })
}

/** Each client has a reservoir sample of its own, so that a flood of errors hides no other visitor's. */
export function sampleFailures(
  { link, stack }: Pick<WorkerContext, 'link' | 'stack'>,
  suffix: string,
  hosts: Pick<HostTable, 'labelOfDomain' | 'mayExist'>,
): OnFailure {
  const clients = new Map<string, { seen: number; readonly sample: VisitorFailure[] }>()
  const send = (): void => {
    if (clients.size > 0)
      link.send(
        sampled,
        [...clients.values()].flatMap(({ sample }) => sample),
      )
    clients.clear()
  }
  stack.use(setInterval(send, intervalMs).unref())
  return (field, { method, target, fields }, client, origin) => {
    if (target.length > targetLengthMax || (clients.size >= clientsMax && !clients.has(client))) return
    const host = hostIn(field)
    const site = resolveHost(host, [suffix], hosts.labelOfDomain)
    if (site.kind !== 'site' || !hosts.mayExist(site.label)) return
    const own = clients.get(client) ?? { seen: 0, sample: [] }
    clients.set(client, own)
    const place = own.seen++ < perClientMax ? own.sample.length : Math.floor(Math.random() * own.seen)
    if (place >= perClientMax) return
    const hasCredentials = hasField(fields, 'authorization') || hasField(fields, 'cookie')
    own.sample[place] = { label: site.label, host, method, target, hasCredentials, client, origin }
  }
}

function hostIn(field: string): string {
  try {
    return parseAuthority(field).host
  } catch (error) {
    return withoutFault(error) ?? ''
  }
}
