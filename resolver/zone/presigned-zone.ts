// A signed zone whose site addresses are chosen per client from RRsets that the owner signed in advance.
//
// Only A and AAAA at the names of the site differ from the owner's zone: a later step (site-addresses.ts) chooses one
// of the signed RRsets, so an edge can prefer an edge but cannot add one. Other records at these names stay, such as
// MX and TXT at the apex. Proofs of missing types stay valid, because the zone file has addresses at the same names.

import { types } from '../wire/codes.ts'
import type { Name } from '../wire/name.ts'
import { dataOctets, type RecordData } from '../wire/rdata.ts'
import { edgesAtSignedAddresses } from './edge-records.ts'
import type { Rrset } from './rrset.ts'
import type { NodeSet, Zone, ZoneNode } from './zone.ts'

/** resolver/dnssec/presigned-addresses.ts creates the sets. */
export interface SignedSets {
  /** IPv4 addresses of the signed edges. Answers choose among these, because the nearest of all may be unsigned. */
  readonly admitted?: ReadonlySet<string> | undefined
  /** Returns the RRset of `owner` with the best address of `ranked` (octets, best first), or undefined. */
  choose(
    owner: Name,
    type: typeof types.A | typeof types.AAAA,
    ranked: readonly Uint8Array[],
  ): Rrset | undefined
}

/** Edge combinations per name whose signed RRset is cached. */
const choicesMax = 16

/** Adds the edges of `site` to `zone` at `owners` (lower case). Wildcards stay unchanged. */
export function withPresignedAddresses(
  zone: Zone,
  { site, owners, sets }: { site: string; owners: readonly Name[]; sets: SignedSets },
): Zone {
  const admitted = edgesAtSignedAddresses(zone, sets.admitted)
  // The zone is immutable, so a node of the site is made once, when it is first asked for.
  const nodes = new Map<Name, ZoneNode | undefined>()
  for (const owner of owners) if (!owner.startsWith('\x01*')) nodes.set(owner, undefined)
  return {
    ...zone,
    node(name, apex) {
      let node = nodes.get(name)
      if (node !== undefined) return node
      node = zone.node(name, apex)
      if (node !== undefined && nodes.has(name))
        nodes.set(name, (node = siteNode(node, site, name, sets, admitted)))
      return node
    },
  }
}

function siteNode(
  node: ZoneNode,
  site: string,
  owner: Name,
  sets: SignedSets,
  admitted: ReadonlySet<string> | undefined,
): ZoneNode {
  const addresses = (type: typeof types.A | typeof types.AAAA): NodeSet | undefined => {
    const set = node.rrset(type)
    if (set === undefined || !('data' in set)) return set
    const chosen = new Map<readonly RecordData[], Rrset>()
    const signed = (wanted: readonly RecordData[]): Rrset => {
      let found = chosen.get(wanted)
      if (found !== undefined) return found
      if (chosen.size >= choicesMax) chosen.clear()
      // The addresses in the zone file are the fallback for a type without signed RRsets.
      chosen.set(wanted, (found = sets.choose(owner, type, wanted.map(dataOctets)) ?? set))
      return found
    }
    return { kind: 'site', site, signed, admitted }
  }
  const [ipv4, ipv6] = [addresses(types.A), addresses(types.AAAA)]
  return {
    empty: node.empty,
    cut: node.cut,
    ...(node.sets && { sets: node.sets }),
    rrset: type => (type === types.A ? ipv4 : type === types.AAAA ? ipv6 : node.rrset(type)),
  }
}
