// The interface of a zone for look-ups: an apex, the nodes below it, and the SOA for negative answers.
//
// Nodes are requested by name, because not every zone is a table: the suffix zone computes them from the registry,
// and zones from files (`build-zone.ts`) look them up. An answer keeps the case of its question, so zones that compute
// owner names receive the apex as the question spells it.

import { assert } from '../../base/fault.ts'
import type { ClientPrefix } from '../selection/client-subnet.ts'
import { types } from '../wire/codes.ts'
import { type Name, parentOf } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Denial } from './denial-proofs.ts'
import type { EdgeAddress } from './edge-name-servers.ts'
import type { Rrset } from './rrset.ts'

/** Chooses among the machines of a service instead of edges. */
export interface HostChoice {
  readonly ttlS: number
  /** Works like `EdgeSelection.near`. */
  near(client: ClientPrefix, countMax: number, hasIpv6: boolean): readonly EdgeAddress[]
}

export type NodeSet =
  | (Rrset & {
      /** The addresses of the hosts in `data` may be omitted from small answers. */
      readonly glue?: readonly ResourceRecord[]
    })
  /** A, AAAA and HTTPS of a site are chosen per client. */
  | {
      readonly kind: 'site'
      readonly site: string
      /**
       * Returns the signed RRset for the edges in `wanted`, best first; undefined if there is none. Absent in
       * unsigned zones.
       */
      readonly signed?: (wanted: readonly RecordData[]) => Rrset | undefined
      /** Absent for a site, because its edges serve it. */
      readonly hosts?: HostChoice
      /** IPv4 addresses of the only edges that answers may list. */
      readonly admitted?: ReadonlySet<string> | undefined
    }
  /** The RRset exists, but its data is currently unknown. */
  | { readonly kind: 'unavailable' }

export interface ZoneNode {
  /** An empty non-terminal exists only because of names below it (RFC 8499). */
  readonly empty: boolean
  /** Returns the RRset of a type. RRSIG records are within the RRsets that they cover. */
  rrset(type: number): NodeSet | undefined
  /** All RRsets, if the zone has them in advance. */
  readonly sets?: readonly Rrset[]
  /** Topmost delegation at or above the node. Data below it belongs to another zone (RFC 1034 §4.2.1). */
  readonly cut?: Cut | undefined
}

export interface Cut extends ZoneNode {
  /** In lower case. */
  readonly name: Name
}

export interface Zone {
  /** Whether the zone is signed and also answers for its site's services. */
  readonly signsServices?: boolean
  /** In lower case. */
  readonly apex: Name
  /**
   * Returns the node of `name` (in lower case, at the apex or below), or undefined. All ancestors of a node have
   * nodes. `apex` is the apex in the case of the question.
   */
  node(name: Name, apex: Name): ZoneNode | undefined
  /** Returns the SOA for negative answers, with the lower of its TTL and minimum (RFC 2308 §3). */
  soa(apex: Name): Rrset
  /** Proofs of non-existence; undefined for an unsigned zone. */
  readonly denial?: Denial | undefined
  /** Whether the zone failed to load, so that queries get SERVFAIL. */
  readonly isUnavailable?: boolean
  /** Iterates over all RRsets for a transfer, if the zone has them in advance. */
  sets?(): Iterable<Rrset>
}

/** Returns the closest existing ancestor of a missing `name` below the apex (RFC 4592 §3.3.1). */
export function encloserOf(zone: Zone, name: Name, apex: Name): { node: ZoneNode; name: Name } {
  for (let above = parentOf(name); ; above = parentOf(above)) {
    const node = zone.node(above, apex)
    if (node !== undefined) return { node, name: above }
    assert(above !== zone.apex, 'the apex of a zone has a node')
  }
}

/** Stands in for the zone `apex` (in lower case) until its data can be loaded. */
export function createUnavailableZone(apex: Name): Zone {
  const soa = { name: apex, type: types.SOA, ttlS: 0, data: [], signatures: [] }
  return { apex, isUnavailable: true, node: () => undefined, soa: () => soa }
}

/** Answers with the records of an unsigned zone that may be incomplete. Everything else gets SERVFAIL. */
export function withoutDenials(zone: Zone): Zone {
  return {
    ...zone,
    node(name, apex) {
      const node = zone.node(name, apex)
      return { empty: false, rrset: type => node?.rrset(type) ?? { kind: 'unavailable' } }
    },
  }
}
