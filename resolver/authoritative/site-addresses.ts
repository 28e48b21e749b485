// Selects the edges whose addresses a client gets for a site.
//
// Without a live edge the answer is SERVFAIL, not NODATA: NODATA would be cached, SERVFAIL sends the resolver to
// another server. AAAA names the nearest edges with an IPv6 address, even if they are farther than those of A, so
// that IPv6-only clients reach the site; it is NODATA only if no edge has such an address. There is no HTTPS record
// unless all edges support TLS, because a browser that saw one uses TLS with every edge. `EdgeSelection` therefore
// returns edges that all have an HTTPS port, or none that has one.

import { type ClientPrefix, clientPrefix, type Subnet } from '../selection/client-subnet.ts'
import { classes, types } from '../wire/codes.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import { unavailable } from '../zone/look-up-name.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'
import { AddressCache, type AddressCacheOptions } from './address-cache.ts'

export interface EdgeSelection {
  /**
   * Returns up to `countMax` live edges that may serve `site` to `client`, best first; with `hasIpv6` only those with
   * an IPv6 address. It never waits. Answers cost less if an edge is the same object each time. `admitted` limits
   * the result to these IPv4 addresses.
   */
  near(
    site: string,
    client: ClientPrefix,
    countMax: number,
    hasIpv6: boolean,
    admitted?: ReadonlySet<string>,
  ): readonly EdgeAddress[]
  /** Returns HTTPS records of priority 2, for an edge that may serve `site` and is not among `named`. */
  next?(
    site: string,
    client: ClientPrefix,
    named: readonly EdgeAddress[],
    admitted?: ReadonlySet<string>,
  ): readonly RecordData[]
  /** Returns how many bits of `client` the result of `near` depends on (resolver/selection/prefix-map.ts). */
  scopeBits?(client: ClientPrefix): number
}

interface SiteOptions extends AddressCacheOptions {
  readonly edges: EdgeSelection
  readonly countMax: number
  readonly ttlS: number
}

type Site = Extract<ZoneResult, { kind: 'site' }>

const noRecords: readonly ResourceRecord[] = []

export class SiteAddresses {
  readonly #options: SiteOptions
  readonly #cache: AddressCache

  constructor(options: SiteOptions) {
    this.#options = options
    this.#cache = new AddressCache(options)
  }

  /**
   * Completes the look-up of a site for the client in `subnet` (RFC 7871 §7.2.1), or else for the resolver at
   * `address`. `scopeBits` is the number of bits of the subnet that mattered.
   */
  select(
    site: Site,
    type: number,
    subnet: Subnet | undefined,
    address: Uint8Array,
  ): { decision: ZoneResult; scopeBits: number } {
    const { edges, alpn } = this.#options
    if (type === types.HTTPS && alpn.length === 0) return { decision: site.absent(), scopeBits: 0 }
    const client = clientPrefix(subnet, address)
    // Without a client subnet the answer is for the resolver only and has no scope.
    const scopeBits = (subnet !== undefined && subnet.sourceBits > 0 && edges.scopeBits?.(client)) || 0
    return { decision: this.#decide(site, type, client), scopeBits }
  }

  #decide(site: Site, type: number, client: ClientPrefix): ZoneResult {
    let edges = this.#near(site, client, type === types.AAAA)
    // After an HTTPS record, a browser uses TLS with every edge that A and AAAA name.
    if (type === types.HTTPS && edges.some(lacksIpv6))
      edges = [...edges, ...this.#near(site, client, true).map(withoutIpv4)]
    // There may be edges but none with IPv6.
    if (edges.length === 0 && (type !== types.AAAA || this.#near(site, client, false).length === 0))
      return unavailable
    let data = this.#cache.dataOf(edges, type)
    if (type === types.HTTPS && data.length > 0 && site.hosts === undefined)
      data = data.concat(this.#options.edges.next?.(site.site, client, edges, site.admitted) ?? [])
    const ttlS = site.hosts?.ttlS ?? this.#options.ttlS
    const own: readonly ResourceRecord[] | undefined =
      site.signed === undefined
        ? data.map(one => ({ name: site.owner, type, class: classes.IN, ttlS, data: one }))
        : site.signed(data)
    if (own === undefined || own.length === 0) return site.absent()
    const records = site.aliases?.concat(own) ?? own
    if (site.expansion === undefined) return { kind: 'answer', records, glue: noRecords }
    return { kind: 'answer', records, glue: noRecords, ...site.expansion }
  }

  /** The machines of a service are selected in the same way as edges. */
  #near({ site, hosts, admitted }: Site, client: ClientPrefix, hasIpv6: boolean): readonly EdgeAddress[] {
    const { edges, countMax } = this.#options
    const near =
      hosts?.near(client, countMax, hasIpv6) ?? edges.near(site, client, countMax, hasIpv6, admitted)
    return near.length > countMax ? near.slice(0, countMax) : near
  }
}

const ipv6Only = new WeakMap<EdgeAddress, EdgeAddress>()

/** Keeps the IPv4 address of a distant edge out of the hints. Returns the same object each time, for the cache. */
function withoutIpv4(edge: EdgeAddress): EdgeAddress {
  if (!ipv6Only.has(edge)) ipv6Only.set(edge, { ...edge, ipv4: undefined })
  return ipv6Only.get(edge)!
}

function lacksIpv6({ ipv6 }: EdgeAddress): boolean {
  return ipv6 === undefined
}
