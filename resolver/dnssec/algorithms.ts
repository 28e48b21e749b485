// The signature algorithms of DNSSEC: conversion of keys between DNS records, key files and Node's crypto module.
//
// These are the algorithms that the IANA registry recommends for validation (RFC 9904, RFC 9905). RSASHA1 (5, 7) must
// not be used for new signatures, so it only validates.
//
// A private key is handled as octets: the scalar or seed for elliptic curves, the RSAPrivateKey structure (RFC 8017
// A.1.2) for RSA. Lengths are checked first, and RSA exponents are short, so a hostile key cannot cost much time.

import { createPrivateKey, createPublicKey, type KeyObject, type webcrypto } from 'node:crypto'
import { concatBytes } from '../../base/bytes.ts'

export const algorithms = {
  RSASHA1: 5,
  NSEC3RSASHA1: 7,
  RSASHA256: 8,
  RSASHA512: 10,
  ECDSAP256SHA256: 13,
  ECDSAP384SHA384: 14,
  ED25519: 15,
  ED448: 16,
} as const
export type Algorithm = (typeof algorithms)[keyof typeof algorithms]

interface Curve {
  readonly jwk: { readonly kty: 'EC' | 'OKP'; readonly crv: string }
  /** Size of the private key, and of each coordinate of the public key. */
  readonly bytes: number
  /** DER wrapping of the private key (RFC 5915 §3, RFC 8410 §7). OpenSSL computes the public key. */
  readonly der: { readonly type: 'sec1' | 'pkcs8'; readonly prefix: string; readonly suffix: string }
}

interface Definition {
  readonly hash: 'sha1' | 'sha256' | 'sha384' | 'sha512' | null
  /** RSA has no curve. */
  readonly curve?: Curve
}

const p256: Curve = {
  jwk: { kty: 'EC', crv: 'P-256' },
  bytes: 32,
  der: { type: 'sec1', prefix: '30310201010420', suffix: 'a00a06082a8648ce3d030107' },
}
const p384: Curve = {
  jwk: { kty: 'EC', crv: 'P-384' },
  bytes: 48,
  der: { type: 'sec1', prefix: '303e0201010430', suffix: 'a00706052b81040022' },
}
const ed25519: Curve = {
  jwk: { kty: 'OKP', crv: 'Ed25519' },
  bytes: 32,
  der: { type: 'pkcs8', prefix: '302e020100300506032b657004220420', suffix: '' },
}
const ed448: Curve = {
  jwk: { kty: 'OKP', crv: 'Ed448' },
  bytes: 57,
  der: { type: 'pkcs8', prefix: '3047020100300506032b6571043b0439', suffix: '' },
}

const definitions: Readonly<Record<Algorithm, Definition>> = {
  [algorithms.RSASHA1]: { hash: 'sha1' },
  [algorithms.NSEC3RSASHA1]: { hash: 'sha1' },
  [algorithms.RSASHA256]: { hash: 'sha256' },
  [algorithms.RSASHA512]: { hash: 'sha512' },
  [algorithms.ECDSAP256SHA256]: { hash: 'sha256', curve: p256 },
  [algorithms.ECDSAP384SHA384]: { hash: 'sha384', curve: p384 },
  [algorithms.ED25519]: { hash: null, curve: ed25519 },
  [algorithms.ED448]: { hash: null, curve: ed448 },
}

/** Limit of RFC 5702 §2. Smaller keys of old zones still validate. */
const modulusBytesMax = 512
const modulusBytesMin = 64
/** Enough for 2^32 + 1. Verification time grows with the exponent. */
const exponentBytesMax = 5

export function isSupported(algorithm: unknown): algorithm is Algorithm {
  return Object.hasOwn(definitions, String(algorithm)) && typeof algorithm === 'number'
}

/** Returns whether new signatures may use the algorithm (RFC 9905). */
export function canSign(algorithm: Algorithm): boolean {
  return definitions[algorithm].hash !== 'sha1'
}

export function isRsa(algorithm: Algorithm): boolean {
  return definitions[algorithm].curve === undefined
}

/** Returns the mnemonic of the IANA registry, as BIND writes it into key files. */
export function algorithmText(algorithm: Algorithm): string {
  return Object.entries(algorithms).find(([, number]) => number === algorithm)![0]
}

/** Returns the hash that Node's `sign` and `verify` need, or null if the algorithm includes it. */
export function hashOf(algorithm: Algorithm): string | null {
  return definitions[algorithm].hash
}

/** `publicKey` is the public key field of a DNSKEY. */
export function signatureBytes(algorithm: Algorithm, publicKey: Uint8Array): number {
  const { curve } = definitions[algorithm]
  return curve === undefined ? (rsaParts(publicKey)?.modulus.length ?? 0) : 2 * curve.bytes
}

/**
 * Returns a signature in the form that OpenSSL reads: for ECDSA, DER of both numbers (RFC 3279 §2.2.3). Node converts
 * them too (`dsaEncoding`), for a tenth of the time of the whole check.
 */
export function openSslSignature(algorithm: Algorithm, signature: Uint8Array): Uint8Array {
  if (definitions[algorithm].curve?.jwk.kty !== 'EC') return signature
  const half = signature.length / 2
  const numbers = concatBytes([derNumber(signature.subarray(0, half)), derNumber(signature.subarray(half))])
  return concatBytes([Uint8Array.of(0x30, numbers.length), numbers])
}

