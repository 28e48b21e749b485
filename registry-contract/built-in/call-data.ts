// Reads the arguments of calls to contracts (Solidity's ABI), because ethers would cost the chain's thread 25 MB.
//
// `values` are hexadecimal digits without 0x. Missing digits read as zero or as empty, and the contract rejects them.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'

export const selector = (signature: string): string =>
  `0x${toHex(keccak_256(utf8(signature)).subarray(0, 4))}`

export const argumentsOf = (data: string): string => data.slice(10)

export const wordAt = (values: string, index: number): string =>
  `0x${values.slice(64 * index, 64 * index + 64).padEnd(64, '0')}`

export const numberAt = (values: string, index: number): number => Number(wordAt(values, index))

export const addressAt = (values: string, index: number): string => `0x${wordAt(values, index).slice(-40)}`

/** Returns everything from the offset that the argument has. */
export const tailAt = (values: string, index: number): string => values.slice(2 * numberAt(values, index))

export function bytesAt(values: string, index: number): string {
  const tail = tailAt(values, index)
  return tail.slice(64, 64 + 2 * numberAt(tail, 0))
}

export const textAt = (values: string, index: number): string =>
  `${Buffer.from(bytesAt(values, index), 'hex')}`
