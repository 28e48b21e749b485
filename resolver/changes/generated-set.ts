// A record set that edges generate, and the records that such sets are made of.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { classes, types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface GeneratedSet {
  /**
   * `site` and `alias` are the records of such a host. `link` is the DNSLink of a site, `challenge` and `placeholder`
   * keep a name in existence, `parent` is the NS set of the zone, `child` an NS or DS set of a zone below, and `server`
   * the address of a name server.
   */
  readonly source: 'site' | 'alias' | 'link' | 'challenge' | 'placeholder' | 'parent' | 'child' | 'server'
  readonly type: string
  /** As if there were no overrides. May be empty. */
  readonly records: readonly ResourceRecord[]
  /** The name that has the overrides of this set. For all records of a site, that is its host. */
  readonly host: string
  /** Whether the owner's records replace it. */
  readonly isDisplaced: boolean
}

export function recordsWith(
  name: Name,
  type: number,
  ttlS: number,
  all: readonly RecordData[],
): ResourceRecord[] {
  return all.map(data => ({ name, type, class: classes.IN, ttlS, data }))
}

export function addressRecords(owner: Name, ttlS: number, address: string): ResourceRecord[] {
  const bytes = parseIpv4(address) ?? parseIpv6(address)
  if (bytes === undefined) return []
  return recordsWith(owner, bytes.length === 4 ? types.A : types.AAAA, ttlS, [{ kind: 'address', bytes }])
}

/** Returns an A and an AAAA set. */
export function addressSets(
  records: readonly ResourceRecord[],
  common: Omit<GeneratedSet, 'type' | 'records'>,
): GeneratedSet[] {
  return (['A', 'AAAA'] as const).map(type => ({
    ...common,
    type,
    records: records.filter(record => record.type === types[type]),
  }))
}
