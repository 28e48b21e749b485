// The canonical form of record sets (RFC 4034 §6): the octets that a signature covers. `canonicalData` in
// wire/rdata.ts returns the canonical form of one record's data; this file sorts a set and removes duplicates.

import { classes } from '../wire/codes.ts'
import { foldCase, type Name } from '../wire/name.ts'
import { canonicalData, type RecordData, readData } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'

/** Returns the name uncompressed and in lower case (RFC 4034 §6.2). */
export function nameBytes(name: Name): Uint8Array {
  return Buffer.from(`${foldCase(name)}\0`, 'latin1')
}

/** Reverses `dataOctets` for class IN. Throws a Fault. */
export function dataOf(type: number, rdata: Uint8Array): RecordData {
  return readData(new Reader(rdata), type, classes.IN, rdata.length)
}

/** Returns the canonical RDATA of a set, in canonical order without duplicates (RFC 4034 §6.3). */
export function canonicalSet(type: number, data: readonly RecordData[]): Uint8Array[] {
  if (data.length === 1) return [canonicalData(data[0]!, type)]
  const sorted = data.map(one => canonicalData(one, type)).sort(Buffer.compare)
  return sorted.filter((one, i) => i === 0 || Buffer.compare(one, sorted[i - 1]!) !== 0)
}

/** The records of a set as they are signed and digested. The case of `owner` does not matter. */
export function canonicalRecords(
  owner: Name,
  type: number,
  ttlS: number,
  rdata: readonly Uint8Array[],
): Uint8Array {
  const name = nameBytes(owner)
  const sizes = rdata.map(one => name.length + 10 + one.length)
  const records = Buffer.allocUnsafe(sizes.reduce((sum, size) => sum + size, 0))
  let at = 0
  for (const one of rdata) {
    records.set(name, at)
    at = records.writeUInt16BE(type, at + name.length)
    at = records.writeUInt16BE(classes.IN, at)
    at = records.writeUInt32BE(ttlS, at)
    at = records.writeUInt16BE(one.length, at)
    records.set(one, at)
    at += one.length
  }
  return records
}
