// The network of a neighbours run: three edges with the settings for the Internet, in a network namespace.
//
// All of 198.18.0.0/15 (RFC 2544) is loopback there. So each client has an address of its own, and the edges treat it
// as one from outside: their limits exempt 127.0.0.0/8.

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { openTestbedNetwork, type TestbedNetwork } from '../../bed/network.ts'
import { temporaryFolder } from '../../harness/place.ts'
import { type SiteFile, writeSite } from '../sites.ts'

export const clientRange = '198.18.0.1/15'

/** Limits count clients by /24, so each client has one of its own. */
export function clientAddress(network: number): string {
  return `198.18.${network}.1`
}

/** The origin of the site `shop`. */
export const originAddress = clientAddress(200)
const originPort = 8080
/** An origin that edges must refuse: it is in a network of the machine and not in `origin.privateNetworks`. */
const forbiddenOrigin = `http://${clientAddress(201)}:${originPort}`

export const siteHost = 'shop.inxt'
/** The name and account of the publisher who misuses the network. */
export const greedyName = 'greedy'
const greedyAccount = 3

export interface Neighbourhood {
  readonly network: TestbedNetwork
  /** Owner of `greedyName`. */
  readonly greedyWallet: string
  readonly pages: readonly SiteFile[]
  readonly scripts: readonly string[]
}

export type MisuseTarget = Pick<Neighbourhood, 'network' | 'greedyWallet' | 'scripts'> & {
  /** Runs only the kinds of misuse whose name contains this text. */
  readonly only: string
  /** Multiplier for all rates. */
  readonly rate: number
}

export interface Misuse {
  readonly target: MisuseTarget
  /** The client sends from this address. */
  readonly address: string
  readonly signal: AbortSignal
  readonly count: () => void
}

const edgeCount = 3
const mib = 2 ** 20

/** Everything ends with the stack. */
export async function openNeighbourhood(stack: AsyncDisposableStack): Promise<Neighbourhood> {
  const folder = await temporaryFolder('neighbours', stack)
  await openOrigin(stack)
  const machines = {
    hub: '127.0.0.1',
    address: (edge: number) => `198.18.0.${edge + 1}`,
    inside: () => [],
    own: async () => {},
    // As operators run them: with several threads, garbage collection stops answers for a shorter time.
    nodeFlags: [],
  }
  const network = await openTestbedNetwork(machines, edgeCount, stack, {
    'origin.privateNetworks': `${originAddress}/32`,
    'origin.ports': `${originPort}`,
    // Small, so that the run fills them and shows whether the memory stays flat afterwards.
    'store.bytesMax': 512 * mib,
    'store.memoryBytesMax': 32 * mib,
    'content.siteBytesMax': 64 * mib,
    'cache.bytesMax': 16 * mib,
    'site.variantBytesMax': 16 * mib,
    'records.bytesMax': 8 * mib,
  })
  const pages = Array.from({ length: 60 }, (_, i) => page(`pages/${i}.html`, 500 * (i + 1)))
  const scripts = Array.from({ length: 12 }, (_, i) => page(`scripts/${i}.js`, 1_500_000 + i))
  const rules = `/api/* http://${originAddress}:${originPort}/:splat 200\n/inside/* ${forbiddenOrigin}/:splat 200\n`
  const files = [...pages, ...scripts, { path: '_redirects', bytes: Buffer.from(rules) }]
  await publishFolder({
    folder: await writeSite({ name: 'shop', files }, folder),
    name: 'shop',
    network,
    edges: 'all',
  })
  const greedyWallet = network.walletFiles[greedyAccount - 1]!
  await publishFolder({
    folder: await writeSite({ name: greedyName, files: [page('index.html', 100)] }, folder),
    name: greedyName,
    network: { ...network, walletFile: greedyWallet },
  })
  return { network, greedyWallet, pages, scripts: scripts.map(({ path }) => path) }
}

/** Text that compresses as scripts do. */
function page(path: string, length: number): SiteFile {
  const lines: string[] = []
  let size = 0
  for (let i = 0; size < length; i++) {
    const line = `const value${i} = compute(${(i * 7919) % 100_003}, '${path}')\n`
    lines.push(line)
    size += line.length
  }
  return { path, bytes: Buffer.from(lines.join('')).subarray(0, length) }
}

/** Answers at once, except for `/events`, which never ends. */
async function openOrigin(stack: AsyncDisposableStack): Promise<void> {
  const server = createServer((request, response) => {
    if (request.url === '/events')
      response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: 1\n\n')
    else response.writeHead(200, { 'Cache-Control': 'no-store', 'Content-Length': '2' }).end('ok')
  })
  server.listen(originPort, originAddress)
  await once(server, 'listening')
  stack.defer(async () => {
    server.closeAllConnections()
    server.close()
  })
}

export function edgeFor(edges: readonly NetworkEdge[], number: number): NetworkEdge {
  return edges[number % edges.length]!
}
