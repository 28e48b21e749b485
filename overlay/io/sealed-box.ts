// Encrypts a message to a peer's Ed25519 key through the corresponding X25519 key (RFC 7748, RFC 5869).
//
//   box = ephemeral X25519 public key (32) | AES-256-GCM ciphertext | tag (16)
//
// The cipher key is HKDF-SHA256 of the shared secret, bound to both public keys and to the purpose of the
// message. Each key is used once, so the nonce is zero. Ed25519 and X25519 are the same curve in two coordinate
// systems: u = (1 + y) / (1 − y), and the private scalar is the first half of SHA-512 of the seed (RFC 8032
// §5.1.5). The box does not name its sender; the channel that carries it must authenticate the sender where
// that matters.

import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto'
import { ed25519 } from '@noble/curves/ed25519.js'
import { concatBytes } from '../../base/bytes.ts'
import { publicBytesOf } from '../../base/ed25519.ts'
import { Fault } from '../../base/fault.ts'

const keyBytes = 32
const tagBytes = 16
const nonce = new Uint8Array(12)
/** X25519 keys by identity. Converting one costs more than opening a box, and a start opens hundreds. */
const privateKeys = new WeakMap<KeyObject, KeyObject>()

/** `purpose` must be the same when the box is opened. `to` is a raw Ed25519 public key. */
export function sealBox(plaintext: Uint8Array, to: Uint8Array, purpose: string): Uint8Array {
  const ephemeralKey = generateKeyPairSync('x25519')
  const ephemeral = publicBytesOf(ephemeralKey.publicKey)
  const theirs = publicX25519(to)
  const key = cipherKey(ephemeralKey.privateKey, theirs, concatBytes([ephemeral, theirs]), purpose)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  return concatBytes([ephemeral, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
}

/** Throws `bytes/malformed` if the box is for another key or purpose, or was modified. */
export function openSealedBox(box: Uint8Array, identity: KeyObject, purpose: string): Uint8Array {
  if (box.length < keyBytes + tagBytes) throw unreadable()
  const ephemeral = box.subarray(0, keyBytes)
  const own = privateKeys.getOrInsertComputed(identity, () => privateX25519(identity))
  const ownPublic = publicBytesOf(createPublicKey(own))
  try {
    const key = cipherKey(own, ephemeral, concatBytes([ephemeral, ownPublic]), purpose)
    const decipher = createDecipheriv('aes-256-gcm', key, nonce)
    decipher.setAuthTag(box.subarray(-tagBytes))
    return concatBytes([decipher.update(box.subarray(keyBytes, -tagBytes)), decipher.final()])
  } catch (cause) {
    throw unreadable(cause)
  }
}

function cipherKey(own: KeyObject, theirs: Uint8Array, both: Uint8Array, purpose: string): Uint8Array {
  const jwk = { kty: 'OKP', crv: 'X25519', x: Buffer.from(theirs).toString('base64url') }
  const secret = diffieHellman({ privateKey: own, publicKey: createPublicKey({ key: jwk, format: 'jwk' }) })
  return new Uint8Array(hkdfSync('sha256', secret, both, `inxt letter ${purpose}`, 32))
}

/** Throws `bytes/malformed` for an invalid key. */
function publicX25519(publicKey: Uint8Array): Uint8Array {
  try {
    return ed25519.utils.toMontgomery(publicKey)
  } catch (cause) {
    throw unreadable(cause)
  }
}

function privateX25519(identity: KeyObject): KeyObject {
  const { d } = identity.export({ format: 'jwk' })
  const scalar = ed25519.utils.toMontgomerySecret(Buffer.from(d!, 'base64url'))
  // PKCS #8 of an X25519 key (RFC 8410 §7). Node derives the public half.
  const head = Buffer.from('302e020100300506032b656e04220420', 'hex')
  return createPrivateKey({ key: Buffer.concat([head, scalar]), format: 'der', type: 'pkcs8' })
}

function unreadable(cause?: unknown): Fault {
  return new Fault('bytes/malformed', 'the sealed message is not for this key and purpose, or was modified', {
    cause,
  })
}
