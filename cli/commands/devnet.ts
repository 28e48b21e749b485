// `inxt devnet`: starts a complete network on one machine, publishes a site, and stops everything at the end.
//
// Each process is put on a stack as soon as it starts. Ctrl-C or a Fault unwinds the stack, so no process is left over.
// Identities, content and chain of an earlier run are used again.

import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { lockFolder } from '../../base/io/folder-lock.ts'
import { installPackage } from '../../base/io/optional-packages.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import { edgeReports } from '../../client/edges/status.ts'
import { devnetFolder } from '../../client/io/find-network.ts'
import { rememberDevnet } from '../../client/io/network-list.ts'
import { type Network, writeNetwork } from '../../client/network/network-profile.ts'
import { startDashboard } from '../../dashboard/server/start.ts'
import { openLocalAuthority } from '../../edge/io/tls/local-authority.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { privateKeyOf } from '../../registry-contract/io/wallet/private-key.ts'
import { testSuffix } from '../../services/domains/test-domains.ts'
import { type Chain, startChain } from '../devnet/chain.ts'
import { deployRegistry, replacementLine } from '../devnet/contracts.ts'
import { EdgeProcesses } from '../devnet/edge-processes.ts'
import { startEdge } from '../devnet/edges.ts'
import { createStarter, publishExamples } from '../devnet/examples.ts'
import { serveOnLocalhost } from '../devnet/localhost.ts'
import { DevnetMonitor } from '../devnet/monitor.ts'
import { endOrphan } from '../devnet/orphaned-chain.ts'
import {
  type DevnetOptions,
  type DevnetPlan,
  endpointsOf,
  onOneAddress,
  pgridSettingsOf,
  planDevnet,
  publisherAccount,
} from '../devnet/plan.ts'
import { hasAddress, requireFree } from '../devnet/ports.ts'
import { registerEdges } from '../devnet/register-edges.ts'
import { startDevnetResolver } from '../devnet/resolver.ts'
import { printEvent, printGuide, type RunningDevnet } from '../devnet/summary.ts'
import { awaitMembership } from '../devnet/wait-ready.ts'
import { createTerminal, faultLines, printNote, type Terminal } from '../terminal.ts'
import { eachPart } from './edge/server-parts.ts'

const suffix = 'inxt'
const dashboardPort = 5390

export async function devnet(options: DevnetOptions): Promise<void> {
  const terminal = createTerminal()
  const plan = await planForMachine(options, terminal)
  const interruption = new AbortController()
  const interrupted = once(interruption.signal, 'abort')
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => interruption.abort())
  await using stack = new AsyncDisposableStack()
  // After Ctrl-C, the running steps finish and no other step starts.
  const start = new DevnetStart(plan, terminal, stack, interruption.signal)
  const running = await start.run().catch(error => {
    if (!interruption.signal.aborted) throw error
    return undefined
  })
  if (running !== undefined) {
    printGuide(terminal, plan, running)
    await interrupted
  }
  terminal.line()
  await terminal.step('stopping', async () => stack.disposeAsync())
}

async function planForMachine(options: DevnetOptions, terminal: Terminal): Promise<DevnetPlan> {
  const plan = planDevnet(options)
  const addresses = plan.members.map(({ address }) => address)
  if ((await Promise.all(addresses.map(hasAddress))).every(Boolean)) return plan
  terminal.line(
    '\n  This machine has only the loopback address 127.0.0.1, so the devnet has one edge. For more:',
  )
  terminal.line(`  for a in ${addresses.join(' ')}; do sudo ifconfig lo0 alias $a; done`)
  return onOneAddress(plan)
}

/** The same terminal, but it starts no step after the signal is aborted. */
function interruptible(terminal: Terminal, signal: AbortSignal): Terminal {
  return {
    ...terminal,
    step: async (title, action) => {
      signal.throwIfAborted()
      return terminal.step(title, action)
    },
    bar: async (title, total, action) => {
      signal.throwIfAborted()
      return terminal.bar(title, total, action)
    },
  }
}

/** Starts the parts of a devnet, and registers their shutdown with `stack`. */
class DevnetStart {
  readonly #plan: DevnetPlan
  readonly #terminal: Terminal
  readonly #stack: AsyncDisposableStack
  readonly #signal: AbortSignal

