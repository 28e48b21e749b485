// The one line that a program needs of a key (names/team-change.ts).
//
//   inxtk1_ base64url( private key:32  suffix of the network  checksum:4 )
//
// The prefix lets scanners of repositories find a leaked key.

import { hash, randomBytes } from 'node:crypto'
import { secp256k1 } from '@noble/curves/secp256k1.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex } from '../../base/bytes.ts'

export const keyTokenPrefix = 'inxtk1_'

export interface KeyToken {
  /** Both are 0x and lower-case hexadecimal digits. */
  readonly account: string
  readonly privateKey: string
  readonly suffix: string
}

const checksumOf = (body: Buffer): Buffer => hash('sha256', body, 'buffer').subarray(0, 4)

export function newKeyToken(suffix: string): string {
  const body = Buffer.concat([randomBytes(32), Buffer.from(suffix)])
  return keyTokenPrefix + Buffer.concat([body, checksumOf(body)]).toString('base64url')
}

/** Returns undefined for any other text. It takes a multiplication on the curve, so count it like a signature. */
export function readKeyToken(text: string): KeyToken | undefined {
  if (!/^inxtk1_[\w-]{50,300}$/.test(text)) return undefined
  const bytes = Buffer.from(text.slice(keyTokenPrefix.length), 'base64url')
  const [body, secret] = [bytes.subarray(0, -4), bytes.subarray(0, 32)]
  if (!checksumOf(body).equals(bytes.subarray(-4)) || !secp256k1.utils.isValidSecretKey(secret))
    return undefined
  const account = toHex(keccak_256(secp256k1.getPublicKey(secret, false).subarray(1)).subarray(-20))
  return { account: `0x${account}`, privateKey: `0x${toHex(secret)}`, suffix: `${body.subarray(32)}` }
}
