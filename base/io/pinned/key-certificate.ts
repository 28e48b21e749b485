// The certificates of pinned TLS (docs/design/private-networks.md). Each only carries an Ed25519 key, which the
// handshake proves.
//
// Node.js has no raw public keys (RFC 7250), and our library for X.509 is too large to load in every command.

import { createPublicKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { base58btc } from 'multiformats/bases/base58'
import { type Certificate, tlsOptions } from '../tls-parameters.ts'

/** The name in ALPN and in `Upgrade`. */
export const pinnedProtocol = 'inxt/1'
/** The name in ALPN of the same handshake with HTTP/2 inside. */
export const multiplexedProtocol = 'inxt/2'
export const pinnedProtocols = [multiplexedProtocol, pinnedProtocol]

export function isPinned({ alpnProtocol }: TLSSocket): boolean {
  return alpnProtocol === pinnedProtocol || alpnProtocol === multiplexedProtocol
}

const contexts = new WeakMap<KeyObject, SecureContext>()
let randomKey: KeyObject | undefined

/** The key of a caller that has none of its own. */
export function processKey(): KeyObject {
  return (randomKey ??= generateKeyPairSync('ed25519').privateKey)
}

/** An element in DER with less than 256 bytes of content. */
function der(tag: number, ...parts: Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  return Buffer.of(tag, ...(content.length < 128 ? [] : [0x81]), content.length, ...content)
}

/** Self-signed, and valid for ever (RFC 5280 §4.1, RFC 8410). */
export function keyCertificate(key: KeyObject): Certificate {
  const sequence = (...parts: Uint8Array[]): Buffer => der(0x30, ...parts)
  const ed25519 = sequence(der(6, Buffer.of(43, 101, 112)))
  const name = sequence(der(0x31, sequence(der(6, Buffer.of(85, 4, 3)), der(12, Buffer.from('inxt')))))
  const validity = sequence(der(23, Buffer.from('700101000000Z')), der(24, Buffer.from('99991231235959Z')))
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' })
  const signed = sequence(der(2, Buffer.of(1)), ed25519, name, validity, name, publicKey)
  const whole = sequence(signed, ed25519, der(3, Buffer.of(0), sign(null, signed, key)))
  return { chain: `${new X509Certificate(whole)}`, key: `${key.export({ type: 'pkcs8', format: 'pem' })}` }
}

/** Returns TLS options for both sides. No CA is involved: `remoteKeyOf` identifies the peer. */
export function pinnedOptions(key: KeyObject) {
  const secureContext = contexts.getOrInsertComputed(key, () =>
    createSecureContext({ ...tlsOptions(keyCertificate(key)), minVersion: 'TLSv1.3', ca: [] }),
  )
  return { secureContext, ALPNProtocols: [pinnedProtocol], requestCert: true, rejectUnauthorized: false }
}

/** Returns the public key as the registry spells it. */
export function keyText(key: KeyObject): string {
  return `0x${Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url').toString('hex')}`
}

export function remoteKeyOf(socket: TLSSocket): string | undefined {
  // A client's `getPeerX509Certificate` gives a result only once.
  const raw = socket.getPeerCertificate()?.raw
  const key = raw && new X509Certificate(raw).publicKey
  return key?.asymmetricKeyType === 'ed25519' ? keyText(key) : undefined
}

/** Returns the other side's key as a peer id of libp2p, which is how grants name their holder. */
export function remotePeerOf(socket: TLSSocket): string | undefined {
  const key = remoteKeyOf(socket)
  return key && base58btc.baseEncode(Buffer.from(`002408011220${key.slice(2)}`, 'hex'))
}
