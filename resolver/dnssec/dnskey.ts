// Keys of a zone: DNSKEY and DS records, signing and verification.
//
// The default for new keys is ECDSA P-256 (13, RFC 6605): every validator supports it, and its signatures of 64 octets
// keep signed answers within a UDP packet. RSA signatures are four times as long. Signing is synchronous: Node takes
// tens of microseconds for elliptic curves, less than passing the data to another thread.

import { createHash, type KeyObject, sign as signBytes, verify as verifyBytes } from 'node:crypto'
import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { foldCase, type Name } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import {
  type Algorithm,
  algorithmText,
  canSign,
  dnssecSignature,
  hashOf,
  isPublicKey,
  isSupported,
  openSslSignature,
  parsePrivateKey,
  parsePublicKey,
  publicKeyBytes,
  signatureBytes,
} from './algorithms.ts'
import { nameBytes } from './canonical-form.ts'

/** DS digest types (RFC 4509, RFC 6605). */
export const digestTypes = { SHA256: 2, SHA384: 4 } as const

/** Zone Key and Secure Entry Point flags (RFC 4034 §2.1.1). */
const zoneBit = 0x0100
const entryPointBit = 0x0001
/** A revoked key must not sign the zone (RFC 5011 §7). */
const revokedBit = 0x0080
const dnskeyProtocol = 3

export interface PublicKey {
  readonly zone: Name
  /** 257 for a key that the parent's DS refers to, otherwise 256. */
  readonly flags: number
  readonly algorithm: Algorithm
  /** Public key field of the DNSKEY. */
  readonly bytes: Uint8Array
  readonly tag: number
}

export interface SigningKey extends PublicKey {
  sign(data: Uint8Array): Uint8Array
}

/** A signing key in a form that can be sent to another thread. */
export interface KeyPair extends PublicKey {
  readonly privateKey: KeyObject
}

export function flagsOf(entryPoint: boolean): number {
  return zoneBit | (entryPoint ? entryPointBit : 0)
}

export const isEntryPoint = ({ flags }: PublicKey): boolean => (flags & entryPointBit) !== 0
export const isRevoked = ({ flags }: PublicKey): boolean => (flags & revokedBit) !== 0

/** Returns the RDATA of DNSKEY and of CDNSKEY (RFC 4034 §2.1, RFC 7344 §3.2). */
export function dnskeyBytes(key: Omit<PublicKey, 'tag' | 'zone'>): Uint8Array {
  return concatBytes([
    Uint8Array.of(key.flags >> 8, key.flags & 0xff, dnskeyProtocol, key.algorithm),
    key.bytes,
  ])
}

/** Reads the RDATA of a DNSKEY; undefined for an unsupported algorithm or a key that may not sign a zone. */
export function readDnskey(zone: Name, rdata: Uint8Array): PublicKey | undefined {
  if (rdata.length < 4 || rdata[2] !== dnskeyProtocol || !((rdata[0]! << 8) & zoneBit)) return undefined
  const algorithm = rdata[3]
  const bytes = rdata.subarray(4)
  if (!isSupported(algorithm) || !isPublicKey(algorithm, bytes)) return undefined
  return { zone: foldCase(zone), flags: (rdata[0]! << 8) | rdata[1]!, algorithm, bytes, tag: keyTag(rdata) }
}

/** Returns the keys of a DNSKEY set that `readDnskey` accepts. */
export function keysIn(zone: Name, data: readonly RecordData[]): PublicKey[] {
  return data.flatMap(one => readDnskey(zone, dataOctets(one)) ?? [])
}

/** Computes the key tag of a DNSKEY's RDATA (RFC 4034 Appendix B). */
export function keyTag(rdata: Uint8Array): number {
  let sum = 0
  for (let at = 0; at < rdata.length; at++) sum += at % 2 === 0 ? rdata[at]! << 8 : rdata[at]!
  return (sum + (sum >> 16)) & 0xffff
}

/** By digest type. SHA-1 is for validation only (RFC 9905). */
const digestHashes: Readonly<Record<number, string>> = { 1: 'sha1', 2: 'sha256', 4: 'sha384' }

export function isSupportedDigest(digestType: number): boolean {
  return Object.hasOwn(digestHashes, digestType)
}

/** Returns the RDATA of DS and of CDS (RFC 4034 §5.1.4). */
export function dsBytes(key: PublicKey, digestType: number): Uint8Array {
  const hash = createHash(digestHashes[digestType] ?? 'sha256')
  const digest = hash.update(nameBytes(key.zone)).update(dnskeyBytes(key)).digest()
  return concatBytes([Uint8Array.of(key.tag >> 8, key.tag & 0xff, key.algorithm, digestType), digest])
}

/**
 * `secret` is the private key in the form of `parsePrivateKey`. Throws Fault `config/invalid` if it is not valid, or if
 * the algorithm must not be used for new signatures.
 */
export function signingKey(
  zone: Name,
  entryPoint: boolean,
  algorithm: Algorithm,
  secret: Uint8Array,
): SigningKey & KeyPair {
  if (!canSign(algorithm)) {
    const what = `${algorithmText(algorithm)} must not be used for new signatures (RFC 9905)`
    throw new Fault('config/invalid', what, {
      hint: 'Replace the key by one with another algorithm where the zone is signed now.',
    })
  }
  const privateKey = privateObject(algorithm, secret)
  const bytes = publicKeyBytes(privateKey)
  const flags = flagsOf(entryPoint)
  const tag = keyTag(dnskeyBytes({ flags, algorithm, bytes }))
  return signingKeyOf({ zone: foldCase(zone), flags, algorithm, bytes, tag, privateKey })
}

export function signingKeyOf(pair: KeyPair): SigningKey & KeyPair {
  const { algorithm, privateKey } = pair
  return { ...pair, sign: data => dnssecSignature(algorithm, signBytes(hashOf(algorithm), data, privateKey)) }
}

function privateObject(algorithm: Algorithm, secret: Uint8Array): KeyObject {
  try {
    return parsePrivateKey(algorithm, secret)
  } catch (cause) {
    throw new Fault('config/invalid', `a private key for ${algorithmText(algorithm)} is not valid`, { cause })
  }
}

/** Cached, because parsing a key costs as much as verifying a signature. `invalid`: not a point on the curve. */
const objects = new WeakMap<PublicKey, KeyObject | 'invalid'>()

function publicObject(key: PublicKey): KeyObject | 'invalid' {
  return objects.getOrInsertComputed(key, () => parsePublicKey(key.algorithm, key.bytes) ?? 'invalid')
}

/**
 * Valid signatures with their keys and data. The same proofs come with the answers for many names, and verifying one
 * takes as long as everything else for an answer.
 */
const valid = new Set<string>()
const validMax = 2000
const validBytesMax = 1500

/** Verifies `signature` over `data`; false for any malformed input. */
export function verifyWithKey(key: PublicKey, data: Uint8Array, signature: Uint8Array): boolean {
  if (signature.length !== signatureBytes(key.algorithm, key.bytes)) return false
  const octets = Buffer.concat([signature, key.bytes, data]).toString('latin1')
  // RSA keys differ in length. Without the lengths, data that a short key signed could pose as a longer key
  // and its data.
  const id = `${key.algorithm} ${key.bytes.length} ${signature.length} ${octets}`
  if (valid.has(id)) return true
  const object = publicObject(key)
  if (object === 'invalid') return false
  if (!verifyBytes(hashOf(key.algorithm), data, object, openSslSignature(key.algorithm, signature)))
    return false
  if (valid.size >= validMax) valid.clear()
  if (id.length <= validBytesMax) valid.add(id)
  return true
}
