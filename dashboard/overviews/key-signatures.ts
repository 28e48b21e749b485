// Ethereum signatures with a member's key. ethers would double the size of the page.

import { secp256k1 } from '@noble/curves/secp256k1.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'

const hexOf = (bytes: Uint8Array): string => `0x${bytesToHex(bytes)}`
const bytesOf = (hex: string): Uint8Array => hexToBytes(hex.slice(2))

export function addressOf(privateKey: string): string {
  return hexOf(keccak_256(secp256k1.getPublicKey(bytesOf(privateKey), false).subarray(1)).subarray(12))
}

export function signDigest(privateKey: string, digest: string): string {
  const signed = secp256k1.sign(bytesOf(digest), bytesOf(privateKey), { prehash: false, format: 'recovered' })
  return hexOf(Uint8Array.of(...signed.subarray(1), 27 + signed[0]!))
}

/** EIP-191. */
export function signText(privateKey: string, text: string): string {
  const bytes = utf8ToBytes(text)
  const head = utf8ToBytes(`\x19Ethereum Signed Message:\n${bytes.length}`)
  return signDigest(privateKey, hexOf(keccak_256(concatBytes(head, bytes))))
}
