// `inxt resolver`: the local DNS resolver of this machine, or of the networks that its user names.

import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { Fault, isFault } from '../../../base/fault.ts'
import { cacheFolder } from '../../../base/io/environment-variables.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { createLog, type Log } from '../../../base/io/log.ts'
import { settingDefinitions } from '../../../config/all-settings.ts'
import { shutdownSignal } from '../../../daemon/io/shutdown-signal.ts'
import { printLine } from '../../../daemon/io/stdout.ts'
import { startLocalResolver } from '../../../daemon/resolver/io/local-resolver.ts'
import type { GatewayOptions, ResolverNetwork } from '../../../daemon/resolver/io/network-names.ts'
import { listText } from '../../../daemon/resolver/status-page-handler.ts'
import { readRootHints, readTrustAnchors } from '../../../resolver/recursive/io/anchor-files.ts'
import type { ForwardRule, OpenRecursorOptions } from '../../../resolver/recursive/io/open-recursor.ts'
import type { LogLevel } from '../../../resolver/recursive/statistics.ts'
import { rootAnchors } from '../../../resolver/recursive/trust-chain.ts'
import { foldCase, type Name, nameText, parseName, rootName } from '../../../resolver/wire/name.ts'
import { findNetwork, type NetworkOptions } from '../../open-chain.ts'
import { startResolverProxy } from '../service/resolver-discovery-proxy.ts'
import { resolverNetwork } from './network-options.ts'

export interface ResolverOptions extends NetworkOptions {
  readonly listen: readonly string[]
  readonly dot: readonly string[]
  readonly doh: readonly string[]
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly allow: readonly string[]
  readonly forward: readonly string[]
  readonly beacon: readonly string[]
  readonly fork: readonly string[]
  readonly checkpoint?: string
  readonly rootHints?: string
  readonly trustAnchor?: string
  readonly negativeTrustAnchor: readonly string[]
  readonly serverPort: number
  readonly cacheMb: number
  readonly staleHours: number
  readonly cacheFile?: string
  readonly hosts: readonly string[]
  readonly block: readonly string[]
  readonly unblock: readonly string[]
  readonly records: readonly string[]
  readonly privateDomain: readonly string[]
  readonly queryLog: LogLevel
  /** It is `off`, or an address with a port. */
  readonly page: string
  readonly gateway?: string
  readonly gatewayHttps?: string
  readonly share?: string
  readonly gatewayFolder?: string
  readonly gatewayGb: number
}

const defaultListen = '127.0.0.1:5300'
const quickCompilation = [
  '--invocation-count-for-maglev=60',
  '--minimum-invocations-after-ic-update=30',
  '--no-lazy-feedback-allocation',
]
/**
 * V8's young generation would grow to 100 MB under load and stay so; look-ups take 5 % longer without that. The rest
 * would grow from 15 MB to 60 MB before V8 collects its garbage.
 */
const smallHeap = ['--semi-space-growth-factor=1', '--heap-growing-percent=40']
/** Programs look for a DNS server here. */
const standardAddress = { address: '127.0.0.1', port: 53 }

export async function resolver(options: ResolverOptions): Promise<void> {
  for (const flag of smallHeap) setFlagsFromString(flag)
  // A resolver answers few questions a minute. V8 would wait for hundreds of calls before it compiles a function.
  for (const flag of quickCompilation) setFlagsFromString(flag)
  const log = createLog({ name: 'resolver', level: 'warn', isForPeople: process.stderr.isTTY === true })
  const stopped = shutdownSignal()
  await using stack = new AsyncDisposableStack()
  const network = await networkFor(options, log, stack)
  const forwards = forwardRules(options.forward)
  const listen = options.listen.length > 0 ? options.listen : [defaultListen]
  const { hosts, block, unblock, records, tlsCert, tlsKey } = options
  const running = stack.use(
    await startLocalResolver({
      listen: listen.map(text => parseListenAddress('--listen', text, 53)),
      listenIfPossible: options.listen.length > 0 ? [] : [standardAddress],
      dot: options.dot.map(text => parseListenAddress('--dot', text, 853)),
      doh: options.doh.map(text => parseListenAddress('--doh', text, 443)),
      certificate: tlsCert && tlsKey ? { chainFile: tlsCert, keyFile: tlsKey } : undefined,
      allow: options.allow,
      recursion: await recursionFor(options, forwards),
      network,
      lists: { hosts, block, allow: unblock, records },
      queryLog: options.queryLog,
      log,
      privateDomains: [...options.privateDomain, ...domainsOf(forwards)].map(domainOf),
      folder: resolverFolder(options),
      gateway: gatewayPlace(options),
      page: options.page === 'off' ? undefined : parseListenAddress('--page', options.page, 5380),
      cacheFile: options.cacheFile ?? join(resolverFolder(options), 'answers'),
    }).catch(withHint),
  )
  if (network !== undefined) stack.use(startResolverProxy(network, log))
  const suffix = network?.addresses.suffix
  const named = suffix === undefined ? 'none (see `inxt network`)' : `.${suffix}, proved by the chain`
  const forwarders = forwards.find(({ domain }) => domain === rootName)?.forwarders
  printLine(`names of a network: ${named}`)
  printLine(`other names: ${forwarders?.join(', ') ?? 'full recursion from the root'}, validated by DNSSEC`)
  for (const { domain, forwarders } of forwards)
    if (domain !== rootName) printLine(`names of ${nameText(domain).slice(0, -1)}: ${forwarders.join(', ')}`)
  for (const list of running.lists) printLine(listText(list))
  const { gateway } = running
  if (gateway !== undefined) printLine(`sites: http at ${gateway.http}, fetched by hash and checked here`)
  if (gateway?.https !== undefined) {
    printLine(`sites: https at ${gateway.https}; browsers must trust ${gateway.authorityFile}`)
  }
  if (running.page !== undefined) printLine(`page: ${running.page}`)
  printLine(`ready: ${running.addresses.join(', ')}`)
  await stopped
}

