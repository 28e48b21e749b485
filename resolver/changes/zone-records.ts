// Turns the record sets of a domain into the records that its name servers answer with, and that transfers show.
//
// It joins the owner's records with the generated ones, and applies the overrides. The records of a name are made on
// request.

import { SortedMap } from '../../base/sorted-map.ts'
import { types } from '../wire/codes.ts'
import { foldCase, type Name } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import type { LogContent } from './change-log.ts'
import { Delegations, validates } from './delegations.ts'
import { addressRecords, addressSets, type GeneratedSet } from './generated-set.ts'
import { AddressFinder, familyOf, limitedTo } from './host-addresses.ts'
import { nameKey } from './name-index.ts'
import { findOverride, isRemoved } from './overrides.ts'
import { isChosenPerQuery, isMadeByEdges, recordsOfSet, relativeName, singleTypes } from './record-sets.ts'
import { SiteRecords } from './site-records.ts'
import type { CheckedServer, HostAddresses, Server, Surroundings } from './surroundings.ts'

/**
 * Transfers differ from answers by the TTLs that tools have set, and by what answers cannot do without: a tool may
 * delete the address of a name server or the NS set of a child, but edges need both while they serve these zones.
 */
export type Audience = 'answers' | 'transfers'

export interface NameContent {
  readonly records: readonly ResourceRecord[]
  /** Set if the host's addresses are chosen per query. */
  readonly chosen?: HostAddresses | undefined
  /** Whether the HTTPS record is that of a site, and may name its addresses. */
  readonly hasSiteHttps?: boolean
}

/** The data of an HINFO record. A name without any record would vanish at secondaries, and a wildcard would answer. */
const noAddress = { ttlS: 60, data: '"no address" ""' }

/** Whether a primary server has signed the zone, so that nothing may be added. */
export function isPresigned(log: LogContent): boolean {
  return Boolean(log.settings.primary) && log.entriesOf('@', 'RRSIG').length > 0
}

/** The results that take a pass over all hosts of sites. */
export type SiteHosts = Pick<ZoneRecords, 'sites' | 'generated'>

export class ZoneRecords {
  readonly log: LogContent
  readonly around: Surroundings
  readonly isSigned: boolean
  readonly delegations: Delegations
  /** Hosts that serve a site, directly or through a CNAME. */
  readonly sites: ReadonlyMap<Name, string>
  /** Names that exist even if the log lacks them, keyed by `nameKey`. */
  readonly generated: SortedMap<string>
  readonly #addresses: AddressFinder
  readonly #siteRecords: SiteRecords

  /**
   * `log` must have a zone that is not presigned. `known` is an earlier version with the same surroundings, or the
   * hosts of this version as another thread has found them.
   */
  constructor(log: LogContent, around: Surroundings, isSigned: boolean, known?: ZoneRecords | SiteHosts) {
    this.log = log
    this.around = around
    this.isSigned = isSigned
    this.delegations = new Delegations(log, around)
    this.#addresses = new AddressFinder(log, around)
    this.#siteRecords = new SiteRecords(log, around, this.#addresses, isSigned)
    const isOutdated = known instanceof ZoneRecords && !this.#siteRecords.hasHostsOf(known.#siteRecords)
    const hosts = isOutdated ? undefined : known
    this.sites = hosts?.sites ?? this.#siteRecords.findHosts()
    this.generated = hosts?.generated ?? this.#findGenerated()
  }

  /** Returns another version without updating `sites` and `generated`, so that it costs the same in any zone. */
  preview(log: LogContent): ZoneRecords {
    return new ZoneRecords(log, this.around, this.isSigned, { sites: this.sites, generated: this.generated })
  }

