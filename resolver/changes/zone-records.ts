// Turns the record sets of a domain into the records that its name servers answer with.
//
// It adds the NS set of the parent, the addresses of sites and those of ALIAS targets. Hosts whose addresses depend on
// the client also get fixed ones, for secondaries and for the NSEC chain. The records of a name are made on request.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { SortedMap } from '../../base/sorted-map.ts'
import { httpsData } from '../selection/https-record.ts'
import { classes, types } from '../wire/codes.ts'
import { childOf, isWithin, type Name, nameBytesMax, nameText, parentOf } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { challengeLabel } from '../zone/acme-challenges.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import { addressData, linkSet } from '../zone/suffix-zone.ts'
import type { Entry } from './change.ts'
import type { ChangeLog, LogContent } from './change-log.ts'
import { hasAddresses, showsClaimedSite } from './implied-records.ts'
import { nameKey, targetOf } from './name-index.ts'
import {
  choiceText,
  isMadeByEdges,
  type RecordSet,
  recordsOfSet,
  relativeName,
  singleTypes,
} from './record-sets.ts'

export { showsClaimedSite }

/** What a zone depends on beside its log. It is plain data, so an edge can compare it with that of the last build. */
export interface Surroundings {
  /** The claim's site; undefined if it is not registered. */
  readonly site: string | undefined
  /** Sites that the domain may serve, each with its content CID or an empty string. */
  readonly sites: Readonly<Record<string, string>>
  /** Sites that get no DNSLink record. */
  readonly unlinked?: readonly string[]
  /** Name servers listed in the parent zone. */
  readonly hosts: readonly { readonly name: Name; readonly addresses: readonly string[] }[]
  readonly hostsTtlS: number
  /** The few edges that represent the network in static records. */
  readonly edges: readonly EdgeAddress[]
  readonly addressTtlS: number
  readonly alpn: readonly string[]
  /** Addresses of ALIAS targets. Unresolved targets are absent. */
  readonly aliases: Readonly<Record<string, readonly string[]>>
  /** Hosts that keep their previous addresses until the target of their new ALIAS is resolved. */
  readonly interim?: readonly (readonly [name: string, addresses: HostAddresses])[]
  readonly serialOffset: number
}

/** One address of a host, with the entry that says when it is chosen. */
export interface Server {
  readonly address: string
  readonly entry: Entry
  /** The host whose record has the health check. Absent without a check. */
  readonly host?: string
}

export interface CheckedServer extends Server {
  /** Whether the host has another address of the same family without a check. */
  readonly hasUncheckedSpare: boolean
}

export type HostAddresses =
  | { readonly kind: 'site'; readonly site: string }
  | { readonly kind: 'servers'; readonly servers: readonly Server[]; readonly ttlS: number }
  | { readonly kind: 'unknown' }

export interface NameContent {
  readonly records: readonly ResourceRecord[]
  /** Set if the host's addresses are chosen per query. */
  readonly chosen?: HostAddresses | undefined
}

/** Number of writes above which recomputing the sites' hosts is faster than comparing. */
const comparedMax = 256
const linkLabel = '_dnslink'
const aliasesMax = 8
const aliasesPerNameMax = 16
const serversMax = 256
/** The data of an HINFO record. A name without any record would vanish at secondaries, and a wildcard would answer. */
const noAddress = { ttlS: 60, data: '"no address" ""' }

/** Returns the hosts outside the zone whose addresses it needs. */
export function aliasTargets(log: ChangeLog): string[] {
  const targets = new Set<string>()
  const seen = new Set<string>()
  const follow = (entry: Entry): void => {
    const name = targetIn(log, entry)
    if (name === undefined) targets.add(entry.data.toLowerCase())
    else if (!seen.has(name)) {
      seen.add(name)
      for (const next of log.entriesOf(name, 'CNAME')) follow(next)
    }
  }
  for (const name of log.names.marked('ALIAS')) log.entriesOf(name, 'ALIAS').forEach(follow)
  return [...targets]
}

