// The admin interface of an edge: health checks, status, Prometheus metrics and the log level.
//
// It is a listener of its own, on loopback by default, because it has no authentication. Requests from web pages are
// rejected: a page in the operator's browser could otherwise reach it, also by a host name that resolves to loopback.
//
//   GET /healthz            200 while the process and its threads for HTTP and DNS answer
//   GET /readyz             200 while the edge serves; 503 while it starts or stops, or if /healthz fails
//   GET /readyz?visitors    also 503 if DNS lists only other edges, or its own HTTP or HTTPS fails
//   GET /status             what /inxt/status shows for the local secret
//   GET /metrics            Prometheus text format
//   GET, PUT /log-level     the level as text, such as `debug`
//
// All other paths are those of the dashboard, which accepts requests of its own pages.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { writeWhole } from '../../base/io/file.ts'
import { isInContainer } from '../../base/io/in-container.ts'
import type { Log } from '../../base/io/log.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { createMeter } from '../../base/meter.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import type { StreamHandler } from '../../edge/io/serve-stream.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { json } from '../../edge/json-response.ts'
import { collect } from '../../edge/semantics/body.ts'
import {
  bytesResponse,
  fieldValue,
  type Handler,
  type IngressResponse,
  withLength,
} from '../../edge/semantics/message.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Lifecycle } from './edge-phase.ts'
import type { Metrics } from './prometheus-metrics.ts'

/** Deletes the folders that visitors uploaded when it is disposed. */
export interface Dashboard extends AsyncDisposable {
  /** Answers at https://SUFFIX/. */
  readonly forTeam?: StreamHandler
  readonly handler: Handler
}

type AdminContext = Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>

const plainText = ['Content-Type', 'text/plain; charset=utf-8'] as const
/** Long enough that a thread that is merely busy causes no restart. */
const silenceMsMax = 10_000
const addressFileOf = ({ folder }: AdminContext): string => join(folder, 'admin-address')
const levels = settingDefinitions['log.level'].pattern

/**
 * An edge starts without its admin interface if the default port is in use, since several edges may share a machine.
 * Throws Fault `net/port-taken` for a port that the operator chose, and `config/invalid`.
 */
export async function openAdmin(
  context: AdminContext,
  lifecycle: Lifecycle,
  dashboard?: Dashboard,
): Promise<void> {
  const endpoint =
    (await listen(context, lifecycle, dashboard)) ?? (await listenForProbes(context, lifecycle))
  if (endpoint === undefined) return
  // The probes of Compose and Kubernetes read this file, because they know nothing of the edge's settings.
  await writeWhole(addressFileOf(context), `${endpoint}\n`).catch(error => {
    if (!isFault(error)) throw error
    context.log.warn({ what: error.message }, 'the probe of a container may not find the admin interface')
  })
}

/** Resolves to ADDRESS:PORT, or to undefined if there is no admin interface. */
async function listen(
  context: AdminContext,
  lifecycle: Lifecycle,
  dashboard: Dashboard | undefined,
): Promise<string | undefined> {
  const { settings, log, stack } = context
  const port = settings['admin.port']
  if (port === 0) return undefined
  const address = settings['admin.address'] || loopbackOf(settings['edge.address'])
  const ingress = createAdminHandler(lifecycle, log, stack.use(dashboard)?.handler)
  try {
    const endpoint = await serveAt(context, address, port, ingress)
    log.info({ address, port }, 'the admin interface is listening')
    return endpoint
  } catch (error) {
    if (!isFault(error, 'net/port-taken') || port !== settingDefinitions['admin.port'].default) throw error
    log.warn({ what: error.message }, 'no admin interface: set admin.port')
    return undefined
  }
}

/** A container without an admin interface still needs its health check. It gets only that, on a free port. */
async function listenForProbes(context: AdminContext, lifecycle: Lifecycle): Promise<string | undefined> {
  if (!isInContainer()) return undefined
  const admin = createAdminHandler(lifecycle, context.log)
  const ingress: Handler = request =>
    request.target === '/readyz?visitors' ? admin(request) : withLength(text(404, 'use /readyz?visitors'))
  // After a downgrade, the probe must not stay with a port that nothing opens again.
  context.stack.defer(() => rm(addressFileOf(context), { force: true }).catch(() => {}))
  return serveAt(context, '127.0.0.1', 0, ingress)
}

