// Origins for workers. Each has its own connections, and all share one cache and one set of limits.

import { createHostResolver } from '../../base/io/host-addresses.ts'
import { SharedCache } from '../../base/io/threads/byte-cache.ts'
import { topic } from '../../base/io/threads/link.ts'
import { openStream, serveStreams, streamTopic } from '../../base/io/threads/remote-streams.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { BodyFilesOptions } from '../../edge/io/body-files.ts'
import { createOriginRules, type OriginRules } from '../../edge/io/origin/origin-rules.ts'
import type { OriginPull } from '../../edge/proxy/origin-pull.ts'
import type { OriginMemory, OriginState } from '../../edge/proxy/origin-state.ts'
import type { OtherEdges } from '../../edge/proxy/other-edges.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import type { Service } from '../../services/host.ts'
import { openWorkerProxyService } from '../../services/proxy/io/worker-proxy.ts'
import { type OriginSources, openOriginState, openOrigins, openProxy, type Part } from '../http/origins.ts'
import type { WorkerContext } from './worker-context.ts'

const joinTopic = topic<
  undefined,
  { memory: OriginMemory; bodies: BodyFilesOptions | undefined; hasOtherEdges: boolean }
>('origins.join')
const tunnelTopic = streamTopic<string>('origins.tunnel')

/** Returns the state for the main thread's own pipeline, which also applies the purges. */
export function shareOrigins(
  group: ThreadGroup,
  context: Part,
  { proxy, connectTunnel }: Service = {},
  { state, bodies }: { readonly state: OriginState; readonly bodies?: BodyFilesOptions } = {
    state: openOriginState(context),
  },
): OriginState {
  proxy?.share(group)
  if (connectTunnel) group.each(link => serveStreams(link, tunnelTopic, connectTunnel))
  group.handle(joinTopic, (_, { link }) => {
    const { memory, release } = state.invite()
    link.onClose(release)
    return { memory, bodies, hasOtherEdges: proxy !== undefined }
  })
  return state
}

interface WorkerSources extends Pick<OriginSources, 'secretsOf' | 'tenureOf' | 'openApplication'> {
  /** Whether an address belongs to an edge of this network. */
  readonly isOurs: (address: string) => boolean
  /** Rules in place of those of an edge. */
  readonly rules?: OriginRules
}

export async function openWorkerOrigins(
  context: WorkerContext,
  { isOurs, rules: given, ...sources }: WorkerSources,
): Promise<{ pull: OriginPull | undefined; otherEdges: OtherEdges | undefined }> {
  const { memory, bodies, hasOtherEdges } = await context.link.call(joinTopic, undefined)
  const otherEdges = hasOtherEdges ? await openWorkerProxyService(context) : undefined
  const resolve = createHostResolver({ shared: new SharedCache(memory.addresses) })
  const rules =
    given ?? createOriginRules(context, { suffix: context.settings['edge.suffix'], isOurs, resolve })
  const shared = openOriginState(context, memory, bodies)
  const connectTunnel = otherEdges && ((host: string) => openStream(context.link, tunnelTopic, host))
  return {
    pull: openOrigins(context, rules, { ...sources, otherEdges, connectTunnel, shared }),
    otherEdges,
  }
}

export async function openWorkerProxy(url: string, context: WorkerContext): Promise<Handler> {
  const { memory } = await context.link.call(joinTopic, undefined)
  return openProxy(url, context, openOriginState(context, memory))
}
