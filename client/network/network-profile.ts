// A network profile: one JSON file with everything that a command must know about a network. A profile contains no
// secrets, so operators can publish it. docs/reference/files.md describes the format.
//
// The devnet writes the same format with a few fields more: the wallet that publishes, and process ids.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, isFault } from '../../base/fault.ts'
import type { Modes } from '../../base/io/file.ts'
import { readOptionalText, writeWhole } from '../../base/io/file.ts'
import { noteSuffix } from '../../base/io/pinned/edge-hosts.ts'
import type { Infer } from '../../base/schema.ts'
import { hex, parse, wholeNumber } from '../../base/schema.ts'
import { hasKey } from '../../base/text/endpoint-url.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { isEdgeUrls, parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { type Addresses, parseAddresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'

export interface NetworkEdge {
  readonly number: number
  readonly address: string
  readonly dnsPort: number
  readonly httpPort: number
  /** 0 if the edge has no HTTPS. */
  readonly httpsPort: number
  readonly overlayPort: number
  /** The registered key. Absent for a devnet, which is on this machine, and where a profile gives only an address. */
  readonly peerKey?: string | undefined
  /** Process id in a local devnet, otherwise 0. */
  readonly pid: number
}

export interface Network {
  /** File format version. */
  readonly version: 1
  readonly suffix: string
  /** Comma-separated Ethereum endpoints, or edges of a private network. Empty if each user supplies an endpoint. */
  readonly rpc: string
  /** Endpoints of the published profile, which the user may have replaced in `rpc`. */
  readonly publishedRpc?: string | undefined
  /** Contract addresses from `inxt network deploy`. If absent, they are in `addressesFile`. */
  readonly addresses?: Addresses
  readonly addressesFile: string
  /** Empty if the profile has no wallet. */
  readonly walletFile: string
  /** Known edges, possibly incomplete or empty. The on-chain registry lists all. */
  readonly edges: readonly NetworkEdge[]
  /** Process id of the chain in a local devnet, otherwise 0. */
  readonly chainPid: number
  /** Port at which a devnet serves its sites under `localhost`. */
  readonly localhostPort?: number
  /** URL of a test network's faucet for INXT and ETH. */
  readonly faucet?: string
  /** Block of a private network after the last removal of an edge that this machine has seen. */
  readonly block?: Infer<typeof knownBlock> | undefined
}

export const knownBlock = v.object({ number: wholeNumber, hash: hex(32) })

/** Returns the network with the user's own endpoints, if there are any. */
export function withOwnRpc(network: Network, rpc: string | undefined): Network {
  return rpc === undefined ? network : { ...network, rpc, publishedRpc: network.publishedRpc ?? network.rpc }
}

/** Name of the profile in a devnet's data folder. */
export const profileName = 'network.json'

export type PublicNetwork = Pick<Network, 'rpc' | 'edges' | 'faucet'> & { readonly addresses: Addresses }

/** Leaves out what only this machine can use. Pass an `rpc` from `endpointsForOthers` for a profile to hand out. */
export function profileOf(network: PublicNetwork): object {
  const { rpc, addresses, edges, faucet } = network
  const ports = edges.map(({ address, dnsPort, httpPort, httpsPort, overlayPort, peerKey }) => {
    return { address, dnsPort, httpPort, httpsPort, overlayPort, ...(peerKey && { peerKey }) }
  })
  return { version: 1, suffix: addresses.suffix, rpc, addresses, edges: ports, ...(faucet && { faucet }) }
}

export type OwnNetwork = PublicNetwork & Pick<Network, 'walletFile' | 'block' | 'publishedRpc'>

/** Returns a profile for this machine, which may name a wallet. */
export function ownProfileText({ walletFile, block, publishedRpc, ...network }: OwnNetwork): string {
  const own = { ...profileOf(network), ...(walletFile !== '' && { walletFile }), block, publishedRpc }
  return `${JSON.stringify(own, null, 2)}\n`
}

export function writeProfile(file: string, network: PublicNetwork, modes: Modes = {}): Promise<void> {
  return writeWhole(file, `${JSON.stringify(profileOf(network), null, 2)}\n`, modes)
}

