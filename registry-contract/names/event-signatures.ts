// The events from which the registry is built, written as Solidity prints them.
//
// Topics are computed from these lines; a test compares the lines with the compiled contracts. Events of the first
// deployment (docs/design/registry.md) stand beside those of the present one: an edge follows either, and a topic
// decides which event a log is. Events that change none of names, edges and claims (ERC-721 and ERC-20 transfers, rent,
// powers) are neither requested nor decoded. The functions that a wallet calls are in deployment/contract-functions.ts.

import type { Addresses } from '../deployment/contract-addresses.ts'
import { type Signature, signature } from './abi.ts'

const term = 'uint64 expiresAt, uint64 sequence'
const ports = 'uint16 dnsPort, uint16 httpPort, uint16 httpsPort, uint16 overlayPort'
const node = 'bytes32 indexed node'
const edge = 'bytes32 indexed peerKey, address indexed owner'
const claim =
  'bytes32 indexed domain, address indexed owner, bytes32 indexed site, string name, bytes16 token'
const entry =
  '(address operatorKey, uint96 stake, address payout, uint48 entry, uint40 withdrawableAt, ' +
  `(bytes4 ipv4, bytes16 ipv6, ${ports}) endpoint) edge`

/** The events of each contract stand in the order in which a registration emits them. */
export const eventTexts = {
  NameRegistry: [
    `event NameRegistered(${node}, string label, address indexed owner, ${term})`,
    `event NameExtended(${node}, ${term})`,
    `event NameTransferred(${node}, address indexed from, address indexed to, uint64 sequence)`,
    `event ContentDelegateChanged(${node}, address indexed delegate, uint64 sequence)`,
    `event ZoneDelegateChanged(${node}, address indexed delegate, uint64 sequence)`,
    `event ContenthashChanged(${node}, bytes contenthash, uint64 sequence)`,
    `event ZonehashChanged(${node}, bytes zonehash, uint64 sequence)`,
  ],
  NameRegistrar: [],
  EdgeRegistry: [
    `event EdgeOwnerSigned(${edge}, uint64 signedAt, bytes signature, uint64 sequence)`,
    `event EdgeChanged(${edge}, ${entry}, uint64 sequence)`,
    `event EdgeRemoved(${edge}, uint48 entry, uint64 sequence)`,
    // These two change no entry; without them their sequence numbers would look like lost logs.
    `event StakeSlashed(${edge}, address indexed reporter, uint96 burned, uint96 reward, uint64 sequence)`,
    'event RewardCollected(address indexed reporter, uint256 amount, uint64 sequence)',
  ],
  DomainClaims: [
    `event DomainClaimed(${claim}, uint64 sequence)`,
    'event DomainReleased(bytes32 indexed domain, address indexed owner, uint64 sequence)',
  ],
} as const

/** The events of the first deployment, if they differ. */
export const firstEventTexts = {
  NameRegistry: [
    `event NameAssigned(${node}, address indexed owner, ${term})`,
    `event DelegateChanged(${node}, address indexed delegate, uint64 sequence)`,
  ],
  NameRegistrar: [
    `event NameRegistered(${node}, string label, address indexed owner, ${term}, uint256 cost)`,
  ],
  EdgeRegistry: [
    `event EdgeRegistered(${edge}, address operatorKey, bytes4 ipv4, bytes16 ipv6, ${ports}, uint96 stake)`,
    `event EdgeUnbonding(${edge}, uint64 withdrawableAt)`,
    `event EdgeRemoved(${edge}, uint96 stake)`,
    'event EdgeSlashed(bytes32 indexed peerKey, address indexed reporter, uint96 burned, uint96 reward, uint96 stake)',
  ],
  DomainClaims: [
    `event DomainClaimed(${claim})`,
    'event DomainReleased(bytes32 indexed domain, address indexed owner)',
  ],
} as const

export type Source = keyof typeof eventTexts

export const sources = Object.keys(eventTexts) as readonly Source[]

/** Returns what a registry must know of a deployment. */
export function followedContracts({ chainId, suffixNode, contracts }: Addresses) {
  const entries = sources.map(source => [source, contracts[source].address])
  const followed = Object.fromEntries(entries) as Record<Source, string>
  return { chainId, suffixNode, contracts: followed, teamRegistry: contracts.TeamRegistry?.address }
}

/** By source, then by topic. */
export const eventsOf: Readonly<Record<Source, ReadonlyMap<string, Signature>>> = {
  NameRegistry: byTopic('NameRegistry'),
  NameRegistrar: byTopic('NameRegistrar'),
  EdgeRegistry: byTopic('EdgeRegistry'),
  DomainClaims: byTopic('DomainClaims'),
}

/** The first topics of all events that the registry decodes. */
export const topics: readonly string[] = Object.values(eventsOf).flatMap(events => [...events.keys()])

/** Event of TeamRegistry.sol that is not decoded. It only signals that teams must be reread. */
export const teamTopic = signature(
  'event TeamChanged(address indexed team, address indexed account, bytes change, uint64 sequence)',
).hash

function byTopic(source: Source): Map<string, Signature> {
  const texts = [...eventTexts[source], ...firstEventTexts[source]]
  return new Map(texts.map(text => signature(text)).map(one => [one.hash, one]))
}
