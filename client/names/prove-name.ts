// Reads the record of a name on chain, and checks it with a storage proof.
//
// The record and the proof are read at the same block, whose hash a majority of the endpoints confirms. `failed`
// means that an endpoint's answer differs from its own proof.

import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { proveByAny } from '../../registry-contract/io/request-proof.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import type { NameRecord } from '../../registry-contract/proofs/storage-layout.ts'
import { createQuorumHeaders } from '../../registry-contract/sync/header-sources.ts'
import { labelOf } from '../operations/signed-request.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface ProvenName {
  readonly record: NameRecord
  readonly proof: 'verified' | 'failed' | 'unavailable'
  /** Why the proof failed or is unavailable. */
  readonly why: string
  readonly block: number | undefined
}

/** Returns the owner, the term and the hashes of a name, with the result of their proof. Faults: name/*, chain/*. */
export async function proveName(request: SiteRequest): Promise<ProvenName> {
  const label = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  return await prove(chain, label)
}

/** The record at the block that the endpoints agree on, and the result of its proof. */
export async function prove(chain: OpenChain, label: string): Promise<ProvenName> {
  const { reader, addresses, endpoints } = chain
  const { address: registry, codeHash } = addresses.contracts.NameRegistry
  const target = { registry, codeHash, node: childNode(addresses.suffixNode, label) }
  // Uses the newest block that most endpoints have. A finalised block would show an outdated state.
  const headers = createQuorumHeaders({ endpoints, depth: 0 })
  let block: number | undefined
  try {
    const header = await headers.newest(realClock.now())
    block = header.number
    const record = await readName(reader, addresses, label, block)
    const proven = await proveByAny(endpoints, header.bytes, target)
    const differing = differences(record, proven.record)
    if (differing.length === 0) return { record, proof: 'verified', why: '', block }
    const why = `the endpoint's answer and its proof differ in ${differing.join(', ')}`
    return { record: proven.record, proof: 'failed', why, block }
  } catch (error) {
    if (!(error instanceof Fault)) throw error
    const record = await readName(reader, addresses, label)
    const proof = isFault(error, 'proof/invalid') ? 'failed' : 'unavailable'
    return { record, proof, why: error.message, block }
  }
}

function differences(reported: NameRecord, proven: NameRecord): string[] {
  return (Object.keys(reported) as (keyof NameRecord)[]).filter(field => reported[field] !== proven[field])
}
