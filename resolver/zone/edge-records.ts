// The TXT records in which a zone file names its admitted edges by their keys. A signature covers fixed addresses, so
// without them the zone would admit whoever gets such an address later.
//
//   _inxt-edges  TXT "KEY ADDRESS"          the edge, and the address that is signed for it
//                TXT "KEY ADDRESS LISTED"   also the address by which the owner's file of edges names it
//                TXT "KEY none LISTED"      the edge has left, and LISTED is not signed
//                TXT "ADDRESS"              no edge has proved its key there yet

import { utf8 } from '../../base/bytes.ts'
import { isPeerKey } from '../../base/edge-list.ts'
import { unlessFault } from '../../base/fault.ts'
import { dataOf } from '../dnssec/canonical-form.ts'
import { classes, types } from '../wire/codes.ts'
import { childOf, type Name } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Zone } from './zone.ts'

export interface EdgeRecord {
  readonly key?: string | undefined
  readonly address?: string | undefined
  readonly listed?: string | undefined
}

/** A record set must fit into an answer, so further records go to `_inxt-edges-2` and so on. */
const recordsPerName = 400
const ttlS = 3600

const ownerOf = (apex: Name, index: number): Name =>
  childOf(index === 0 ? '_inxt-edges' : `_inxt-edges-${index + 1}`, apex)

export const isEdgeRecordName = (label: string): boolean => /^_inxt-edges(-\d)?$/.test(label)

/** Replaces the edge records among `records`. */
export function withEdgeRecords(
  records: readonly ResourceRecord[],
  apex: Name,
  edges: readonly EdgeRecord[],
): readonly ResourceRecord[] {
  const texts = edges.map(({ key, address = 'none', listed }) =>
    key === undefined ? address : [key, address, listed ?? []].flat().join(' '),
  )
  const added = [...new Set(texts)].sort().map((text, i) => ({
    name: ownerOf(apex, Math.floor(i / recordsPerName)),
    type: types.TXT,
    class: classes.IN,
    ttlS,
    data: dataOf(types.TXT, Uint8Array.of(text.length, ...utf8(text))),
  }))
  const owners = new Set(added.map(({ name }) => name))
  return [...records.filter(({ name, type }) => type !== types.TXT || !owners.has(name)), ...added]
}

const known = new WeakMap<Zone, readonly EdgeRecord[]>()

/** Returns no records if the zone admits edges by their addresses alone. */
export function edgeRecordsOf(zone: Zone): readonly EdgeRecord[] {
  if (known.has(zone)) return known.get(zone)!
  const records: EdgeRecord[] = []
  for (let index = 0; index < 8; index++) {
    // A very long apex has no room for the label.
    const owner = unlessFault(() => ownerOf(zone.apex, index))
    const set = owner === undefined ? undefined : zone.node(owner, zone.apex)?.rrset(types.TXT)
    if (set === undefined || !('data' in set)) break
    for (const data of set.data) records.push(parseEdgeRecord(dataOctets(data)))
  }
  known.set(zone, records)
  return records
}

/** Any other text is taken for an address, which no edge has. */
export function parseEdgeRecord(octets: Uint8Array): EdgeRecord {
  const [first = '', address, listed] = Buffer.from(octets.subarray(1)).toString('latin1').split(' ')
  if (!isPeerKey(first)) return { address: first }
  return { key: first, address: address === 'none' ? undefined : address, listed }
}

/** Returns the list (base/edge-list.ts) of the edges that DNS may name: each at the address that is signed for it. */
export function edgesAtSignedAddresses(
  zone: Zone,
  signed: ReadonlySet<string> | undefined,
): ReadonlySet<string> | undefined {
  const records = edgeRecordsOf(zone)
  if (records.length === 0 || signed === undefined) return signed
  return new Set(
    records.flatMap(({ key, address = '' }) =>
      signed.has(address) ? (key ? `${key} ${address}` : address) : [],
    ),
  )
}
