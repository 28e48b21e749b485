// The process behind `inxt resolver`: connects the recursor, the names of a network, the user's lists, and the servers.

import { isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { oncePerTurn, realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { type ListenAddress, type Listener, listenAddressText } from '../../../base/io/listen.ts'
import type { Log } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { serveHttp } from '../../../edge/io/server.ts'
import type { Handler } from '../../../edge/semantics/message.ts'
import { createRepeatedTable, type RepeatedTable } from '../../../resolver/io/repeated-answers.ts'
import { type ServeTlsOptions, serveTls, type TlsListener } from '../../../resolver/io/tls.ts'
import { type CaptivePortal, createCaptivePortal } from '../../../resolver/recursive/captive-portal.ts'
import { createFailureTexts, type FailureTexts } from '../../../resolver/recursive/explain-failures.ts'
import { clientFilter } from '../../../resolver/recursive/io/allowed-clients.ts'
import {
  type BlockListFiles,
  type ListFile,
  openBlockLists,
} from '../../../resolver/recursive/io/block-list-files.ts'
import { fingerprintOf, loadCache, saveCache } from '../../../resolver/recursive/io/cache-file.ts'
import {
  type OpenRecursor,
  type OpenRecursorOptions,
  openRecursor,
} from '../../../resolver/recursive/io/open-recursor.ts'
import { followAliases } from '../../../resolver/recursive/local-aliases.ts'
import { createLocalAnswers } from '../../../resolver/recursive/local-answers.ts'
import type { Recursor, Resolution } from '../../../resolver/recursive/recursor.ts'
import { createLocalResponder, type LocalResponder } from '../../../resolver/recursive/responder.ts'
import { createStatistics, type LogLevel, type Statistics } from '../../../resolver/recursive/statistics.ts'
import { isWithin, type Name, rootName } from '../../../resolver/wire/name.ts'
import {
  type CertificateFiles,
  followCertificate,
  readCertificate,
} from '../../certificates/certificate-files.ts'
import { serveDoh } from '../../dns/doh-server.ts'
import { serveUdpAndTcp } from '../../standalone/name-server.ts'
import type { ResolverStatus } from '../page-api.ts'
import { createPageHandler } from '../status-page-handler.ts'
import { type GatewayOptions, openNetworkNames, type ResolverNetwork } from './network-names.ts'
import { networkServers } from './offered-dns-servers.ts'
import type { SiteGateway } from './site-gateway.ts'

export interface LocalResolverOptions {
  readonly listen: readonly ListenAddress[]
  /** Further addresses, which are left out if the port is in use or needs more rights. */
  readonly listenIfPossible?: readonly ListenAddress[]
  /** DNS over TLS and over HTTPS need `certificate`. */
  readonly dot: readonly ListenAddress[]
  readonly doh: readonly ListenAddress[]
  readonly certificate: CertificateFiles | undefined
  /** Networks beside this machine whose clients are answered: `192.168.1.0/24`. */
  readonly allow: readonly string[]
  readonly recursion: OpenRecursorOptions
  readonly network: ResolverNetwork | undefined
  /** The gateway serves the sites of the network on this machine. Without it, answers name edges. */
  readonly gateway: GatewayOptions | undefined
  readonly lists: BlockListFiles
  /** Domains whose names may have private addresses. */
  readonly privateDomains: readonly Name[]
  readonly queryLog: LogLevel
  /** The status page listens here, if there is one. */
  readonly page: ListenAddress | undefined
  /** The folder keeps zones that owners of names published, and lists from the web. */
  readonly folder: string
  /** The file keeps the cache over a restart. */
  readonly cacheFile: string | undefined
  readonly log: Log
}

export interface LocalResolver extends AsyncDisposable {
  /** An address has the form `127.0.0.1:5300`. */
  readonly addresses: readonly string[]
  /** `http://127.0.0.1:5380/`; undefined if the port is in use. */
  readonly page: string | undefined
  readonly gateway: SiteGateway | undefined
  readonly lists: readonly ListFile[]
}

/** This many encoded answers are cached. Each takes about 500 bytes. */
const encodedMax = 32_768
/** The size must be a power of two. */
const repeatedMax = 16_384
const savedEveryMs = 10 * 60_000

/** Faults: input/invalid, net/port-taken, config/*. */
export async function startLocalResolver(options: LocalResolverOptions): Promise<LocalResolver> {
  const { network, log, recursion } = options
  await using stack = new AsyncDisposableStack()
  const opened = openRecursor(recursion)
  stack.defer(opened.close)
  if (options.cacheFile !== undefined) await keepCache(options.cacheFile, opened.store, options, stack)
  const meter = createMeter()
  const names =
    network &&
    (await openNetworkNames(network, options.gateway, join(options.folder, 'zones'), { meter, log, stack }))
  let forget = (): void => {}
  const logIn = stack.use(openLogInMode(options, opened.recursor, () => forget()))
  const responder = stack.use(await openResponder(options, logIn, names?.answer))
  forget = responder.clear
  const closeAtEnd = <T extends Listener>(listener: T): T => {
    stack.defer(() => listener.close())
    return listener
  }
  const addresses: string[] = []
  for (const address of options.listen) {
    const { respond, repeated } = responder
    const port = await serveUdpAndTcp({ ...address, respond, repeated, meter, log }, closeAtEnd)
    addresses.push(listenAddressText({ ...address, port }))
  }
  for (const address of options.listenIfPossible ?? []) {
    const { respond, repeated } = responder
    const serving = serveUdpAndTcp({ ...address, respond, repeated, meter, log }, closeAtEnd)
    const port = await serving.catch(error => {
      if (!isFault(error)) throw error
    })
    if (port !== undefined) addresses.push(listenAddressText({ ...address, port }))
  }
  addresses.push(...(await serveEncrypted(options, { respond: responder.respond, meter, log }, stack)))
  const startedAt = Date.now()
  const status = (): ResolverStatus => {
    responder.repeated?.countSent()
    return {
      addresses,
      startedAt,
      statistics: responder.statistics.read(),
      cache: opened.store.usage(),
      upstreams: opened.times.read(upstreamsShown),
      network: names?.status() ?? null,
      lists: responder.lists(),
      logIn: logIn.read(),
      problem: logIn.read() === null ? responder.problem() : null,
    }
  }
  const flush = (name: Name): number => {
    responder.clear()
    return opened.recursor.flush(other => isWithin(other, name))
  }
  const page = await openPage(
    options,
    createPageHandler({ status, resolve: responder.resolve, flush, logIn }),
    stack,
  )
  const running = stack.move()
  return {
    addresses,
    page,
    gateway: names?.gateway,
    lists: responder.lists(),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

const upstreamsShown = 12

/** Asking the kernel takes as long as several answers, and a flood of names can fail. */
const networkMs = 1000

/** Returns whether this machine has an address that others can reach, or had one a moment ago. */
function createNetworkCheck(): () => boolean {
  let checkedAt = Number.NEGATIVE_INFINITY
  let hasNetwork = true
  return () => {
    const now = realClock.now()
    if (now - checkedAt < networkMs) return hasNetwork
    checkedAt = now
    const addresses = Object.values(networkInterfaces()).flatMap(found => found ?? [])
    return (hasNetwork = addresses.some(({ internal }) => !internal))
  }
}

interface Responder extends LocalResponder, Disposable {
  readonly statistics: Statistics
  readonly repeated: RepeatedTable | undefined
  readonly lists: () => readonly ListFile[]
  readonly problem: FailureTexts['read']
}

/** `onChange`: earlier answers are wrong. */
function openLogInMode(
  { recursion, log }: LocalResolverOptions,
  usual: Recursor,
  onChange: () => void,
): CaptivePortal {
  return createCaptivePortal({
    usual,
    clock: realClock,
    wallNow: Date.now,
    findServers: networkServers,
    open(servers) {
      const forwarders = servers.map(address => (isIPv6(address) ? `udp://[${address}]` : address))
      return openRecursor({
        roots: recursion.roots,
        serverPort: recursion.serverPort,
        anchors: recursion.anchors,
        forwards: [{ domain: rootName, forwarders }],
        negativeAnchors: [rootName],
        cacheBytesMax: 1024 * 1024,
        staleMaxS: 0,
      })
    },
    onChange(state) {
      onChange()
      const servers = state?.servers.join(', ')
      log.warn(
        servers === undefined
          ? 'names are validated again'
          : `for the log-in page of the network, ${servers} is asked, and nothing is validated`,
      )
    },
  })
}

async function openResponder(
  { allow, lists, privateDomains, queryLog, folder, log }: LocalResolverOptions,
  { recursor, read: readLogIn }: CaptivePortal,
  registry: ((name: Name, type: number) => Promise<Resolution> | undefined) | undefined,
): Promise<Responder> {
  const statistics = createStatistics(queryLog, Date.now)
  let clear = (): void => {}
  const names = await openBlockLists(lists, join(folder, 'lists'), log, () => clear())
  const local = createLocalAnswers({
    rules: names.rules,
    records: names.records,
    privateDomains,
    blocksPrivateAddresses: !privateDomains.includes(rootName),
  })
  const repeated = createRepeatedTable(log, repeatedMax, statistics.onEncoded)
  const problems = createFailureTexts({
    hasNetwork: createNetworkCheck(),
    onChange: what =>
      log.warn(what === null ? 'names are answered again' : `names cannot be looked up: ${what}`),
  })
  // A log-in page has a private address.
  const inspect: typeof local.inspect = (name, resolution) =>
    readLogIn() === null ? problems.explain(local.inspect(name, resolution)) : resolution
  const responder = createLocalResponder({
    repeated,
    recursor,
    isAllowed: clientFilter(allow),
    now: oncePerTurn(realClock.now),
    // Answers from the cache of encoded ones are not logged.
    encodedMax: queryLog === 'off' ? encodedMax : 0,
    local: followAliases(
      (name, type) => registry?.(name, type) ?? local.answer(name, type),
      inspect,
      recursor,
    ),
    inspect,
    onAnswer: statistics.onAnswer,
    onEncoded: statistics.onEncoded,
    onBug: error => log.error({ err: error }, 'a DNS query failed because of a bug'),
    later: setImmediate,
  })
  clear = responder.clear
  return {
    ...responder,
    statistics,
    repeated,
    lists: names.files,
    problem: problems.read,
    [Symbol.dispose]: () => names[Symbol.dispose](),
  }
}

/** Serves DNS over TLS and HTTPS to other devices. The certificate is read again when its files change. */
async function serveEncrypted(
  { dot, doh, certificate: files, log }: LocalResolverOptions,
  serving: Pick<ServeTlsOptions, 'respond' | 'meter' | 'log'>,
  stack: AsyncDisposableStack,
): Promise<string[]> {
  if (dot.length + doh.length === 0) return []
  if (files === undefined) throw new Fault('input/invalid', '--dot and --doh need --tls-cert and --tls-key')
  const listeners: TlsListener[] = []
  const addresses: string[] = []
  const open = async (
    serve: typeof serveTls,
    listenAt: readonly ListenAddress[],
    form: (at: string) => string,
  ) => {
    for (const address of listenAt) {
      const certificate = await readCertificate(files)
      const listener = await serve({ ...serving, ...address, certificate })
      stack.defer(() => listener.close())
      listeners.push(listener)
      addresses.push(form(listenAddressText({ ...address, port: listener.port })))
    }
  }
  await open(serveTls, dot, at => `tls://${at}`)
  await open(serveDoh, doh, at => `https://${at}/dns-query`)
  stack.use(await followCertificate(() => files, listeners, log))
  return addresses
}

/** Several resolvers may run on one machine, so a port in use is no error. */
async function openPage(
  { page, log }: LocalResolverOptions,
  ingress: Handler,
  stack: AsyncDisposableStack,
): Promise<string | undefined> {
  if (page === undefined) return undefined
  try {
    const server = await serveHttp({ ...page, ingress, log, meter: createMeter() })
    stack.defer(() => server.close(0))
    return `http://${listenAddressText({ ...page, port: server.port })}/`
  } catch (error) {
    if (!isFault(error, 'net/port-taken')) throw error
    log.warn({ what: error.message }, 'there is no page: choose another address with --page')
    return undefined
  }
}

/** Reads the saved cache, and saves it at intervals and at the end. */
async function keepCache(
  file: string,
  store: OpenRecursor['store'],
  { recursion, log }: LocalResolverOptions,
  stack: AsyncDisposableStack,
): Promise<void> {
  const { roots, forwards, anchors, negativeAnchors } = recursion
  const digests = anchors.map(({ zone, ds }) => [zone, toHex(ds)])
  const fingerprint = fingerprintOf([roots, forwards, digests, negativeAnchors])
  const warn = (error: unknown): void => {
    if (!isFault(error)) throw error
    log.warn({ what: error.message }, 'the cache is not kept over a restart')
  }
  await loadCache(file, store, fingerprint).catch(warn)
  const save = (): Promise<void> => saveCache(file, store, fingerprint).catch(warn)
  const stop = startInterval(savedEveryMs, save, warn)
  stack.defer(async () => {
    stop()
    await save()
  })
}
