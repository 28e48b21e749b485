// Zones of domains that are delegated to the edges: generated from the site of the domain, or the owner's own zone
// with the addresses of the site added.
//
//   example.com             SOA and NS as at the parent; A, AAAA, HTTPS of live edges; TXT with the content
//   www.example.com         the same addresses and TXT
//   _dnslink.<either>       TXT with the content, for DNSLink, if IPFS nodes can find it
//   <below the domain>      name servers with glue at the parent: the same A and AAAA
//
// The records of a site come from its nodes in the suffix zone (suffix-zone.ts). There is no CAA record, so any
// certificate authority may issue; owners who want one publish their own zone.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { types } from '../wire/codes.ts'
import {
  childOf,
  foldCase,
  isWithin,
  type Name,
  nameBytesMax,
  nameText,
  parentOf,
  parseName,
  rootName,
} from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import { wildcardOf } from './denial-proofs.ts'
import { withServices } from './dns-sd-zones.ts'
import type { Names } from './registered-names.ts'
import type { Rrset } from './rrset.ts'
import { createSuffixZone, emptyNode, linkSet, siteTypes, soaTimes, type Ttls } from './suffix-zone.ts'
import { encloserOf, type NodeSet, type Zone, type ZoneNode } from './zone.ts'

export interface DomainZoneOptions {
  /** Without a trailing dot. */
  readonly domain: string
  /** The site's label. Without one, the zone has only SOA, NS and glue. */
  readonly site: string | undefined
  readonly names: Names
  /** The parent's NS set, with glue addresses for hosts below the domain. */
  readonly hosts: readonly { readonly name: Name; readonly addresses: readonly string[] }[]
  /** TTL of the NS set. */
  readonly ttlS: number
  readonly ttls: Ttls
}

const none: readonly RecordData[] = []
const linkLabel = '_dnslink'
/** Internal suffix under which the site is looked up. Clients never see it. */
const inner = parseName('site')
const siteNames = ['', 'www', '_dnslink', '_dnslink.www']

/** Throws Fault `name/invalid` if the domain is too long for the names below it. */
export function createDomainZone(options: DomainZoneOptions): Zone {
  const { site, names, hosts, ttlS, ttls } = options
  const apex = foldCase(parseName(options.domain))
  const sites = createSuffixZone({ suffix: 'site', names, servers: { servers: () => [] }, ttls })
  const shown = new Map<string, Name>()
  if (site !== undefined) {
    const siteName = childOf(site, inner)
    for (const name of siteNames)
      shown.set(`${parseName(name)}${apex}`, name.startsWith('_') ? childOf(linkLabel, siteName) : siteName)
  }
  const servers = serverNodes(apex, hosts, ttlS)
  const soa = (queried: Name): Rrset => ({
    name: queried,
    type: types.SOA,
    ttlS: ttls.negativeS,
    data: [
      {
        kind: 'authority',
        primary: hosts[0]?.name ?? queried,
        mailbox: childOf('hostmaster', queried),
        // The same at every edge; changes whenever the site does.
        serial: site === undefined ? 1 : (names.site(site)?.sequence ?? 0) >>> 0,
        ...soaTimes,
        negativeS: ttls.negativeS,
      },
    ],
    signatures: none,
  })
  const ns: Omit<Rrset, 'name'> = {
    type: types.NS,
    ttlS,
    data: hosts.map(({ name }) => ({ kind: 'host', host: name })),
    signatures: none,
  }
  return {
    apex,
    soa,
    node(name, queried) {
      const within = shown.get(name)
      const node = within === undefined ? servers.get(name) : sites.node(within, inner)
      if (name !== apex) return node ?? servers.get(name)
      return {
        empty: false,
        rrset(type) {
          if (type === types.SOA) return soa(queried)
          return type === types.NS ? { ...ns, name: queried } : node?.rrset(type)
        },
      }
    },
  }
}

/** Nodes of hosts below `apex` that have addresses, and the empty non-terminals above them. */
function serverNodes(apex: Name, hosts: DomainZoneOptions['hosts'], ttlS: number): Map<Name, ZoneNode> {
  const nodes = new Map<Name, ZoneNode>()
  for (const { name, addresses } of hosts) {
    if (name === apex || !isWithin(name, apex) || addresses.length === 0) continue
    const octets = addresses
      .map(text => parseIpv4(text) ?? parseIpv6(text))
      .filter(bytes => bytes !== undefined)
    nodes.set(name, { empty: false, rrset: type => addressSet(type, octets, ttlS) })
    for (let above = parentOf(name); above !== apex; above = parentOf(above)) {
      if (!nodes.has(above)) nodes.set(above, emptyNode)
    }
  }
  return nodes
}

