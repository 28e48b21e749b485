// Decides which edges the owner of a site admits. Only they get its TLS keys, values and secrets.
//
// The check uses the zones that answer queries: addresses that the owner presigned or listed, or every edge if the
// owner left the choice open. Where the owner has named keys, an address admits only the edge with its key. The channel
// between edges proves the key and the IPv4 address (overlay/io/peer-channel.ts). An IPv6 address is only a claim.

import { isListed, type ListableEdge } from '../../base/edge-list.ts'
import { unlessFault } from '../../base/fault.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { types } from '../wire/codes.ts'
import { foldCase, type Name, nameText, parentOf, parseName, rootName } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { wildcardOf } from './denial-proofs.ts'
import { edgeRecordsOf } from './edge-records.ts'
import type { Zone, ZoneNode } from './zone.ts'

export type EdgeAddress = ListableEdge

/** Aliases followed within the served zones, for example from `www` to the apex. */
const aliasesMax = 4

/**
 * `zones()` returns the same array until a zone changes. A host for which `isOpen` returns true may have any edge
 * unless its owner has a zone for it.
 */
export function createEdgeAuthorization(
  zones: () => readonly Zone[],
  isOpen: (host: string) => boolean = () => false,
): (host: string, edge: EdgeAddress) => boolean {
  let known: readonly Zone[] | undefined
  let byApex: ReadonlyMap<Name, Zone> = new Map()
  const nodeOf = (name: Name): ZoneNode | undefined => {
    const now = zones()
    if (now !== known) byApex = new Map(now.map(zone => [zone.apex, zone]))
    known = now
    for (let apex = name; ; apex = parentOf(apex)) {
      const zone = byApex.get(apex)
      if (zone !== undefined) {
        return (
          zone.node(name, apex) ?? (name === apex ? undefined : zone.node(wildcardOf(parentOf(name)), apex))
        )
      }
      if (apex === rootName) return undefined
    }
  }
  return (host, edge) => {
    const name = nameOf(host)
    let node = nodeOf(name)
    if (isOpen(host) && !byApex.has(name)) return true
    for (let i = 0; i < aliasesMax; i++) {
      const alias = node?.rrset(types.CNAME)
      const [target] = alias !== undefined && 'data' in alias ? alias.data : []
      if (target?.kind !== 'host') break
      node = nodeOf(foldCase(target.host))
    }
    return node !== undefined && hasAddress(node, edge)
  }
}

/**
 * The edges that the owner's zone admits to the values and secrets of a site; undefined if it admits all. A zone for a
 * custom domain limits them only by presigned addresses, because its own A records may name any other server.
 */
export function admittedByZone(zone: Zone, siteHost: string): ((edge: EdgeAddress) => boolean) | undefined {
  const isOfSite = zone.apex === nameOf(siteHost)
  const apex = nameText(zone.apex)
  const presigned = (isOfSite ? [apex] : [apex, `www.${apex}`]).filter(host => {
    const set = zone.node(nameOf(host), zone.apex)?.rrset(types.A)
    return set !== undefined && 'signed' in set && set.signed !== undefined
  })
  const listed = new Set(edgeRecordsOf(zone).map(({ key, address = '' }) => key ?? address))
  // An edge that has moved keeps the values, although DNS names it only after the owner has signed again.
  if (presigned.length > 0 && listed.size > 0) return edge => isListed(listed, edge)
  const isNamed = createEdgeAuthorization(() => [zone])
  const hosts = isOfSite ? [siteHost] : presigned
  return hosts.length === 0 ? undefined : edge => hosts.some(host => isNamed(host, edge))
}

function hasAddress(node: ZoneNode, edge: EdgeAddress): boolean {
  const bytes = parseIpv4(edge.address)
  const set = bytes === undefined ? undefined : node.rrset(types.A)
  if (set === undefined || ('kind' in set && set.kind === 'unavailable')) return false
  const wanted: RecordData = { kind: 'address', bytes: bytes! }
  const has = (data: readonly RecordData[] = []): boolean =>
    data.some(one => Buffer.compare(dataOctets(one), bytes!) === 0)
  if ('data' in set) return has(set.data)
  if (set.hosts !== undefined || (set.admitted && !isListed(set.admitted, edge))) return false
  return set.signed === undefined || has(set.signed([wanted])?.data)
}

/** Returns the root name for invalid text. No zone here has that name. */
function nameOf(host: string): Name {
  return unlessFault(() => foldCase(parseName(host))) ?? rootName
}
