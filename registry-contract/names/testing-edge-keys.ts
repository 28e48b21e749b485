// Ed25519 keys of edges for tests, derived from one byte, so that they are the same in every test.

import { sign } from 'node:crypto'
import { toHex } from '../../base/bytes.ts'
import { privateKeyFrom, publicBytesOf } from '../../base/ed25519.ts'

export interface EdgeKey {
  /** 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  /** Returns 0x and hexadecimal digits. */
  sign(bytes: Uint8Array): string
}

export function createEdgeKey(seedByte: number): EdgeKey {
  const key = privateKeyFrom(Buffer.alloc(32, seedByte))
  return {
    peerKey: `0x${toHex(publicBytesOf(key))}`,
    sign: bytes => `0x${sign(null, bytes, key).toString('hex')}`,
  }
}
