// The network of a chaos run: a chain and edges as processes on loopback addresses. Each edge has its own disk, which
// can be filled, and a relay before the port at which other edges fetch blocks.
//
// It starts as the devnet does, with two differences. The test registers the edges, because their entries name the
// relays. And the stores are smaller than the sites, so that edges evict and fetch all the time.

import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { deployRegistry } from '../../cli/devnet/contracts.ts'
import type { StartOptions } from '../../cli/devnet/edges.ts'
import { type DevnetPlan, type EdgePlan, planDevnet, publisherAccount } from '../../cli/devnet/plan.ts'
import { requireFree } from '../../cli/devnet/ports.ts'
import { registerEdges } from '../../cli/devnet/register-edges.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { createSteps } from '../../client/operations/progress.ts'
import { importSite } from '../../client/publish/hash-folder.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { signGrant } from '../../client/publish/upload-missing-blocks.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { openLocalAuthority } from '../../edge/io/tls/local-authority.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { writeWallet } from '../bed/network.ts'
import { EdgeProcess } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { buildBadDisk } from './bad-disk.ts'
import { referenceEdge } from './plan.ts'
import { openRelay, type Relay } from './relay.ts'
import { type Site, type SiteFile, writeSite } from './sites.ts'

export const suffix = 'inxt'
const ports = { dnsPort: 5391, httpPort: 8091, httpsPort: 8491, overlayPort: 4092, relayPort: 8092 }
/** How long an unassigned edge keeps an upload; short, because the stores are small. */
const uploadGraceMs = 30_000
/**
 * The same for the edge that keeps every new version: longer than the slowest publication and the time to the next.
 */
const referenceGraceMs = 240_000
/** Characters of an ended edge's log in the report. */
const logTailMax = 1000
const restartMs = 60_000
const publishMsMax = 30_000

export interface TestedEdge extends Omit<NetworkEdge, 'pid'> {
  readonly plan: EdgePlan
  readonly relay: Relay
  /** Blocks lie in this folder as `<two characters>/<CID>`. */
  readonly shardsFolder: string
  /** Returns undefined while the edge is down. */
  pid(): number | undefined
  /** Kills the edge and resolves when its process has ended. */
  kill(): Promise<void>
  /** Resolves when the edge serves. */
  start(): Promise<void>
}

export interface Replica {
  readonly root: string
  /** Blocks are given by their CIDs. */
  readonly blocks: readonly string[]
}

export interface Published extends Site {
  /** Returns the versions that visitors may still be downloading. */
  replicas(): readonly Replica[]
  /** Returns the files of each version that is a valid answer to a request made at that time, by `performance.now`. */
  versionsSince(requestedAt: number): readonly (readonly SiteFile[])[]
}

export interface PublishOptions {
  /** Called when two edges hold the version, before the name points at it. */
  readonly onNamed?: (replica: Replica) => void
  /** Whether to store the version on the reference edge first. */
  readonly isOnReference?: boolean
  /** Timeout of each wait in the publication; 30 s by default. */
  readonly deadlineMs?: number | undefined
}

export interface TestedNetwork {
  readonly edges: readonly TestedEdge[]
  /** The edges' certificate authority, in PEM. */
  readonly authority: string
  /** Without it no disk can be filled. */
  readonly hasDisks: boolean
  /** Without it no read fails. */
  readonly canFailToRead: boolean
  /** Throws the Faults of `publishFolder`. */
  publish(site: Site, options?: PublishOptions): Promise<Replica>
}

export interface NetworkOptions {
  readonly edges: number
  readonly storeBytesMax: number
  /** Called when an edge exits without being killed. The edge is restarted. */
  readonly onCrash: (edge: number, how: string) => void
}

/** Everything ends with the stack. */
export async function openNetwork(
  options: NetworkOptions,
  stack: AsyncDisposableStack,
): Promise<TestedNetwork> {
  const data = await temporaryFolder('chaos', stack)
  const anvil = await startAnvil({ port: 0 })
  stack.defer(() => anvil.stop())
  const { relayPort, ...usual } = ports
  const network = 2 + (process.pid % 250)
  const planned = planDevnet({ ...usual, data, edges: options.edges, chainPort: anvil.port, network })
  // The logs of every other edge lie beside the disk that will be full, so that they can report why the edge ended. The
  // other logs lie on the disk.
  const logOf = ({ number, logFile }: EdgePlan): string =>
    number % 2 === 0 ? logFile : join(data, `edge-${number}.log`)
  const plan = { ...planned, members: planned.members.map(edge => ({ ...edge, logFile: logOf(edge) })) }
  const badDisk = buildBadDisk(data)
  const listeners = plan.members.map(({ address }) => ({
    address,
    port: ports.httpPort,
    flag: '',
    udp: false,
  }))
  await requireFree(listeners)
  await deployRegistry(plan, anvil.url, await compileContracts(), suffix)
  const authorityFolder = plan.authorityFolder
  const vouching = { folder: authorityFolder, suffixes: [suffix], ownNames: ['localhost'] as const }
  await openLocalAuthority({ ...vouching, clock: realClock, serves: () => false })
  const disks = plan.members.map(({ folder }) => openDisk(folder, 2 * options.storeBytesMax, stack))
  // All processes have ended before their files are removed.
  const edgeOptions = { ...options, inside: badDisk ?? [] }
  const started = await Promise.allSettled(plan.members.map(edge => openEdge(edge, plan, edgeOptions, stack)))
  const edges = started.map(outcome => {
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  })
  await registerEdges({ ...plan, httpPort: relayPort }, plan.rpc)
  await until('every edge sees every other', 60_000, async () => {
    const views = await Promise.all(edges.map(viewOf))
    return views.every(view => view.serving.length === edges.length) ? true : undefined
  })
  const published = networkOf(edges, plan)
  await writeWallet(published.walletFile, publisherAccount)
  return {
    edges,
    authority: await readFile(join(authorityFolder, 'local-authority.pem'), 'utf8'),
    hasDisks: disks.every(isThere => isThere),
    canFailToRead: badDisk !== undefined,
    async publish(site, { onNamed, isOnReference = false, deadlineMs = publishMsMax } = {}) {
      // The first edge receives the upload and keeps it for a while, so the edges take turns.
      published.edges.push(published.edges.shift()!)
      const folder = await writeSite(site, join(data, 'sites'))
      const imported = await importSite(folder, {}, createSteps())
      const replica = { root: formatCid(imported.root), blocks: [...imported.blocks.keys()] }
      const request = { folder, name: site.name, network: published, hidden: false, deadlineMs }
      const onStored = async (): Promise<void> => {
        if (isOnReference) await storeOnReference(edges[referenceEdge - 1]!, plan, site.name, replica.root)
        onNamed?.(replica)
      }
      await publishFolder({ ...request, onStored })
      return replica
    },
  }
}