export function writeNetwork(folder: string, network: Network): Promise<void> {
  return writeWhole(
    join(folder, profileName),
    `${JSON.stringify(network, null, 2)}\n`,
    hasKey(network.rpc) ? { file: 0o600 } : {},
  )
}

/** The network of a devnet's data folder. Faults: config/unreadable, state/broken. */
export async function readNetwork(folder: string): Promise<Network> {
  const file = join(folder, profileName)
  const text = await readOptionalText(file)
  if (text !== undefined) return parseProfile(text, file)
  throw new Fault('config/unreadable', `${file}: there is no network in this folder`, {
    hint: 'Choose one with `inxt network use` or --network. On a server, `sudo inxt edge join` writes this file.',
  })
}

const port = v.pipe(wholeNumber, v.maxValue(65_535))

const profile = v.object({
  version: v.literal(1, 'must be 1, the only format that this inxt reads'),
  suffix: v.pipe(v.string(), v.minLength(1)),
  rpc: v.string(),
  publishedRpc: v.optional(v.string()),
  addresses: v.optional(v.unknown()),
  addressesFile: v.optional(v.string(), ''),
  walletFile: v.optional(v.string(), ''),
  edges: v.array(
    v.object({
      number: v.optional(wholeNumber),
      address: v.pipe(v.string(), v.regex(/^[0-9a-f.:]+$/i, 'must be an IP address')),
      dnsPort: port,
      httpPort: port,
      httpsPort: v.optional(port, 0),
      overlayPort: v.optional(port, 0),
      peerKey: v.optional(hex(32)),
      pid: v.optional(wholeNumber, 0),
    }),
  ),
  chainPid: v.optional(wholeNumber, 0),
  localhostPort: v.optional(port),
  faucet: v.optional(v.string(), ''),
  block: v.optional(knownBlock),
})

/** `source` names the origin of the text in errors. Fault state/broken. */
export function parseProfile(text: string, source: string): Network {
  const { addresses, edges, localhostPort, faucet, ...common } = checkProfile(
    text,
    `${source} is not a network profile`,
  )
  noteSuffix(common.suffix)
  return {
    ...common,
    ...(addresses !== undefined && { addresses: parseAddresses(addresses, source) }),
    edges: edges.map(({ number, ...edge }, i) => ({
      number: number ?? i + 1,
      ...keyIn(common.rpc, edge),
      ...edge,
    })),
    ...(localhostPort !== undefined && { localhostPort }),
    ...(/^https?:/.test(faucet) && { faucet }),
  }
}

/** The endpoints of a private network name the keys of its edges. */
function keyIn(rpc: string, { address, httpPort }: Pick<NetworkEdge, 'address' | 'httpPort'>) {
  const known = isEdgeUrls(rpc) ? parseEdgeUrls(rpc) : []
  const found = known.find(edge => edge.address === address && edge.httpPort === httpPort)
  return found && { peerKey: found.peerKey }
}

function checkProfile(text: string, subject: string): Infer<typeof profile> {
  let what = `${subject}: it has no "addresses"`
  try {
    const checked = parse(
      profile,
      parseJsonText(text, keepLastKey),
      'state/broken',
      `${subject}: its content`,
    )
    if (checked.addresses !== undefined || checked.addressesFile !== '') return checked
  } catch (error) {
    what = isFault(error) ? error.message : `${subject}: it is not JSON`
  }
  throw new Fault('state/broken', what, {
    meaning: 'A profile is the JSON text that `inxt network show` prints.',
    hint: 'Ask the operator of the network for its profile.',
  })
}

/** Faults: config/unreadable, state/broken. */
export async function addressesOf({
  addresses,
  addressesFile,
}: Pick<Network, 'addresses' | 'addressesFile'>): Promise<Addresses> {
  const found = addresses ?? (await readAddresses(addressesFile))
  if (found !== undefined) return found
  throw new Fault('config/unreadable', `${addressesFile}: there is no such file`, {
    hint: 'Use --addresses to name the file that `inxt network deploy` wrote.',
  })
}

/** The profile of a devnet lists all its edges. Every other one may be older than the registry. */
export function isDevnet({ chainPid, edges }: Network): boolean {
  return chainPid !== 0 || edges.some(({ pid }) => pid !== 0)
}
