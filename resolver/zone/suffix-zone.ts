// The zone of a suffix, with every registered name and every edge that answers for it.
//
//   inxt                     SOA, NS; A, AAAA, HTTPS of live edges, for the start page
//   <label>.inxt             A, AAAA, HTTPS of live edges; TXT with the content
//   _dnslink.<label>.inxt    TXT with the content, for DNSLink, if IPFS nodes can find it
//   <cid>.ipfs.inxt          A, AAAA, HTTPS of live edges, for published sites
//   _acme-challenge.…        TXT while a certificate is ordered by DNS-01 (acme-challenges.ts)
//   <server>.ns.inxt         A, AAAA of one edge
//   a.ns.inxt, b.ns.inxt     A, AAAA of the name servers of domains, also below a token (base/name-server-pair.ts)
//   …<label>.inxt            services below a site (dns-sd-records.ts)
//   ns.inxt, ipfs.inxt       empty non-terminals, so no owner can use these names
//
// Records are computed per query. A table rebuilt for each block would be faster to read, but outdated between an
// event and the rebuild.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { memoize } from '../../base/memoize.ts'
import { firstNameTtlHours, pairLabels, ServerRing, tokenPattern } from '../../base/name-server-pair.ts'
import { classes, types } from '../wire/codes.ts'
import { childOf, foldCase, labelsOf, type Name, parseName, rootName } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import { isAliasLabel, withChallenges } from './acme-challenges.ts'
import type { EdgeAddress, Server, Servers } from './edge-name-servers.ts'
import type { Names, Site } from './registered-names.ts'
import type { Rrset } from './rrset.ts'
import type { NodeSet, Zone, ZoneNode } from './zone.ts'

export interface Ttls {
  /** The addresses of a site expire soon, so that clients stop using a dead edge within 5 s, as membership does. */
  readonly addressS: number
  /** Content of a name, which can change with every block. */
  readonly contentS: number
  /** For name servers and their addresses, except `a.ns`. There are 13, so a dead one only costs a retry. */
  readonly serversS: number
  /** Negative answers expire soon, because a name can be registered in the next block. */
  readonly negativeS: number
}

export const defaultTtls: Ttls = { addressS: 5, contentS: 5, serversS: 60, negativeS: 5 }

/**
 * As many as the root zone has. With labels of 10 octets, an NS record takes 25 octets and its glue 16: 13 × 25 + 40 =
 * 365 octets fit into the 512 of plain DNS, and 13 × 41 + 40 = 573 with glue into the 1232 of EDNS.
 */
const serversMax = 13

/**
 * Timers for secondaries. This zone has none (edges read the chain instead), but zone checkers test the values
 * against the limits of RIPE-203.
 */
export const soaTimes = { refreshS: 4 * 3600, retryS: 3600, expireS: 14 * 86_400 }

/** Labels that the suffix zone uses itself. Names registered under them have neither a site nor a zone. */
export const reservedLabels: ReadonlySet<string> = new Set(['ns', 'ipfs'])

const none: readonly RecordData[] = []
/** Record types that describe a site's edges. */
export const siteTypes: ReadonlySet<number> = new Set([types.A, types.AAAA, types.HTTPS])
const stringBytesMax = 255

