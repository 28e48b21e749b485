// The name servers that the owner of a claimed domain enters at its registrar: a few edges, the same whenever they are
// computed, and spread over the network by the name of the domain.

import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { ClaimEntry } from './domain-claims.ts'

/** Two are required (RFC 1034 §4.1); four remain available without any two edges. */
const countMax = 4
const dnsPort = 53

export interface NameServer {
  /** Below the domain, so that the parent zone accepts glue for it. */
  readonly host: string
  readonly addresses: readonly string[]
}

interface NameServerEdge {
  readonly peerKey: string
  readonly dnsPort: number
  readonly addresses: readonly string[]
}

/** Edges at the usual DNS port; a devnet has none, so all of its edges count. */
export function nameServersOf(
  { name, token }: Pick<ClaimEntry, 'name' | 'token'>,
  edges: readonly NameServerEdge[],
): NameServer[] {
  const usual = edges.filter(edge => edge.dnsPort === dnsPort)
  const addresses = new Map(
    (usual.length > 0 ? usual : edges).map(({ peerKey, addresses }) => [peerKey, addresses]),
  )
  return rendezvous(name, [...addresses.keys()], countMax).map((peerKey, i) => ({
    host: `ns${i + 1}.${token}.${name}`,
    addresses: addresses.get(peerKey)!,
  }))
}

/** A TXT record with the token at this host confirms a claim while the name servers are elsewhere. */
export const confirmationHost = (domain: string): string => `_inxt.${domain}`