  constructor(plan: DevnetPlan, terminal: Terminal, stack: AsyncDisposableStack, signal: AbortSignal) {
    this.#plan = plan
    this.#terminal = interruptible(terminal, signal)
    this.#signal = signal
    this.#stack = stack
  }

  async run(): Promise<RunningDevnet> {
    const plan = this.#plan
    const { line, paint } = this.#terminal
    line(paint('bold', `\n  INXT devnet`) + paint('dim', `  in ${plan.data}\n`))
    this.#stack.defer(await lockFolder(plan.data))
    if (await endOrphan(plan.data)) line('  stopped the chain of an earlier devnet that was killed')
    await this.#terminal.step('ports are free', () => requireFree(endpointsOf(plan)))
    await installPackage('anvil')
    await installPackage('workerd').catch(({ message }: Error) =>
      line(`  functions will not run: ${message}`),
    )
    const { addressesFile } = plan
    await createAuthority(plan, this.#terminal)
    const chain = await this.#openChain()
    const processes = await this.#startEdges()
    const { dnsPort, httpPort, httpsPort, overlayPort } = plan
    const currentEdges = () =>
      plan.members.map(({ number, address }) => {
        return { number, address, dnsPort, httpPort, httpsPort, overlayPort, pid: processes.pidOf(number) }
      })
    const local = await serveOnLocalhost(plan.localhostPort, suffix, currentEdges())
    this.#stack.use(local)
    if (local.port !== plan.localhostPort)
      printNote(
        this.#terminal,
        `port ${plan.localhostPort} is taken, so sites are at localhost:${local.port}`,
      )
    const network: Network = {
      version: 1,
      suffix,
      rpc: plan.rpc,
      addresses: (await readAddresses(addressesFile))!,
      // Absolute, because commands may run in any folder.
      addressesFile: resolve(addressesFile),
      walletFile: resolve(plan.data, 'wallet.json'),
      edges: currentEdges(),
      chainPid: chain.pid(),
      localhostPort: local.port,
    }
    await this.#terminal.step('every edge knows all others', () =>
      awaitMembership({
        members: plan.members,
        statuses: async () => (await edgeReports(network)).map(({ status }) => status),
        hasExited: number => processes.stateOf(number) === 'stopped',
        signal: this.#signal,
      }),
    )
    const monitor = this.#stack.use(
      new DevnetMonitor(network, processes, event => {
        if (!this.#signal.aborted) printEvent(this.#terminal, event)
      }),
    )
    await writeWallet(network.walletFile, publisherAccount)
    await writeNetwork(plan.data, network)
    // Scripts read the process ids from this file.
    let written = Promise.resolve()
    processes.on('ready', () => {
      written = written
        .then(() => writeNetwork(plan.data, { ...network, edges: currentEdges(), chainPid: chain.pid() }))
        .catch(error => printNote(this.#terminal, faultLines(error)[0]!))
    })
    if (plan.data === devnetFolder) await rememberDevnet(plan.data)
    await publishExamples(network, this.#terminal, plan.examples !== false)
    await createStarter(plan.starterFolder)
    await this.#terminal.step('local resolver', async rename => {
      const resolver = await startDevnetResolver(plan, network, this.#stack)
      rename(
        resolver
          ? `local resolver at ${resolver.listeners.addresses[0]}`
          : 'note: no local resolver, because its port is taken',
      )
    })
    return { network, dashboard: await this.#openDashboard(network, monitor) }
  }

  /** Returns the address of the page, or undefined if the page is not built. */
  async #openDashboard(network: Network, devnet: DevnetMonitor): Promise<string | undefined> {
    const { members, data, resolverAddress: address } = this.#plan
    const servers = members.map(({ address, folder: data, configFile: config }) => {
      const options = { data, config, preset: 'devnet', set: [] }
      const check = async () => (await import('./edge/check-server.ts')).checkServer(options)
      return { address, options, check }
    })
    const listen = (port: number) =>
      startDashboard({ address, port }, async () => network, { data, servers, devnet })
    try {
      const server = await listen(dashboardPort).catch(error => {
        if (isFault(error, 'net/port-taken')) return listen(0)
        throw error
      })
      this.#stack.defer(() => server.close(0))
      return `http://${address}:${server.port}/`
    } catch (error) {
      if (!isFault(error, 'state/broken')) throw error
      printNote(this.#terminal, `${error.message}. ${error.hint}`)
      return undefined
    }
  }

  async #openChain(): Promise<Chain> {
    const plan = this.#plan
    // The compiler needs one core for a second or two, so the chain starts at the same time.
    const compiled = this.#terminal.step('contracts compiled', () => compileContracts())
    compiled.catch(() => {})
    const chain = await startChain(plan, this.#terminal)
    this.#stack.defer(() => chain.stop())
    const artifacts = await compiled
    const isReplaced = await this.#terminal.step(`chain up at ${chain.url}, contracts deployed`, async () => {
      const isReplaced = await deployRegistry(plan, chain.url, artifacts, suffix)
      await registerEdges(plan, chain.url)
      return isReplaced
    })
    if (isReplaced) this.#terminal.line(`  ${this.#terminal.paint('yellow', replacementLine)}`)
    return chain
  }

  async #startEdges(): Promise<EdgeProcesses> {
    const plan = this.#plan
    const ofFeatures = await eachPart(part => part.devnetSettings?.(text => printNote(this.#terminal, text)))
    const processes = this.#stack.use(
      new EdgeProcesses(plan.members, (member, stopping) =>
        startEdge(member, {
          acceptsFaults: true,
          set: plan.set,
          signal: AbortSignal.any([stopping, this.#signal]),
        }),
      ),
    )
    await this.#terminal.bar(`${plan.edges} edges`, plan.edges, async advance => {
      const starting = plan.members.map(async member => {
        await mkdir(member.folder, { recursive: true })
        await writeWallet(join(member.folder, 'operator.json'), member.number)
        await writeFile(
          member.configFile,
          `${JSON.stringify(Object.assign(settingsOf(plan, member.address), ...ofFeatures), null, 2)}\n`,
        )
        await processes.start(member.number)
        advance(1)
      })
      // No edge may report progress after the step has failed.
      await Promise.allSettled(starting)
      await Promise.all(starting)
    })
    return processes
  }
}

/** All edges share one certificate authority, so that there is only one root certificate to trust. */
async function createAuthority({ authorityFolder: folder }: DevnetPlan, terminal: Terminal): Promise<void> {
  const ownNames = ['localhost'] as const
  const suffixes = [suffix, testSuffix]
  const authority = await openLocalAuthority({
    folder,
    suffixes,
    ownNames,
    clock: realClock,
    serves: () => false,
  })
  // Browsers may trust this root already, so only the user replaces it.
  if (!authority.permits(testSuffix))
    printNote(
      terminal,
      `for HTTPS on .${testSuffix} domains, delete the older authority in ${folder}, and start again`,
    )
}

function settingsOf(plan: DevnetPlan, address: string): object {
  const [first] = plan.members
  return {
    edge: { address, suffix },
    dns: { port: plan.dnsPort },
    http: { port: plan.httpPort, tlsPort: plan.httpsPort },
    certificates: { authority: 'local', localFolder: resolve(plan.authorityFolder) },
    overlay: { port: plan.overlayPort, bootstrap: `${first!.address}:${plan.overlayPort}` },
    ...pgridSettingsOf(plan),
    chain: { rpc: plan.rpc, addresses: plan.addressesFile },
    ...(!thisPlatform.hasSandbox && { functions: { sandbox: 'optional' } }),
    // High prices, so that one visit of a small page costs a visible amount.
    payments: { prices: 'gb=10,gb-month=1,million-requests=100,cpu-hour=1' },
  }
}

/**
 * The accounts of the test mnemonic have no value, but the file is private like any wallet. It contains the derived
 * key, because each command would need 140 ms of CPU time to derive it again.
 */
async function writeWallet(file: string, account: number): Promise<void> {
  const privateKey = `0x${toHex(await privateKeyOf({ mnemonic: devnetMnemonic, account }))}`
  await writeFile(file, `${JSON.stringify({ privateKey })}\n`, { mode: 0o600 })
}