/** Throws Fault `name/invalid` if `suffix` is not a name or is too long for the names below it. */
export function createSuffixZone(options: {
  suffix: string
  names: Names
  servers: Servers
  ttls: Ttls
}): Zone {
  const { names, ttls } = options
  // Each answer about a missing name needs one of them, and there may be thousands.
  const servers = memoize(
    () => options.servers.servers(),
    all => all.filter(({ name }) => isLdh(name)),
  )
  const ring = memoize(servers, ringOf)
  const apexServers = memoize(servers, atUsualPort)
  const pairNode = (side: number, token?: string): ZoneNode => {
    const admitted = token === undefined ? undefined : names.admittedByToken?.()?.get(token)
    const addresses = ring()
      .pair(token, admitted)
      [side]!.map(({ edge }) => edge)
    if (addresses.length === 0) return unavailableNode
    const ttlS = side === 0 ? firstNameTtlHours * 3600 : ttls.serversS
    return { empty: false, rrset: type => dataSet(type, ttlS, addressData(addresses, type)) }
  }
  const apex = foldCase(parseName(options.suffix))
  hostOf('x'.repeat(63), apex) // throws if the longest generated name does not fit
  const soaOfSerial = memoize(servers, ([primary]) =>
    memoize(
      () => names.serial(),
      (serial): Rrset => ({
        name: apex,
        type: types.SOA,
        // RFC 2308 §5: negative answers are cached for the lower of TTL and minimum, so both are equal here.
        ttlS: ttls.negativeS,
        data: [soaData(apex, primary, serial, ttls.negativeS)],
        signatures: none,
      }),
    ),
  )
  const soa = (): Rrset => {
    const soaOfPrimary = soaOfSerial()
    return soaOfPrimary()
  }
  const startPage = names.hasStartPage ? addressesNode('') : emptyNode
  const zone: Zone = {
    apex,
    soa,
    node(name, queried) {
      if (name.length === apex.length) return apexNode(queried, soa, apexServers, ttls.serversS, startPage)
      const firstEnd = 1 + name.charCodeAt(0)
      const first = name.slice(1, firstEnd)
      if (firstEnd + apex.length === name.length) {
        if (!isLdh(first)) return undefined
        if (reservedLabels.has(first)) return emptyNode
        const site = names.site(first)
        return isInDoubt(names, site) ? unavailableNode : siteNode(first, site, ttls.contentS)
      }
      const labels = labelsOf(name.slice(0, name.length - apex.length) as Name)
      const label = labels.at(-1)!
      if (!reservedLabels.has(label)) {
        const site = siteOf(names, label)
        if (isLdh(label) && isInDoubt(names, site)) return unavailableNode
        const link = labels.length === 2 && first === '_dnslink' ? linkNode(site, ttls.contentS) : undefined
        return link ?? (site && names.service?.(label, childOf(label, apex), name))
      }
      const side = label === 'ns' ? pairLabels.indexOf(labels.at(-2)!) : -1
      if (side >= 0 && labels.length === 2) return pairNode(side)
      if (side >= 0 && labels.length === 3 && tokenPattern.test(first)) return pairNode(side, first)
      if (labels.length > 2) return undefined
      // A resolver may deny all names below a missing one (RFC 8020).
      if (label === 'ns' && isAliasLabel(first)) return emptyNode
      if (label === 'ns') return serverNode(servers(), first, ttls.serversS)
      return isLdh(first) && names.isRoot?.(first) ? addressesNode(first) : undefined
    },
  }
  return withChallenges(zone, names)
}

/** Resolvers ask only port 53, and prefer this NS set to the parent's. A devnet has no edge at that port. */
function atUsualPort(servers: readonly Server[]): readonly Server[] {
  const usual = servers.filter(({ dnsPort = 53 }) => dnsPort === 53)
  return usual.length > 0 ? usual : servers
}

function ringOf(servers: readonly Server[]) {
  return new ServerRing(
    servers.map(({ address: edge, dnsPort = 53, peerKey }) => ({
      edge,
      peerKey,
      address: edge.ipv4 ?? '',
      hasIpv6: edge.ipv6 !== undefined,
      dnsPort,
    })),
  )
}

/** Returns whether `label` has 1 to 63 lower-case letters, digits and inner hyphens. A pattern would take longer. */
function isLdh(label: string): boolean {
  const last = label.length - 1
  for (let at = 0; at <= last; at++) {
    const code = label.charCodeAt(at)
    const isLetterOrDigit = (code >= 0x61 && code <= 0x7a) || (code >= 0x30 && code <= 0x39)
    if (!isLetterOrDigit && (code !== 0x2d || at === 0 || at === last)) return false
  }
  return last >= 0 && last < 63
}

/** Looks up valid labels only. */
function siteOf(names: Names, label: string): Site | undefined {
  return isLdh(label) && !reservedLabels.has(label) ? names.site(label) : undefined
}

export const emptyNode: ZoneNode = { empty: true, rrset: () => undefined }

const unavailableNode: ZoneNode = { empty: false, rrset: () => ({ kind: 'unavailable' }) }

function isInDoubt(names: Names, site: Site | undefined): boolean {
  return site?.contentCid === undefined && names.isStale?.() === true
}

