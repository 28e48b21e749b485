// A private network on a test bed, set up as its guide says: servers with the installed package, a laptop, a spare
// server, the parent zone, unbound and Pebble. Settings differ from the defaults only to make time pass faster.

import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import { chainApi } from '../../base/api/chain.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import { gib, mib } from '../../config/setting-definition.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { needsGlue } from '../../registry-contract/names/name-servers.ts'
import { type OutsideWorld, openOutsideWorld } from '../bed/outside-world.ts'
import { installPackage } from '../bed/servers.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { MemoryGroup } from '../capacity/memory-group.ts'
import { containerTools } from '../e2e/container-image.ts'
import { writeNotesApplication } from '../e2e/notes-image.ts'
import { temporaryFolder } from '../harness/place.ts'
import { projectRoot } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { Host } from './host.ts'

export const parentZone = 'example.org'
export const suffix = `cdn.${parentZone}`
export const ttlS = 5
const rttMs = 10
/** Ports of the origins and the targets of records that fail. */
export const watchedPorts = [8081, 8082, 8083, 8084]
export const panelPort = 8085
/** Edges may contact this port, at which nothing listens. */
export const closedPort = 8089
/** Further addresses of the test process: the bed delivers all that end in 254 to it. Each has a network of its own. */
export const visitors = [101, 102, 103, 104, 105].map(network => `198.18.${network}.254`)

const quickSettings = [
  `dns.addressTtlS=${ttlS}s`,
  `edge.shutdownDelayMs=${ttlS}s`,
  'content.unreferencedTtlMs=15s',
  'content.uploadTtlMs=3m',
  'domains.retryMs=2s',
  'certificates.checkIntervalMs=5s',
  'certificates.ordersPerHour=300',
  // No run reaches it. With it, edges keep allowance.json.
  'edge.monthlyTrafficBytes=1000000GiB',
]
/**
 * By default, unbound keeps name servers for a day, and avoids a silent one for 15 minutes. After all of them were
 * down, its doubled timeouts also let queries fail for a minute longer, with NSD as with edges.
 */
export const unboundSettings = [
  ...['cache-max-ttl', 'cache-max-negative-ttl', 'infra-host-ttl'].map(name => `${name}: ${ttlS}`),
  `infra-cache-max-rtt: ${1000 * ttlS}`,
  'infra-keep-probing: yes',
]
/** Commands install these at their first use, but the machines have no registry. */
const optionalPackages = ['esbuild', thisPlatform.esbuildPackage, thisPlatform.workerdPackage]
const programs = ['../bed/shift-clock.mjs', 'publish-many.mjs', 'read-health.mjs']

/** Returns the reason why this machine cannot run the soak test, or false. */
export function soakMissing(hasApplication = false): false | string {
  if (!existsSync('/dev/loop-control')) return 'needs loop devices'
  return (
    testbedMissing() ||
    toolsMissing('nsd', 'unbound', 'pebble', 'openssl', 'curl', 'dig', 'bwrap', 'mkfs.ext4') ||
    (hasApplication && toolsMissing(...containerTools))
  )
}

export class Network {
  readonly bed: Testbed
  readonly world: OutsideWorld
  /** Machines have this folder as /usr/local. */
  readonly prefix: string
  readonly laptop: Host
  edges: Host[] = []
  /** Servers that are powered off. */
  readonly spares: Host[]
  sequencer: Host
  /** So many servers have left the network, or have changed their key or address. */
  leftCount = 0
  /** The servers run applications. */
  hasHosting = false
  /** The servers may reach each other as they reach origins. */
  hasPartner = false
  readonly #delegations = new Map<string, readonly string[]>()

  private constructor(bed: Testbed, world: OutsideWorld, prefix: string, hosts: readonly Host[]) {
    this.bed = bed
    this.world = world
    this.prefix = prefix
    this.laptop = hosts.at(-1)!
    this.spares = hosts.slice(0, -1)
    this.sequencer = hosts[0]!
  }