/** Returns the name in the zone that an ALIAS or CNAME points to, if that name has addresses here. */
function targetIn(log: LogContent, entry: Entry): string | undefined {
  const name = targetOf(entry, log.apex)
  return name !== undefined && (hasAddresses(log, name) || showsClaimedSite(log, name)) ? name : undefined
}

/** Whether a primary server has signed the zone, so that nothing may be added. */
export function isPresigned(log: LogContent): boolean {
  return Boolean(log.settings.primary) && log.entriesOf('@', 'RRSIG').length > 0
}

/** The results that take a pass over all hosts of sites. */
export type SiteHosts = Pick<ZoneRecords, 'sites' | 'generated'>

export class ZoneRecords {
  /** Hosts that serve a site, directly or through a CNAME. */
  readonly sites: ReadonlyMap<Name, string>
  /** Names that exist even if the log lacks them, keyed by `nameKey`. */
  readonly generated: SortedMap<string>
  readonly #found = new Map<string, HostAddresses | undefined>()
  readonly #log: ChangeLog | LogContent
  readonly #around: Surroundings
  readonly #interim: ReadonlyMap<string, HostAddresses>
  readonly #isSigned: boolean

  /**
   * `log` must have a zone that is not presigned. `known` is an earlier version with the same surroundings, or the
   * hosts of this version as another thread has found them.
   */
  constructor(log: LogContent, around: Surroundings, isSigned: boolean, known?: ZoneRecords | SiteHosts) {
    this.#log = log
    this.#around = around
    this.#interim = new Map(around.interim)
    this.#isSigned = isSigned
    const hosts = known instanceof ZoneRecords && !this.#hasSitesOf(known) ? undefined : known
    this.sites = hosts?.sites ?? this.#findSites()
    this.generated = hosts?.generated ?? this.#findGenerated()
  }

