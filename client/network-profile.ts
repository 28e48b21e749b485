// A network profile: one JSON file with everything that a command must know about a network. A profile contains no
// secrets, so operators can publish it. docs/operating/networks.md describes the format.
//
// The devnet writes the same format with a few fields more: the wallet that publishes, and process ids.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../base/fault.ts'
import { unreadable, writeWhole } from '../base/io/file.ts'
import { parseJsonText } from '../base/text/json-with-comments.ts'
import { type Addresses, parseAddresses } from '../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../registry-contract/io/deployment/read-contract-addresses.ts'

export interface NetworkEdge {
  readonly number: number
  readonly address: string
  readonly dnsPort: number
  readonly httpPort: number
  /** 0 if the edge has no HTTPS. */
  readonly httpsPort: number
  readonly overlayPort: number
  /** 0 if the edge is not a process of a local devnet. */
  readonly pid: number
}

export interface Network {
  /** Version of the format. */
  readonly version: 1
  readonly suffix: string
  /** Ethereum endpoint, or several separated by commas. */
  readonly rpc: string
  /** The contracts, as `inxt deploy` writes them. Devnets of earlier versions have `addressesFile` only. */
  readonly addresses?: Addresses
  readonly addressesFile: string
  /** Empty if the profile has no wallet. */
  readonly walletFile: string
  /** Some edges, or none: the others are in the registry on the chain. */
  readonly edges: readonly NetworkEdge[]
  /** Process id of a devnet's chain, otherwise 0. */
  readonly chainPid: number
  /** Where a devnet shows its sites below `localhost`; absent if it does not. */
  readonly localhostPort?: number
  /** URL that gives INXT and ETH of a test network away. */
  readonly faucet?: string
}

/** The file in a devnet's data folder. */
export const profileName = 'network.json'
export const profileBytesMax = 1024 * 1024

export type PublicNetwork = Pick<Network, 'rpc' | 'edges' | 'faucet'> & { readonly addresses: Addresses }

/** The public part of a profile, for others to use. */
export function publicProfile(network: PublicNetwork): object {
  const { rpc, addresses, edges, faucet } = network
  const ports = edges.map(({ address, dnsPort, httpPort, httpsPort, overlayPort }) => {
    return { address, dnsPort, httpPort, httpsPort, overlayPort }
  })
  return { version: 1, suffix: addresses.suffix, rpc, addresses, edges: ports, ...(faucet && { faucet }) }
}

/** Writes a profile to hand out. */
export function writeProfile(file: string, network: PublicNetwork): Promise<void> {
  return writeWhole(file, `${JSON.stringify(publicProfile(network), null, 2)}\n`)
}

export function writeNetwork(folder: string, network: Network): Promise<void> {
  return writeWhole(join(folder, profileName), `${JSON.stringify(network, null, 2)}\n`)
}

/** The network of a devnet's data folder. Faults: config/unreadable, state/broken. */
export async function readNetwork(folder: string): Promise<Network> {
  const file = join(folder, profileName)
  return parseProfile(
    await readFile(file, 'utf8').catch(cause => {
      if (cause.code !== 'ENOENT') throw unreadable(file, cause)
      throw new Fault('config/unreadable', `${file}: there is no devnet in this folder`, {
        hint: 'Start one with `inxt devnet`, or name another network with --network.',
        cause,
      })
    }),
    file,
  )
}

/** `source` is where the text is from, for errors. Fault state/broken. */
export function parseProfile(text: string, source: string): Network {
  const fail = (what: string): never => {
    throw new Fault('state/broken', `${source} is not a network profile: ${what}`, {
      hint: 'Ask the operator of the network for its profile.',
    })
  }
  const profile = parseJson(text)
  if (profile === undefined) return fail('it is not a JSON object')
  if (profile['version'] !== 1) return fail(`this inxt reads format version 1, not ${profile['version']}`)
  const {
    rpc,
    suffix,
    edges,
    addresses,
    addressesFile = '',
    walletFile = '',
    chainPid = 0,
    localhostPort,
    faucet,
  } = profile
  if (typeof rpc !== 'string' || rpc === '') return fail('it has no "rpc"')
  if (typeof suffix !== 'string' || suffix === '') return fail('it has no "suffix"')
  if (!Array.isArray(edges)) return fail('it has no list of "edges"')
  if (addresses === undefined && addressesFile === '') return fail('it has no "addresses"')
  return {
    version: 1,
    suffix,
    rpc,
    ...(addresses !== undefined && { addresses: parseAddresses(addresses, source) }),
    addressesFile: String(addressesFile),
    walletFile: String(walletFile),
    edges: edges.map((edge, i) => parseEdge(edge, i) ?? fail(`edge ${i + 1} has no valid address or port`)),
    chainPid: Number(chainPid),
    ...(Number.isInteger(localhostPort) && { localhostPort: Number(localhostPort) }),
    ...(typeof faucet === 'string' && /^https?:/.test(faucet) && { faucet }),
  }
}

function parseJson(text: string): Record<string, unknown> | undefined {
  try {
    const value = parseJsonText(text)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}

function parseEdge(value: unknown, index: number): NetworkEdge | undefined {
  const edge = (value ?? {}) as Partial<NetworkEdge>
  const { address, number = index + 1, dnsPort, httpPort, httpsPort = 0, overlayPort = 0, pid = 0 } = edge
  const isPort = (port: unknown): port is number =>
    Number.isInteger(port) && Number(port) >= 0 && Number(port) <= 65_535
  if (typeof address !== 'string' || !/^[0-9a-fA-F.:]+$/.test(address)) return undefined
  if (!isPort(dnsPort) || !isPort(httpPort) || !isPort(httpsPort) || !isPort(overlayPort)) return undefined
  return { number, address, dnsPort, httpPort, httpsPort, overlayPort, pid }
}

/** Faults: config/unreadable, state/broken. */
export async function addressesOf({ addresses, addressesFile }: Network): Promise<Addresses> {
  const found = addresses ?? (await readAddresses(addressesFile))
  if (found !== undefined) return found
  throw new Fault('config/unreadable', `${addressesFile}: there is no such file`, {
    hint: 'Use --addresses to name the file that `inxt deploy` wrote.',
  })
}
