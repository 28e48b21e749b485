// The requests that need a right clock. An invitation that is made with a wrong one lasts too long or too short, and
// making it closes the others that seem to have expired. Nothing else on the built-in chain expires.

import { RLP } from '@ethereumjs/rlp'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex, utf8 } from '../../base/bytes.ts'
import type { RpcRequest } from './signatures.ts'

const selectors = ['invite((address,uint8,uint40,uint32))', 'join(uint8,string,bytes)'].map(
  signature => `0x${toHex(keccak_256(utf8(signature)).subarray(0, 4))}`,
)

/** Returns whether a request estimates or sends a call that makes or uses an invitation. */
export function needsClock({ method, params: [first] }: Omit<RpcRequest, 'id'>): boolean {
  const data =
    method === 'eth_sendRawTransaction'
      ? dataOf(first)
      : method === 'eth_estimateGas' && (first as { data?: unknown } | null | undefined)?.data
  return typeof data === 'string' && selectors.includes(data.slice(0, 10))
}

/** Returns the eighth field after the type byte (EIP-1559). */
function dataOf(transaction: unknown): string | undefined {
  try {
    return `0x${toHex(RLP.decode(fromHex(`${transaction}`)!.subarray(1))[7] as Uint8Array)}`
  } catch {
    // The ledger refuses it with the reason.
    return undefined
  }
}
