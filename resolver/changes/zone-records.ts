// Turns the record sets of a domain into the records that its name servers answer with.
//
// It adds the NS set of the parent, the addresses of sites and those of ALIAS targets. Hosts whose addresses depend on
// the client also get fixed ones, for secondaries and for the NSEC chain.

import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { httpsData } from '../selection/https-record.ts'
import { classes, types } from '../wire/codes.ts'
import { childOf, foldCase, isWithin, type Name, nameBytesMax } from '../wire/name.ts'
import type { RecordData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import { addressData, linkSet } from '../zone/suffix-zone.ts'
import type { Entry } from './change.ts'
import type { ChangeLog } from './change-log.ts'
import {
  addressKinds,
  choiceText,
  dataOfEntry,
  isMadeByEdges,
  type RecordSet,
  recordsOfSet,
  relativeName,
  singleTypes,
} from './record-sets.ts'

/** What a zone depends on beside its log. It is plain data, so an edge can compare it with that of the last build. */
export interface Surroundings {
  /** The claim names this site. It is undefined if the site is not registered. */
  readonly site: string | undefined
  /** These are the sites that the domain may show, each with the CID of its content or an empty text. */
  readonly sites: Readonly<Record<string, string>>
  /** The parent names these servers. */
  readonly hosts: readonly { readonly name: Name; readonly addresses: readonly string[] }[]
  readonly hostsTtlS: number
  /** These few edges stand for all in fixed records. */
  readonly edges: readonly EdgeAddress[]
  readonly addressTtlS: number
  readonly alpn: readonly string[]
  /** These are the addresses of ALIAS targets. A target is missing while they are unknown. */
  readonly aliases: Readonly<Record<string, readonly string[]>>
  /** This is added to the serial. */
  readonly serialOffset: number
}

/** One address of a host, with the entry that says when it is chosen. */
export interface Server {
  readonly address: string
  readonly entry: Entry
}

export type HostAddresses =
  | { readonly kind: 'site'; readonly site: string }
  | { readonly kind: 'servers'; readonly servers: readonly Server[]; readonly ttlS: number }
  | { readonly kind: 'unknown' }

const aliasesMax = 8
const aliasesPerNameMax = 16
const serversMax = 256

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
  for (const { type, entries } of log.sets.values()) if (type === 'ALIAS') entries.forEach(follow)
  return [...targets]
}

/** Returns the name in the zone that an ALIAS or CNAME points to, if that name has addresses here. */
function targetIn(log: ChangeLog, entry: Entry): string | undefined {
  const data = dataOfEntry('CNAME', entry)
  const target = data.kind === 'host' ? foldCase(data.host) : undefined
  if (target === undefined || !isWithin(target, log.apex)) return undefined
  const name = relativeName(target, log.apex)
  return hasAddresses(log, name) || showsClaimedSite(log, name) ? name : undefined
}

function hasAddresses(log: ChangeLog, name: string): boolean {
  return addressKinds.some(type => log.entriesOf(name, type).length > 0)
}

/** The domain and its `www` show the site of the claim, unless the owner's records say otherwise. */
export function showsClaimedSite(log: ChangeLog, name: string): boolean {
  if (hasAddresses(log, name) || log.settings.primary) return false
  if (name !== 'www') return name === '@'
  const isTaken = log.entriesOf('www', 'NS').length + log.entriesOf('@', 'DNAME').length > 0
  return !isTaken && !hasAddresses(log, '*') && log.apex.length + 4 <= nameBytesMax
}

/** Whether a primary server has signed the zone, so that nothing may be added. */
export function isPresigned(log: ChangeLog): boolean {
  return Boolean(log.settings.primary) && log.entriesOf('@', 'RRSIG').length > 0
}

export class ZoneRecords {
  readonly records: ResourceRecord[] = []
  /** The addresses of these hosts are chosen for each query. */
  readonly chosen = new Map<Name, HostAddresses>()
  /** These hosts show a site, also through a CNAME. */
  readonly sites = new Map<Name, string>()
  readonly problems: string[] = []
  readonly #found = new Map<string, HostAddresses | undefined>()
  readonly #log: ChangeLog
  readonly #around: Surroundings
  readonly #byName: ReadonlyMap<string, readonly RecordSet[]>

