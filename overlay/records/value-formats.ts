// The typed values of records and their binary formats, one codec per key space.
//
//   holder    version = 1 (1) | flags (1): 1 = complete | public key of the provider (32) | its coordinate (0 to 64)
//   peer, service   version = 1 (1) | IPv4 address (4) | port (2); peer also the country, if stated (2, ASCII)
//   trust     version = 1 (1) | 3 bits: 0 | verified answers (4 bits) | requests without answer (4 bits)
//             | wrong answers (2 bits) | unused (3 bits)
//             | during an audit: 1 commitment, 2 wrong, 3 right (1) | hash or nonce (12)
//   certificate   version = 1 (1) | key authorization of RFC 8555 §8.1 (ASCII), empty once the certificate exists
//
// Apart from unused bits, each value has exactly one encoding, so equal values have equal bytes. Registry proofs and
// offers are not decoded here: the registry and the matching of offers define them.

import { concatBytes, fromUtf8, utf8 } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'
import { addressText } from '../../base/ip-address.ts'
import { type Address, hostBytes } from '../peer-address.ts'
import { type PeerId, peerIdOf, publicKeyBytes, publicKeyOf } from '../peer-id.ts'

export type ProviderValue = {
  readonly provider: PeerId
  /** False while the provider is still fetching the content. */
  readonly isComplete: boolean
  /** `coordinates/` encodes it. It is empty or absent before the provider has a position. */
  readonly coordinate?: Uint8Array
}

export type PeerReport = {
  /** Number of answers whose data was verified. */
  readonly verified: number
  readonly unanswered: number
  /** Number of answers with wrong data, capped at 3. */
  readonly wrong: number
  /** Committed first and revealed later (`reputation/audit-rounds.ts`). */
  readonly audit?: AuditResult | undefined
}

const auditKinds = ['commitment', 'wrong', 'right'] as const
export const auditBytes = 12

export type AuditResult = {
  readonly kind: (typeof auditKinds)[number]
  /** Hash of a commitment, or nonce of a result. */
  readonly bytes: Uint8Array
}

export const coordinateBytesMax = 64
const addressBytes = 7

const version = 1
const complete = 1
/** `token.thumbprint`, both base64url; the thumbprint is a SHA-256. */
const keyAuthorizationPattern = /^([\w-]{1,128}\.[\w-]{43})?$/

export function encodeProvider(value: ProviderValue): Uint8Array {
  const { provider: holder, isComplete, coordinate = new Uint8Array() } = value
  assert(coordinate.length <= coordinateBytesMax, 'the coordinate has at most 64 bytes')
  return concatBytes([Uint8Array.of(version, isComplete ? complete : 0), publicKeyOf(holder), coordinate])
}

/** The key authorization to show to the authority, or '' if the publisher has the certificate. */
export function encodeCertificate(keyAuthorization: string): Uint8Array {
  assert(keyAuthorizationPattern.test(keyAuthorization), 'the key authorization is valid')
  return concatBytes([Uint8Array.of(version), utf8(keyAuthorization)])
}

export function decodeCertificate(bytes: Uint8Array): string {
  const text = fromUtf8(bytes.subarray(1))
  expect(bytes, text !== undefined && keyAuthorizationPattern.test(text))
  return text!
}

/** All decoders throw `bytes/malformed`. */
export function decodeProvider(bytes: Uint8Array): Required<ProviderValue> {
  const end = 2 + publicKeyBytes
  expect(bytes, bytes.length >= end && bytes.length <= end + coordinateBytesMax && bytes[1]! <= complete)
  const holder = peerIdOf(bytes.subarray(2, end))
  return { provider: holder, isComplete: bytes[1] === complete, coordinate: bytes.slice(end) }
}

export function encodeAddress({ host, port }: Address): Uint8Array {
  assert(Number.isInteger(port) && port > 0 && port < 0x10000, 'the port is 1 to 65535')
  return concatBytes([Uint8Array.of(version), hostBytes(host), Uint8Array.of(port >> 8, port & 255)])
}

export function decodeAddress(bytes: Uint8Array): Address {
  const port = ((bytes[5] ?? 0) << 8) | (bytes[6] ?? 0)
  expect(bytes, bytes.length === addressBytes && port > 0)
  return { host: addressText(bytes.subarray(1, 5)), port }
}

export type PeerValue = Address & {
  /** ISO 3166-1 alpha-2 code. */
  readonly country?: string
}

export function encodePeer({ country = '', ...address }: PeerValue): Uint8Array {
  assert(/^([A-Z]{2})?$/.test(country), 'a country has two capital letters')
  return concatBytes([encodeAddress(address), utf8(country)])
}

export function decodePeer(bytes: Uint8Array): PeerValue {
  const country = fromUtf8(bytes.subarray(addressBytes)) ?? '-'
  expect(bytes, /^([A-Z]{2})?$/.test(country))
  return { ...decodeAddress(bytes.subarray(0, addressBytes)), ...(country !== '' && { country }) }
}

/**
 * Encodes what the publisher experienced with another peer. Amounts are powers of two minus 1, so they rarely change.
 */
export function encodeReport(report: PeerReport): Uint8Array {
  const { verified, unanswered, wrong, audit } = report
  assert(audit === undefined || audit.bytes.length === auditBytes, 'a hash or nonce has 12 bytes')
  const bits = (levelOf(verified) << 9) | (levelOf(unanswered) << 5) | (Math.min(3, wrong) << 3)
  const result = audit === undefined ? [] : [1 + auditKinds.indexOf(audit.kind), ...audit.bytes]
  return Uint8Array.of(version, bits >> 8, bits & 255, ...result)
}

export function decodeReport(bytes: Uint8Array): PeerReport {
  const kind = auditKinds[(bytes[3] ?? 0) - 1]
  const isComplete = bytes.length === 3 || (kind !== undefined && bytes.length === 4 + auditBytes)
  expect(bytes, isComplete && bytes[1]! < 0x20)
  const bits = (bytes[1]! << 8) | bytes[2]!
  return {
    verified: 2 ** (bits >> 9) - 1,
    unanswered: 2 ** ((bits >> 5) & 15) - 1,
    wrong: (bits >> 3) & 3,
    ...(kind !== undefined && { audit: { kind, bytes: bytes.slice(4) } }),
  }
}

/** The exponent of the largest `2^level - 1` that does not exceed `amount`. */
function levelOf(amount: number): number {
  return Math.min(15, Math.floor(Math.log2(amount + 1)))
}

function expect(bytes: Uint8Array, isWellFormed: boolean): void {
  if (bytes[0] !== version || !isWellFormed)
    throw new Fault('bytes/malformed', 'the value of the record is malformed')
}
