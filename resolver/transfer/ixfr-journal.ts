// Changes between versions of a zone, for incremental transfers (RFC 1995).
//
// Edited zone files contain no change list, so each difference is computed from two snapshots. The journal keeps the
// latest differences as a chain of serials. If a link is missing, or the chain is larger than the zone, the secondary
// gets the complete zone.

import { pieceSize, type Work } from '../../base/work-in-steps.ts'
import { types } from '../wire/codes.ts'
import { foldCase, type Name } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Rrset } from '../zone/rrset.ts'
import { isLaterSerial } from '../zone/serial.ts'
import type { Zone } from '../zone/zone.ts'
import { membersOf, serialOf, soaOf } from './axfr-messages.ts'

/** The changes do not include the SOA records. */
export interface Difference {
  readonly from: ResourceRecord
  readonly to: ResourceRecord
  readonly removed: readonly ResourceRecord[]
  readonly added: readonly ResourceRecord[]
}

export interface StoredChanges {
  /** Number of records in the full zone. A chain of changes must be shorter. */
  readonly zoneRecords: number
  /** Oldest first; never empty. */
  readonly differences: readonly Difference[]
}

export interface Journal {
  /** Computes and stores the changes from `older` to `newer`. */
  record(older: Zone, newer: Zone): Work<void>
  /**
   * Returns the changes from `serial` to `zone`, oldest first; undefined if unknown or not shorter than the zone.
   */
  since(zone: Zone, serial: number): readonly Difference[] | undefined
  /** Returns what to store across a restart; undefined without changes. */
  entryFor(zone: Zone): StoredChanges | undefined
  /** Restores stored changes. Ignores changes that do not lead to `zone` or exceed the limits. */
  restore(zone: Zone, kept: StoredChanges): void
}

export interface JournalOptions {
  /** Previous versions kept per zone. */
  readonly versionsMax?: number
  /** Maximum records in all differences of a zone. */
  readonly recordsMax?: number
}

interface Chain extends StoredChanges {
  /** The zone after the last difference. */
  readonly zone: Zone
}

/** Default of `recordsMax`. */
export const recordsMaxUsual = 100_000

export function createJournal({
  versionsMax = 16,
  recordsMax = recordsMaxUsual,
}: JournalOptions = {}): Journal {
  const chains = new Map<Name, Chain>()
  return {
    *record(older, newer) {
      const known = chains.get(newer.apex)
      chains.delete(newer.apex)
      const { difference, zoneRecords } = yield* compare(older, newer, recordsMax)
      if (difference === undefined) return
      const differences = [...(known?.zone === older ? known.differences : []), difference].slice(
        -versionsMax,
      )
      while (weightOf(differences) > recordsMax) differences.shift()
      chains.set(newer.apex, { zone: newer, zoneRecords, differences })
    },
    since(zone, serial) {
      const chain = chains.get(zone.apex)
      if (chain?.zone !== zone) return undefined
      const first = chain.differences.findIndex(({ from }) => serialOf(from) === serial)
      const differences = chain.differences.slice(first)
      return first < 0 || weightOf(differences) >= chain.zoneRecords ? undefined : differences
    },
    entryFor(zone) {
      const chain = chains.get(zone.apex)
      if (chain?.zone !== zone) return undefined
      return { zoneRecords: chain.zoneRecords, differences: chain.differences }
    },
    restore(zone, { zoneRecords, differences }) {
      const isBounded = differences.length <= versionsMax && weightOf(differences) <= recordsMax
      if (isBounded && leadsTo(zone, differences)) chains.set(zone.apex, { zone, zoneRecords, differences })
    },
  }
}

/** Returns whether the differences form a chain that ends at `zone`. */
function leadsTo(zone: Zone, differences: readonly Difference[]): boolean {
  const starts = [...differences.map(({ from }) => from), soaOf(zone)]
  const all = [...starts, ...differences.map(({ to }) => to)]
  if (!all.every(({ type, name }) => type === types.SOA && foldCase(name) === zone.apex)) return false
  return differences.length > 0 && differences.every(({ to }, i) => serialOf(to) === serialOf(starts[i + 1]!))
}

function weightOf(differences: readonly Difference[]): number {
  return differences.reduce((sum, { removed, added }) => sum + removed.length + added.length + 2, 0)
}

/** An IXFR answer has removed and added records, each after the SOA of its version (RFC 1995 §4). */
export function* changesOf(differences: readonly Difference[]): Generator<ResourceRecord, void> {
  const last = differences.at(-1)!.to
  yield last
  for (const { from, to, removed, added } of differences) {
    yield from
    yield* removed
    yield to
    yield* added
  }
  yield last
}

/** Returns no difference if it exceeds `recordsMax` or if the serial did not increase (RFC 1982 §3.2). */
function* compare(
  older: Zone,
  newer: Zone,
  recordsMax: number,
): Work<{ difference: Difference | undefined; zoneRecords: number }> {
  const [from, to] = [soaOf(older), soaOf(newer)]
  const removed: ResourceRecord[] = []
  const added: ResourceRecord[] = []
  let zoneRecords = 0
  let walked = 0
  if (!isLaterSerial(serialOf(to), serialOf(from))) return { difference: undefined, zoneRecords }
  const before = yield* finderOf(older)
  for (const set of newer.sets?.() ?? []) {
    zoneRecords += set.data.length + set.signatures.length
    const old = before(set)
    added.push(...surplusOf(set, old))
    if (old !== undefined) removed.push(...surplusOf(old, set))
    if (added.length + removed.length > recordsMax) return { difference: undefined, zoneRecords }
    if (++walked % pieceSize === 0) yield
  }
  const after = yield* finderOf(newer)
  for (const set of older.sets?.() ?? []) {
    if (after(set) === undefined) removed.push(...surplusOf(set, undefined))
    if (added.length + removed.length > recordsMax) return { difference: undefined, zoneRecords }
    if (++walked % pieceSize === 0) yield
  }
  return { difference: { from, to, removed, added }, zoneRecords }
}

/**
 * Returns a function that finds the RRset of the same owner and type in `zone`. NSEC3 records have no nodes, so they
 * are indexed here.
 */
function* finderOf(zone: Zone): Work<(set: Rrset) => Rrset | undefined> {
  const hashed = new Map<Name, Rrset>()
  let walked = 0
  for (const set of zone.sets?.() ?? []) {
    if (set.type === types.NSEC3) hashed.set(foldCase(set.name), set)
    if (++walked % pieceSize === 0) yield
  }
  return ({ name, type }) => {
    const folded = foldCase(name)
    if (type === types.NSEC3) return hashed.get(folded)
    const found = zone.node(folded, zone.apex)?.rrset(type)
    return found !== undefined && 'data' in found ? found : undefined
  }
}

/** Returns the records of `set`, with signatures, that `other` lacks. */
function surplusOf(set: Rrset, other: Rrset | undefined): ResourceRecord[] {
  const sameHead = other !== undefined && other.ttlS === set.ttlS && other.name === set.name
  const data = sameHead ? without(set.data, other.data) : set.data
  const signatures = sameHead ? without(set.signatures, other.signatures) : set.signatures
  return [
    ...(set.type === types.SOA ? [] : membersOf(set, set.type, data)),
    ...membersOf(set, types.RRSIG, signatures),
  ]
}

function without(data: readonly RecordData[], others: readonly RecordData[]): readonly RecordData[] {
  if (data.length === 0 || data === others) return []
  const known = new Set(others.map(octetsText))
  return data.filter(one => !known.has(octetsText(one)))
}

function octetsText(data: RecordData): string {
  return Buffer.from(dataOctets(data)).toString('latin1')
}