/** The caller replaces the owner with the name of the question. */
function addressSet(type: number, octets: readonly Uint8Array[], ttlS: number): Rrset | undefined {
  const length = type === types.A ? 4 : type === types.AAAA ? 16 : 0
  const data = octets
    .filter(bytes => bytes.length === length)
    .map(bytes => ({ kind: 'address', bytes }) as const)
  return data.length === 0 ? undefined : { name: rootName, type, ttlS, data, signatures: none }
}

export interface ShownSite {
  /** The site's label. */
  readonly site: string
  /** In lower case. */
  readonly owners: readonly Name[]
  readonly names: Pick<Names, 'site'>
  /** TTL of the records that point to the content. */
  readonly contentTtlS: number
}

/**
 * Adds the edges of a site to `zone` at `owners`, and the content for DNSLink below them. Existing A, AAAA and CNAME
 * records, wildcards, DNAMEs and delegations take precedence. A signed zone is returned unchanged, because its
 * addresses must be signed too (presigned-zone.ts).
 */
export function withSite(zone: Zone, { site, owners, names, contentTtlS }: ShownSite): Zone {
  if (zone.denial !== undefined) return zone
  const wanted = owners.filter(owner => isWithin(owner, zone.apex) && canHaveAddresses(zone, owner))
  const links = new Set(wanted.map(owner => linkName(zone, owner)))
  const within = new Set<Name>()
  for (const owner of wanted) {
    for (let name = owner; name !== zone.apex; name = parentOf(name)) within.add(name)
  }
  const ends = new Set(wanted)
  return {
    ...zone,
    node(name, apex) {
      const node = zone.node(name, apex)
      const linked = links.has(name) ? names.site(site) : undefined
      const contentCid = linked?.hasDnslink === false ? undefined : linked?.contentCid
      if (contentCid !== undefined) return linkedNode(node ?? emptyNode, linkSet(contentCid, contentTtlS))
      if (!ends.has(name)) return node ?? (within.has(name) ? emptyNode : undefined)
      return siteNode(node ?? emptyNode, site)
    },
  }
}

/** Adds a site to an owner's unsigned zone, at its apex and `www`. */
export function withSiteAndServices(zone: Zone, site: string, names: Names, ttls: Ttls): Zone {
  const owners = [zone.apex, parseName(`www.${nameText(zone.apex)}`)]
  return withServices(withSite(zone, { site, owners, names, contentTtlS: ttls.contentS }), site, names)
}

/**
 * Returns the name where DNSLink looks for the content of `owner`. Undefined if the zone file already defines it (by
 * TXT, CNAME, a wildcard, DNAME or a delegation) or if the name would be too long.
 */
export function linkName(zone: Zone, owner: Name): Name | undefined {
  if (owner.length + linkLabel.length + 1 > nameBytesMax) return undefined
  const name = childOf(linkLabel, owner)
  const isDefinedBy = (node: ZoneNode): unknown =>
    node.cut ?? [types.TXT, types.CNAME].find(type => node.rrset(type) !== undefined)
  const own = zone.node(name, zone.apex)
  if (own !== undefined) return isDefinedBy(own) === undefined ? name : undefined
  const encloser = encloserOf(zone, name, zone.apex)
  const wildcard = zone.node(wildcardOf(encloser.name), zone.apex)
  const defined = encloser.node.cut ?? encloser.node.rrset(types.DNAME) ?? (wildcard && isDefinedBy(wildcard))
  return defined === undefined ? name : undefined
}

/** Returns whether the zone file defines neither an address, alias, wildcard nor delegation for `owner`. */
export function canHaveAddresses(zone: Zone, owner: Name): boolean {
  const node = zone.node(owner, zone.apex)
  if (node !== undefined) {
    return node.cut === undefined && ![types.A, types.AAAA, types.CNAME].some(type => node.rrset(type))
  }
  const encloser = encloserOf(zone, owner, zone.apex)
  const wildcard = zone.node(wildcardOf(encloser.name), zone.apex)
  return (encloser.node.cut ?? encloser.node.rrset(types.DNAME) ?? wildcard) === undefined
}

function linkedNode(node: ZoneNode, link: Rrset): ZoneNode {
  return { empty: false, rrset: type => (type === types.TXT ? link : node.rrset(type)) }
}

function siteNode(node: ZoneNode, site: string): ZoneNode {
  const siteSet: NodeSet = { kind: 'site', site }
  return {
    empty: false,
    ...(node.sets && { sets: node.sets }),
    rrset: type => node.rrset(type) ?? (siteTypes.has(type) ? siteSet : undefined),
  }
}