/** Reverses `openSslSignature`. With `dsaEncoding`, Node.js 24 throws and catches exceptions for each signature. */
export function dnssecSignature(algorithm: Algorithm, signature: Uint8Array): Uint8Array {
  const { curve } = definitions[algorithm]
  if (curve?.jwk.kty !== 'EC') return signature
  const firstEnd = 4 + signature[3]!
  const first = signature.subarray(4, firstEnd).subarray(-curve.bytes)
  const second = signature.subarray(firstEnd + 2).subarray(-curve.bytes)
  const both = Buffer.alloc(2 * curve.bytes)
  both.set(first, curve.bytes - first.length)
  both.set(second, both.length - second.length)
  return both
}

/** The number has at most 48 octets, so that every length fits into one octet. */
function derNumber(bytes: Uint8Array): Uint8Array {
  let start = 0
  while (start < bytes.length - 1 && bytes[start] === 0) start++
  const number = bytes.subarray(start)
  // A first bit of 1 would make the number negative.
  return concatBytes([
    number[0]! > 127 ? Uint8Array.of(2, number.length + 1, 0) : Uint8Array.of(2, number.length),
    number,
  ])
}

/** Returns whether the public key field of a DNSKEY has a valid length and structure. */
export function isPublicKey(algorithm: Algorithm, bytes: Uint8Array): boolean {
  const { curve } = definitions[algorithm]
  if (curve === undefined) return rsaParts(bytes) !== undefined
  return bytes.length === (curve.jwk.kty === 'EC' ? 2 : 1) * curve.bytes
}

/** Parses the public key field of a DNSKEY; undefined if it is not a valid key. */
export function parsePublicKey(algorithm: Algorithm, bytes: Uint8Array): KeyObject | undefined {
  const key = publicJwk(algorithm, bytes)
  try {
    return key && createPublicKey({ key, format: 'jwk' })
  } catch {
    return undefined // for example not a point on the curve
  }
}

function publicJwk(algorithm: Algorithm, bytes: Uint8Array): webcrypto.JsonWebKey | undefined {
  if (!isPublicKey(algorithm, bytes)) return undefined
  const { curve } = definitions[algorithm]
  if (curve === undefined) {
    const { exponent, modulus } = rsaParts(bytes)!
    return { kty: 'RSA', e: base64url(exponent), n: base64url(modulus) }
  }
  const x = base64url(bytes.subarray(0, curve.bytes))
  return { ...curve.jwk, x, ...(curve.jwk.kty === 'EC' && { y: base64url(bytes.subarray(curve.bytes)) }) }
}

/** The exponent's length (one octet, or two after a zero) precedes exponent and modulus (RFC 3110 §2). */
function rsaParts(bytes: Uint8Array): { exponent: Uint8Array; modulus: Uint8Array } | undefined {
  const isLong = bytes[0] === 0
  const start = isLong ? 3 : 1
  const length = (isLong ? ((bytes[1] ?? 0) << 8) | (bytes[2] ?? 0) : bytes[0]) ?? 0
  const exponent = bytes.subarray(start, start + length)
  const modulus = bytes.subarray(start + length)
  const hasGoodLengths =
    length >= 1 &&
    length <= exponentBytesMax &&
    modulus.length >= modulusBytesMin &&
    modulus.length <= modulusBytesMax
  return hasGoodLengths && modulus[0] !== 0 ? { exponent, modulus } : undefined
}

/** Returns the public key field of a DNSKEY. */
export function publicKeyBytes(key: KeyObject): Uint8Array {
  const { kty, e, n, x, y } = createPublicKey(key).export({ format: 'jwk' })
  const decode = (text: string | undefined): Buffer => Buffer.from(text ?? '', 'base64url')
  if (kty !== 'RSA') return concatBytes([decode(x), decode(y)])
  const exponent = decode(e)
  return concatBytes([Uint8Array.of(exponent.length), exponent, decode(n)])
}

/** A random key is very unlikely to have more. */
const leadingZerosMax = 3

/** Throws an error if `secret` is not a valid private key of the algorithm. */
export function parsePrivateKey(algorithm: Algorithm, secret: Uint8Array): KeyObject {
  const { curve } = definitions[algorithm]
  if (curve === undefined) {
    return createPrivateKey({ key: Buffer.from(secret), format: 'der', type: 'pkcs1' })
  }
  // BIND writes keys of elliptic curves as numbers, so one key in 256 has an octet less.
  const missing = curve.bytes - secret.length
  if (missing < 0 || missing > (curve.jwk.kty === 'EC' ? leadingZerosMax : 0))
    throw new Error(`${secret.length} octets instead of ${curve.bytes}`)
  const { type, prefix, suffix } = curve.der
  const key = Buffer.concat([
    Buffer.from(prefix, 'hex'),
    Buffer.alloc(missing),
    secret,
    Buffer.from(suffix, 'hex'),
  ])
  return createPrivateKey({ key, format: 'der', type })
}

/** Reverses `parsePrivateKey`. */
export function privateKeyBytes(key: KeyObject): Uint8Array {
  if (key.asymmetricKeyType === 'rsa') return key.export({ format: 'der', type: 'pkcs1' })
  return Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url')
}

/** Returns the arguments with which Node's `generateKeyPair` makes a key of the algorithm. */
export function keyPairOptions(algorithm: Algorithm): { readonly type: string; readonly options: object } {
  const { curve } = definitions[algorithm]
  // 2048 bits: RFC 8624 considers 1024 too short, and longer signatures do not fit into UDP answers.
  if (curve === undefined) return { type: 'rsa', options: { modulusLength: 2048 } }
  if (curve.jwk.kty === 'EC') return { type: 'ec', options: { namedCurve: curve.jwk.crv } }
  return { type: curve.jwk.crv.toLowerCase(), options: {} }
}

function base64url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64url')
}