/** A devnet has a resolver of its own at the default address. */
function withHint(error: unknown): never {
  if (!isFault(error, 'net/port-taken')) throw error
  throw new Fault('net/port-taken', error.message, {
    hint: 'A resolver may run already, for example that of `inxt devnet`. Choose another address with --listen.',
    cause: error,
  })
}

async function recursionFor(
  options: ResolverOptions,
  forwards: readonly ForwardRule[],
): Promise<OpenRecursorOptions> {
  const { rootHints, trustAnchor, negativeTrustAnchor, serverPort, cacheMb, staleHours } = options
  const roots = settingDefinitions['domains.roots'].default.split(',')
  return {
    roots: rootHints === undefined ? roots : await readRootHints(rootHints),
    serverPort,
    forwards,
    anchors: trustAnchor === undefined ? rootAnchors : await readTrustAnchors(trustAnchor),
    anchorFile: join(resolverFolder(options), 'anchors.json'),
    // Private zones are rarely signed, and the public parent proves that they do not exist.
    negativeAnchors: [...negativeTrustAnchor, ...domainsOf(forwards)].map(domainOf),
    cacheBytesMax: cacheMb * 1024 * 1024,
    staleMaxS: staleHours * 3600,
  }
}

function gatewayPlace(options: ResolverOptions): GatewayOptions | undefined {
  const { gateway, gatewayHttps, share, gatewayFolder, gatewayGb } = options
  if (gateway === undefined) return undefined
  return {
    http: parseListenAddress('--gateway', gateway, 80),
    https: gatewayHttps === undefined ? undefined : parseListenAddress('--gateway-https', gatewayHttps, 443),
    share: share === undefined ? undefined : parseListenAddress('--share', share, 8089),
    folder: gatewayFolder ?? join(resolverFolder(options), 'gateway'),
    bytesMax: gatewayGb * 1024 ** 3,
  }
}

/** Each resolver of a machine has its own folder. */
function resolverFolder({ listen: [listen = defaultListen] }: ResolverOptions): string {
  return join(cacheFolder(), `resolver-${listen.replace(/[^0-9a-f]+/gi, '-')}`)
}

/** The domains with forwarders of their own. */
function domainsOf(forwards: readonly ForwardRule[]): string[] {
  return forwards.filter(({ domain }) => domain !== rootName).map(({ domain }) => nameText(domain))
}

/** Returns undefined if the options name no network and no devnet runs here. */
async function networkFor(
  options: ResolverOptions,
  log: Log,
  stack: AsyncDisposableStack,
): Promise<ResolverNetwork | undefined> {
  try {
    const { beacon, checkpoint = '' } = options
    const light = {
      beacon: beacon.join(),
      checkpoint,
      forks: options.fork.join(),
      folder: resolverFolder(options),
      log,
    }
    const network = await findNetwork(options)
    return await resolverNetwork(network, stack, log, beacon.length === 0 ? undefined : light)
  } catch (error) {
    const isNamed = options.rpc ?? options.network ?? options.data
    if (isNamed !== undefined || !isFault(error, 'config/unreadable')) throw error
    return undefined
  }
}

function domainOf(text: string): Name {
  return foldCase(parseName(text))
}

/** `URL`, or `DOMAIN=URL` for the names below a domain; several URLs are separated by commas. */
function forwardRules(texts: readonly string[]): ForwardRule[] {
  const rules = new Map<Name, string[]>()
  for (const text of texts) {
    const [, domain, forwarder] = /^([^=/:]+)=(.+)$/.exec(text) ?? [undefined, '.', text]
    const name = domainOf(domain!)
    rules.set(name, [...(rules.get(name) ?? []), ...forwarder!.split(',').map(one => one.trim())])
  }
  return [...rules].map(([domain, forwarders]) => ({ domain, forwarders }))
}
