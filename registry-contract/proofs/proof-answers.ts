// Validates the answer of an endpoint to `eth_getProof`: types and limits.
//
// Only the nodes of the paths are read. The other fields (balance, code hash, values of slots) are also in the nodes,
// where the proof covers them. EIP-1186.

import { fromHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { parseData } from '../sync/parse-answers.ts'
import { nodeBytesMax } from './merkle-trie.ts'
import { accountNodesMax } from './proof-codec.ts'

export interface ProofAnswer {
  readonly account: readonly Uint8Array[]
  /** The paths of all slots, concatenated. */
  readonly storage: readonly Uint8Array[]
}

function listOf(value: unknown, what: string, countMax: number): unknown[] {
  if (!Array.isArray(value))
    throw new Fault('bytes/malformed', `The endpoint did not answer with a list: ${what}.`)
  if (value.length > countMax)
    throw new Fault('bytes/too-large', `The endpoint answered with ${value.length} parts of ${what}.`)
  return value
}

/** Some endpoints list embedded nodes again, so a path may be twice as long. */
const pathNodesMax = 2 * accountNodesMax

function nodesOf(value: unknown, what: string): Uint8Array[] {
  const nodes = listOf(value, what, pathNodesMax)
  return nodes.map(node => fromHex(parseData(node, what, { bytesMax: nodeBytesMax }))!)
}

/** `slotCount`: number of requested slots. Faults: `bytes/malformed`, `bytes/too-large`. */
export function parseProof(answer: unknown, slotCount: number): ProofAnswer {
  const { accountProof, storageProof } = (answer ?? {}) as Record<string, unknown>
  const paths = listOf(storageProof, 'storage proof', slotCount)
  return {
    account: nodesOf(accountProof, 'account proof'),
    storage: paths.flatMap(path => nodesOf((path as { proof?: unknown } | null)?.proof, 'storage proof')),
  }
}