export function viewOf(edge: Pick<TestedEdge, 'address' | 'httpPort'>): Promise<EdgeStatus> {
  return callEdge(edge, edgeApi.status, { timeoutMs: 2000 })
}

/**
 * A file system in memory for one edge; false if the machine does not allow it, and the folder is a normal one.
 */
export function openDisk(folder: string, bytes: number, stack: AsyncDisposableStack): boolean {
  mkdirSync(folder, { recursive: true })
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', folder])
  if (status !== 0) return false
  stack.defer(async () => void spawnSync('umount', [folder]))
  return true
}

async function openEdge(
  plan: EdgePlan,
  { rpc, addressesFile, authorityFolder, members }: DevnetPlan,
  { storeBytesMax, onCrash, inside }: NetworkOptions & Required<Pick<StartOptions, 'inside'>>,
  stack: AsyncDisposableStack,
): Promise<TestedEdge> {
  const { address, number } = plan
  const settings = {
    edge: { address, suffix },
    dns: { port: ports.dnsPort },
    http: { port: ports.httpPort, tlsPort: ports.httpsPort },
    certificates: { authority: 'local', localFolder: authorityFolder },
    overlay: {
      port: ports.overlayPort,
      bootstrap: members.map(({ address }) => `${address}:${ports.overlayPort}`).join(),
    },
    chain: { rpc, addresses: addressesFile },
    content: {
      uploadTtlMs: number === referenceEdge ? referenceGraceMs : uploadGraceMs,
      // Some edges lie here, and must be found within a test's time.
      auditRequests: 40,
    },
    store: { bytesMax: storeBytesMax, memoryBytesMax: Math.ceil(storeBytesMax / 16) },
  }
  const relay = await openRelay(address, ports.relayPort, ports.httpPort)
  stack.defer(() => relay.close())
  const logTail = async (): Promise<string> =>
    (await readFile(plan.logFile, 'utf8').catch(() => '')).slice(-logTailMax)
  const start = (): Promise<void> =>
    edge.start().catch(async cause => {
      throw new Error(`edge ${number} did not start: ${cause.message}\n${await logTail()}`, { cause })
    })
  const edge = new EdgeProcess(plan, {
    inside,
    async onCrash(how) {
      onCrash(number, `${how}: ${await logTail()}`)
      // This fails on a full disk.
      const again = until('the edge starts again', restartMs, () => start().then(() => true))
      await again.catch(error => onCrash(number, error.message))
    },
  })
  await edge.configure(settings)
  await start()
  const kill = async (): Promise<void> => void (await edge.stop('SIGKILL'))
  stack.defer(kill)
  const shardsFolder = join(plan.folder, 'blocks', 'shards')
  return { plan, number, address, relay, ...ports, start, kill, shardsFolder, pid: () => edge.pid }
}

/** Resolves when the edge that keeps new versions holds the uploaded one. Throws Fault publish/timeout. */
async function storeOnReference(
  edge: TestedEdge,
  plan: DevnetPlan,
  name: string,
  root: string,
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const wallet = await openWallet(plan.rpc, publisherAccount, stack)
  await callEdge(edge, publisherApi.hold, { authorization: await signGrant(wallet, name, root) })
  // The response only says that the fetch has started.
  const holds = async (): Promise<true | undefined> =>
    (await viewOf(edge)).content.holds.includes(root) ? true : undefined
  await until(`edge 2 holds ${root}`, publishMsMax, holds).catch(cause => {
    throw new Fault('publish/timeout', cause.message, { cause })
  })
}

async function openWallet(url: string, account: number, stack: AsyncDisposableStack): Promise<Wallet> {
  const rpc = createRpc({ url })
  stack.defer(() => rpc.close())
  return createWallet({ rpc, chainId: devnetChainId, key: { mnemonic: devnetMnemonic, account } })
}

function networkOf(edges: readonly TestedEdge[], plan: DevnetPlan) {
  return {
    version: 1 as const,
    suffix,
    rpc: plan.rpc,
    addressesFile: plan.addressesFile,
    walletFile: join(plan.data, 'wallet.json'),
    edges: edges.map(edge => ({ ...edge, pid: edge.pid()! })),
    chainPid: 0,
  }
}
