// `inxt serve files|proxy|car|gateway`: an edge's HTTP server without a network. It serves a folder, caches an origin,
// or is a gateway for CAR files or for ENS and IPFS.
//
// The server, its limits and its request pipeline are those of an edge, which makes comparisons with other servers
// fair.

import { tmpdir } from 'node:os'
import { Fault } from '../../base/fault.ts'
import { type ListenAddress, listenAddressText } from '../../base/io/listen.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { createLog, type Log } from '../../base/io/log.ts'
import { shutdownSignal } from '../../base/io/shutdown-signal.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { expandWildcards } from '../../base/io/wildcard-listeners.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import { logWarnings, readSettings } from '../../config/io/read-settings.ts'
import { serveHttp } from '../../edge/io/server.ts'
import type { SecureOptions } from '../../edge/io/tls/accept-tls.ts'
import type { HttpWorkers } from '../../edge/io/workers/http-workers.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { followCertificate, readCertificate } from '../../services/certificates/io/certificate-files.ts'
import type { OwnCertificates, ServedHosts } from '../../services/certificates/io/own-certificates.ts'
import { withLimitLog } from '../../services/monitoring/refused-requests-log.ts'
import { HttpListeners } from '../http/http-listeners.ts'
import { openProxy } from '../http/origins.ts'
import { printLine } from '../io/stdout.ts'
import { shareOrigins } from '../workers/origins.ts'
import { workerCount } from '../workers/thread-count.ts'
import type { WorkerRole } from '../workers/worker-setup.ts'
import { startWorkers } from '../workers/workers.ts'
import { openCarGateway } from './car-gateway.ts'
import { automaticCertificates, type DomainOptions, domainsOf, folderOf } from './server-domains.ts'
import { openSiteFolder } from './site-folder.ts'

export interface StandaloneHttpOptions extends DomainOptions {
  readonly http: readonly string[]
  readonly https: readonly string[]
  readonly origin?: string
  readonly site?: string
  readonly car: readonly string[]
  /** A gateway for ENS and IPFS answers certificate challenges at the addresses `dns`. */
  readonly gateway?: { readonly allow: readonly string[]; readonly dns: readonly string[] }
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly config?: string
  readonly set: readonly string[]
}

/** Runs until a signal. Faults: input/invalid, config/*, net/port-taken, and those of what is served. */
export async function serveHttpStandalone(options: StandaloneHttpOptions): Promise<void> {
  const { gateway } = options
  const allowed = gateway?.allow.length ? [`gateway.allow=${gateway.allow.join()}`] : []
  const given = await readSettings({ ...options, set: [...options.set, ...allowed] })
  const { settings } = given
  const log = createLog({ name: 'standalone', level: 'info' })
  logWarnings(given, log)
  const meter = createMeter()
  const stopped = shutdownSignal()
  await using stack = new AsyncDisposableStack()
  const inSettings = gateway && settings['gateway.domain'] ? [settings['gateway.domain']] : []
  const domains = options.domain?.length ? domainsOf(options, gateway && 1) : inSettings
  const [domain = 'localhost', ...moreDomains] = domains
  const isAutomatic = domains.length > 0 && (options.tlsCert ?? options.tlsKey) === undefined
  const at = addressesFor(options, domain, isAutomatic && settings['certificates.wildcards'] === 'on')
  const workers = workersFor(options, { settings, meter, log, stack })
  const context = { settings, meter, log, stack, workers: workers?.group }
  const withFolder = { ...context, folder: folderOf(options, domain) }

  const names =
    gateway && (await (await import('./name-gateway.ts')).NameGateway.open(withFolder, domain, at.dns))
  const { handler, drain }: Served = names ?? (await openServed(options, context))
  let own: OwnCertificates | undefined
  let secure: SecureOptions | undefined
  if (at.https.length > 0) {
    const hosts: ServedHosts = names?.hosts ?? { own: [domain, ...moreDomains] }
    const types = at.http.length > 0 ? (['tls-alpn-01', 'http-01'] as const) : (['tls-alpn-01'] as const)
    own = isAutomatic ? await automaticCertificates(withFolder, { ...hosts, types }) : undefined
    secure = own ? { certificates: own } : await fromFiles(options, context)
  }

  const ingress = own?.withChallenges(handler) ?? handler
  workers?.answerWith(ingress)
  // The threads end after the background work of functions, and before the parts that they use.
  stack.use(workers)
  if (drain !== undefined) stack.defer(drain)
  const common = { ingress, log, meter: withLimitLog(meter, log) }
  const servers = new HttpListeners(
    context,
    workers?.serve ?? (address => serveHttp({ ...common, ...address })),
  )
  const addresses: string[] = []
  const open = async (protocol: string, address: ListenAddress, tls?: SecureOptions): Promise<void> => {
    const { port } = await servers.open(address, tls)
    addresses.push(`${protocol} ${listenAddressText({ ...address, port })}`)
  }
  for (const address of at.http) await open('HTTP', address)
  for (const address of at.https) await open('HTTPS', address, secure)
  await servers.openHttp3()
  if (names !== undefined) addresses.push(...(await names.serveChallenges(own?.zones ?? [])))
  own?.start()
  printLine(`ready: ${addresses.join(', ')}`)
  const why = await stopped
  await workers?.meters.collect()
  log.info({ why, counts: meter.read() }, 'the HTTP server is stopping')
}

