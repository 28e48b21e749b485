// Applies the owners' choice of edges (resolver/zone/admitted-edges.ts) to the names and zones that an edge knows.

import type { Settings } from '../../config/all-settings.ts'
import { admittedByZone, type EdgeAddress } from '../../resolver/zone/admitted-edges.ts'
import type { Zone } from '../../resolver/zone/zone.ts'

/**
 * Whether the TLS key of a host may be sent to `peer`: only to edges that DNS may name for it, and to none while the
 * owner's zone is pending, because the edges that the owner admits are not known until then.
 */
export function createKeyAuthorization<Peer extends string>(
  edgesOf: (host: string) => readonly { readonly peer: Peer }[],
  isPending: (host: string) => boolean,
): (host: string, peer: Peer) => boolean {
  return (host, peer) => !isPending(host) && edgesOf(host).some(edge => edge.peer === peer)
}

export interface SiteAdmissionSources {
  readonly suffix: string
  /** Whether the name has an owner now. */
  readonly isRegistered: (label: string) => boolean
  readonly zones: { isPending(label: string): boolean; zoneOf(label: string): Zone | undefined }
}

/** Filters the edges that a site admits. While its name has expired or its zone is not served, it admits none. */
export function createSiteAdmission({ suffix, isRegistered, zones }: SiteAdmissionSources) {
  return <Edge extends EdgeAddress>(label: string, edges: readonly Edge[]): readonly Edge[] => {
    if (!isRegistered(label) || zones.isPending(label)) return []
    const zone = zones.zoneOf(label)
    const isAdmitted = zone && admittedByZone(zone, `${label}.${suffix}`)
    return isAdmitted === undefined ? edges : edges.filter(isAdmitted)
  }
}

/** Returns the label of a host that is directly below the suffix. */
export function labelBelow(suffix: string, host: string): string | undefined {
  const label = host.endsWith(`.${suffix}`) ? host.slice(0, -suffix.length - 1) : ''
  return label === '' || label.includes('.') ? undefined : label
}

/** Whether the chain names a zone for the site of a host and this edge does not serve it yet. */
export function createPendingCheck(
  settings: Pick<Settings, 'edge.suffix'>,
  domains: { labelOf(host: string): string | undefined },
  zones: { isPending(label: string): boolean },
): (host: string) => boolean {
  return host => {
    const label = domains.labelOf(host) ?? labelBelow(settings['edge.suffix'], host)
    return label !== undefined && zones.isPending(label)
  }
}
