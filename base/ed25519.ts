// Converts between the 32 bytes of an Ed25519 key (RFC 8032) and the key objects of Node.js.

import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto'

/** The PKCS #8 header before a seed (RFC 8410 §7). */
const seedPrefix = Buffer.from('302e020100300506032b657004220420', 'hex')

export function privateKeyFrom(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([seedPrefix, seed]), format: 'der', type: 'pkcs8' })
}

/** Throws if the bytes are not a key. */
export function publicKeyFrom(bytes: Uint8Array): KeyObject {
  // OpenSSL is slow to decode a key in DER.
  const x = Buffer.from(bytes).toString('base64url')
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
}

/** Accepts either key of a pair, also of X25519. */
export function publicBytesOf(key: KeyObject): Uint8Array {
  return Uint8Array.from(Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url'))
}
