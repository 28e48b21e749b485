// A network of real edges on the machines of a test bed: the chain at the hub, edge k on machine k. The edges use the
// `internet` preset, because the devnet's preset expects round trips below a millisecond.

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { deployRegistry } from '../../cli/devnet/contracts.ts'
import type { StartOptions } from '../../cli/devnet/edges.ts'
import { type DevnetPlan, type EdgePlan, planDevnet } from '../../cli/devnet/plan.ts'
import { registerEdges } from '../../cli/devnet/register-edges.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { Settings } from '../../config/all-settings.ts'
import { devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import { EdgeProcess } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import type { Testbed } from './testbed.ts'

/** Where the processes run. */
type Machines = Pick<Testbed, 'hub' | 'address' | 'inside' | 'own'> & Pick<StartOptions, 'nodeFlags'>

const suffix = 'inxt'
const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
/** Starting an edge takes more than a second of a core. */
const startedAtOnce = 4

export interface TestbedChain {
  readonly plan: DevnetPlan
  readonly chainPid: number
}

/**
 * The chain at the hub with the registry's contracts, and the plan of `size` edges. It ends with the stack.
 */
export async function openTestbedChain(
  testMachines: Machines,
  size: number,
  stack: AsyncDisposableStack,
): Promise<TestbedChain> {
  const folder = await temporaryFolder('bed', stack)
  const anvil = await startAnvil({ host: testMachines.hub, port: 0 })
  stack.defer(() => anvil.stop())
  await testMachines.own(anvil.pid)
  const planned = planDevnet({ ...ports, data: folder, edges: size, chainPort: anvil.port, network: 0 })
  const members = planned.members.map(member => ({ ...member, address: testMachines.address(member.number) }))
  const plan = { ...planned, rpc: anvil.url, members }
  await mkdir(plan.chainFolder, { recursive: true })
  await deployRegistry(plan, anvil.url, await compileContracts(), suffix)
  return { plan, chainPid: anvil.pid }
}

export interface TestbedNetwork extends Network {
  /** One funded wallet per edge. Concurrent publications need separate wallets. */
  readonly walletFiles: readonly string[]
}

/**
 * Starts an edge on each of the first `size` machines and waits until all serve. They end with the stack. `settings`
 * are added to those of every edge.
 */
export async function openTestbedNetwork(
  machines: Machines,
  size: number,
  stack: AsyncDisposableStack,
  settings: Readonly<Partial<Settings>> = {},
): Promise<TestbedNetwork> {
  const { plan, chainPid } = await openTestbedChain(machines, size, stack)
  const { members } = plan
  // They have no HTTPS, unless `settings` turn it on.
  await registerEdges({ ...plan, httpsPort: 0 }, plan.rpc)
  const options = { preset: 'internet', nodeFlags: machines.nodeFlags } as const
  const processes = members.map(member =>
    stack.use(new EdgeProcess(member, { ...options, inside: machines.inside(member.number) })),
  )
  for (const member of members) await prepare(member, plan, settings)
  for (let i = 0; i < size; i += startedAtOnce)
    await Promise.all(processes.slice(i, i + startedAtOnce).map(edge => edge.start()))
  const edges = processes.map(({ plan: { number, address }, pid }) => ({
    number,
    address,
    pid: pid!,
    ...ports,
  }))
  const walletFiles = members.map(walletOf)
  const { rpc, addressesFile } = plan
  return { version: 1, suffix, rpc, addressesFile, walletFile: walletFiles[0]!, walletFiles, edges, chainPid }
}

export const walletOf = ({ folder }: EdgePlan): string => join(folder, 'operator.json')

/** Writes the settings and the wallet of an edge. */
export async function prepare(
  member: EdgePlan,
  { rpc, addressesFile, members }: DevnetPlan,
  more: Readonly<Partial<Settings>> = {},
): Promise<void> {
  const { address, configFile, folder, number } = member
  const settings = {
    edge: { address, suffix, shutdownDelayMs: 0 },
    dns: { port: ports.dnsPort },
    http: { port: ports.httpPort },
    overlay: { port: ports.overlayPort, bootstrap: `${members[0]!.address}:${ports.overlayPort}` },
    chain: { rpc, addresses: addressesFile, pollMs: 500 },
    ...more,
  }
  await mkdir(folder, { recursive: true })
  await writeFile(configFile, JSON.stringify(settings))
  await writeWallet(walletOf(member), number)
}

/** Writes the wallet of an account that the chain has funded. */
export function writeWallet(file: string, account: number): Promise<void> {
  return writeFile(file, JSON.stringify({ mnemonic: devnetMnemonic, account }), { mode: 0o600 })
}