function apexNode(
  apex: Name,
  soa: () => Rrset,
  servers: () => readonly Server[],
  ttlS: number,
  startPage: ZoneNode,
): ZoneNode {
  return {
    empty: false,
    rrset(type) {
      if (type === types.SOA) return soa()
      return type === types.NS ? serverSet(servers().slice(0, serversMax), apex, ttlS) : startPage.rrset(type)
    },
  }
}

/** Returns the NS set of the edges, with their addresses. */
export function serverSet(servers: readonly Server[], apex: Name, ttlS: number): NodeSet {
  if (servers.length === 0) return { kind: 'unavailable' }
  const hosts = servers.map(({ name, address }) => ({ host: hostOf(name, apex), address }))
  return {
    name: apex,
    type: types.NS,
    ttlS,
    signatures: none,
    data: hosts.map(({ host }) => ({ kind: 'host', host })),
    glue: hosts.flatMap(({ host, address }) =>
      [types.A, types.AAAA].flatMap(type =>
        addressData([address], type).map(data => ({ name: host, type, class: classes.IN, ttlS, data })),
      ),
    ),
  }
}

export function hostOf(server: string, apex: Name): Name {
  return childOf(server, childOf('ns', apex))
}

function serverNode(servers: readonly Server[], name: string, ttlS: number): ZoneNode | undefined {
  const server = servers.find(candidate => candidate.name === name)
  if (server === undefined) return undefined
  return { empty: false, rrset: type => dataSet(type, ttlS, addressData([server.address], type)) }
}

function siteNode(label: string, site: Site | undefined, ttlS: number): ZoneNode | undefined {
  if (site === undefined) return undefined
  // A registered name without content exists but has no records.
  return site.contentCid === undefined ? emptyNode : new SiteNode(label, site.contentCid, ttlS)
}

class SiteNode implements ZoneNode {
  readonly empty = false
  readonly #label: string
  readonly #contentCid: string
  readonly #ttlS: number

  constructor(label: string, contentCid: string, ttlS: number) {
    this.#label = label
    this.#contentCid = contentCid
    this.#ttlS = ttlS
  }

  rrset(type: number): NodeSet | undefined {
    if (siteTypes.has(type)) return { kind: 'site', site: this.#label }
    return type === types.TXT ? linkSet(this.#contentCid, this.#ttlS) : undefined
  }
}

function addressesNode(site: string): ZoneNode {
  return { empty: false, rrset: type => (siteTypes.has(type) ? { kind: 'site', site } : undefined) }
}

function linkNode(site: Site | undefined, ttlS: number): ZoneNode | undefined {
  if (site?.contentCid === undefined || site.hasDnslink === false) return undefined
  const { contentCid } = site
  return { empty: false, rrset: type => (type === types.TXT ? linkSet(contentCid, ttlS) : undefined) }
}

/** Returns the TXT record for DNSLink. Long values continue in a second string, which clients join. */
export function linkSet(cid: string, ttlS: number): Rrset {
  const bytes = Buffer.from(`dnslink=/ipfs/${cid}`)
  const strings: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += stringBytesMax) {
    strings.push(bytes.subarray(at, at + stringBytesMax))
  }
  return { name: rootName, type: types.TXT, ttlS, data: [{ kind: 'text', strings }], signatures: none }
}

/** The caller replaces the owner with the name of the question. */
function dataSet(type: number, ttlS: number, data: readonly RecordData[]): Rrset | undefined {
  return data.length === 0 ? undefined : { name: rootName, type, ttlS, data, signatures: none }
}

/** Returns the data of valid addresses of `type` (A or AAAA). */
export function addressData(addresses: readonly EdgeAddress[], type: number): RecordData[] {
  const data: RecordData[] = []
  for (const { ipv4, ipv6 } of addresses) {
    let bytes: Uint8Array | undefined
    if (type === types.A && ipv4 !== undefined) bytes = parseIpv4(ipv4)
    if (type === types.AAAA && ipv6 !== undefined) bytes = parseIpv6(ipv6)
    if (bytes !== undefined) data.push({ kind: 'address', bytes })
  }
  return data
}

export function soaData(
  apex: Name,
  primary: Server | undefined,
  serial: number,
  negativeS: number,
): RecordData {
  return {
    kind: 'authority',
    primary: primary === undefined ? childOf('ns', apex) : hostOf(primary.name, apex),
    mailbox: childOf('hostmaster', apex),
    serial: serial >>> 0,
    ...soaTimes,
    negativeS,
  }
}
