// HTTP origins of sites: one shared cache, one address guard, and one client for each site and origin.

import { realClock } from '../../base/io/clock.ts'
import { throttleReport } from '../../base/io/log-throttle.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { createStore } from '../../edge/cache/response-store.ts'
import { createSiteStores } from '../../edge/cache/site-stores.ts'
import { createBodyFiles } from '../../edge/io/body-files.ts'
import { createOrigin } from '../../edge/io/origin/origin-client.ts'
import { type OriginRules, originTimeouts } from '../../edge/io/origin/origin-rules.ts'
import { createOriginPull, type OriginPull, type OriginPullOptions } from '../../edge/proxy/origin-pull.ts'
import { queueSlots, withSlots } from '../../edge/proxy/request-slots.ts'
import { createProxy } from '../../edge/proxy/reverse-proxy.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { applicationIn } from '../../edge/sites/redirects.ts'
import type { Service } from '../../services/host.ts'
import type { EdgeContext } from '../edge-context.ts'

/** Name of the edge in Via, CDN-Loop and Cache-Status. */
const proxyName = 'inxt'
/** An origin that is back is contacted again within this time. */
const backoffMaxMs = 1000
/** A seek in a video fetches this much. Each slice on disk takes a file descriptor. */
const sliceBytes = 4 * 1024 * 1024

const loggedSitesMax = 20

/** Without a data folder, large responses are in that of the system for temporary files. */
type Part = Omit<EdgeContext, 'folder' | 'onReload'> & { readonly folder?: string }

/** A reverse proxy for one origin chosen by the operator: any address, and the whole cache. */
export function openProxy(url: string, context: Part): Handler {
  const { settings, stack } = context
  const client = createOrigin({ url, ...originTimeouts(settings) })
  stack.defer(() => client.close())
  const { arrivingBytesMax, storedBytesMax, ...options } = proxyOptions(context)
  const acquire = queueSlots(settings['origin.connectionsMax'])
  const origin = withSlots(client, acquire, {
    after: realClock.after,
    what: 'too many requests are in progress',
  })
  const store = createStore(storedBytesMax)
  const passesHost = settings['origin.passHost'] === 'on'
  const arriving = new FairShare(arrivingBytesMax).shareOf(url)
  return createProxy({ ...options, arriving, origin, store, passesHost })
}

/** Applications of the network, as origins of sites. */
type OpenApplication = NonNullable<Service['application']>

interface OriginSources extends Pick<OriginPullOptions, 'secretsOf' | 'tenureOf' | 'otherEdges'> {
  readonly openApplication?: OpenApplication | undefined
}

/** Undefined if the operator switched origins off and there are no applications. */
export function openOrigins(
  context: Part,
  { guard, refuses }: OriginRules,
  { openApplication, ...sources }: OriginSources = {},
): OriginPull | undefined {
  const { settings, stack, log } = context
  const isOff = settings['origin.proxy'] === 'off'
  if (isOff && openApplication === undefined) return undefined
  const options = originTimeouts(settings)
  // Sites drop the origins of their earlier settings, so this list must not keep those in memory.
  const opened = new Set<WeakRef<ReturnType<OpenApplication>>>()
  const dropped = new FinalizationRegistry<WeakRef<ReturnType<OpenApplication>>>(one => opened.delete(one))
  stack.defer(() => {
    for (const one of opened) void one.deref()?.close()
  })
  const { storedBytesMax, ...common } = proxyOptions(context)
  /** Counts each site's refused requests since the last log line. */
  const refused = new Map<string, number>()
  const note = throttleReport(() => {
    log.warn(
      {
        sites: Object.fromEntries(refused),
        settings: ['origin.requestsPerSiteMax', 'origin.streamsPerSiteMax'],
      },
      'requests were refused because their site has too many requests to its origins',
    )
    refused.clear()
  })
  return createOriginPull({
    ...common,
    ...sources,
    storeOf: createSiteStores(storedBytesMax),
    compressedBytesMax: Math.floor(settings['cache.bytesMax'] / 8),
    connectionsMax: settings['origin.connectionsMax'],
    streamsPerSiteMax: settings['origin.streamsPerSiteMax'],
    requestsPerSiteMax: settings['origin.requestsPerSiteMax'],
    onFull(site) {
      context.meter.count('origin.limited')
      if (refused.has(site) || refused.size < loggedSitesMax) refused.set(site, (refused.get(site) ?? 0) + 1)
      note()
    },
    refuses(url) {
      if (openApplication !== undefined && applicationIn(url) !== undefined) return undefined
      return isOff ? 'this edge contacts no origin servers' : refuses(url)
    },
    open(url, site, connection) {
      const target = applicationIn(url)
      const isApplication = openApplication !== undefined && target !== undefined
      const origin = isApplication
        ? openApplication({ target, site, http2: connection?.http2 ?? false })
        : createOrigin({ url, ...options, ...connection, guard })
      const reference = new WeakRef(origin)
      opened.add(reference)
      dropped.register(origin, reference)
      return origin
    },
  })
}

function proxyOptions({ settings, meter, log, folder }: Part) {
  const bytesMax = settings['cache.bytesMax']
  const diskBytesMax = settings['cache.diskBytesMax']
  return {
    name: proxyName,
    meter,
    now: realClock.now,
    after: realClock.after,
    backoffMs: settings['origin.backoffMs'],
    backoffMaxMs: Math.max(backoffMaxMs, settings['origin.backoffMs']),
    sliceBytes: diskBytesMax >= 4 * sliceBytes ? sliceBytes : Math.min(sliceBytes, Math.floor(bytesMax / 16)),
    bodyBytesMax: Math.floor(bytesMax / 8),
    files: diskBytesMax === 0 ? undefined : createBodyFiles(diskBytesMax, folder),
    /** Together they are the memory that the operator allows. */
    storedBytesMax: Math.floor(bytesMax * 0.75),
    arrivingBytesMax: Math.floor(bytesMax / 4),
    heuristic: {
      share: settings['cache.heuristicPercent'] / 100,
      lifetimeMaxMs: settings['cache.heuristicMaxS'] * 1000,
    },
    sharesCookies: settings['cache.setCookie'] === 'on',
    staleOnErrorMs: settings['cache.staleOnErrorS'] * 1000,
    onBug: (error: unknown) => log.error({ err: error }, 'a background fetch failed because of a bug'),
  }
}
