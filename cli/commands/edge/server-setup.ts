// Turns this machine into an edge: the steps of `inxt network create` and `inxt edge join`.
//
// Each step looks at what is there. So a second run continues an interrupted one, brings the server up to date with its
// machine, and otherwise changes nothing.

import type { KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { edgeApi } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { ignoreProxy } from '../../../base/io/https-proxy.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import { createLog } from '../../../base/io/log.ts'
import { installForService } from '../../../base/io/optional-packages.ts'
import { offerEdgeSecret } from '../../../client/server/offer-edge-secret.ts'
import { service, withUsualPaths } from '../../../client/server/usual-paths.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { listenAddresses, ownEndpoint } from '../../../config/listen-addresses.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { openIdentity } from '../../../overlay/io/identity.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import { isSameAddress } from '../../../registry-contract/built-in/whereabouts.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../../registry-contract/io/deployment/read-contract-addresses.ts'
import { reportError } from '../../report-error.ts'
import { printWarning, resultTerminal, type Terminal } from '../../terminal.ts'
import { beginUpgrade } from '../upgrade/first-start.ts'
import { checkFirewall } from './check-firewall.ts'
import { checkPorts } from './check-ports.ts'
import {
  type DerivedSettings,
  deriveSettings,
  knownEdges,
  memberIn,
  type SettingOptions,
  type Surroundings,
  withOwnEdge,
} from './derive-settings.ts'
import { withExternalAccount } from './external-account.ts'
import { installSandbox } from './install-engine.ts'
import { keyFileIn, profileIn, rememberNetwork, writeServerFiles } from './server-files.ts'
import type { ReportedOffer, Setup } from './server-part.ts'
import { eachPart } from './server-parts.ts'
import { readSettingsFile, type SettingsFile } from './settings-file.ts'
import { type Additions, awaitServing, reportSetup, warnOfOrigins } from './setup-report.ts'
import { prepareService, requireSystemd, type ServicePaths, startService } from './systemd-service.ts'

export interface SetupOptions extends SettingOptions {
  data: string
  config?: string
  foreground: boolean
  start: boolean
  json: boolean
}

export interface PreparedServer extends DerivedSettings {
  readonly key: KeyObject
}

/** What an open network adds to the last step. */
interface OpenSteps {
  readonly faucet?: string | undefined
  /** Returns whether the edge must start again. */
  beforeStart?(): Promise<boolean>
  afterStart?(): Promise<void>
}

export class ServerSetup {
  readonly data: string
  readonly terminal: Terminal
  /** Network that the folder already belongs to. */
  readonly joined: Addresses | undefined
  readonly #options: SetupOptions
  readonly #paths: ServicePaths
  readonly #before: SettingsFile
  #hasInstalled = false
  #isOpen = false

  private constructor(
    options: SetupOptions,
    paths: ServicePaths,
    joined: Addresses | undefined,
    before: SettingsFile,
  ) {
    this.data = paths.data
    this.terminal = resultTerminal(options)
    this.joined = joined
    this.#options = options
    this.#paths = paths
    this.#before = before
  }

  /** Changes nothing. Faults: config/*, input/invalid, state/broken. */
  static async open(options: SetupOptions): Promise<ServerSetup> {
    ignoreProxy()
    if (options.foreground && !options.start)
      throw new Fault('input/invalid', '--foreground contradicts --no-start')
    if (options.hosting && options.foreground && process.getuid?.() !== 0)
      throw new Fault('config/invalid', 'with --foreground, --hosting needs root', {
        hint: 'Run the command with sudo. Without --foreground, the edge then runs without root.',
      })
    const data = resolve(options.data)
    const isService = options.start && !options.foreground
    const found = withUsualPaths({ ...options, data, preset: 'internet', set: [] }).config
    const config = resolve(
      found ?? (isService && data === service.data ? service.config : join(data, 'edge.json')),
    )
    if (isService) requireSystemd({ data, config })
    const before = await readSettingsFile(config).catch(async error => {
      // A container runs the set-up at each start. The edge falls back to its last settings, and then never returns.
      if (options.foreground)
        await (await import('./edge.ts')).edge({ data, config, preset: 'internet', set: [] })
      throw error
    })
    const joined = await readAddresses(before.settings['chain.addresses'] || join(data, 'contracts.json'))
    return new ServerSetup(options, { data, config }, joined, before)
  }

  get keyFile(): string {
    return keyFileIn(this.data)
  }

  get oldSettings(): Settings {
    return this.#before.settings
  }

  get hasSettingsFile(): boolean {
    return this.#before.exists
  }

  /** Edges listed in the settings. */
  get knownEdges(): ChainPeer[] {
    return knownEdges(this.#before.settings)
  }

  /** Without an invitation, nothing else names the authority and the other edges. Fault config/unreadable. */
  requireSettingsFile(): void {
    if (this.#before.exists) return
    throw new Fault('config/unreadable', `the settings of this edge are not in ${this.#paths.config}`, {
      meaning: 'The edge would start again with default settings. Nothing was changed.',
      hint: `Specify their file with --config. If it is lost, run ${
        this.joined?.builtIn
          ? '`sudo inxt edge join INVITATION` with a new invitation'
          : `\`sudo inxt edge join ${this.joined?.suffix}\``
      }.`,
    })
  }

  /** Returns the Fault for a folder that belongs to another network than the wanted one. */
  foreignFolder(): Fault {
    return new Fault('chain/mismatch', `${this.data} belongs to another network, ${this.joined?.suffix}`, {
      meaning: 'A server is an edge of one network.',
      hint: isInContainer()
        ? 'Set the earlier DOMAIN or INVITATION again. To start anew and lose all data, delete the volume: ' +
          '`docker compose down --volumes`.'
        : this.joined?.builtIn
          ? `To leave that network permanently, run \`sudo inxt edge uninstall --data ${this.data}\` here.`
          : 'Its wallet may hold a stake, so keep that folder. Name other paths with --data and --config.',
    })
  }

  /** Chooses the settings, and changes nothing. */
  async derive(network: Surroundings): Promise<DerivedSettings> {
    this.#isOpen = network.ofOpenNetwork !== undefined
    // `inxt edge init` creates no identity.
    const isUnstarted = this.#isOpen && !existsSync(join(this.data, 'identity.pem'))
    const member = this.joined && !isUnstarted ? await memberIn(this.data) : undefined
    const derived = await deriveSettings(
      { ...this.#paths, text: this.#before.text, member },
      this.#options,
      network,
    )
    for (const warning of derived.warnings) printWarning(warning)
    if (this.joined !== undefined) return derived
    const { start, json } = this.#options
    return withExternalAccount(derived, { isAlone: start && network.edges.length === 0, mayAsk: !json })
  }

  /** Checks the ports, and creates user, folders and identity. A new server is checked by one of the `edges`. */
  async prepare(derived: DerivedSettings, edges: readonly ChainPeer[]): Promise<PreparedServer> {
    const { settings } = derived
    // An entry with this server's address and ports is that of an earlier installation.
    const others = edges.filter(edge => !isSameAddress(edge, publicEdgeAddress(settings)))
    for (const { state, what, hint } of await checkFirewall(settings))
      if (state !== 'ok') printWarning(`${what}. ${hint}`)
    if (this.joined === undefined) await this.#checkPorts(settings, others)
    else await this.#checkAddedAddresses(settings)
    this.#hasInstalled = (await eachPart(part => part.install?.(this.#setupWith(settings)))).includes(true)
    if (this.#isService) await prepareService(this.#paths)
    if (this.#isService && (await installSandbox(settings))) this.#hasInstalled = true
    if (this.#isService && settings['functions.run'] !== 'off')
      await installForService('workerd').catch(({ message }: Fault) =>
        printWarning(
          `${message}. Until it is installed, this edge passes requests for functions to other edges`,
        ),
      )
    const { key } = await openIdentity(join(this.data, 'identity.pem'))
    const isNewMember = this.joined === undefined && !this.#isOpen
    return { ...(isNewMember ? withOwnEdge(derived, peerKeyOf(key), others) : derived), key }
  }

  /** Writes the files, starts the edge, and reports. With --foreground it never returns. */
  async finish(
    addresses: Addresses,
    prepared: PreparedServer,
    isNew: boolean,
    additions: Additions & OpenSteps = {},
  ): Promise<void> {
    const { settings } = prepared
    const setup = this.#setupWith(settings)
    const { paths, start, hosting } = setup
    const { foreground, json } = this.#options
    const upgrade = foreground
      ? await beginUpgrade(this.data, createLog({ name: settings['edge.address'] }))
      : undefined
    const isWritten = await writeServerFiles(paths, prepared, addresses, additions.faucet)
    const isUpdated = isWritten || isNew || this.#hasInstalled
    if (this.#isService) await rememberNetwork(profileIn(this.data, settings, addresses), isUpdated)
    const hasNewFiles = (await additions.beforeStart?.()) || isUpdated
    const report = (isChanged: boolean, offer?: ReportedOffer): Promise<void> =>
      reportSetup(
        { ...prepared, paths, addresses, isChanged, isRunning: start, offer, upgradedFrom: upgrade?.from },
        additions,
        { json },
      )
    if (!start) return report(hasNewFiles)
    offerEdgeSecret(paths.data, settings)
    const serveAndReport = async (isChanged: boolean): Promise<void> => {
      await this.terminal.step(`the edge serves ${addresses.suffix}`, () =>
        awaitServing(settings, peerKeyOf(prepared.key), this.#isService, this.terminal),
      )
      await additions.afterStart?.()
      // A container runs the set-up at each start.
      if (addresses.builtIn && (isNew || !foreground)) await warnOfOrigins(settings)
      if (!hosting) return report(isChanged)
      const offered = eachPart(part => part.confirmOffer?.(setup))
      // The invitations of a new network are printed only once.
      const offer = (await offered.catch(withoutFault))?.[0]
      if (offer !== undefined || isNew) await report(isChanged, offer)
      await offered
    }
    if (foreground) {
      const ready = Promise.withResolvers<void>()
      // After an upgrade, the edge may answer and still fail its smoke test.
      if (upgrade === undefined) ready.resolve()
      ready.promise.then(() => serveAndReport(hasNewFiles)).catch(error => reportError(error, []))
      const { edge } = await import('./edge.ts')
      return edge({ ...paths, preset: 'internet', set: [] }, { upgrade, onReady: ready.resolve })
    }
    const hasNewParts = (await eachPart(part => part.beforeStart?.(setup))).includes(true)
    const isOutdated = hasNewFiles || hasNewParts || !(await runsWith(settings))
    const isStarted = await this.terminal.step('the service inxt-edge is running', () =>
      startService(paths, isOutdated),
    )
    await serveAndReport(hasNewFiles || isStarted)
    await eachPart(part => part.afterStart?.(setup))
  }

  #setupWith(settings: Settings): Setup {
    const { hosting = false, start } = this.#options
    return {
      paths: this.#paths,
      settings,
      terminal: this.terminal,
      hosting,
      start,
      isService: this.#isService,
    }
  }

  get #isService(): boolean {
    return this.#options.start && !this.#options.foreground
  }

  /** An edge that has joined holds its ports itself, but a taken port at a further address would stop it. */
  async #checkAddedAddresses(settings: Settings): Promise<void> {
    const before = listenAddresses(this.#before.settings)
    const now = listenAddresses(settings)
    const added = now.filter(address => !before.includes(address))
    if (added.length === 0 || [...before, ...now].some(address => /^(0\.0\.0\.0|::)$/.test(address))) return
    await this.#checkPorts({ ...settings, 'edge.listen': added.join() }, [], added.join(' and '))
  }

  async #checkPorts(
    settings: Settings,
    others: readonly EdgeEndpoint[],
    addresses = settings['edge.address'],
  ): Promise<void> {
    this.terminal.line()
    await this.terminal.step(
      `the ports of ${addresses} are ${others.length > 0 ? 'open' : 'free'}`,
      async () => {
        const problem = (await checkPorts(settings, others)).find(({ state }) => state === 'failed')
        if (problem === undefined) return
        const meaning = 'An edge needs its ports for DNS, HTTP, HTTPS and other edges. Nothing was changed.'
        throw new Fault('net/port-taken', problem.what, { meaning, hint: problem.hint })
      },
    )
  }
}

/** The edge may be older than its settings, after an edit or an interrupted run. */
async function runsWith(settings: Settings): Promise<boolean> {
  const status = await callEdge(ownEndpoint(settings), edgeApi.status).catch(withoutFault)
  return status?.address === settings['edge.address'] && status.ipv6 === settings['edge.ipv6']
}
