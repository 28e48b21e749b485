// Functions in a worker. It has its own connections to their processes, which the main thread supervises.

import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../../../base/concurrency/single-flight.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { openCounts } from '../../../../base/io/threads/joint-counts.ts'
import type { Link } from '../../../../base/io/threads/link.ts'
import { openStream } from '../../../../base/io/threads/remote-streams.ts'
import type { SiteFunctions } from '../../../../edge/dependencies.ts'
import { createOtherEdges, type OtherEdges } from '../../../../edge/io/origin/forward-to-edge.ts'
import type { Handler } from '../../../../edge/semantics/message.ts'
import { RouteTable } from '../../../../services/function-files/route-table.ts'
import type { WorkerHost } from '../../../../services/host.ts'
import { assetsOf } from '../site-assets.ts'
import type { BindingsServer } from './bindings-server.ts'
import { BorrowedProcesses } from './borrowed-processes.ts'
import {
  FunctionRequests,
  type FunctionUsage,
  functionTimeouts,
  type RequestSources,
} from './function-requests.ts'
import { toMain, toWorker } from './function-topics.ts'

/** With 200 bytes for each version, the cache holds about 20,000. */
const routingBytesMax = 4 * 1024 * 1024

export async function openWorkerFunctions(
  host: WorkerHost,
  { countryOf, shieldOf }: Pick<RequestSources, 'countryOf' | 'shieldOf'> = {},
): Promise<SiteFunctions> {
  const { link, settings, meter, stack } = host
  const state = await link.call(toMain.state, undefined)
  const { epoch, storeDelays, showsErrors, visitKey } = state
  const find = cacheTables(link)
  const processes = new BorrowedProcesses(link, epoch, await openCounts(link, 'functions'), settings)
  stack.defer(() => processes.close())
  const requests = new FunctionRequests({
    settings,
    meter,
    countryOf,
    shieldOf,
    showsErrors,
    visitKey,
    find,
    acquire: (site, client) => processes.acquire(site, client),
    storeDelays: () => Atomics.load(storeDelays, 0),
    use: sumUsage(host),
    elsewhere: otherEdgesOf(host).request,
  })
  return {
    find,
    connect: pipeline => serveAssets(host, pipeline, visitKey),
    request: (site, route, request) => requests.answer(site, route, request),
  }
}

function cacheTables(link: Link): RequestSources['find'] {
  const tables = new LRUCache<string, RouteTable | 'none'>({ maxSize: routingBytesMax })
  const loads = createSingleFlight<RouteTable | undefined>()
  const load = async (label: string, root: string, signal: AbortSignal) => {
    const routing = await link.call(toMain.routing, { label, root }, { signal })
    const table = routing && new RouteTable(routing)
    tables.set(root, table ?? 'none', { size: 200 + JSON.stringify(routing ?? '').length })
    return table
  }
  return ({ label, root }, request) => {
    const known = tables.get(root)
    if (known === undefined) return loads.join(root, all => load(label, root, all), request.signal)
    return known === 'none' ? undefined : known
  }
}

function sumUsage({ link, onReport }: WorkerHost): RequestSources['use'] {
  const sums = new Map<FunctionUsage['unit'], Map<string, number>>()
  onReport(() => {
    for (const [unit, bySite] of sums)
      for (const [site, amount] of bySite) link.send(toMain.usage, { site, unit, amount })
    sums.clear()
  })
  return ({ site, unit, amount }) => {
    const bySite = sums.get(unit) ?? new Map<string, number>()
    sums.set(unit, bySite.set(site, (bySite.get(site) ?? 0) + amount))
  }
}

function otherEdgesOf({ link, settings, stack }: WorkerHost): OtherEdges {
  const others = createOtherEdges({
    ...functionTimeouts(settings),
    now: realClock.now,
    edgesOf: async label =>
      (await link.call(toMain.otherEdges, label)).map(({ peer, ...edge }) => ({
        ...edge,
        pool: peer,
        connect: () => openStream(link, toMain.connect, peer),
      })),
  })
  stack.defer(others.close)
  return others
}

function serveAssets(
  { link, settings, log, stack }: WorkerHost,
  handler: Handler,
  visitKey: Uint8Array,
): void {
  const servers = new Map<number, BindingsServer>()
  link.handle(toWorker.openAssets, async ({ id, listener, filesOf }) => {
    // Edges without functions never need node:http in this thread.
    const { serveBindings } = await import('./bindings-server.ts')
    const site = filesOf.label
    const assets = assetsOf(
      { handler, now: Date.now },
      `${site}.${settings['edge.suffix']}`,
      filesOf,
      visitKey,
    )
    const onBug = (err: unknown): void =>
      log.error({ err, site }, 'a binding of a function failed because of a bug')
    const server = await serveBindings(listener, { assets }, onBug)
    servers.set(id, server)
    return server.port
  })
  link.handle(toWorker.closeAssets, id => {
    servers.get(id)?.close()
    servers.delete(id)
  })
  stack.defer(() => {
    for (const server of servers.values()) server.close()
  })
}