  at(name: string, audience: Audience = 'answers'): NameContent {
    const owner = absoluteName(name, this.log.apex)
    const addresses = this.#addresses.own(name)
    const generated = this.#generatedAt(name, owner, addresses).filter(set => this.#isShown(set, audience))
    const isDelegated = generated.some(({ source, type }) => source === 'child' && type === 'NS')
    let records = this.#ownRecords(name)
    if (isDelegated) records = records.filter(({ type }) => type !== types.NS && type !== types.CNAME)
    if (addresses?.kind === 'servers' && !generated.some(({ source }) => source === 'alias'))
      records.push(...serverRecords(owner, addresses))
    for (const set of generated) if (isDelegated || set.source !== 'child') records.push(...set.records)
    if (isDelegated) records = this.#withoutBogusDs(owner, records)
    if (audience === 'transfers') records = this.#withChosenTtls(records, generated)
    const isOfSite = ({ source, type, records }: GeneratedSet) =>
      source === 'site' && type === 'HTTPS' && records.length > 0
    const hasSiteHttps = generated.some(isOfSite) && !isRemoved(this.log, name, 'AAAA')
    return { records, chosen: this.#chosenAt(name, addresses), hasSiteHttps }
  }

  /** Returns the sets that edges would generate at a name, whether or not the zone shows them. */
  generatedAt(name: string): GeneratedSet[] {
    return this.#generatedAt(name, absoluteName(name, this.log.apex), this.#addresses.own(name))
  }

  /** Whether a host has a generated DNSLink, or would have one without overrides. */
  hasLink(name: string): boolean {
    return this.#siteRecords.linkOf(absoluteName(name, this.log.apex)) !== undefined
  }

  /** Returns `generated` without the names that have no records in transfers. */
  transferredNames(): SortedMap<string> {
    let names = this.generated
    for (const owner of this.delegations.owners()) {
      const name = relativeName(owner, this.log.apex)
      if (this.at(name, 'transfers').records.length === 0) names = names.with(nameKey(name), undefined)
    }
    return names
  }

  problems(): string[] {
    const { names } = this.log
    const foreign = names.marked('SITE').flatMap(name => {
      const site = this.log.entriesOf(name, 'SITE')[0]!.data
      if (Object.hasOwn(this.around.sites, site)) return []
      return `${name} cannot show the site ${site}, which is not a name of the domain's owner`
    })
    const clashes = names
      .marked('clash')
      .map(name => `concurrent changes gave ${name} a CNAME beside other records: remove one of them`)
    return [...foreign, ...clashes, ...this.delegations.problems()]
  }

  /** Returns the servers that have a health check. */
  checked(): CheckedServer[] {
    return this.log.names.marked('check').flatMap(name => {
      const host = this.#addresses.own(name)
      const servers = host?.kind === 'servers' ? host.servers : []
      const spares = servers
        .filter(({ entry }) => entry.check === undefined)
        .map(({ address }) => familyOf(address))
      return servers
        .filter(({ entry }) => entry.check !== undefined)
        .map(server => ({ ...server, hasUncheckedSpare: spares.includes(familyOf(server.address)) }))
    })
  }

  /** Returns the addresses that these hosts have here, for the `interim` of the next version. */
  addressesOf(names: readonly string[]): NonNullable<Surroundings['interim']> {
    return names.flatMap(name => {
      const addresses = this.#addresses.find(name)
      return addresses === undefined || addresses.kind === 'unknown' ? [] : [[name, addresses] as const]
    })
  }

  /** Leaves out A and AAAA, which follow from the host's addresses. */
  #ownRecords(name: string): ResourceRecord[] {
    const sets = this.log.names.setsAt(name).filter(set => !isMadeByEdges(set) || set.type === 'NS')
    return sets.flatMap(set => {
      if (set.type === 'A' || set.type === 'AAAA' || (set.type === 'SOA' && name !== '@')) return []
      if (set.type === 'CNAME' && sets.length > 1) return []
      const own = recordsOfSet(set, this.log.apex).slice(0, singleTypes.includes(set.type) ? 1 : undefined)
      return set.type === 'SOA' ? own.map(record => this.#soa(record)) : own
    })
  }

  #generatedAt(name: string, owner: Name, addresses: HostAddresses | undefined): GeneratedSet[] {
    const has = (type: string): boolean => this.log.entriesOf(name, type).length > 0
    const sets = [...this.delegations.setsAt(name, owner), ...this.#siteRecords.textAt(name, owner)]
    if (addresses?.kind === 'site') sets.push(...this.#siteRecords.setsOfHost(name, owner, addresses))
    else if (has('ALIAS')) {
      const records = addresses?.kind === 'servers' ? serverRecords(owner, addresses) : []
      sets.push(...addressSets(records, { source: 'alias', host: name, isDisplaced: false }))
    }
    const isEmpty =
      (has('ALIAS') || has('SITE')) &&
      addresses?.kind !== 'servers' &&
      sets.every(set => set.records.length === 0 || !this.#isShown(set, 'answers')) &&
      this.#ownRecords(name).length === 0
    if (!isEmpty || this.around.hidesHosts) return sets
    const records = recordsOfSet({ name, type: 'HINFO', entries: [noAddress] }, this.log.apex)
    return [...sets, { source: 'placeholder', type: 'HINFO', host: name, records, isDisplaced: false }]
  }

  #isShown({ source, type, host, isDisplaced }: GeneratedSet, audience: Audience): boolean {
    if (isDisplaced) return false
    const isVital = source === 'server' || (source === 'child' && type === 'NS')
    if (source === 'alias' || (isVital && audience === 'answers')) return true
    return !isRemoved(this.log, host, type)
  }

  /** The edges answer for the child, so the DS records of its earlier provider would only make validators reject it. */
  #withoutBogusDs(owner: Name, records: ResourceRecord[]): ResourceRecord[] {
    const ds = records.filter(({ type }) => type === types.DS).map(({ data }) => data)
    if (ds.length === 0 || validates(this.delegations.childAt(owner)!, ds)) return records
    return records.filter(({ type }) => type !== types.DS)
  }

  #withChosenTtls(records: ResourceRecord[], generated: readonly GeneratedSet[]): ResourceRecord[] {
    const ttls = new Map<number, number>()
    for (const { host, type, records } of generated) {
      const override = findOverride(this.log, host, { kind: 'ttl', type })
      if (override !== undefined && records.length > 0) ttls.set(records[0]!.type, override.ttlS)
    }
    return records.map(record =>
      ttls.has(record.type) ? { ...record, ttlS: ttls.get(record.type)! } : record,
    )
  }