/** By default, a server with a domain listens at the standard ports of all addresses, and any other on loopback. */
function addressesFor(
  { http, https, gateway }: StandaloneHttpOptions,
  domain: string,
  hasWildcards: boolean,
): Record<'http' | 'https' | 'dns', readonly ListenAddress[]> {
  const isLocal = /(^|\.)localhost$/.test(domain)
  const parse = (flag: string, texts: readonly string[], port: number): ListenAddress[] =>
    texts.map(text => parseListenAddress(flag, text, port, true))
  const given = {
    http: parse('--http', http, isLocal ? 8080 : 80),
    https: parse('--https', https, isLocal ? 8443 : 443),
    dns: parse('--dns', gateway?.dns ?? [], 53),
  }
  if (http.length + https.length === 0 && isLocal) given.http = parse('--http', ['127.0.0.1'], 8080)
  else if (http.length + https.length === 0) {
    const all = expandWildcards(['::']).length > 0 ? ['0.0.0.0', '::'] : ['0.0.0.0']
    given.http = parse('--http', all, 80)
    given.https = parse('--https', all, 443)
    // A resolver of the machine often has port 53 of loopback.
    const outer = expandWildcards(all).filter(address => !/^(127\.|::1$)/.test(address))
    if (gateway?.dns.length === 0) given.dns = parse('--dns', outer, 53)
  }
  const dns = given.dns.flatMap(({ address, port }) =>
    expandWildcards([address]).map(one => ({ address: one, port })),
  )
  return { ...given, dns: hasWildcards ? dns : [] }
}

interface ServerContext {
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
  readonly workers?: ThreadGroup | undefined
}

/** The main thread of a single server has no other work, so it serves HTTP itself if one worker is enough. */
function workersFor(
  { origin, site }: StandaloneHttpOptions,
  context: ServerContext,
): HttpWorkers | undefined {
  const role: WorkerRole =
    origin !== undefined ? { kind: 'proxy', origin } : { kind: site === undefined ? 'relay' : 'folder' }
  if (workerCount(context.settings) === 1) return undefined
  // Threads of a gateway take only TLS and parsing off the main thread, which pays for few kinds of traffic.
  if (role.kind === 'relay' && context.settings['http.workers'] === 0) return undefined
  return startWorkers({ ...context, folder: tmpdir(), onReload() {} }, role)
}

interface Served {
  readonly handler: Handler
  readonly drain?: () => Promise<void>
}

async function openServed(
  { origin, site, car }: StandaloneHttpOptions,
  context: ServerContext,
): Promise<Served> {
  if (origin !== undefined)
    return { handler: openProxy(origin, context, context.workers && shareOrigins(context.workers, context)) }
  return site !== undefined
    ? openSiteFolder({ folder: site, ...context })
    : { handler: await openCarGateway({ files: car, ...context }) }
}

/** One certificate for every server name. It is read again when its files change. */
async function fromFiles(
  { tlsCert, tlsKey }: StandaloneHttpOptions,
  { log, stack }: ServerContext,
): Promise<SecureOptions> {
  if (tlsCert === undefined || tlsKey === undefined)
    throw new Fault('input/invalid', '--https needs --tls-cert and --tls-key, or --domain without them')
  const files = { chainFile: tlsCert, keyFile: tlsKey }
  let certificate: Certificate = await readCertificate(files)
  const renew = (next: Certificate): void => {
    certificate = next
  }
  stack.use(await followCertificate(() => files, [{ renew }], log))
  return { certificates: { find: () => certificate } }
}
