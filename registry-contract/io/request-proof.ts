// Creates a proof: requests it from an endpoint and verifies it before it is used.
//
// The endpoint does not have to be trusted, because the proof is checked against a trusted block hash. Not every
// endpoint offers `eth_getProof`, and most only for recent blocks.

import { setImmediate } from 'node:timers/promises'
import { fromHex, toHex } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { readHeader } from '../proofs/block-header.ts'
import {
  createProof,
  type NodesOf,
  type ProofTarget,
  type ProvenName,
  verifyProof,
} from '../proofs/name-proof.ts'
import { parseProof } from '../proofs/proof-answers.ts'
import type { NameProof } from '../proofs/proof-codec.ts'
import { commonSlotsOf } from '../proofs/storage-layout.ts'
import { firstAnswer } from '../sync/first-answer.ts'
import { quantity } from './chain-endpoint.ts'
import type { Rpc } from './json-rpc.ts'

/**
 * The proof of a record at the end of the block of `header`, and the record. Faults: `proof/invalid`,
 * `chain/unreachable`, `bytes/malformed`, `bytes/too-large`.
 */
export async function proveName(
  rpc: Pick<Rpc, 'call'>,
  header: Uint8Array,
  target: ProofTarget,
): Promise<{ proof: NameProof; record: ProvenName }> {
  const { number, hash } = readHeader(header)
  const nodesOf = nodesFrom(rpc, target.registry, number)
  const proof = await createProof(header, target, nodesOf)
  return { proof, record: await verifyProof(proof, target, hash) }
}

/** Works like `proveName` for several names of one registry, usually with one request. */
export async function proveNames(
  rpc: Pick<Rpc, 'call'>,
  header: Uint8Array,
  targets: readonly ProofTarget[],
): Promise<{ proof: NameProof; record: ProvenName }[]> {
  const { number, hash } = readHeader(header)
  const request = nodesFrom(rpc, targets[0]!.registry, number)
  const { account, storage } = await request(targets.flatMap(({ node }) => commonSlotsOf(fromHex(node)!)))
  const shared = { account, storage: [...new Map(storage.map(node => [toHex(node), node])).values()] }
  const proved = []
  for (const target of targets) {
    let calls = 0
    const proof = await createProof(header, target, async slots => (calls++ === 0 ? shared : request(slots)))
    proved.push({ proof, record: await verifyProof(proof, target, hash) })
    await setImmediate()
  }
  return proved
}

/** The nodes of slots of a contract in a block. Faults: `chain/unreachable`, `bytes/malformed`, `bytes/too-large`. */
export function nodesFrom(rpc: Pick<Rpc, 'call'>, contract: string, block: number | 'latest'): NodesOf {
  const at = block === 'latest' ? block : quantity(block)
  return async slots => {
    const texts = slots.map(slot => `0x${toHex(slot)}`)
    return parseProof(await rpc.call('eth_getProof', [contract, texts, at]), slots.length)
  }
}

/** Calls `proveName` with each endpoint until one has the proof. Throws the last Fault if none has it. */
export function proveByAny(
  endpoints: readonly Pick<Rpc, 'call'>[],
  header: Uint8Array,
  target: ProofTarget,
): Promise<{ proof: NameProof; record: ProvenName }> {
  return firstAnswer(endpoints, endpoint => proveName(endpoint, header, target))
}

/**
 * Works like `proveByAny` at the newest block, whose header is on its way. The first endpoint is asked for the proof at
 * the same time, which saves a round trip. If a block was mined in between, that proof does not fit and is requested
 * again.
 */
export async function proveNewest(
  endpoints: readonly Pick<Rpc, 'call'>[],
  newest: Promise<{ readonly bytes: Uint8Array }>,
  target: ProofTarget,
): Promise<{ proof: NameProof; record: ProvenName }> {
  const [endpoint] = endpoints
  const requested =
    endpoint && nodesFrom(endpoint, target.registry, 'latest')(commonSlotsOf(fromHex(target.node)!))
  const early = requested?.catch(withoutFault)
  const { bytes } = await newest
  const nodes = await early
  if (endpoint !== undefined && nodes !== undefined) {
    const { number, hash } = readHeader(bytes)
    const more = nodesFrom(endpoint, target.registry, number)
    let isFirst = true
    const nodesOf: NodesOf = async slots => {
      if (!isFirst) return more(slots)
      isFirst = false
      return nodes
    }
    const proof = await createProof(bytes, target, nodesOf).catch(withoutFault)
    if (proof !== undefined) return { proof, record: await verifyProof(proof, target, hash) }
  }
  return proveByAny(endpoints, bytes, target)
}
