// Compares parts of a registry with the state of the contracts at its newest block. An endpoint that omits logs still
// has the right state, because a node keeps the two apart.

import { Interface } from 'ethers/abi'
import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { hashFlaw } from '../names/contenthash.ts'
import type { Registry } from '../names/registry.ts'
import type { NameRecord } from '../proofs/storage-layout.ts'
import { createViewCaller } from './contract-call.ts'
import type { Rpc } from './json-rpc.ts'
import { quantity } from './log-reader.ts'
import { readName } from './read-name.ts'
import type { Reader } from './wallet/contract-reader.ts'

export interface RegistryParts {
  readonly labels: readonly string[]
  /** Whether edges and claims to domains are included. */
  readonly hasEntries: boolean
}

const counter = new Interface(['function sequence() view returns (uint64)'])
const fields = ['sequence', 'owner', 'delegate', 'zoneDelegate', 'expiresAt'] as const

/** Returns those of `parts` that the contracts contradict. Faults: chain/*. */
export async function wrongParts(
  rpc: Pick<Rpc, 'call'>,
  addresses: Addresses,
  registry: Registry,
  parts: RegistryParts,
): Promise<RegistryParts> {
  const head = registry.head()
  if (head === undefined) throw new Fault('chain/unreachable', 'The chain has not been read yet.')
  // The registry may advance while the endpoint answers, so its side is taken first.
  const known = parts.labels.map(label => registry.withoutProof(label)?.plain())
  const { edges, claims, hasGap } = registry.eventCounts()
  const reader: Pick<Reader, 'read'> = {
    read: async call => `${await rpc.call('eth_call', [call, quantity(head.number)])}`,
  }
  const countAt = async ({ address }: { readonly address: string }): Promise<number> =>
    Number((await createViewCaller(reader)(address, counter, 'sequence'))[0])
  const { EdgeRegistry, DomainClaims } = addresses.contracts
  const lacksEvents = async (): Promise<boolean> =>
    hasGap || (await countAt(EdgeRegistry)) > edges || (await countAt(DomainClaims)) > claims
  const [records, hasEntries] = await Promise.all([
    Promise.all(parts.labels.map(label => readName(reader, addresses, label))),
    // The contracts of the first deployment do not count their events.
    parts.hasEntries && addresses.format !== 1 && lacksEvents(),
  ])
  return { labels: parts.labels.filter((_, i) => !isSame(known[i], records[i]!)), hasEntries }
}

function isSame(known: Omit<NameRecord, 'node'> | undefined, record: NameRecord): boolean {
  if (known === undefined) return record.sequence === 0
  // The table stores no invalid hash.
  const stored = (hash: string): string => (hashFlaw(hash) ? '0x' : hash)
  return (
    fields.every(field => known[field] === record[field]) &&
    known.contenthash === stored(record.contenthash) &&
    known.zonehash === stored(record.zonehash)
  )
}
