// Makes `setContenthash` a compare-and-set on the built-in chain.
//
// The call ends with a mark and the hash of the content that its sender expects to replace. The contract ignores these
// bytes. The sequencer compares them before it makes the block, so other edges need not know the rule.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { argumentsOf, bytesAt, selector, wordAt } from './call-data.ts'

/** JSON-RPC error code of the refusal. */
export const contentChangedCode = 4090

const hashOf = (text: string): string => toHex(keccak_256(utf8(text)))
const mark = hashOf('INXT expected content')
const conditionalCall = new RegExp(`^${selector('setContenthash(bytes32,bytes)')}.*${mark}(.{64})$`)
const recordSelector = selector('record(bytes32)')
/** Position of the contenthash in the result of `record`. */
const contenthashIndex = 5

export function expectingContent<Call extends { readonly data: string }>(call: Call, expected: string): Call {
  return { ...call, data: call.data + mark + hashOf(expected.toLowerCase()) }
}

/** Tells whether a call would replace content that its sender does not expect. `read` calls the same contract. */
export async function replacesUnexpected(
  data: string,
  read: (data: string) => Promise<string>,
): Promise<boolean> {
  const [, expected] = conditionalCall.exec(data) ?? []
  if (expected === undefined) return false
  const values = argumentsOf(data)
  const record = await read(recordSelector + wordAt(values, 0).slice(2))
  const present = bytesAt(record.slice(2), contenthashIndex)
  return present !== bytesAt(values, 1) && hashOf(`0x${present}`) !== expected
}
