// An open network with default settings on a test bed. Each operator has a wallet and an Ethereum endpoint.
// Odd and even machines form two regions, each with a further machine for its resolver and its publishers.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { EdgePlan } from '../../cli/devnet/plan.ts'
import { delegationRecords, nameServersOf } from '../../client/checks/delegation.ts'
import type { Settings } from '../../config/all-settings.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { type FreePlan, startFreePlan } from '../e2e/free-plan.ts'
import { EdgeProcess, planEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { type OutsideWorld, openOutsideWorld } from './outside-world.ts'
import { openPublicChain, type PublicChain, passphrase } from './public-chain.ts'
import { openTestbed, type Testbed, testbedMissing } from './testbed.ts'

export const suffix = 'inxt.example.org'
const rttMs = { near: 10, far: 100 }
const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }

export interface Operator {
  readonly plan: EdgePlan
  readonly shardsFolder: string
  readonly account: string
  readonly endpoint: FreePlan
  status(): Promise<EdgeStatus>
  /** Starts the edge with further settings (`name=value`), after a graceful stop if it runs. */
  start(set?: readonly string[]): Promise<void>
}

interface Surroundings {
  readonly bed: Testbed
  readonly world: OutsideWorld
  readonly chain: PublicChain
  readonly folder: string
  /** Returns the command prefix for a machine, which has its own home, uses unbound, and trusts Pebble. */
  inside(machine: number): readonly string[]
}

export interface OpenNetwork extends Surroundings {
  readonly operators: readonly Operator[]
  readonly regions: readonly { readonly machine: number; readonly resolver: string }[]
  /** Starts the first `count` edges, or all, waits until they name each other, and delegates the suffix to them. */
  start(set?: readonly string[], count?: number): Promise<void>
  /** Starts the last edge, and waits until all edges name it. */
  joinLate(set?: readonly string[]): Promise<Operator>
  /** Adds lines of a zone file to the parent of the suffix. */
  addRecords(lines: readonly string[]): Promise<void>
}

export function openNetworkMissing(): false | string {
  return testbedMissing() || toolsMissing('nsd', 'unbound', 'pebble', 'openssl', 'curl', 'dig')
}

/** Prepares the network without starting an edge. Everything but the folder `logs` ends with the stack. */
export async function prepareOpenNetwork(
  size: number,
  stack: AsyncDisposableStack,
  logs?: string,
): Promise<OpenNetwork> {
  const around = await openSurroundings(size, stack)
  const { world, folder } = around
  const regions = [
    { machine: size + 1, resolver: world.resolver },
    { machine: size + 2, resolver: await world.addResolver(size + 2) },
  ]
  const machines = Array.from({ length: size }, (_, i) => i + 1)
  return { ...(await prepareOperators(around, machines, logs ?? folder, stack)), regions }
}

/** Prepares an open network on these machines of any test bed. */
export async function prepareOperators(
  around: Surroundings,
  machines: readonly number[],
  logs: string,
  stack: AsyncDisposableStack,
): Promise<Omit<OpenNetwork, 'regions'>> {
  const { world, chain } = around
  const operators: Operator[] = []
  for (const machine of machines) operators.push(await addOperator(around, machine, logs, stack))
  const records: string[] = []
  const addRecords = (lines: Iterable<string>): Promise<void> => {
    records.push(...lines)
    return world.setRecords(records)
  }
  const untilNamed = async (running: readonly Operator[]): Promise<void> => {
    for (const { plan, status } of running)
      await until(
        `edge ${plan.number} names all edges`,
        300_000,
        async () => (await status()).serving.length === running.length || undefined,
      )
  }
  const start: OpenNetwork['start'] = async (set, count) => {
    const first = operators.slice(0, count)
    await Promise.all(first.map(operator => operator.start(set)))
    await chain.startBlocks()
    const rpc = createRpc({ url: chain.url, timeoutMs: 120_000 })
    const registered = await edgesOn(rpc, chain.addresses).finally(() => rpc.close())
    await addRecords(delegationRecords(suffix, nameServersOf(suffix, registered)))
    await untilNamed(first)
  }
  const joinLate: OpenNetwork['joinLate'] = async set => {
    await operators.at(-1)!.start(set)
    await untilNamed(operators)
    return operators.at(-1)!
  }
  return { ...around, operators, start, joinLate, addRecords }
}

async function openSurroundings(size: number, stack: AsyncDisposableStack): Promise<Surroundings> {
  const folder = await temporaryFolder('open', stack)
  const machines = Array.from({ length: size + 2 }, (_, i) => i + 1)
  const between = (a: number, b: number): number => (a % 2 === b % 2 ? rttMs.near : rttMs.far)
  const bed = await openTestbed(machines.map(a => machines.map(b => (a === b ? 0 : between(a, b)))))
  stack.defer(() => bed.close())
  const world = await openOutsideWorld(bed, size + 1, folder)
  const chain = await openPublicChain(bed, suffix, folder, stack)
  return { bed, world, chain, folder, inside: await commandPrefixes(bed, world, folder) }
}

export async function commandPrefixes(
  bed: Testbed,
  world: OutsideWorld,
  folder: string,
): Promise<Surroundings['inside']> {
  const [resolvConf, issuer] = [join(folder, 'resolv.conf'), join(folder, 'issuer.pem')]
  await writeFile(resolvConf, `nameserver ${world.resolver}\n`)
  await writeFile(issuer, world.issuer)
  return machine => [
    // `ip netns exec` also makes a mount namespace, so only this command sees the mount.
    ...bed.inside(machine),
    ...['sh', '-c', 'mount -n --bind "$0" /etc/resolv.conf && exec env "$@"', resolvConf],
    `HOME=${join(folder, `home-${machine}`)}`,
    `NODE_EXTRA_CA_CERTS=${issuer}`,
    `INXT_PASSPHRASE=${passphrase}`,
  ]
}

async function addOperator(
  around: Surroundings,
  number: number,
  logs: string,
  stack: AsyncDisposableStack,
): Promise<Operator> {
  const { bed, world, chain } = around
  const address = bed.address(number)
  const plan = { ...planEdge(around.folder, { number, address }), logFile: join(logs, `edge-${number}.log`) }
  const { folder } = plan
  const endpoint = await startFreePlan(bed.hub, chain.url, { perSecond: 25, rangeMax: 2000 })
  stack.defer(() => endpoint.close())
  const settings: Partial<Settings> = {
    'edge.address': address,
    'edge.suffix': suffix,
    'dns.port': ports.dnsPort,
    'http.port': ports.httpPort,
    'http.tlsPort': ports.httpsPort,
    'overlay.port': ports.overlayPort,
    'chain.rpc': endpoint.url,
    'chain.publicRpc': chain.url,
    'chain.addresses': chain.addressesFile,
    'certificates.authority': world.directoryUrl,
    'certificates.trustFile': world.authorityFile,
    'domains.roots': world.root,
    // The default on servers with up to three cores.
    'http.workers': 1,
    'dns.workers': 1,
  }
  const edge = new EdgeProcess(plan, { preset: 'internet', inside: around.inside(number) })
  await edge.configure(settings)
  return {
    plan,
    shardsFolder: join(folder, 'blocks', 'shards'),
    account: await chain.addWallet(join(folder, 'operator.json')),
    endpoint,
    status: () => callEdge({ address, ...ports }, edgeApi.status, { timeoutMs: 10_000 }),
    start: set => edge.start(set),
  }
}
