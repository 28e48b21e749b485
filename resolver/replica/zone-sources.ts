// Records what a zone was made from, so that another thread can make the same zone (zone-replica.ts).
//
// The source is no field of the zone, because a wrapper that changes answers would inherit it. The main thread answers
// for a zone without a source.

import type { LogContent } from '../changes/change-log.ts'
import type { Surroundings } from '../changes/surroundings.ts'
import type { SiteHosts } from '../changes/zone-records.ts'
import type { KeyPair } from '../dnssec/dnskey.ts'
import type { CopySource } from '../transfer/copied-zone.ts'
import type { PackedZone } from '../zone/binary-zone.ts'
import type { DomainZoneOptions } from '../zone/domain-zone.ts'
import type { Zone } from '../zone/zone.ts'

export interface LogSource {
  readonly kind: 'log'
  readonly log: LogContent
  readonly around: Surroundings
  /** Undefined if a primary server has signed the zone. */
  readonly hosts: SiteHosts | undefined
  /** Empty unless the edges sign the zone. */
  readonly keys: readonly KeyPair[]
}

export type ZoneSource =
  | LogSource
  | CopySource
  | ({ readonly kind: 'generated' } & Omit<DomainZoneOptions, 'names' | 'ttls'>)
  | {
      readonly kind: 'file'
      readonly packed: PackedZone
      readonly addresses: Uint8Array | undefined
      readonly site: string
      readonly isSigned: boolean
    }

const sources = new WeakMap<Zone, ZoneSource>()

export function withSource(zone: Zone, source: ZoneSource): Zone {
  sources.set(zone, source)
  return zone
}

export const sourceOf = (zone: Zone): ZoneSource | undefined => sources.get(zone)
