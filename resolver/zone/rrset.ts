// RRsets: the records of one owner and type with their signatures (RFC 2181 §5, RFC 4034 §3).
//
// RRsets are what is answered, cached and signed. An RRSIG belongs to the RRset that it covers (RFC 4035 §2.2), so
// one look-up finds both. Records keep the order of the file, because some owners rely on it; duplicates are removed
// (RFC 2181 §5).

import { types } from '../wire/codes.ts'
import { foldCase, type Name } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface Rrset {
  /** Owner name, spelled as in the first record. */
  readonly name: Name
  readonly type: number
  /** Lowest TTL of the records, which should all have the same (RFC 2181 §5.2). */
  readonly ttlS: number
  readonly data: readonly RecordData[]
  /** RRSIG records that cover the RRset and share its TTL. */
  readonly signatures: readonly RecordData[]
}

interface Growing {
  name: Name
  type: number
  ttlS: number
  data: RecordData[]
  signatures: RecordData[]
}

const none: RecordData[] = []

/** Returns the type that an RRSIG covers (RFC 4034 §3.1.1). */
export function coveredBy(signature: RecordData): number {
  return signature.kind === 'raw' && signature.bytes.length > 1
    ? (signature.bytes[0]! << 8) | signature.bytes[1]!
    : 0
}

/**
 * Groups `records` (all of one class) into RRsets by owner in lower case. Signatures that cover nothing are dropped.
 */
export function setsByOwner(records: Iterable<ResourceRecord>): Map<Name, Rrset[]> {
  const owners = new Map<Name, Growing[]>()
  const signatures: ResourceRecord[] = []
  const repeated: Growing[] = []
  for (const record of records) {
    if (record.type === types.RRSIG) {
      signatures.push(record)
      continue
    }
    const { name, type, ttlS, data } = record
    const owner = foldCase(name)
    const sets = owners.get(owner)
    const set = sets?.find(other => other.type === type)
    if (set !== undefined) {
      set.ttlS = Math.min(set.ttlS, ttlS)
      if (set.data.push(data) === 2) repeated.push(set)
    } else {
      const fresh = { name, type, ttlS, data: [data], signatures: none }
      if (sets === undefined) owners.set(owner, [fresh])
      else sets.push(fresh)
    }
  }
  for (const set of repeated) set.data = withoutDuplicates(set.data)
  for (const { name, data } of signatures) {
    const set = owners.get(foldCase(name))?.find(({ type }) => type === coveredBy(data))
    if (set === undefined) continue
    if (set.signatures === none) set.signatures = [data]
    else set.signatures.push(data)
  }
  return owners
}

function withoutDuplicates(all: readonly RecordData[]): RecordData[] {
  const seen = new Set<string>()
  return all.filter(data => seen.size < seen.add(Buffer.from(dataOctets(data)).toString('latin1')).size)
}

/** Returns all RRsets by owner, in the order of their first records. */
export function rrsetsOf(records: Iterable<ResourceRecord>): Rrset[] {
  return [...setsByOwner(records).values()].flat()
}

/** Removes duplicates. Compares owner and type, because a zone may create new RRsets for each lookup. */
export function distinct(...sets: (Rrset | undefined)[]): Rrset[] {
  const found: Rrset[] = []
  for (const set of sets) {
    if (set !== undefined && !found.some(({ name, type }) => type === set.type && name === set.name)) {
      found.push(set)
    }
  }
  return found
}