  at(name: string): NameContent {
    const { apex, settings } = this.#log
    const owner = absoluteName(name, apex)
    const sets = this.#setsAt(name)
    const records: ResourceRecord[] = []
    for (const set of sets) {
      if (set.type === 'A' || set.type === 'AAAA' || (set.type === 'SOA' && name !== '@')) continue
      if (set.type === 'CNAME' && sets.length > 1) continue
      const own = recordsOfSet(set, apex).slice(0, singleTypes.includes(set.type) ? 1 : undefined)
      for (const record of own) records.push(set.type === 'SOA' ? this.#soa(record) : record)
    }
    const addresses = this.#ownAddresses(name)
    if (addresses?.kind === 'site') records.push(...this.#siteRecords(name, owner, addresses.site))
    if (addresses?.kind === 'servers')
      records.push(...serverRecords(owner, addresses.servers, addresses.ttlS))
    if (name === '@' && (!settings.primary || this.#log.entriesOf('@', 'NS').length === 0)) {
      const data = this.#around.hosts.map(({ name }): RecordData => ({ kind: 'host', host: name }))
      records.push(...recordsWith(apex, types.NS, this.#around.hostsTtlS, data))
    }
    if (this.generated.get(nameKey(name)) !== undefined)
      records.push(...this.#generatedAt(name, owner, records))
    if (records.length === 0 && sets.some(({ type }) => type === 'ALIAS' || type === 'SITE'))
      records.push(...recordsOfSet({ name, type: 'HINFO', entries: [noAddress] }, apex))
    const isFixed =
      addresses?.kind === 'servers' && addresses.servers.every(({ entry }) => choiceText(entry) === '')
    return { records, chosen: isFixed ? undefined : addresses }
  }

  problems(): string[] {
    const { names } = this.#log
    const foreign = names.marked('SITE').flatMap(name => {
      const site = this.#log.entriesOf(name, 'SITE')[0]!.data
      if (Object.hasOwn(this.#around.sites, site)) return []
      return `${name} cannot show the site ${site}, which is not a name of the domain's owner`
    })
    const clashes = names
      .marked('clash')
      .map(name => `concurrent changes gave ${name} a CNAME beside other records: remove one of them`)
    return [...foreign, ...clashes]
  }

  /** Returns the servers that have a health check. */
  checked(): CheckedServer[] {
    return this.#log.names.marked('check').flatMap(name => {
      const host = this.#ownAddresses(name)
      const servers = host?.kind === 'servers' ? host.servers : []
      const isIpv6 = ({ address }: Server): boolean => address.includes(':')
      const spares = servers.filter(({ entry }) => entry.check === undefined).map(isIpv6)
      return servers
        .filter(({ entry }) => entry.check !== undefined)
        .map(server => ({ ...server, hasUncheckedSpare: spares.includes(isIpv6(server)) }))
    })
  }

  /** Returns the addresses that these hosts have here, for the `interim` of the next version. */
  addressesOf(names: readonly string[]): NonNullable<Surroundings['interim']> {
    return names.flatMap(name => {
      const addresses = this.#findAddresses(name, aliasesMax)
      return addresses === undefined || addresses.kind === 'unknown' ? [] : [[name, addresses] as const]
    })
  }

  #setsAt(name: string): RecordSet[] {
    const { names, settings } = this.#log
    return names.setsAt(name).filter(set => !isMadeByEdges(set) || (settings.primary && set.type === 'NS'))
  }

  /** A name with a CNAME has no addresses of its own. */
  #ownAddresses(name: string): HostAddresses | undefined {
    const sets = this.#setsAt(name)
    return sets.length === 1 && sets[0]!.type === 'CNAME' ? undefined : this.#findAddresses(name, aliasesMax)
  }

  #siteOf(name: string): string | undefined {
    const addresses = this.#findAddresses(name, aliasesMax)
    return addresses?.kind === 'site' ? addresses.site : undefined
  }

  /** Relies on every alias in a chain to a site serving that site too: a name without one affects no other. */
  #hasSitesOf(earlier: ZoneRecords): boolean {
    const log = this.#log
    if (log.settings !== earlier.#log.settings || this.#isSigned !== earlier.#isSigned) return false
    if (!('since' in log && 'since' in earlier.#log)) return false
    const { added, forgotten } = log.since(earlier.#log)
    const changes = [...added, ...forgotten]
    if (added.some(({ isComplete }) => isComplete)) return false
    if (changes.reduce((sum, { writes }) => sum + writes.length, 0) > comparedMax) return false
    const names = new Set(['@', 'www', ...changes.flatMap(({ writes }) => writes.map(({ name }) => name))])
    const roleOf = (records: ZoneRecords, name: string): string | undefined => {
      const site = records.#siteOf(name)
      const aliases = [...records.#log.entriesOf(name, 'ALIAS'), ...records.#log.entriesOf(name, 'CNAME')]
      const named = records.#log.entriesOf(name, 'SITE')[0]?.data
      return site && [site, named, records.#ownAddresses(name)?.kind, aliases.map(({ data }) => data)].join()
    }
    return [...names].every(name => roleOf(this, name) === roleOf(earlier, name))
  }

  #findSites(): Map<Name, string> {
    const { apex, names } = this.#log
    const sites = new Map<Name, string>()
    const candidates = new Set([
      '@',
      ...(apex.length + 4 <= nameBytesMax ? ['www'] : []),
      ...names.marked('SITE'),
      ...this.#interim.keys(),
    ])
    for (const name of candidates) {
      const site = this.#siteOf(name)
      if (site === undefined) continue
      sites.set(absoluteName(name, apex), site)
      for (const alias of names.marked(`to ${name}`)) candidates.add(alias)
    }
    return sites
  }

  #findGenerated(): SortedMap<string> {
    const { apex } = this.#log
    let generated = new SortedMap<string>()
    const add = (owner: Name): void => {
      const name = relativeName(owner, apex)
      generated = generated.with(nameKey(name), name)
    }
    for (const owner of this.sites.keys()) {
      if (relativeName(owner, apex) === 'www') add(owner)
      if (this.#linkOf(owner) !== undefined) add(childOf(linkLabel, owner))
      if (owner.startsWith('\x01*') && this.#hasChallenge(parentOf(owner)))
        add(childOf(challengeLabel, parentOf(owner)))
    }
    for (const { name, addresses } of this.#around.hosts)
      if (name !== apex && isWithin(name, apex) && addresses.length > 0) add(name)
    return generated
  }

  #generatedAt(name: string, owner: Name, own: readonly ResourceRecord[]): ResourceRecord[] {
    const { hosts, hostsTtlS, addressTtlS } = this.#around
    const parent = parentOf(owner)
    const isLabel = (label: string): boolean => name.split('.', 1)[0] === label
    const servers = hasAddresses(this.#log, name) ? [] : hosts.filter(host => host.name === owner)
    const records = servers.flatMap(host =>
      host.addresses.flatMap(one => addressRecords(owner, hostsTtlS, one)),
    )
    const content = isLabel(linkLabel) && this.#log.names.setsAt(name).length === 0 && this.#linkOf(parent)
    if (content)
      records.push(...recordsWith(owner, types.TXT, addressTtlS, linkSet(content, addressTtlS).data))
    const isTaken = own.some(({ type }) => type === types.TXT || type === types.CNAME)
    if (isLabel(challengeLabel) && !isTaken && this.#hasChallenge(parent))
      records.push(
        ...recordsWith(owner, types.TXT, 1, [{ kind: 'text', strings: [Buffer.from('no challenge')] }]),
      )
    return records
  }

  /** Returns the CID that the DNSLink record of a host names, if it has one. */
  #linkOf(owner: Name): string | undefined {
    const name = relativeName(owner, this.#log.apex)
    if (name.startsWith('*') || owner.length + linkLabel.length >= nameBytesMax) return undefined
    const addresses = this.#ownAddresses(name)
    if (addresses?.kind !== 'site' || this.#around.unlinked?.includes(addresses.site)) return undefined
    return this.#around.sites[addresses.site] || undefined
  }

  /** Resolvers may use a cached NSEC record to deny a name (RFC 8198), so the name of a challenge must always exist. */
  #hasChallenge(parent: Name): boolean {
    const fits = parent.length + challengeLabel.length < nameBytesMax
    return this.#isSigned && fits && this.sites.has(childOf('*', parent))
  }

  /** Many aliases may lead to one name, so its result is kept. */
  #keptAddresses(name: string, aliasesLeft: number): HostAddresses | undefined {
    const key = `${aliasesLeft} ${name}`
    if (!this.#found.has(key)) this.#found.set(key, this.#findAddresses(name, aliasesLeft))
    return this.#found.get(key)
  }

  #findAddresses(name: string, aliasesLeft: number): HostAddresses | undefined {
    const log = this.#log
    const { sites, site: claimed } = this.#around
    const named = log.entriesOf(name, 'SITE')[0]?.data
    if (named !== undefined && Object.hasOwn(sites, named)) return { kind: 'site', site: named }
    if (showsClaimedSite(log, name))
      return claimed && sites[claimed] ? { kind: 'site', site: claimed } : undefined
    const own = [...log.entriesOf(name, 'A'), ...log.entriesOf(name, 'AAAA')]
    const serverOf = (address: string, entry: Entry): Server =>
      entry.check === undefined
        ? { address, entry }
        : { address, entry, host: nameText(absoluteName(name, log.apex)).slice(0, -1).toLowerCase() }
    const servers = own.map(entry => serverOf(entry.data, entry))
    const aliases = [...log.entriesOf(name, 'ALIAS'), ...(own.length > 0 ? [] : log.entriesOf(name, 'CNAME'))]
    let isUnknown = false
    for (const alias of aliasesLeft > 0 ? aliases.slice(0, aliasesPerNameMax) : []) {
      // Only a single alias is followed further, so that the work does not multiply.
      const found = this.#targetOf(
        alias,
        aliases.length === 1 ? aliasesLeft - 1 : Math.min(aliasesLeft - 1, 1),
      )
      if (found?.kind === 'site' && aliases.length + own.length === 1) return found
      isUnknown ||= found?.kind === 'unknown'
      for (const server of found?.kind === 'servers' ? found.servers : [])
        servers.push(
          choiceText(alias) === ''
            ? { ...server, entry: { ...server.entry, ttlS: alias.ttlS } }
            : serverOf(server.address, alias),
        )
    }
    if (servers.length === 0) return isUnknown ? (this.#interim.get(name) ?? { kind: 'unknown' }) : undefined
    servers.length = Math.min(servers.length, serversMax)
    return { kind: 'servers', servers, ttlS: Math.min(...servers.map(({ entry }) => entry.ttlS)) }
  }

  #targetOf(alias: Entry, aliasesLeft: number): HostAddresses | undefined {
    const inside = targetIn(this.#log, alias)
    if (inside !== undefined) return this.#keptAddresses(inside, aliasesLeft)
    const addresses = this.#around.aliases[alias.data.toLowerCase()]
    if (addresses === undefined) return { kind: 'unknown' }
    return {
      kind: 'servers',
      servers: addresses.map(address => ({ address, entry: alias })),
      ttlS: alias.ttlS,
    }
  }

  #siteRecords(name: string, owner: Name, site: string): ResourceRecord[] {
    const { edges, addressTtlS, alpn, sites } = this.#around
    const records = [types.A, types.AAAA].flatMap(type =>
      recordsWith(owner, type, addressTtlS, addressData(edges, type)),
    )
    // A browser that has seen an HTTPS record insists on TLS, and a wildcard certificate covers one label only.
    if (sites[site] === '' || name.startsWith('*') || this.#log.entriesOf(name, 'HTTPS').length > 0)
      return records
    const ports = edges.map(({ httpsPort }) => ({ httpsPort }))
    return [...records, ...recordsWith(owner, types.HTTPS, addressTtlS, httpsData(ports, alpn))]
  }

  /** Tools send updates to the primary that the SOA names. */
  #soa(record: ResourceRecord): ResourceRecord {
    const { data } = record
    const { hosts, serialOffset } = this.#around
    if (data.kind !== 'authority' || this.#log.settings.primary) return record
    const serial = (data.serial + this.#log.count + serialOffset) % 2 ** 32
    const primary = hosts.find(({ name }) => isWithin(name, this.#log.apex)) ?? hosts[0]
    return { ...record, data: { ...data, serial, primary: primary?.name ?? data.primary } }
  }
}

function serverRecords(owner: Name, servers: readonly Server[], ttlS: number): ResourceRecord[] {
  return [...Map.groupBy(servers, ({ address }) => address.includes(':')).values()].flatMap(family => {
    const usual = family.filter(({ entry }) => !entry.isBackup && entry.weight !== 0)
    return (usual.length > 0 ? usual : family).flatMap(({ address, entry }) =>
      addressRecords(owner, choiceText(entry) === '' ? entry.ttlS : ttlS, address),
    )
  })
}

function addressRecords(owner: Name, ttlS: number, address: string): ResourceRecord[] {
  const bytes = parseIpv4(address) ?? parseIpv6(address)
  if (bytes === undefined) return []
  return recordsWith(owner, bytes.length === 4 ? types.A : types.AAAA, ttlS, [{ kind: 'address', bytes }])
}

function recordsWith(name: Name, type: number, ttlS: number, all: readonly RecordData[]): ResourceRecord[] {
  return all.map(data => ({ name, type, class: classes.IN, ttlS, data }))
}
