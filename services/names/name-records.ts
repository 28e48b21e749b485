// The two records of a name in the P-Grid, and how their proofs are read.
//
// One cites a final block. The other bridges the minutes until a change is final. It has a key of its own, because a
// reorganisation can make it false, and edges ban a peer that sends a false record under the first key.

import { edgeApi } from '../../base/api/edge.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { nameKey } from '../../overlay/records/key-spaces.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { childNode, isLabel } from '../../registry-contract/names/label.ts'
import { readHeader } from '../../registry-contract/proofs/block-header.ts'
import { type ProofTarget, type ProvenName, verifyProof } from '../../registry-contract/proofs/name-proof.ts'
import { decodeProof } from '../../registry-contract/proofs/proof-codec.ts'

const timeoutMs = 2000

export function nameKeys(suffix: string, label: string): [final: string, latest: string] {
  return [nameKey(suffix, label), `${nameKey(suffix, label)}/latest`]
}

/** Returns undefined for a key of another suffix. */
export function parseNameKey(suffix: string, key: string): { label: string; isFinal: boolean } | undefined {
  const label = key.slice(nameKey(suffix, '').length).split('/')[0]!
  const index = nameKeys(suffix, label).indexOf(key)
  return index < 0 || !isLabel(label) ? undefined : { label, isFinal: index === 0 }
}

export function proofTarget({ contracts, suffixNode }: Addresses, label: string): ProofTarget {
  const { address: registry, codeHash } = contracts.NameRegistry
  return { registry, codeHash, node: childNode(suffixNode, label) }
}

/** Verifies a proof against its own header. The caller must check that the chain has this block. */
export async function readProof(value: Uint8Array, target: ProofTarget): Promise<ProvenName> {
  const proof = decodeProof(value)
  return verifyProof(proof, target, readHeader(proof.header).hash)
}

/** Looks a key up in the P-Grid through another edge. Two replicas answer, so there are at most two values. */
export async function proofsAt(edge: EdgeEndpoint, key: string): Promise<Uint8Array[]> {
  const { records } = await callEdge(edge, edgeApi.records, { query: { key }, timeoutMs })
  return records.slice(0, 2).map(({ value }) => Buffer.from(value, 'base64url'))
}
