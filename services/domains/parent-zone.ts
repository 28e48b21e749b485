// Reads the delegation of a domain from a parent zone that this edge serves itself.
//
// A query would be answered from the child, whose NS set comes from that very delegation. Only the records that the
// parent's owner wrote count, because the generated ones follow from the child too.

import { addressText } from '../../base/ip-address.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { recordsOfSet, relativeName } from '../../resolver/changes/record-sets.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, parseName } from '../../resolver/wire/name.ts'
import { dataOctets, type RecordData } from '../../resolver/wire/rdata.ts'
import { wildcardOf } from '../../resolver/zone/denial-proofs.ts'
import { encloserOf, type Zone } from '../../resolver/zone/zone.ts'

export interface ParentZone {
  /** Undefined while the zone is not loaded. */
  readonly zone: Zone | undefined
  /** Undefined unless the zone is built from its log. */
  readonly log: Pick<ChangeLog, 'entriesOf'> | undefined
}

export interface ParentRecords {
  readonly finding: LookupResult
  /** RDATA of the DS records that the parent serves for the child, generated ones too. */
  readonly ds: readonly Uint8Array[]
  /** The TXT records at the child's `confirmationHost`. */
  readonly texts: readonly string[]
  /** Whether the parent has records at the child's name or below it, or a wildcard or DNAME that covers it. */
  readonly isInUse: boolean
}

const ttlS = 3600

/** Returns undefined if the parent delegates a name above the domain, and so is not its real parent. */
export function readParentZone({ zone, log }: ParentZone, domain: string): ParentRecords | undefined {
  const child = parseName(domain)
  if (zone === undefined || zone.isUnavailable) {
    const finding = { kind: 'unclear', why: 'its parent zone is not loaded yet' } as const
    return { finding, ds: [], texts: [], isInUse: true }
  }
  const { apex } = zone
  const served = (owner: Name, type: number): readonly RecordData[] => {
    const set = zone.node(owner, apex)?.rrset(type)
    return set !== undefined && 'data' in set ? set.data : []
  }
  const written = (owner: Name, type: 'NS' | 'A' | 'AAAA' | 'TXT'): readonly RecordData[] => {
    if (log === undefined) return served(owner, types[type])
    const name = relativeName(owner, apex)
    return recordsOfSet({ name, type, entries: log.entriesOf(name, type) }, apex).map(({ data }) => data)
  }
  for (let above = parentOf(child); above !== apex; above = parentOf(above))
    if (written(above, 'NS').length > 0) return undefined
  const names = written(child, 'NS').flatMap(data => (data.kind === 'host' ? [foldCase(data.host)] : []))
  const hosts = names.sort().map(name => {
    const glue = isWithin(name, apex) ? [...written(name, 'A'), ...written(name, 'AAAA')] : []
    return { name, addresses: glue.map(data => addressText(dataOctets(data))).sort() }
  })
  const ds = served(child, types.DS).map(dataOctets).sort(Buffer.compare)
  const texts = domain.length > 247 ? [] : written(parseName(`_inxt.${nameText(child)}`), 'TXT')
  return {
    finding: hosts.length === 0 ? { kind: 'undelegated' } : { kind: 'delegated', hosts, ttlS, ds },
    ds,
    texts: texts.map(textOf),
    isInUse: hasAnswersAt(zone, child),
  }
}

function hasAnswersAt(zone: Zone, name: Name): boolean {
  if (zone.node(name, zone.apex) !== undefined) return true
  const encloser = encloserOf(zone, name, zone.apex)
  return (zone.node(wildcardOf(encloser.name), zone.apex) ?? encloser.node.rrset(types.DNAME)) !== undefined
}

export const textOf = (data: RecordData): string =>
  data.kind === 'text' ? Buffer.concat(data.strings).toString() : ''
