// `inxt resolver`: the local DNS resolver of this machine, or of the networks that its user names.

import { hash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { Fault, isFault } from '../../../base/fault.ts'
import { cacheFolder, settingsFolder } from '../../../base/io/environment-variables.ts'
import { collectAllGarbage, releaseFreedMemory } from '../../../base/io/free-memory.ts'
import { listenAddressText } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { createLog, type Log } from '../../../base/io/log.ts'
import { readForSetting } from '../../../base/io/setting-file.ts'
import { shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { findNetwork, type NetworkOptions } from '../../../client/io/find-network.ts'
import { settingDefinitions } from '../../../config/all-settings.ts'
import { assignmentLayer } from '../../../config/io/read-settings.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { printLine } from '../../../daemon/io/stdout.ts'
import { LocalResolver, type LocalResolverOptions } from '../../../local-resolver/io/local-resolver.ts'
import type { ResolverNetwork } from '../../../local-resolver/io/network-names.ts'
import { defaultListen } from '../../../local-resolver/io/resolver-listeners.ts'
import { readRootHints, readTrustAnchors } from '../../../local-resolver/recursive/io/anchor-files.ts'
import {
  forwardersForAll,
  forwardRules,
  parseForwarder,
} from '../../../local-resolver/recursive/parse-forwarders.ts'
import { rootAnchors } from '../../../local-resolver/recursive/trust-chain.ts'
import { resolverPart } from '../../../local-resolver/resolver-part.ts'
import { settingsIn } from '../../../local-resolver/resolver-settings.ts'
import { nameText, rootName } from '../../../resolver/wire/name.ts'
import { optionsBesideDevnet } from './beside-devnet.ts'
import { listTextWithoutKey } from './list-text.ts'
import { pageOf } from './resolver-page.ts'

/** The other options are settings, which the configuration file may have too. */
export interface ResolverOptions extends NetworkOptions {
  readonly listen: readonly string[]
  readonly config?: string
  readonly beacon: readonly string[]
  readonly attestedHeaders?: boolean
  readonly fork: readonly string[]
  readonly checkpoint?: string
  readonly rootHints?: string
  readonly trustAnchor?: string
  readonly serverPort: number
  readonly cacheFile?: string
  /** Gateway address; true if the flag has no value. */
  readonly gateway?: string | true
  readonly set: readonly string[]
  readonly gatewayHttps?: string
  readonly share?: string
  readonly gatewayFolder?: string
  readonly gatewayGb: number
}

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

export async function resolver(options: ResolverOptions): Promise<void> {
  for (const flag of smallHeap) setFlagsFromString(flag)
  // A resolver answers few questions a minute. V8 would wait for hundreds of calls before it compiles a function.
  for (const flag of quickCompilation) setFlagsFromString(flag)
  releaseFreedMemory()
  const log = createLog({ name: 'resolver', level: 'warn', isForPeople: process.stderr.isTTY === true })
  const stopped = shutdownSignal()
  await using stack = new AsyncDisposableStack()
  const network = await networkFor(options, log, stack)
  const { rootHints, trustAnchor, serverPort } = options
  const configurationFile = resolve(options.config ?? join(settingsFolder(), 'resolver.yaml'))
  const roots =
    rootHints === undefined
      ? settingDefinitions['domains.roots'].default.split(',')
      : await readForSetting('--root-hints', () => readRootHints(rootHints))
  const anchors =
    trustAnchor === undefined
      ? rootAnchors
      : await readForSetting('--trust-anchor', () => readTrustAnchors(trustAnchor))
  const startWith = (options: ResolverOptions) =>
    LocalResolver.start({
      given: settingsIn(options),
      configurationFile,
      roots,
      serverPort,
      anchors,
      network,
      gateway: gatewayAddress(options),
      folder: resolverFolder(options),
      cacheFile: options.cacheFile ?? join(resolverFolder(options), 'answers'),
      pageOf,
      secretFolder: cacheFolder(),
      log,
    })
  const startBesideDevnet = async (error: unknown) => {
    const changed = await optionsBesideDevnet(error, {
      network,
      given: settingsIn(options),
      configurationFile,
    })
    return startWith({ ...options, ...changed })
  }
  const running = stack.use(await startWith(options).catch(startBesideDevnet).catch(withHint))
  const { listeners, settings } = running
  const forwards = forwardRules(settings.forward)
  if (network !== undefined) stack.use(await resolverPart?.start(network.edges, log))
  const suffix = network?.addresses.suffix
  // A private network gives a resolver no proofs.
  const source = network?.addresses.builtIn ? 'from the edges of this private network' : 'proved by the chain'
  const named = suffix === undefined ? 'none (see `inxt network`)' : `.${suffix}, ${source}`
  const labelsOf = (texts: readonly string[]): string =>
    texts.map(text => parseForwarder(text).label).join(', ')
  const forwarders = labelsOf(forwardersForAll(forwards))
  printLine(`configuration: ${configurationFile}${running.hasFile ? '' : ' (does not exist yet)'}`)
  printLine(`names of a network: ${named}`)
  const validation = running.recursor.isValidating ? 'validated by DNSSEC' : 'not validated'
  printLine(`other names: ${forwarders || 'full recursion from the root'}, ${validation}`)
  for (const { domain, forwarders } of forwards)
    if (domain !== rootName) printLine(`names of ${nameText(domain).slice(0, -1)}: ${labelsOf(forwarders)}`)
  for (const list of running.status().lists) printLine(listTextWithoutKey(list))
  const { gateway } = running
  if (gateway !== undefined) {
    printLine('names of ENS: .eth, with sites from IPFS')
    printLine(`sites: http at ${listenAddressText(gateway.http)}, with files checked by their hash`)
    for (const { suffix, file } of gateway.authorities)
      printLine(
        `sites of .${suffix}: https at ${listenAddressText(gateway.https!)}; browsers must trust ${file}`,
      )
  }
  if (
    settings.allow.length === 0 &&
    listeners.addresses.some(address => !/^(\w+:\/\/)?(127\.|\[::1\])/.test(address))
  )
    printLine('clients: only this machine; add other networks with --allow')
  if (listeners.page !== undefined) printLine(`page: ${listeners.page}`)
  // Loading the program has grown the heap by a third.
  collectAllGarbage()
  printLine(`ready: ${listeners.addresses.join(', ')}`)
  await stopped
}

function withHint(error: unknown): never {
  if (!isFault(error, 'net/port-taken')) throw error
  throw new Fault('net/port-taken', error.message, {
    hint: 'A resolver may already be running. Choose another address with --listen.',
    cause: error,
  })
}

/** Other settings of an edge have no effect in a resolver. */
const gatewaySettings =
  /^(ens\.\w+|ipfs\.\w+|origin\.(ports|privateNetworks)|gateway\.nameTtlMs|chain\.forks)=/

function gatewayAddress(options: ResolverOptions): LocalResolverOptions['gateway'] {
  const {
    gateway,
    gatewayHttps = gateway === true ? '127.0.0.1' : undefined,
    share,
    gatewayFolder,
    gatewayGb,
    set,
  } = options
  const unused = set.find(text => gateway === undefined || !gatewaySettings.test(text))
  if (unused !== undefined) {
    throw new Fault('input/invalid', `--set ${unused.split('=')[0]} has no effect here`, {
      hint: 'With --gateway, it sets ens.*, ipfs.*, origin.ports, origin.privateNetworks and gateway.nameTtlMs.',
    })
  }
  if (gateway === undefined) return undefined
  const bytesMax = gatewayGb * 1024 ** 3
  const settings = settingsFrom([assignmentLayer(set)])
  return {
    settings: { ...settings, 'gateway.cacheBytesMax': bytesMax, 'store.memoryBytesMax': 32 * 1024 * 1024 },
    http: parseListenAddress('--gateway', gateway === true ? '127.0.0.1' : gateway, 80),
    https: gatewayHttps === undefined ? undefined : parseListenAddress('--gateway-https', gatewayHttps, 443),
    share: share === undefined ? undefined : parseListenAddress('--share', share, 8089),
    folder: gatewayFolder ?? join(resolverFolder(options), 'gateway'),
    bytesMax,
  }
}

/** Each resolver of a machine has its own folder. */
function resolverFolder({ listen: [listen], config }: ResolverOptions): string {
  const own = listen ?? (config === undefined ? defaultListen : hash('sha256', resolve(config)).slice(0, 12))
  return join(cacheFolder(), `resolver-${own.replace(/[^0-9a-f]+/gi, '-')}`)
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
    // Most households use no network, and need not load its code.
    const { resolverNetwork } = await import('./network-options.ts')
    const opened = await resolverNetwork(network, stack, log, beacon.length === 0 ? undefined : light)
    return options.attestedHeaders === false ? { ...opened, acceptsAttested: false } : opened
  } catch (error) {
    const isNamed = options.rpc ?? options.network ?? options.data
    if (isNamed !== undefined || !isFault(error, 'config/unreadable')) throw error
    return undefined
  }
}
