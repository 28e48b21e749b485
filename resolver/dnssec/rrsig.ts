// RRSIG records: signing and verifying a record set (RFC 4034 §3, RFC 4035 §2.2 and §5.3).
//
// Signer and verifier build the signed octets with the same functions, so they cannot differ. Times are seconds
// since the epoch in 32 bits that wrap (RFC 4034 §3.1.5), so they are compared by serial number arithmetic.

import { concatBytes } from '../../base/bytes.ts'
import { types } from '../wire/codes.ts'
import { ancestorOf, foldCase, labelCount, type Name } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { malformed } from '../wire/reader.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Rrset } from '../zone/rrset.ts'
import { canonicalRecords, canonicalSet, dataOf, nameBytes } from './canonical-form.ts'
import { type PublicKey, type SigningKey, verifyWithKey } from './dnskey.ts'

export interface Validity {
  /** In seconds since the epoch, like the expiration. */
  readonly inceptionAtS: number
  readonly expirationAtS: number
}

export interface Signature extends Validity {
  readonly covers: number
  readonly algorithm: number
  readonly labels: number
  readonly originalTtlS: number
  readonly tag: number
  readonly signer: Name
  readonly bytes: Uint8Array
}

/** Parts of a record set that a signature covers. The owner name may have any letter case. */
export type Covered = Pick<Rrset, 'name' | 'type' | 'ttlS' | 'data'>

const headBytes = 18

/** The root and a leading `*` do not count (RFC 4034 §3.1.3). */
export function signedLabelCount(owner: Name): number {
  return labelCount(owner) - (owner.startsWith('\x01*') ? 1 : 0)
}

/** RRSIG RDATA without the signature, which is the first part of the signed octets. */
export function signatureHead(fields: Omit<Signature, 'bytes'>): Uint8Array {
  const head = Buffer.alloc(headBytes)
  head.writeUInt16BE(fields.covers, 0)
  head[2] = fields.algorithm
  head[3] = fields.labels
  head.writeUInt32BE(fields.originalTtlS, 4)
  head.writeUInt32BE(fields.expirationAtS >>> 0, 8)
  head.writeUInt32BE(fields.inceptionAtS >>> 0, 12)
  head.writeUInt16BE(fields.tag, 16)
  return concatBytes([head, nameBytes(fields.signer)])
}

/** Returns the RDATA of an RRSIG over `set`. */
export function signSet(set: Covered, key: SigningKey, validity: Validity): RecordData {
  const head = signatureHead({
    ...validity,
    covers: set.type,
    algorithm: key.algorithm,
    labels: signedLabelCount(set.name),
    originalTtlS: set.ttlS,
    tag: key.tag,
    signer: key.zone,
  })
  const covered = canonicalRecords(set.name, set.type, set.ttlS, canonicalSet(set.type, set.data))
  const signature = key.sign(concatBytes([head, covered]))
  return dataOf(types.RRSIG, concatBytes([head, signature]))
}

/** Throws a Fault `bytes/malformed`. */
export function readSignature(data: RecordData): Signature {
  const octets = dataOctets(data)
  const end = nameEnd(octets)
  const head = Buffer.from(octets.buffer, octets.byteOffset, end)
  return {
    covers: head.readUInt16BE(0),
    algorithm: head[2]!,
    labels: head[3]!,
    originalTtlS: head.readUInt32BE(4),
    expirationAtS: head.readUInt32BE(8),
    inceptionAtS: head.readUInt32BE(12),
    tag: head.readUInt16BE(16),
    signer: head.toString('latin1', headBytes, end - 1) as Name,
    bytes: octets.subarray(end),
  }
}

function nameEnd(octets: Uint8Array): number {
  let at = headBytes
  for (let length = octets[at]; length !== 0; length = octets[at]) {
    if (length === undefined || length > 63) throw malformed('a signature has no signer name')
    at += 1 + length
  }
  return at + 1
}

/** Returns whether `a` precedes `b` modulo 2^32 (RFC 1982). */
export function isBefore(a: number, b: number): boolean {
  return ((a - b) | 0) < 0
}

/** Returns the time until the signature expires, which is negative if it has expired. */
export function lifeLeftS(signature: Validity, nowS: number): number {
  return (signature.expirationAtS - nowS) | 0
}

export type SignatureStatus = 'valid' | 'invalid' | 'expired' | 'early' | 'foreign'

/**
 * Verifies that `key` signed `set` (RFC 4035 §5.3.1). `foreign`: the signature names another key, zone or type,
 * and was not verified. A set that was expanded from a wildcard is verified under the wildcard's name.
 */
export function verifySignature(
  set: Covered,
  data: RecordData,
  key: PublicKey,
  nowS: number,
): SignatureStatus {
  const signature = readSignature(data)
  const { covers, tag, algorithm, labels, originalTtlS } = signature
  const isOurs = covers === set.type && tag === key.tag && algorithm === key.algorithm
  if (!isOurs || foldCase(signature.signer) !== key.zone) return 'foreign'
  const owner = signedOwner(set.name, labels)
  if (owner === undefined || set.ttlS > originalTtlS) return 'invalid'
  const covered = canonicalRecords(owner, set.type, originalTtlS, canonicalSet(set.type, set.data))
  if (!verifyWithKey(key, concatBytes([signatureHead(signature), covered]), signature.bytes)) return 'invalid'
  if (isBefore(signature.expirationAtS, nowS)) return 'expired'
  return isBefore(nowS, signature.inceptionAtS) ? 'early' : 'valid'
}

/**
 * Returns the owner name that was signed: the wildcard if the name has more labels than the signature covers (§5.3.2).
 */
function signedOwner(name: Name, labels: number): Name | undefined {
  const count = signedLabelCount(name)
  if (count < labels) return undefined
  return count === labels ? name : (`\x01*${ancestorOf(name, labels)}` as Name)
}

/** Returns the records of a set, then its signatures with the same TTL (RFC 4034 §3). */
export function recordsOf(set: Rrset, classCode: number): ResourceRecord[] {
  const { name, type, ttlS } = set
  const recordOf = (type: number, data: RecordData) => ({ name, type, class: classCode, ttlS, data })
  return [
    ...set.data.map(data => recordOf(type, data)),
    ...set.signatures.map(data => recordOf(types.RRSIG, data)),
  ]
}
