// Noise from its package, with less CPU time for each message. The bytes on the wire are the same. This uses members
// that the package does not export, so its version is pinned, and a test talks to the unchanged package.

import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto'
import { noise } from '@chainsafe/libp2p-noise'

type CreateEncrypter = ReturnType<typeof noise>
type Encrypter = ReturnType<CreateEncrypter>

interface Bytes {
  readonly byteLength: number
  subarray(): Uint8Array
}

type Cipher = (text: Bytes, nonce: Uint8Array, data: Uint8Array, key: Uint8Array, into?: Uint8Array) => Bytes

interface Decoding {
  readonly decoder: { lengthDecoder(unread: Bytes & { getUint16(at: number): number }): number }
}

const algorithm = 'chacha20-poly1305'
const tagBytes = 16
/** The package's WebAssembly is faster for shorter messages. */
const nativeBytesMin = 1200
const keyObjects = new WeakMap<Uint8Array, KeyObject>()

export const tunedNoise: CreateEncrypter = components => {
  const encrypter = noise()(components)
  useKeyObjects((encrypter as unknown as { crypto: Record<'encrypt' | 'decrypt', Cipher> }).crypto)
  encrypter.secureInbound = tuned(encrypter.secureInbound.bind(encrypter))
  encrypter.secureOutbound = tuned(encrypter.secureOutbound.bind(encrypter))
  return encrypter
}

function tuned(secure: Encrypter['secureInbound']): Encrypter['secureInbound'] {
  return async (plain, options) => {
    // The package sends the length and the ciphertext separately, and two packets wake the receiver twice.
    const send = plain.send.bind(plain)
    plain.send = data => send(data.subarray())
    const secured = await secure(plain, options)
    // Its decoder learns that a packet has ended from an exception, whose stack trace is expensive.
    const { decoder } = secured.connection as unknown as Decoding
    decoder.lengthDecoder = unread => (unread.byteLength < 2 ? 0 : unread.getUint16(0))
    return secured
  }
}

/** Node.js 24 throws and catches an exception whenever it gets a key as bytes. */
function useKeyObjects(ciphers: Record<'encrypt' | 'decrypt', Cipher>): void {
  const { encrypt, decrypt } = ciphers
  ciphers.encrypt = (text, nonce, data, key) => {
    if (text.byteLength < nativeBytesMin) return encrypt(text, nonce, data, key)
    const cipher = createCipheriv(algorithm, keyObjectOf(key), nonce, { authTagLength: tagBytes })
    cipher.setAAD(data, { plaintextLength: text.byteLength })
    return Buffer.concat([cipher.update(text.subarray()), cipher.final(), cipher.getAuthTag()])
  }
  ciphers.decrypt = (box, nonce, data, key, into) => {
    if (box.byteLength < nativeBytesMin) return decrypt(box, nonce, data, key, into)
    const bytes = box.subarray()
    const decipher = createDecipheriv(algorithm, keyObjectOf(key), nonce, { authTagLength: tagBytes })
    decipher.setAAD(data, { plaintextLength: bytes.length - tagBytes }).setAuthTag(bytes.subarray(-tagBytes))
    const text = decipher.update(bytes.subarray(0, -tagBytes))
    // This throws if the tag is wrong.
    decipher.final()
    return text
  }
}

function keyObjectOf(key: Uint8Array): KeyObject {
  const object = keyObjects.get(key) ?? createSecretKey(key)
  keyObjects.set(key, object)
  return object
}