  #chosenAt(name: string, addresses: HostAddresses | undefined): HostAddresses | undefined {
    if (addresses?.kind === 'servers')
      return addresses.servers.some(({ entry }) => isChosenPerQuery(entry)) ? addresses : undefined
    return addresses?.kind === 'site' && isRemoved(this.log, name, 'A') ? limitedTo(6, addresses) : addresses
  }

  #findGenerated(): SortedMap<string> {
    const ofSites = [...this.sites.keys()].flatMap(owner => this.#siteRecords.ownersFor(owner))
    let generated = new SortedMap<string>()
    for (const owner of [...ofSites, ...this.delegations.owners()]) {
      const name = relativeName(owner, this.log.apex)
      generated = generated.with(nameKey(name), name)
    }
    return generated
  }

  #soa(record: ResourceRecord): ResourceRecord {
    const { data } = record
    if (data.kind !== 'authority' || this.log.settings.primary) return record
    const serial = (data.serial + this.log.count + this.around.serialOffset) % 2 ** 32
    const chosen = isRemoved(this.log, '@', 'SOA') ? foldCase(data.primary) : undefined
    const primary = this.delegations.primary(chosen)
    const isStored = primary === undefined || primary === chosen
    return { ...record, data: { ...data, serial, primary: isStored ? data.primary : primary } }
  }
}

function serverRecords(
  owner: Name,
  { servers, ttlS }: { servers: readonly Server[]; ttlS: number },
): ResourceRecord[] {
  return [...Map.groupBy(servers, ({ address }) => familyOf(address)).values()].flatMap(family => {
    const usual = family.filter(({ entry }) => !entry.isBackup && entry.weight !== 0)
    return (usual.length > 0 ? usual : family).flatMap(({ address, entry }) =>
      addressRecords(owner, isChosenPerQuery(entry) ? ttlS : entry.ttlS, address),
    )
  })
}
