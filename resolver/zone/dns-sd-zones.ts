// Services below a site in zones other than that of the suffix: in unsigned zones of the site, and in zones of their
// own below a signed one.
//
// Edges cannot sign for the owner of a signed zone. So its services are in unsigned zones, to which the owner can
// delegate: `lab NS e-1f2e3d4c.ns.inxt.`

import { types } from '../wire/codes.ts'
import { childOf, type Name } from '../wire/name.ts'
import type { Servers } from './edge-name-servers.ts'
import type { Names } from './registered-names.ts'
import type { Rrset } from './rrset.ts'
import { serverSet, soaData, type Ttls } from './suffix-zone.ts'
import type { Zone } from './zone.ts'

/** Adds the services unless the zone is signed, because its proofs would deny them. */
export function withServices(zone: Zone, label: string | undefined, names: Pick<Names, 'service'>): Zone {
  return zone.denial === undefined && label !== undefined ? withUnsignedServices(zone, label, names) : zone
}

/** Adds the services of the site `label` below the apex. Names that the zone has take precedence. */
export function withUnsignedServices(zone: Zone, label: string, names: Pick<Names, 'service'>): Zone {
  if (names.service === undefined) return zone
  return { ...zone, node: (name, apex) => zone.node(name, apex) ?? names.service?.(label, zone.apex, name) }
}

export interface ServiceZoneOptions {
  /** In lower case. */
  readonly site: Name
  /** The registered name. */
  readonly label: string
  /** The first label of the new zone, which is below `site`. */
  readonly domain: string
  /** Apex of the zone that holds the edges' names. */
  readonly suffix: Name
  readonly names: Names
  readonly servers: Servers
  readonly ttls: Pick<Ttls, 'negativeS' | 'serversS'>
}

/** Creates an unsigned zone with the services below one label of a site. */
export function createServiceZone(options: ServiceZoneOptions): Zone {
  const { site, label, domain, suffix, names, servers, ttls } = options
  const apex = childOf(domain, site)
  const soa = (queried: Name): Rrset => {
    const data = [soaData(suffix, servers.servers()[0], names.serial(), ttls.negativeS)]
    return { name: queried, type: types.SOA, ttlS: ttls.negativeS, data, signatures: [] }
  }
  return {
    apex,
    soa,
    node(name, queried) {
      const node = names.service?.(label, site, name)
      if (name !== apex) return node
      return {
        empty: false,
        rrset(type) {
          if (type === types.SOA) return soa(queried)
          if (type !== types.NS) return node?.rrset(type)
          return { ...serverSet(servers.servers(), suffix, ttls.serversS), name: queried }
        },
      }
    },
  }
}