async function serveAt(
  { log, stack }: AdminContext,
  address: string,
  port: number,
  ingress: Handler,
): Promise<string> {
  // Its requests are not counted among those of clients.
  const meter = createMeter()
  const server = await serveHttp({ address, port, ingress, log, meter, limits: { cookielessHost: '*' } })
  stack.defer(() => server.close(0))
  return `${address}:${server.port}`
}

/** Edges of a devnet have loopback addresses of their own. */
function loopbackOf(edgeAddress: string): string {
  return edgeAddress.startsWith('127.') ? edgeAddress : '127.0.0.1'
}

export function createAdminHandler(
  lifecycle: Lifecycle,
  log: Pick<Log, 'level' | 'info'>,
  dashboard?: Handler,
): Handler {
  let metrics: Promise<Metrics> | undefined
  const checkThreads = async (): Promise<IngressResponse | undefined> => {
    if (lifecycle.phase !== 'serving' || (await lifecycle.collect?.(silenceMsMax)) !== false) return undefined
    return text(503, 'an HTTP or DNS thread is not responding')
  }
  const checkReadiness = async (isForVisitors: boolean): Promise<IngressResponse> => {
    if (lifecycle.phase !== 'serving') return text(503, lifecycle.phase)
    const problem = isForVisitors ? await lifecycle.findVisitorProblem?.() : undefined
    return problem === undefined ? text(200, 'serving') : text(503, problem)
  }
  const routes: Readonly<Record<string, (target: string) => IngressResponse | Promise<IngressResponse>>> = {
    '/healthz': async () => (await checkThreads()) ?? text(200, 'ok'),
    '/readyz': async target => (await checkThreads()) ?? checkReadiness(target.endsWith('?visitors')),
    '/status': () =>
      lifecycle.status === undefined ? text(503, lifecycle.phase) : json(200, lifecycle.status()),
    // Loaded for the first request, since many edges have no monitoring.
    '/metrics': async () => {
      metrics ??= import('./prometheus-metrics.ts').then(({ createMetrics }) => createMetrics(lifecycle))
      const { contentType, read } = await metrics
      return bytesResponse(200, [['Content-Type', contentType]], Buffer.from(await read()))
    },
    '/log-level': () => text(200, log.level),
  }
  const setLevel = async (body: AsyncIterable<Uint8Array>): Promise<IngressResponse> => {
    const level = Buffer.from(await collect(body, 100))
      .toString('latin1')
      .trim()
    if (!levels.test(level)) return text(400, `the level must be ${settingDefinitions['log.level'].expected}`)
    log.level = level
    log.info({ level }, 'the log level was changed')
    return text(200, level)
  }
  const handle: Handler = ({ method, target, fields, body }) => {
    if (isFromWebPage(fieldValue(fields, 'host'), fieldValue(fields, 'origin')))
      return text(403, 'requests from web pages are not allowed')
    const [path] = target.split('?', 1) as [string]
    if (path === '/log-level' && method === 'PUT') {
      return setLevel(body).catch(error => {
        if (isFault(error)) return text(400, error.message)
        throw error
      })
    }
    if (!Object.hasOwn(routes, path)) return text(404, `use ${Object.keys(routes).join(', ')}`)
    if (method !== 'GET' && method !== 'HEAD') return text(405, 'use GET')
    return routes[path]!(target)
  }
  return async request => {
    const [path] = request.target.split('?', 1) as [string]
    if (dashboard !== undefined && !Object.hasOwn(routes, path)) return dashboard(request)
    if (path === '/status') await lifecycle.collect?.()
    return withLength(await handle(request))
  }
}

/** Browsers send Origin with every unsafe request, and a host name in Host after DNS rebinding. */
function isFromWebPage(host = '', origin: string | undefined): boolean {
  const name = host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  return origin !== undefined || !(isIpAddress(name) || name === 'localhost' || name === '')
}

function text(status: number, line: string): IngressResponse {
  return bytesResponse(status, [plainText], Buffer.from(`${line}\n`))
}
