// Tells the main thread which sites fail their visitors, and which origins answer. No path leaves the worker.

import { unlessFault } from '../../base/fault.ts'
import { topic } from '../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { OriginPull } from '../../edge/proxy/origin-pull.ts'
import { required } from '../../edge/request-context.ts'
import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import type { IngressResponse, RequestTrace } from '../../edge/semantics/message.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import type { FailedSite, OriginEvent, RealAnswers } from '../../overlay/health/real-answers.ts'
import { MirrorTable } from '../../services/partners/mirror-table.ts'
import type { HostTable } from './host-table.ts'
import type { WorkerContext } from './worker-context.ts'

type Event = readonly [label: string, origin: string, event: OriginEvent]

const watched = topic<{ failures: FailedSite[]; events: Event[] }>('traffic.answers')

const intervalMs = 1000

export function receiveAnswers(group: ThreadGroup, answers: RealAnswers): void {
  group.handle(watched, ({ failures, events }) => {
    for (const site of failures) if (!MirrorTable.isMirrored(site.label)) answers.addFailure(site)
    for (const event of events) answers.addOriginEvent(...event)
  })
}

export function watchAnswers(
  { link, stack }: Pick<WorkerContext, 'link' | 'stack'>,
  suffix: string,
  hosts: Pick<HostTable, 'labelOfDomain' | 'mayExist'>,
) {
  const failures = new Map<string, FailedSite>()
  /** By host and origin. */
  const events = new Map<string, Map<string, Set<OriginEvent>>>()
  const send = (): void => {
    const ofSites = new Map<string, Event>()
    for (const [host, origins] of events) {
      const label = liveLabelOf(host)
      if (label === undefined) continue
      for (const [origin, seen] of origins)
        for (const event of seen) ofSites.set(`${label} ${origin} ${event}`, [label, origin, event])
    }
    if (failures.size + ofSites.size > 0)
      link.send(watched, { failures: [...failures.values()], events: [...ofSites.values()] })
    failures.clear()
    events.clear()
  }
  stack.use(setInterval(send, intervalMs).unref())
  /** Previews and earlier versions say nothing about the live site. */
  const liveLabelOf = (host: string): string | undefined => {
    const site = resolveHost(host, [suffix], hosts.labelOfDomain)
    return site.kind === 'site' && hosts.mayExist(site.label) ? site.label : undefined
  }
  const add = (host: string, origin: string, event: OriginEvent): void => {
    const origins = events.get(host) ?? events.set(host, new Map()).get(host)!
    const seen = origins.get(origin)
    if (seen === undefined) origins.set(origin, new Set([event]))
    else seen.add(event)
  }
  const addResponse = (
    host: string,
    origin: string,
    response: IngressResponse,
    trace?: RequestTrace,
  ): void => {
    const { status, isOriginUnreachable } = response
    if (isOriginUnreachable) add(host, origin, 'unreachable')
    else if (status >= 502) add(host, origin, 'asked')
    else if (trace?.origin !== undefined && trace.failure === undefined) add(host, origin, 'answered')
  }
  return {
    onFailure(field: string): void {
      const host = unlessFault(() => parseAuthority(field).host) ?? ''
      const label = liveLabelOf(host)
      if (label !== undefined) failures.set(label, { label, host })
    },
    watchPull:
      (pull: OriginPull): OriginPull =>
      (context, target) => {
        const answer = pull(context, target)
        const { check, trace } = context.request
        if (check !== undefined) return answer
        const { host } = required(context, 'authority')
        if (!(answer instanceof Promise)) {
          addResponse(host, target.origin, answer, trace)
          return answer
        }
        add(host, target.origin, 'asked')
        return answer.then(response => {
          addResponse(host, target.origin, response, trace)
          return response
        })
      },
  }
}
