// Turns this machine into an edge of a private network: what `inxt network create` and `inxt edge join` share.
//
//   <data>/contracts.json  addresses of the contracts; with it, the folder belongs to a network
//   <data>/operator.json   key of this server as a member
//   <data>/network.json    profile with that key, so that every command accepts --data
//   <data>/chain/          the copy of the built-in chain
//
// Each step keeps what is there, so a second run continues an interrupted one, and changes nothing after a whole one.

import type { KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, chown, lchown, readdir, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { installForService } from '../../../base/io/optional-packages.ts'
import { addressTowards } from '../../../base/io/source-address.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { parseJsonText } from '../../../base/text/json-with-comments.ts'
import { checkDelegation } from '../../../client/checks/delegation.ts'
import { currentNetwork, listNetworks, saveNetwork, useNetwork } from '../../../client/io/network-list.ts'
import { ownProfileText, profileName } from '../../../client/network-profile.ts'
import type { SettingName, Settings } from '../../../config/all-settings.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import { valueSpans, withSettings } from '../../../config/edit-settings.ts'
import { assignmentLayer } from '../../../config/io/read-settings.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { renamedSettings } from '../../../config/renamed-settings.ts'
import { overlayListenAddress } from '../../../daemon/edge-context.ts'
import { openIdentity } from '../../../overlay/io/identity.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'
import {
  distinctPeers,
  edgeUrls,
  isEdgeUrls,
  parseEdgeUrls,
} from '../../../registry-contract/built-in/edge-urls.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../../registry-contract/io/deployment/read-contract-addresses.ts'
import { reportError } from '../../report-error.ts'
import { printJson, printWarning, resultTerminal, type Terminal } from '../../terminal.ts'
import { printDelegation } from '../network/delegation.ts'
import { checkPorts } from './check-ports.ts'
import { installEngine } from './install-engine.ts'
import { isLocalAddress, ownAddresses } from './own-addresses.ts'
import {
  readSettingsFile,
  type SettingsFile,
  service,
  withUsualPaths,
  writeSettings,
} from './settings-file.ts'
import { logHint, prepareService, requireSystemd, startService } from './systemd-service.ts'

export interface SetupOptions {
  data: string
  config?: string
  address?: string
  listen?: string
  ipv6?: string
  email?: string
  authority?: string
  set: string[]
  foreground: boolean
  start: boolean
  json: boolean
}

/** What the network tells a new edge. */
export interface Surroundings {
  readonly suffix: string
  /** The list is empty for the first edge. */
  readonly edges: readonly ChainPeer[]
  readonly authority?: string
  readonly contact?: string
}

/** What a command adds to the report of the setup. */
export interface Additions {
  readonly fields?: object
  print?(terminal: Terminal): void
}

/** Other edges notice a new one within seconds, and check its ports within a minute. */
const servingMs = 180_000
/** The kernel chooses the default route for this address of RFC 5737. No packet is sent. */
const farAddress = '192.0.2.1'

export class ServerSetup {
  readonly data: string
  readonly terminal: Terminal
  /** The folder belongs to this network already. */
  readonly joined: Addresses | undefined
  readonly #options: SetupOptions
  readonly #config: string
  readonly #before: SettingsFile
  #text = ''
  #isChanged = false

  private constructor(
    options: SetupOptions,
    config: string,
    joined: Addresses | undefined,
    before: SettingsFile,
  ) {
    this.data = resolve(options.data)
    this.terminal = resultTerminal(options)
    this.joined = joined
    this.#options = options
    this.#config = config
    this.#before = before
  }

  /** Changes nothing. Faults: config/*, input/invalid, state/broken. */
  static async open(options: SetupOptions): Promise<ServerSetup> {
    if (options.foreground && !options.start)
      throw new Fault('input/invalid', '--foreground contradicts --no-start')
    const data = resolve(options.data)
    const isService = options.start && !options.foreground
    const found = withUsualPaths({ ...options, data, preset: 'internet' }).config
    const config = resolve(
      found ?? (isService && data === service.data ? service.config : join(data, 'edge.json')),
    )
    if (isService) requireSystemd({ data, config })
    const before = await readSettingsFile(config)
    const joined = await readAddresses(before.settings['chain.addresses'] || join(data, 'contracts.json'))
    return new ServerSetup(options, config, joined, before)
  }

  get keyFile(): string {
    return join(this.data, 'operator.json')
  }

  /** The settings name these edges. */
  get knownEdges(): ChainPeer[] {
    const urls = this.#before.settings['chain.rpc']
    return isEdgeUrls(urls) ? parseEdgeUrls(urls) : []
  }

  /** Returns the Fault for a folder that belongs to another network than the wanted one. */
  foreignFolder(): Fault {
    return new Fault('chain/mismatch', `${this.data} belongs to another network, ${this.joined?.suffix}`, {
      meaning: 'A server is an edge of one network.',
      hint: `To leave that network for good, stop the edge, and move ${this.data} and ${this.#config} away.`,
    })
  }

  /** Chooses the settings, checks the ports, and creates user, folders and identity. */
  async prepare(network: Surroundings): Promise<{ settings: Settings; key: KeyObject }> {
    const [inviter] = network.edges
    const text = withSettings(this.#before.text, await this.#changes(network, inviter))
    const settings = settingsFrom([{ source: this.#config, values: parseJsonText(text) }])
    // An edge that has joined holds its ports itself.
    if (this.joined === undefined) await this.#checkPorts(settings, network.edges)
    if (this.#isService) await prepareService(this.#paths)
    if (this.#isService && settings['redis.engine'] === 'auto' && !(await installEngine()))
      printWarning(
        'install bubblewrap and Valkey or Redis 7: without them, the stores of sites have no transactions',
      )
    if (this.#isService && settings['functions.run'] !== 'off')
      await installForService('workerd').catch(({ message }: Fault) =>
        printWarning(`${message}. Until it is there, this edge passes requests for functions to other edges`),
      )
    const { key } = await openIdentity(join(this.data, 'identity.pem'))
    const own = {
      peerKey: peerKeyOf(key),
      address: overlayListenAddress(settings),
      httpPort: settings['http.port'],
    }
    const others = this.joined === undefined ? network.edges : this.knownEdges
    const rpc = edgeUrls(distinctPeers([own, ...others]))
    this.#text = withSettings(text, { 'chain.rpc': rpc })
    return { settings: { ...settings, 'chain.rpc': rpc }, key }
  }

  /** Writes the files, starts the edge, and reports. With --foreground it never returns. */
  async finish(
    addresses: Addresses,
    settings: Settings,
    isNew: boolean,
    additions: Additions = {},
  ): Promise<void> {
    await this.#save(addresses, settings)
    const hasNewFiles = this.#isChanged || isNew
    const { foreground, start } = this.#options
    if (!start) return this.#report(addresses, settings, hasNewFiles, additions)
    const serveAndReport = async (isChanged: boolean): Promise<void> => {
      await this.terminal.step(`the edge serves ${addresses.suffix}`, () => this.#awaitServing(settings))
      await this.#report(addresses, settings, isChanged, additions)
    }
    if (foreground) {
      serveAndReport(hasNewFiles).catch(error => reportError(error, []))
      const { edge } = await import('./edge.ts')
      return edge({ ...this.#paths, preset: 'internet', set: [] })
    }
    const isStarted = await this.terminal.step('the service inxt-edge runs', () =>
      startService(this.#paths, hasNewFiles),
    )
    await serveAndReport(hasNewFiles || isStarted)
  }

  get #isService(): boolean {
    return this.#options.start && !this.#options.foreground
  }

  get #paths() {
    return { data: this.data, config: this.#config }
  }

  /** An option replaces a setting. A default applies only to a setting that the file lacks. */
  async #changes(network: Surroundings, inviter: ChainPeer | undefined): Promise<Partial<Settings>> {
    const { address, listen, ipv6, email, authority, set } = this.#options
    const named = {
      'edge.address': address,
      'edge.listen': listen,
      'edge.ipv6': ipv6,
      'certificates.authority': authority,
      'certificates.contact': email && `mailto:${email}`,
    }
    const layer = assignmentLayer([
      ...set,
      ...Object.entries(named).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`)),
    ])
    const written = valueSpans(this.#before.text)
    const typed = settingsFrom([{ source: this.#config, values: parseJsonText(this.#before.text) }, layer])
    const names = Object.keys(layer.values as object).map(
      name => (renamedSettings as Record<string, string>)[name] ?? name,
    )
    const given: Partial<Settings> = Object.fromEntries(names.map(name => [name, typed[name as SettingName]]))
    const isSet = (name: SettingName): boolean => name in given || written.has(name)
    const publicAddress = isSet('edge.address') ? typed['edge.address'] : await findAddress(inviter)
    const chosen = given['certificates.authority'] ?? (network.authority || usualAuthority)
    const hasTls = chosen !== 'none' && given['http.tlsPort'] !== 0
    const usual: Partial<Settings> = {
      'edge.address': publicAddress,
      'edge.listen': await listenAddressFor(publicAddress, typed['edge.ipv6'], inviter),
      'edge.suffix': network.suffix,
      'dns.port': 53,
      'http.port': 80,
      'http.tlsPort': hasTls ? 443 : 0,
      'certificates.authority': hasTls ? chosen : 'none',
      'certificates.contact': network.contact ?? '',
      'chain.addresses': join(this.data, 'contracts.json'),
    }
    const defaults = Object.entries(usual).filter(
      ([name, value]) => value !== '' && !isSet(name as SettingName),
    )
    return { ...Object.fromEntries(defaults), ...given }
  }

  async #checkPorts(settings: Settings, others: readonly EdgeEndpoint[]): Promise<void> {
    this.terminal.line()
    await this.terminal.step(
      `the ports of ${settings['edge.address']} are ${others.length > 0 ? 'open' : 'free'}`,
      async () => {
        const problem = (await checkPorts(settings, others)).find(({ state }) => state === 'failed')
        if (problem === undefined) return
        const meaning = 'An edge needs its ports for DNS, HTTP, HTTPS and other edges. Nothing was changed.'
        throw new Fault('net/port-taken', problem.what, { meaning, hint: problem.hint })
      },
    )
  }

  async #save(addresses: Addresses, settings: Settings): Promise<void> {
    const profile = { rpc: settings['chain.rpc'], addresses, edges: [], walletFile: this.keyFile }
    if (!this.#before.exists || this.#text !== this.#before.text) {
      await writeSettings(this.#config, this.#text)
      this.#isChanged = true
    }
    for (const [file, text] of [
      [join(this.data, profileName), ownProfileText(profile)],
      [settings['chain.addresses'], `${JSON.stringify(addresses, null, 2)}\n`],
    ] as const) {
      if (text === (await readOptionalText(file))) continue
      await writeWhole(file, text)
      this.#isChanged = true
    }
    if (process.getuid?.() === 0) await this.#giveToOwner()
    // `sudo inxt status` and the like then need no option.
    if (!this.#isService || ((await listNetworks()).includes(addresses.suffix) && this.joined !== undefined))
      return
    await saveNetwork(addresses.suffix, profile)
    if ((await currentNetwork()) === undefined) await useNetwork(addresses.suffix)
  }

  /** The edge runs as the owner of the data folder. */
  async #giveToOwner(): Promise<void> {
    const { uid, gid } = await stat(this.data)
    const copy = (await readdir(join(this.data, 'chain')).catch(() => [])).map(name => join('chain', name))
    const files = ['identity.pem', 'operator.json', 'contracts.json', profileName, 'chain', ...copy]
    for (const file of files.map(name => join(this.data, name)).filter(existsSync))
      await lchown(file, uid, gid)
    if (this.#before.exists) return
    await chown(this.#config, this.#config.startsWith(`${this.data}/`) ? uid : 0, gid)
    await chmod(this.#config, 0o640)
  }

  async #awaitServing(settings: Settings): Promise<void> {
    const endsAt = realClock.now() + servingMs
    let status: EdgeStatus | undefined
    while (realClock.now() < endsAt) {
      status = await callEdge(ownEndpoint(settings), edgeApi.status).catch(withoutFault)
      if (status?.serving.includes(settings['edge.address'])) return
      await delay(500)
    }
    const [problem] = status?.problems ?? []
    throw new Fault(
      'net/unreachable',
      problem?.what ?? (status ? 'DNS does not name this edge' : 'the edge does not answer'),
      {
        meaning: 'The edge is set up, but does not serve yet.',
        hint: `\`inxt doctor\` looks for the cause. ${this.#isService ? logHint : ''}`.trim(),
      },
    )
  }

  async #report(
    addresses: Addresses,
    settings: Settings,
    isChanged: boolean,
    additions: Additions,
  ): Promise<void> {
    const { suffix } = addresses
    const { edges } = this.#options.start ? await callEdge(ownEndpoint(settings), edgeApi.edges) : {}
    const delegation = edges && (await checkDelegation(suffix, edges, settings['domains.roots'].split(',')))
    const address = settings['edge.address']
    const own = ownEndpoint(settings)
    const statusUrl = `http://${own.address}:${own.httpPort}${edgeApi.status.path}`
    if (this.#options.json)
      return printJson({
        suffix,
        address,
        statusUrl,
        ...this.#paths,
        isChanged,
        delegation,
        ...additions.fields,
      })
    const { terminal } = this
    if (!isChanged) terminal.line(`\n  This server is an edge of ${suffix} already. Nothing was changed.`)
    if (delegation !== undefined) printDelegation(terminal, suffix, delegation)
    else terminal.line(`\n  Start the edge: inxt edge --data ${this.data} --config ${this.#config}`)
    additions.print?.(terminal)
    terminal.line()
  }
}

function ownEndpoint(settings: Settings): EdgeEndpoint {
  return { address: overlayListenAddress(settings), httpPort: settings['http.port'] }
}

/** Another edge sees the public address even behind address translation. The first edge has only its interfaces. */
async function findAddress(inviter: ChainPeer | undefined): Promise<string> {
  if (inviter !== undefined) return (await callEdge(inviter, edgeApi.ports)).address.replace(/^::ffff:/, '')
  const own = [await addressTowards(farAddress), ...ownAddresses()].filter(address => address !== undefined)
  const found = own.find(address => !isLocalAddress(address) && !address.includes(':'))
  if (found !== undefined) return found
  const local = own.find(isPrivateAddress)
  throw new Fault('input/invalid', 'this machine has no public IPv4 address of its own', {
    meaning:
      'Behind address translation, as in most clouds, only the provider or the router knows that address.',
    hint: `Add --address with the public address.${local ? ` For a network without one, add --address ${local}` : ''}`,
  })
}

/** Returns an empty text if the machine has the address itself. */
async function listenAddressFor(
  address: string,
  ipv6: string,
  inviter: ChainPeer | undefined,
): Promise<string> {
  if (ownAddresses().includes(address) || address.startsWith('127.')) return ''
  const local = (await addressTowards(inviter?.address ?? farAddress)) ?? '0.0.0.0'
  return ipv6 === '' ? local : `${local},${ipv6}`
}
