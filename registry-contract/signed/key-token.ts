// The one line that a program needs of a key (names/team-change.ts).
//
//   inxtk1_ base64url( private key:32  suffix of the network  [ 0  (IPv4:4 port:2 key:32)… ]  checksum:4 )
//
// The edges let a build server find and verify a private network without DNS and certificates.
// The prefix lets scanners of repositories find a leaked key.

import { hash } from 'node:crypto'
import { secp256k1 } from '@noble/curves/secp256k1.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex } from '../../base/bytes.ts'
import type { ChainPeer } from '../built-in/blocks.ts'
import { decodePeers, encodePeer } from '../built-in/edge-urls.ts'

export const keyTokenPrefix = 'inxtk1_'

export interface KeyToken {
  /** Lower-case hexadecimal with 0x, like `privateKey`. */
  readonly account: string
  readonly privateKey: string
  readonly suffix: string
  /** Edges of a private network when the key was created. */
  readonly edges: readonly ChainPeer[]
}

const edgesMax = 3

const checksumOf = (body: Buffer): Buffer => hash('sha256', body, 'buffer').subarray(0, 4)

/** `secret` has 32 random bytes. */
export function formatKeyToken(secret: Uint8Array, suffix: string, edges: readonly ChainPeer[] = []): string {
  const named = edges.length === 0 ? [] : [Buffer.of(0), ...edges.slice(0, edgesMax).map(encodePeer)]
  const body = Buffer.concat([secret, Buffer.from(suffix), ...named])
  return keyTokenPrefix + Buffer.concat([body, checksumOf(body)]).toString('base64url')
}

/** Returns undefined for any other text. It takes a multiplication on the curve, so count it like a signature. */
export function readKeyToken(text: string): KeyToken | undefined {
  if (!/^inxtk1_[\w-]{50,450}$/.test(text)) return undefined
  const bytes = Buffer.from(text.slice(keyTokenPrefix.length), 'base64url')
  const body = bytes.subarray(0, -4)
  const secret = bytes.subarray(0, 32)
  if (!checksumOf(body).equals(bytes.subarray(-4)) || !secp256k1.utils.isValidSecretKey(secret))
    return undefined
  const account = toHex(keccak_256(secp256k1.getPublicKey(secret, false).subarray(1)).subarray(-20))
  const end = body.includes(0, 32) ? body.indexOf(0, 32) : body.length
  const suffix = `${body.subarray(32, end)}`
  const edges = decodePeers(body.subarray(end + 1))
  if (!/^[a-z0-9.-]+$/.test(suffix)) return undefined
  return { account: `0x${account}`, privateKey: `0x${toHex(secret)}`, suffix, edges }
}
