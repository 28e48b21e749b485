// The parts of features on which the zones of an edge depend, and what stands in for a feature that is absent.

import type { ClosedDomain } from '../resolver/authoritative/access-lists.ts'
import type { Service } from './host.ts'

export interface DiscoveryPart extends Service {
  readonly dns: NonNullable<Service['dns']> & {
    /** Returns the same object until something changes. */
    scope(): DnsScope
    /** Calls `action` when the zones or the scope may have changed. */
    onChange(action: () => void): void
  }
}

/** What the DNS thread must know of services. */
export interface DnsScope {
  /** Sites that may have services. */
  readonly sites: ReadonlySet<string>
  readonly closed: readonly ClosedDomain[]
}

const emptyScope: DnsScope = { sites: new Set(), closed: [] }

export const noDiscovery: DiscoveryPart = {
  dns: {
    records: () => undefined,
    withZones: zones => zones,
    wrap: respond => respond,
    scope: () => emptyScope,
    onChange() {},
  },
}
