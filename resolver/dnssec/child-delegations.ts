// Adds delegations to a zone for the child zones that the same edge serves. Each delegation has the DS set that the
// child's owner requests (CDS, RFC 7344) or, without CDS, one for its entry point keys.
//
// The edge serves parent and child. The chain binds the published zone to the name, so the child's own statement
// about its keys is sufficient. Without the delegation a signed parent would claim authority for the names below,
// and validators would reject the child's signatures.

import { types } from '../wire/codes.ts'
import { type Name, parentOf } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Cut, NodeSet, Zone, ZoneNode } from '../zone/zone.ts'
import { dataOf } from './canonical-form.ts'
import { digestTypes, dsBytes, isEntryPoint, keysIn } from './dnskey.ts'

/** `children` is called for every query and returns the same array while the zones are the same. */
export function withDelegations(zone: Zone, children: () => readonly Zone[]): Zone {
  let known: readonly Zone[] | undefined
  let byApex: ReadonlyMap<Name, Zone> = new Map()
  // Created on first use, so that a change of many children does not delay the next query.
  const cuts = new WeakMap<Zone, Cut>()
  const cutFor = (child: Zone): Cut => {
    const cut = cuts.get(child) ?? cutOf(child)
    cuts.set(child, cut)
    return cut
  }
  const cutAbove = (name: Name): Cut | undefined => {
    const now = children()
    if (now !== known) {
      known = now
      byApex = new Map(now.map(child => [child.apex, child]))
    }
    let found: Zone | undefined
    for (let at = name; at !== zone.apex; at = parentOf(at)) found = byApex.get(at) ?? found
    return found && cutFor(found)
  }
  return {
    ...zone,
    node(name, apex) {
      const cut = cutAbove(name)
      if (cut === undefined) return zone.node(name, apex)
      return cut.name === name ? cut : below(cut)
    },
  }
}

function below(cut: Cut): ZoneNode {
  return { empty: true, rrset: () => undefined, cut }
}

function cutOf(child: Zone): Cut {
  const name = child.apex
  const node = child.node(name, name)
  const sets = [setAt(node, types.NS), dsSet(name, node)].filter(set => set !== undefined)
  const cut: Cut & { cut?: Cut } = {
    name,
    empty: false,
    sets,
    rrset: type => sets.find(set => set.type === type),
  }
  cut.cut = cut
  return cut
}

export function setAt(node: ZoneNode | undefined, type: number): Rrset | undefined {
  const set: NodeSet | undefined = node?.rrset(type)
  return set !== undefined && 'data' in set ? set : undefined
}

/** Returns the DS set that a zone with this apex node wants. */
export function dsSet(name: Name, node: ZoneNode | undefined): Rrset | undefined {
  const wanted = setAt(node, types.CDS)
  const keys = setAt(node, types.DNSKEY)
  const entryPoints = keysIn(name, keys?.data ?? []).filter(isEntryPoint)
  const octets = wanted?.data.map(dataOctets) ?? entryPoints.map(key => dsBytes(key, digestTypes.SHA256))
  // Algorithm 0 requests that no DS is published (RFC 8078 §4).
  const data = octets.filter(rdata => rdata[2] !== 0).map(rdata => dataOf(types.DS, rdata))
  const ttlS = (wanted ?? keys)?.ttlS
  return ttlS === undefined || data.length === 0
    ? undefined
    : { name, type: types.DS, ttlS, data, signatures: [] }
}
