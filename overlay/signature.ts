// Ed25519 signatures (RFC 8032) as two functions that frames, members and records take as arguments.
//
// The simulator passes cheap replacements. Creating a key object takes about a tenth of the time of a
// verification, so a bounded number of key objects is cached, least recently used out first.

import { type KeyObject, verify } from 'node:crypto'
import { toHex } from '../base/bytes.ts'
import { boundedCache } from '../base/cache-bound.ts'
import { publicKeyFrom } from '../base/ed25519.ts'

export const signatureBytes = 64

export type Sign = (bytes: Uint8Array) => Uint8Array
/** Never throws: an invalid key verifies nothing. */
export type Verify = (publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array) => boolean

export function createVerify(keysMax = 1024): Verify {
  const keys = boundedCache<string, KeyObject>(keysMax)
  const keyObject = (raw: Uint8Array): KeyObject => {
    const name = toHex(raw)
    const key = keys.get(name) ?? publicKeyFrom(raw)
    keys.set(name, key)
    return key
  }
  return (publicKey, bytes, signature) => {
    if (signature.length !== signatureBytes) return false
    try {
      return verify(null, bytes, keyObject(publicKey), signature)
    } catch {
      return false
    }
  }
}
