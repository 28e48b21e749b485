// HTTP origins of sites: one shared cache, one address guard, and one client for each site and origin.

import { totalmem } from 'node:os'
import { realClock } from '../../base/io/clock.ts'
import { throttleReport } from '../../base/io/log-throttle.ts'
import { requireSocketPath } from '../../base/io/socket-path.ts'
import { originAddress } from '../../config/web-server.ts'
import {
  type BodyFilesOptions,
  createBodyFiles,
  createSpoolFile,
  spoolFilesMax,
} from '../../edge/io/body-files.ts'
import { createOrigin } from '../../edge/io/origin/origin-client.ts'
import { type OriginRules, originTimeouts } from '../../edge/io/origin/origin-rules.ts'
import { withBuffering } from '../../edge/proxy/origin-buffering.ts'
import { createOriginPull, type OriginPull, type OriginPullOptions } from '../../edge/proxy/origin-pull.ts'
import type { ConnectionSettings } from '../../edge/proxy/origin-server.ts'
import { allocateOriginMemory, OriginState } from '../../edge/proxy/origin-state.ts'
import { withSlots } from '../../edge/proxy/request-slots.ts'
import { withRestartWait } from '../../edge/proxy/restart-wait.ts'
import { createProxy } from '../../edge/proxy/reverse-proxy.ts'
import { connectionSlots, waitingRequests } from '../../edge/proxy/site-slots.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { applicationIn, tunnelIn } from '../../edge/sites/redirects.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { OpenApplication, Service } from '../../services/host.ts'

/** Name of the edge in Via, CDN-Loop and Cache-Status. */
const proxyName = 'inxt'
/** Longest delay before a recovered origin is contacted again. */
const backoffMaxMs = 1000
/** A seek in a video fetches this much. Each slice on disk takes a file descriptor. */
const sliceBytes = 4 * 1024 * 1024

const loggedSitesMax = 20

/** Without a data folder, large responses go to the system's temporary folder. */
export type Part = Omit<EdgeContext, 'folder' | 'onReload'> & { readonly folder?: string }

/** Caps the size, because it is reserved up front and the kernel refuses more than the machine's memory. */
export const memoryBytesOf = (settings: Part['settings']): number =>
  Math.floor(Math.min(settings['cache.bytesMax'], totalmem() * 0.75))

export function sliceBytesOf(settings: Part['settings']): number {
  if (settings['cache.diskBytesMax'] >= 4 * sliceBytes) return sliceBytes
  return Math.min(sliceBytes, Math.floor(memoryBytesOf(settings) / 16))
}

/** The first thread allocates the memory, and the others get it from that one. */
export function openOriginState(
  { settings, folder }: Part,
  memory = allocateOriginMemory(memoryBytesOf(settings)),
  bodies: BodyFilesOptions = { bytesMax: settings['cache.diskBytesMax'], folder },
): OriginState {
  const files = bodies.bytesMax === 0 ? undefined : createBodyFiles(bodies)
  return new OriginState(memory, { ...realClock, files })
}

/** A reverse proxy for one origin chosen by the operator: any address or `unix:PATH`, and the whole cache. */
export function openProxy(url: string, context: Part, shared = openOriginState(context)): Handler {
  const { settings, stack } = context
  const to = url.startsWith('unix:')
    ? { url: 'http://localhost', socketPath: requireSocketPath(url.slice('unix:'.length)) }
    : { url }
  const client = createOrigin({ ...to, site: '', ...originTimeouts(settings) })
  stack.defer(() => client.close())
  const options = { ...proxyOptions(context), ...shared.of('', url) }
  const acquire = connectionSlots(options, settings['origin.connectionsMax'])
  const waitMs = settings['origin.restartWaitMs']
  const waiting = waitingRequests(options, settings['origin.waitingPerSiteMax'])
  const patient = withRestartWait(withSlots(client, acquire, options), { ...options, waitMs, waiting })
  const origin = withBuffering(patient, '', options)
  const passesHost = settings['origin.passHost'] === 'on'
  return createProxy({ ...options, origin, passesHost, ...(waitMs > 0 && { backoffMs: 0 }) })
}

export interface OriginSources extends Pick<OriginPullOptions, 'secretsOf' | 'tenureOf' | 'otherEdges'> {
  readonly openApplication?: OpenApplication | undefined
  readonly connectTunnel?: Service['connectTunnel']
  /** If absent, this thread has its own cache. */
  readonly shared?: OriginState
}

