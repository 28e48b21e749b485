// The address of an account's private key. OpenSSL derives it in a millisecond; the JavaScript curves first compute a
// table, which takes a tenth of a second.

import { createECDH } from 'node:crypto'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex } from '../../base/bytes.ts'

/** Takes and returns 0x and hexadecimal digits; the address is in lower case. Throws for an invalid key. */
export function addressOfKey(privateKey: string): string {
  const curve = createECDH('secp256k1')
  curve.setPrivateKey(privateKey.slice(2), 'hex')
  return `0x${toHex(keccak_256(curve.getPublicKey().subarray(1)).subarray(-20))}`
}