  /** `log` must have a zone. */
  constructor(log: ChangeLog, around: Surroundings) {
    this.#log = log
    this.#around = around
    this.#byName = Map.groupBy(log.recordSets(), ({ name }) => name)
    if (isPresigned(log)) {
      this.records = log.recordSets().flatMap(set => recordsOfSet(set, log.apex))
      return
    }
    for (const name of new Set(['@', ...this.#byName.keys()])) this.#addName(name)
    if (!this.#byName.has('www') && showsClaimedSite(log, 'www')) this.#addName('www')
    this.#addNameServers()
  }

  #addName(name: string): void {
    const { apex, settings } = this.#log
    const owner = absoluteName(name, apex)
    const all = this.#byName.get(name) ?? []
    const sets = all.filter(set => !isMadeByEdges(set) || (settings.primary && set.type === 'NS'))
    const addresses = this.#addressesOf(name, aliasesMax)
    if (addresses?.kind === 'site') this.sites.set(owner, addresses.site)
    for (const set of sets) {
      if (set.type === 'A' || set.type === 'AAAA' || (set.type === 'SOA' && name !== '@')) continue
      if (set.type === 'CNAME' && sets.length > 1) {
        this.problems.push(`concurrent changes gave ${name} a CNAME beside other records: remove one of them`)
        continue
      }
      const records = recordsOfSet(set, apex).slice(0, singleTypes.includes(set.type) ? 1 : undefined)
      for (const record of records) this.records.push(set.type === 'SOA' ? this.#soa(record) : record)
    }
    if (addresses === undefined || sets.some(({ type }) => type === 'CNAME' && sets.length === 1)) return
    if (addresses.kind === 'site') this.#addSite(name, owner, addresses.site)
    if (addresses.kind === 'servers') this.#addServers(owner, addresses.servers, addresses.ttlS)
    const isFixed =
      addresses.kind === 'servers' && addresses.servers.every(({ entry }) => choiceText(entry) === '')
    if (!isFixed) this.chosen.set(owner, addresses)
  }

  /** Many aliases may lead to one name, so its result is kept. */
  #addressesOf(name: string, aliasesLeft: number): HostAddresses | undefined {
    const key = `${aliasesLeft} ${name}`
    if (!this.#found.has(key)) this.#found.set(key, this.#findAddresses(name, aliasesLeft))
    return this.#found.get(key)
  }

  #findAddresses(name: string, aliasesLeft: number): HostAddresses | undefined {
    const log = this.#log
    const { sites, site: claimed } = this.#around
    const named = log.entriesOf(name, 'SITE')[0]?.data
    if (named !== undefined && Object.hasOwn(sites, named)) return { kind: 'site', site: named }
    if (named !== undefined && aliasesLeft === aliasesMax)
      this.problems.push(`${name} cannot show the site ${named}, which is not a name of the domain's owner`)
    if (showsClaimedSite(log, name))
      return claimed && sites[claimed] ? { kind: 'site', site: claimed } : undefined
    const own = [...log.entriesOf(name, 'A'), ...log.entriesOf(name, 'AAAA')]
    const servers = own.map(entry => ({ address: entry.data, entry }))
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
      for (const { address, entry } of found?.kind === 'servers' ? found.servers : [])
        servers.push({ address, entry: choiceText(alias) === '' ? { ...entry, ttlS: alias.ttlS } : alias })
    }
    if (servers.length === 0) return isUnknown ? { kind: 'unknown' } : undefined
    servers.length = Math.min(servers.length, serversMax)
    return { kind: 'servers', servers, ttlS: Math.min(...servers.map(({ entry }) => entry.ttlS)) }
  }

  #targetOf(alias: Entry, aliasesLeft: number): HostAddresses | undefined {
    const inside = targetIn(this.#log, alias)
    if (inside !== undefined) return this.#addressesOf(inside, aliasesLeft)
    const addresses = this.#around.aliases[alias.data.toLowerCase()]
    if (addresses === undefined) return { kind: 'unknown' }
    return {
      kind: 'servers',
      servers: addresses.map(address => ({ address, entry: alias })),
      ttlS: alias.ttlS,
    }
  }

  #addServers(owner: Name, servers: readonly Server[], ttlS: number): void {
    for (const family of Map.groupBy(servers, ({ address }) => address.includes(':')).values()) {
      const usual = family.filter(({ entry }) => !entry.isBackup && entry.weight !== 0)
      for (const { address, entry } of usual.length > 0 ? usual : family)
        this.#addAddress(owner, choiceText(entry) === '' ? entry.ttlS : ttlS, address)
    }
  }

  #addSite(name: string, owner: Name, site: string): void {
    const { edges, addressTtlS, alpn, sites } = this.#around
    for (const type of [types.A, types.AAAA]) this.#add(owner, type, addressTtlS, addressData(edges, type))
    const content = sites[site]!
    // A browser that has seen an HTTPS record insists on TLS, and a wildcard certificate covers one label only.
    if (content === '' || name.startsWith('*')) return
    const ports = edges.map(({ httpsPort }) => ({ httpsPort }))
    if (this.#log.entriesOf(name, 'HTTPS').length === 0)
      this.#add(owner, types.HTTPS, addressTtlS, httpsData(ports, alpn))
    if (owner.length + 9 > nameBytesMax) return
    const link = childOf('_dnslink', owner)
    if (!this.#byName.has(relativeName(link, this.#log.apex)))
      this.#add(link, types.TXT, addressTtlS, linkSet(content, addressTtlS).data)
  }

  #addNameServers(): void {
    const { apex, settings } = this.#log
    const { hosts, hostsTtlS } = this.#around
    if (!settings.primary || this.#log.entriesOf('@', 'NS').length === 0) {
      const data = hosts.map(({ name }): RecordData => ({ kind: 'host', host: name }))
      this.#add(apex, types.NS, hostsTtlS, data)
    }
    for (const { name, addresses } of hosts) {
      if (name === apex || !isWithin(name, apex) || hasAddresses(this.#log, relativeName(name, apex)))
        continue
      for (const address of addresses) this.#addAddress(name, hostsTtlS, address)
    }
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

  #addAddress(owner: Name, ttlS: number, address: string): void {
    const bytes = parseIpv4(address) ?? parseIpv6(address)
    if (bytes !== undefined)
      this.#add(owner, bytes.length === 4 ? types.A : types.AAAA, ttlS, [{ kind: 'address', bytes }])
  }

  #add(name: Name, type: number, ttlS: number, all: readonly RecordData[]): void {
    for (const data of all) this.records.push({ name, type, class: classes.IN, ttlS, data })
  }
}
