// Encodes the changes of an edge's zones for its DNS thread. Zone files are in shared memory, and a zone from a log
// travels as the changed nodes of its index.

import type { MapPatch } from '../../base/sorted-map.ts'
import type { LogContent } from '../changes/change-log.ts'
import type { IndexPatch } from '../changes/name-index.ts'
import type { SiteHosts } from '../changes/zone-records.ts'
import type { Name } from '../wire/name.ts'
import type { Zone } from '../zone/zone.ts'
import { type LogSource, sourceOf, type ZoneSource } from './zone-sources.ts'

export interface LogUpdate
  extends Pick<LogSource, 'kind' | 'around' | 'keys'>,
    Pick<LogContent, 'settings' | 'count'> {
  readonly names: IndexPatch
  /** Undefined if unchanged. */
  readonly hosts: { readonly sites: SiteHosts['sites']; readonly generated: MapPatch } | undefined
}

export type ZoneUpdate =
  LogUpdate | Exclude<ZoneSource, LogSource> | { readonly kind: 'removed' | 'unavailable' | 'not replicated' }

export function zoneUpdates(before: readonly Zone[], after: readonly Zone[]): Map<Name, ZoneUpdate> {
  const updates = new Map<Name, ZoneUpdate>()
  const left = new Map(before.map(zone => [zone.apex, zone]))
  for (const zone of after) {
    const earlier = left.get(zone.apex)
    left.delete(zone.apex)
    if (earlier !== zone) updates.set(zone.apex, updateOf(zone, earlier))
  }
  for (const apex of left.keys()) updates.set(apex, { kind: 'removed' })
  return updates
}

function updateOf(zone: Zone, before: Zone | undefined): ZoneUpdate {
  if (zone.isUnavailable) return { kind: 'unavailable' }
  const source = sourceOf(zone)
  if (source?.kind !== 'log') return source ?? { kind: 'not replicated' }
  const earlier = before === undefined || before.isUnavailable ? undefined : sourceOf(before)
  return logUpdate(source, earlier?.kind === 'log' ? earlier : undefined)
}

function logUpdate({ log, around, hosts, keys }: LogSource, earlier: LogSource | undefined): LogUpdate {
  const changed = hosts?.sites === earlier?.hosts?.sites ? undefined : hosts
  return {
    kind: 'log',
    around,
    keys,
    settings: log.settings,
    count: log.count,
    names: log.names.patchFrom(earlier?.log.names),
    hosts: changed && { sites: changed.sites, generated: changed.generated.patchFrom(undefined) },
  }
}
