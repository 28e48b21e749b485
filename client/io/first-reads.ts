// What nearly every command must know of a private network: that its edges have the profile's chain, and their ports.
// Both are read in the round trip that finds the edges (follow-network.ts).

import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { NetworkEdge } from '../network/network-profile.ts'

interface FirstReads {
  /** URLs of the edges that were asked. */
  readonly rpc: string
  readonly at: number
  edges: readonly NetworkEdge[] | undefined
}

const edgesAgeMsMax = 2000
/** Keyed by identity: each opening of a network creates new `Addresses`, so commands in one process share nothing. */
const reads = new WeakMap<Addresses, FirstReads>()

/** Call it only if the chain at `rpc` has the id in `addresses`. */
export function keepFirstReads(addresses: Addresses, rpc: string, edges: readonly NetworkEdge[]): void {
  reads.set(addresses, { rpc, edges, at: Date.now() })
}

/** The first block of a built-in chain creates the contracts, so its random id confirms them too. */
export function isConfirmedChain(addresses: Addresses, rpc: string): boolean {
  return reads.get(addresses)?.rpc === rpc
}

/** Returns the registered edges only once, because the command may change them. */
export function takeFirstEdges(addresses: Addresses, rpc: string): readonly NetworkEdge[] | undefined {
  const found = reads.get(addresses)
  if (found?.rpc !== rpc || Math.abs(Date.now() - found.at) > edgesAgeMsMax) return undefined
  const { edges } = found
  found.edges = undefined
  return edges
}