/** Returns how this edge reaches the servers that sites name: for visitors, and for health checks. */
export function originServers(
  { settings }: Pick<Part, 'settings'>,
  { guard, refuses }: OriginRules,
  {
    openApplication,
    connectTunnel,
    otherEdges,
  }: Pick<OriginSources, 'openApplication' | 'connectTunnel' | 'otherEdges'>,
) {
  const isOff = settings['origin.proxy'] === 'off'
  const options = originTimeouts(settings)
  const wayTo = (url: string, site: string, edge: ConnectionSettings['shield']) => {
    const tunnel = tunnelIn(url)
    if (tunnel && connectTunnel) return { connect: () => connectTunnel(`${tunnel}.${site}`) }
    const scheme = url.startsWith('https:') ? 'https' : 'http'
    const relay = otherEdges?.connectWebServer
    const isElsewhere = typeof edge === 'string' && edge !== settings['edge.address']
    if (relay && isElsewhere && url === `${scheme}://${originAddress}`)
      return { connect: () => relay({ site, edge, scheme }) }
    return { guard }
  }
  return {
    refuses(url: string): string | undefined {
      if (openApplication !== undefined && applicationIn(url) !== undefined) return undefined
      if (!isOff && connectTunnel !== undefined && tunnelIn(url) !== undefined) return undefined
      return isOff ? 'this edge does not contact origin servers' : refuses(url)
    },
    open(url: string, site: string, connection?: ConnectionSettings): ReturnType<OpenApplication> {
      const target = applicationIn(url)
      const isApplication = openApplication !== undefined && target !== undefined
      return isApplication
        ? openApplication({ target, site, http2: connection?.http2 ?? false })
        : createOrigin({ url, site, ...options, ...connection, ...wayTo(url, site, connection?.shield) })
    },
  }
}

/** Undefined if the operator switched origins off and there are no applications. */
export function openOrigins(
  context: Part,
  rules: OriginRules,
  { openApplication, connectTunnel, shared, ...sources }: OriginSources = {},
): OriginPull | undefined {
  const { settings, stack, log } = context
  const isOff = settings['origin.proxy'] === 'off'
  if (isOff && openApplication === undefined) return undefined
  const servers = originServers(context, rules, { openApplication, connectTunnel, ...sources })
  // Sites drop the origins of their earlier settings, so this list must not keep those in memory.
  const opened = new Set<WeakRef<ReturnType<OpenApplication>>>()
  const dropped = new FinalizationRegistry<WeakRef<ReturnType<OpenApplication>>>(one => opened.delete(one))
  stack.defer(() => {
    for (const one of opened) void one.deref()?.close()
  })
  /** Counts each site's refused requests since the last log line. */
  const refused = new Map<string, number>()
  const note = throttleReport(() => {
    log.warn(
      {
        sites: Object.fromEntries(refused),
        settings: ['origin.requestsPerSiteMax', 'origin.waitingPerSiteMax', 'origin.streamsPerSiteMax'],
      },
      'requests were refused because their site has too many requests to its origins',
    )
    refused.clear()
  })
  return createOriginPull({
    ...proxyOptions(context),
    ...sources,
    state: shared ?? openOriginState(context),
    connectionsMax: settings['origin.connectionsMax'],
    streamsPerSiteMax: settings['origin.streamsPerSiteMax'],
    requestsPerSiteMax: settings['origin.requestsPerSiteMax'],
    waitingPerSiteMax: settings['origin.waitingPerSiteMax'],
    onFull(site) {
      context.meter.count('origin.limited')
      if (refused.has(site) || refused.size < loggedSitesMax) refused.set(site, (refused.get(site) ?? 0) + 1)
      note()
    },
    refuses: servers.refuses,
    open(url, site, connection) {
      const origin = servers.open(url, site, connection)
      const reference = new WeakRef(origin)
      opened.add(reference)
      dropped.register(origin, reference)
      return origin
    },
  })
}

function proxyOptions({ settings, meter, log, folder }: Part) {
  const bytesMax = memoryBytesOf(settings)
  return {
    name: proxyName,
    meter,
    now: realClock.now,
    after: realClock.after,
    threadIdleMs: () => performance.nodeTiming.idleTime,
    headMs: settings['origin.headMs'],
    backoffMs: settings['origin.backoffMs'],
    backoffMaxMs: Math.max(backoffMaxMs, settings['origin.backoffMs']),
    sliceBytes: sliceBytesOf(settings),
    bodyBytesMax: Math.floor(bytesMax / 8),
    buffers: {
      bytesMax: settings['origin.bufferBytesMax'],
      totalBytesMax: settings['origin.bufferTotalBytesMax'],
      filesMax: spoolFilesMax,
      createFile: () => createSpoolFile(folder),
    },
    heuristic: {
      share: settings['cache.heuristicPercent'] / 100,
      lifetimeMaxMs: settings['cache.heuristicMaxS'] * 1000,
    },
    sharesCookies: settings['cache.setCookie'] === 'on',
    staleOnErrorMs: settings['cache.staleOnErrorS'] * 1000,
    onBug: (error: unknown) => log.error({ err: error }, 'a background fetch failed because of a bug'),
  }
}