  /** No server is on yet. Everything but the `logs` ends with the stack. */
  static async open(
    servers: number,
    hasHosting: boolean,
    logs: string,
    stack: AsyncDisposableStack,
    isSmall = false,
  ): Promise<Network> {
    const folder = await temporaryFolder('soak', stack)
    const disks = join(folder, 'disks')
    await mkdir(disks)
    // A disk in memory could count against the limit of a small server.
    if (!isSmall) {
      execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', disks])
      stack.defer(() => void execFileSync('umount', ['--lazy', disks]))
    }
    const machines = Array.from({ length: servers + 2 }, (_, i) => i + 1)
    const bed = await openTestbed(machines.map(a => machines.map(b => (a === b ? 0 : rttMs))))
    stack.defer(() => bed.close())
    for (const address of visitors) execFileSync('ip', ['addr', 'replace', `${address}/32`, 'dev', 'lo'])
    const [prefix, world] = await Promise.all([
      installPackage(folder),
      openOutsideWorld(bed, machines.length, folder, unboundSettings),
    ])
    await equip(prefix, world)
    const premises = { bed, prefix, resolver: world.resolver, disks, logs, hasContainers: hasHosting }
    const hosts = machines.map(machine => {
      const isLimited = isSmall && machine !== machines.at(-1)
      const memory = isLimited ? stack.use(new MemoryGroup(512 * mib, `soak${machine}`)) : undefined
      return new Host({ ...premises, diskBytes: isSmall ? 2 * gib : gib }, machine, memory)
    })
    const network = new Network(bed, world, prefix, hosts)
    network.hasHosting = hasHosting
    if (hasHosting) {
      await writeNotesApplication(join(prefix, 'soak', 'notes'))
      // The test bed would not find the containers.
      stack.defer(async () => void (await Promise.all(hosts.map(host => host.cutPower()))))
    }
    // Containers and control groups would outlive this process.
    if (hasHosting || isSmall)
      for (const signal of ['SIGINT', 'SIGTERM'])
        process.once(signal, () => void stack.disposeAsync().finally(() => process.exit(1)))
    await network.laptop.install()
    return network
  }

  /** Options for `network create` and `edge join`. */
  get setUpOptions(): string {
    const surroundings = [
      `domains.roots=${this.world.root}`,
      'certificates.trustFile=/usr/local/pebble.crt',
      `origin.privateNetworks=${this.hasPartner ? '198.18.0.0/15' : `${this.bed.hub}/32`}`,
      `origin.ports=${[80, 443, ...watchedPorts, panelPort, closedPort]}`,
    ]
    const options = [...surroundings, ...quickSettings].map(setting => `--set ${setting}`)
    return [...options, ...(this.hasHosting ? ['--hosting --set hosting.volumeBytesMax=64MiB'] : [])].join(
      ' ',
    )
  }

  /** Reads from an edge who sealed the newest block. Edges may change the sequencer by themselves. */
  async findSequencer({ address }: Host): Promise<void> {
    const body = { id: 1, method: 'eth_getBlockByNumber', params: ['latest', false] }
    const { result, edges } = await callEdge({ address, httpPort: 80 }, chainApi.rpc, { body })
    const { extraData } = result as { extraData: string }
    const sealer = parseEdgeUrls(edges).find(({ peerKey }) => extraData.startsWith(peerKey))
    this.sequencer = this.edges.find(edge => edge.address === sealer?.address) ?? this.sequencer
  }

  /** Replaces every file of the installed package under the running edges, as npm does. The release stays the same. */
  async reinstallPackage(): Promise<void> {
    const folder = join(this.prefix, 'node_modules', 'inxt')
    execFileSync('cp', ['-a', folder, `${folder}.new`])
    await rename(folder, `${folder}.old`)
    await rename(`${folder}.new`, folder)
    await removeFolder(`${folder}.old`)
  }

  /** Enters the name servers of the suffix or of a domain in the parent zone. */
  async delegate(zone: string, servers: readonly NameServer[]): Promise<void> {
    const records = servers.flatMap(({ host, addresses }) => [
      `${zone}. ${ttlS} NS ${host}.`,
      ...(needsGlue(zone, { host }) ? addresses : []).map(address => `${host}. ${ttlS} A ${address}`),
    ])
    this.#delegations.set(zone, records)
    await this.world.setRecords([...this.#delegations.values()].flat())
  }
}

export interface NameServer {
  readonly host: string
  readonly addresses: readonly string[]
}

async function equip(prefix: string, world: OutsideWorld): Promise<void> {
  await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
  await chmod(join(prefix, 'pebble.crt'), 0o644)
  await writeFile(join(prefix, 'issuer.pem'), world.issuer, { mode: 0o644 })
  await mkdir(join(prefix, 'soak'))
  for (const path of programs) execFileSync('cp', [join(import.meta.dirname, path), join(prefix, 'soak')])
  await build({
    entryPoints: [join(import.meta.dirname, 'visit-dashboard.ts')],
    outfile: join(prefix, 'soak', 'visit-dashboard.mjs'),
    bundle: true,
    format: 'esm',
    platform: 'node',
  })
  for (const name of optionalPackages) {
    const target = join(prefix, 'node_modules', name)
    await mkdir(dirname(target), { recursive: true })
    execFileSync('cp', ['-R', join(projectRoot, 'node_modules', name), target])
  }
}
