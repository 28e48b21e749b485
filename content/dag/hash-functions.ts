// The hash functions that edges verify, by their multihash codes: those of `ipfs add --hash` that resist collisions.
//
// SHA-1, MD5 and digests below 256 bits are left out, because one CID could then name two contents.

import { hash } from 'node:crypto'
import { blake2b, blake2s } from '@noble/hashes/blake2.js'
import { blake3 } from '@noble/hashes/blake3.js'
import { keccak_256 } from '@noble/hashes/sha3.js'

export interface HashFunction {
  readonly digestBytes: number
  readonly digestOf: (bytes: Uint8Array) => Uint8Array
}

export const sha256Code = 0x12

export function sha256(bytes: Uint8Array): Uint8Array {
  return hash('sha256', bytes, 'buffer')
}

function builtIn(name: string, digestBytes: number): HashFunction {
  return { digestBytes, digestOf: bytes => hash(name, bytes, 'buffer') }
}

function blake2bOf(digestBytes: number): HashFunction {
  return { digestBytes, digestOf: bytes => blake2b(bytes, { dkLen: digestBytes }) }
}

export const hashFunctions: ReadonlyMap<number, HashFunction> = new Map([
  [sha256Code, { digestBytes: 32, digestOf: sha256 }],
  [0x13, builtIn('sha512', 64)],
  [0x14, builtIn('sha3-512', 64)],
  [0x15, builtIn('sha3-384', 48)],
  [0x16, builtIn('sha3-256', 32)],
  [0x1b, { digestBytes: 32, digestOf: keccak_256 }],
  [0x1e, { digestBytes: 32, digestOf: blake3 }],
  [0x56, { digestBytes: 32, digestOf: bytes => sha256(sha256(bytes)) }],
  [0xb220, blake2bOf(32)],
  [0xb230, blake2bOf(48)],
  [0xb240, builtIn('blake2b512', 64)],
  [0xb260, { digestBytes: 32, digestOf: blake2s }],
])
