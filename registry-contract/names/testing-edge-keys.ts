// Ed25519 keys of edges for tests, derived from one byte, so that they are the same in every test.

import { createPrivateKey, createPublicKey, sign } from 'node:crypto'

export interface EdgeKey {
  /** 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  /** Returns 0x and hexadecimal digits. */
  sign(bytes: Uint8Array): string
}

/** The PKCS #8 header before a seed of 32 bytes (RFC 8410 section 7). */
const seedPrefix = '302e020100300506032b657004220420'

export function createEdgeKey(seedByte: number): EdgeKey {
  const der = Buffer.concat([Buffer.from(seedPrefix, 'hex'), Buffer.alloc(32, seedByte)])
  const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' })
  return {
    peerKey: `0x${spki.subarray(-32).toString('hex')}`,
    sign: bytes => `0x${sign(null, bytes, key).toString('hex')}`,
  }
}
