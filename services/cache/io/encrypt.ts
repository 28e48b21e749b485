// Encrypts bytes for others who may lose them but not read or change them (AES-256-GCM).
//
// The secret is a KeyObject, because Node.js takes ten times as long for a key in bytes.

import { createCipheriv, createDecipheriv, type KeyObject, randomBytes } from 'node:crypto'

const [nonceBytes, tagBytes] = [12, 16]

/** `bound` is authenticated with the bytes: without it, they cannot be opened. */
export function encryptBytes(secret: KeyObject, bytes: Uint8Array, bound: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', secret, nonce).setAAD(bound)
  return Buffer.concat([nonce, cipher.update(bytes), cipher.final(), cipher.getAuthTag()])
}

/** Returns undefined for bytes that were not sealed with this secret and `bound`. */
export function decryptBytes(secret: KeyObject, box: Buffer, bound: Uint8Array): Buffer | undefined {
  if (box.length < nonceBytes + tagBytes) return undefined
  const decipher = createDecipheriv('aes-256-gcm', secret, box.subarray(0, nonceBytes))
  decipher.setAAD(bound).setAuthTag(box.subarray(-tagBytes))
  const text = decipher.update(box.subarray(nonceBytes, -tagBytes))
  try {
    return Buffer.concat([text, decipher.final()])
  } catch {
    return undefined
  }
}
