// A record: a signed statement of a peer about a key, which any peer may store and pass on.
//
// Several peers can publish records under one key (`holder/<cid>`: this peer stores it). Each peer has one
// record per key, and the one with the higher sequence replaces the other. An empty value withdraws the record.
// Because a record is signed, it does not matter where it is stored: a responsible node can hide records but
// not invent them.
//
//   version = 1 (1) | key length (2), key | value length (2), value
//   | publisher key (32) | sequence (6) | expiry, ms (6) | signature (64)

import { concatBytes, fromUtf8, utf8 } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'
import { type PeerId, peerIdOf, publicKeyBytes, publicKeyOf } from '../peer-id.ts'
import { type Sign, signatureBytes, type Verify } from '../signature.ts'

export type SignedRecord = {
  /** Printable ASCII. The grid preserves key order, which allows prefix and range queries. */
  readonly key: string
  /** An empty value withdraws the record. */
  readonly value: Uint8Array
  readonly publisher: PeerId
  /** The publisher uses its milliseconds since 1970, and raises the number by at least one each time. */
  readonly sequence: number
  readonly expiresAt: number
  readonly signature: Uint8Array
}

const keyLengthMax = 256
/** A registry proof has 2 to 15 KiB; two such records fit into a frame of 64 KiB. */
export const valueBytesMax = 31 * 1024
const recordBytesMax = 1 + 2 + keyLengthMax + 2 + valueBytesMax + publicKeyBytes + 6 + 6 + signatureBytes

const version = 1
const domain = utf8('inxt/record/1\0')
const keyPattern = /^[!-~]{1,256}$/

export function isRecordKey(key: string): boolean {
  return keyPattern.test(key)
}

/** The caller keeps `key` and `value` within their bounds, which are therefore asserted. */
export function signRecord(record: Omit<SignedRecord, 'signature'>, sign: Sign): SignedRecord {
  assert(
    isRecordKey(record.key) && record.value.length <= valueBytesMax,
    'key and value are within their bounds',
  )
  return { ...record, signature: sign(signedBytes(record)) }
}

export function hasGoodSignature(record: SignedRecord, verify: Verify): boolean {
  return verify(publicKeyOf(record.publisher), signedBytes(record), record.signature)
}

export function encodeRecord(record: SignedRecord): Uint8Array {
  return concatBytes([body(record), record.signature])
}

/** Checks the format, not the signature. Throws `bytes/malformed` or `bytes/too-large`. */
export function decodeRecord(bytes: Uint8Array): SignedRecord {
  if (bytes.length > recordBytesMax)
    throw new Fault('bytes/too-large', `the record has ${bytes.length} bytes; the limit is ${recordBytesMax}`)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const keyEnd = 3 + (bytes.length >= 3 ? view.getUint16(1) : 0)
  const valueEnd = keyEnd + 2 + (bytes.length >= keyEnd + 2 ? view.getUint16(keyEnd) : 0)
  if (bytes[0] !== version || bytes.length !== valueEnd + publicKeyBytes + 12 + signatureBytes)
    throw new Fault('bytes/malformed', 'the record has an unknown version or the wrong length')
  const key = fromUtf8(bytes.subarray(3, keyEnd)) ?? ''
  const numbersAt = valueEnd + publicKeyBytes
  if (!isRecordKey(key) || valueEnd - keyEnd - 2 > valueBytesMax)
    throw new Fault('bytes/malformed', 'the record has an invalid key or too large a value')
  return {
    key,
    value: bytes.slice(keyEnd + 2, valueEnd),
    publisher: peerIdOf(bytes.subarray(valueEnd, numbersAt)),
    sequence: readUint48(view, numbersAt),
    expiresAt: readUint48(view, numbersAt + 6),
    signature: bytes.slice(numbersAt + 12),
  }
}

/** The bytes of a record in a list: length 2, and 1 + 2 + 2 + 32 + 6 + 6 + 64 in addition to key and value. */
export function recordBytes({ key, value }: SignedRecord): number {
  return 115 + key.length + value.length
}

/** Encodes as many records as fit into `bytesMax`, each with its length (2) in front. */
export function encodeRecords(records: readonly SignedRecord[], bytesMax: number): Uint8Array {
  const parts: Uint8Array[] = []
  let size = 0
  for (const record of records) {
    const bytes = encodeRecord(record)
    size += 2 + bytes.length
    if (size > bytesMax) break
    parts.push(Uint8Array.of(bytes.length >> 8, bytes.length & 255), bytes)
  }
  return concatBytes(parts)
}

/** Throws `bytes/malformed`, or `bytes/too-large`, also for more than `countMax` records. */
export function decodeRecords(bytes: Uint8Array, countMax: number): SignedRecord[] {
  const records: SignedRecord[] = []
  for (let at = 0; at < bytes.length;) {
    const end = at + 2 + (((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0))
    if (at + 2 > bytes.length || end > bytes.length)
      throw new Fault('bytes/malformed', 'the list of records is truncated')
    if (records.length >= countMax)
      throw new Fault('bytes/too-large', `the list has more than ${countMax} records`)
    records.push(decodeRecord(bytes.subarray(at + 2, end)))
    at = end
  }
  return records
}

function signedBytes(record: Omit<SignedRecord, 'signature'>): Uint8Array {
  return concatBytes([domain, body(record)])
}

function body(record: Omit<SignedRecord, 'signature'>): Uint8Array {
  const key = utf8(record.key)
  const numbers = new Uint8Array(12)
  writeUint48(numbers, 0, record.sequence)
  writeUint48(numbers, 6, record.expiresAt)
  return concatBytes([
    Uint8Array.of(version),
    uint16(key.length),
    key,
    uint16(record.value.length),
    record.value,
    publicKeyOf(record.publisher),
    numbers,
  ])
}

function uint16(value: number): Uint8Array {
  return Uint8Array.of(value >> 8, value & 255)
}

/** 2^48 ms last until the year 10889. */
function writeUint48(bytes: Uint8Array, at: number, value: number): void {
  assert(Number.isInteger(value) && value >= 0 && value < 2 ** 48, 'the number has 48 bits')
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).writeUIntBE(value, at, 6)
}

function readUint48(view: DataView, at: number): number {
  return view.getUint16(at) * 2 ** 32 + view.getUint32(at + 2)
}
