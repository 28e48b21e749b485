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
  const events = new Map<string, Event>()
  const send = (): void => {
    if (failures.size + events.size > 0)
      link.send(watched, { failures: [...failures.values()], events: [...events.values()] })
    failures.clear()
    events.clear()
  }
  stack.use(setInterval(send, intervalMs).unref())
  /** Previews and earlier versions say nothing about the live site. */
  const liveLabelOf = (host: string): string | undefined => {
    const site = resolveHost(host, [suffix], hosts.labelOfDomain)
    return site.kind === 'site' && hosts.mayExist(site.label) ? site.label : undefined
  }
  const add = (label: string, origin: string, event: OriginEvent): void => {
    events.set(`${label} ${origin} ${event}`, [label, origin, event])
  }
  const addResponse = (
    label: string,
    origin: string,
    response: IngressResponse,
    trace?: RequestTrace,
  ): void => {
    const { status, isOriginUnreachable } = response
    if (isOriginUnreachable) add(label, origin, 'unreachable')
    else if (status >= 502) add(label, origin, 'asked')
    else if (trace?.origin !== undefined && trace.failure === undefined) add(label, origin, 'answered')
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
        const label = check === undefined ? liveLabelOf(required(context, 'authority').host) : undefined
        if (label === undefined) return answer
        if (!(answer instanceof Promise)) {
          addResponse(label, target.origin, answer, trace)
          return answer
        }
        add(label, target.origin, 'asked')
        return answer.then(response => {
          addResponse(label, target.origin, response, trace)
          return response
        })
      },
  }
}
