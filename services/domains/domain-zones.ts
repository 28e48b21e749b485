// Decides which zone answers for each domain, and connects the parts that keep it current.
//
//   1. the zone file that the domain's log names      3. the zone file that the chain names for its site
//   2. the record sets of its log                     4. the generated zone (served-domains.ts)
//
// The first that the owner has set up counts. While an edge cannot serve that one, or cannot know yet whether it
// exists, the domain gets SERVFAIL: an answer from a later one would deny the owner's records.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { memoize } from '../../base/memoize.ts'
import { serverHost } from '../../base/text/server-host.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { namesWithoutImplied } from '../../resolver/changes/implied-records.ts'
import type { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import { type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { siteHostsOf } from '../../resolver/zone/site-hosts.ts'
import { reservedLabels } from '../../resolver/zone/suffix-zone.ts'
import { createUnavailableZone, withoutDenials, type Zone } from '../../resolver/zone/zone.ts'
import type { HealthChecks } from '../health/health-checks.ts'
import { permittedAddresses } from '../health/server-target.ts'
import type { BaseHost, Service } from '../host.ts'
import { admittedListsRoute } from './admitted-lists.ts'
import { AliasTargets } from './alias-targets.ts'
import { BuiltZones, type SignatureEnd } from './built-zones.ts'
import type { CallerKeys } from './caller-keys.ts'
import { type Claimant, logKey } from './change-logs.ts'
import type { ChildZone } from './child-zones.ts'
import { withAddresses } from './claimed-domains.ts'
import { type CheckZoneFile, domainRoutes, type PartnerServers } from './domain-routes.ts'
import { domainStateRoutes } from './domain-states.ts'
import type { Domains } from './domains.ts'
import { historyRoute } from './history-route.ts'
import { InitialSync } from './initial-sync.ts'
import type { DomainSockets } from './io/domain-sockets.ts'
import { LogExchange } from './log-exchange.ts'
import { RecordHealth } from './record-health.ts'
import { findSwitchedHosts, type Proposal, type SwitchedHost } from './switched-hosts.ts'
import { unsharedZonesRoute } from './unshared-zones.ts'
import { ZoneProtocols } from './zone-protocols.ts'
import { ownEdge, ZoneSecrets } from './zone-secrets.ts'

export interface DomainZonesOptions {
  readonly host: BaseHost
  readonly names: Names
  readonly domains: Domains
  /** Absent in a private network. */
  readonly trusted?: Parameters<typeof admittedListsRoute>[3]
  readonly published: Pick<OwnerZones, 'zones' | 'zoneOf' | 'awaits' | 'awaited' | 'onChange'>
  readonly sockets: DomainSockets
  readonly checks: HealthChecks
  readonly checkZoneFile?: CheckZoneFile | undefined
  readonly keys?: CallerKeys | undefined
  readonly partnerServers?: PartnerServers | undefined
}

const roundIntervalMs = 1000
/** Interval at which missing secrets are requested. */
const repairIntervalMs = 5000
const repairsAtOnce = 8
const suffixServersMax = 13
const suffixTtlS = 3600

export class DomainZones implements Service {
  readonly routes: Routes
  readonly exchange: LogExchange
  readonly protocols: ZoneProtocols
  readonly secrets: ZoneSecrets
  readonly healthy: RecordHealth['healthy']
  readonly #options: DomainZonesOptions
  readonly #built: BuiltZones
  readonly #aliases: AliasTargets
  readonly #health: RecordHealth
  readonly #permits: (address: string) => boolean
  readonly #actions: (() => void)[] = []
  #unavailable = new Map<Name, Zone>()
  #zones: readonly Zone[] = []
  /** By served domain, the claimed domains for which it is the closest served one above. */
  #subdomains = new Map<string | undefined, string[]>()
  /** What the subdomains of a domain last read their delegations from. */
  readonly #lastRead = new Map<string, readonly unknown[]>()
  /** Targets of ALIAS records with new addresses. A zone with many of them is still built only once a round. */
  readonly #changedTargets = new Set<string>()
  #sync: InitialSync | undefined
  #partners: ReadonlyMap<string, readonly string[]> = new Map()
  #isStale = true
  #updateAt = 0

  private constructor(options: DomainZonesOptions, secrets: ZoneSecrets, aliases: AliasTargets) {
    const { host, names, domains, sockets } = options
    const { logs } = domains
    const permits = permittedAddresses(host)
    const peers = memoize(
      host.peers.members,
      edges => new Map(edges.map(({ address, peer }) => [address, peer])),
    )
    this.#options = options
    this.#permits = permits
    this.secrets = secrets
    this.#aliases = aliases
    this.#health = new RecordHealth(options.checks, { permits, probe: sockets.probe })
    this.healthy = this.#health.healthy
    this.#built = new BuiltZones({
      host,
      names,
      logs,
      secrets,
      aliases,
      knowledge: {
        healthy: this.#health.healthy,
        rttMs: (edge, client) =>
          peers().has(edge) ? host.peers.rttMs(peers().get(edge)!, client) : undefined,
      },
    })
    this.exchange = new LogExchange(
      host,
      logs,
      () => this.#invalidate(),
      log => secrets.storedIds(log),
    )
    const { exchange } = this
    this.protocols = new ZoneProtocols({
      host,
      logs,
      exchange,
      secrets,
      permits,
      sockets,
      built: this.#built,
      blankOf: domain => this.#blankOf(domain),
    })
    this.routes = {
      ...domainRoutes({
        domains,
        exchange,
        suffix: host.settings['edge.suffix'],
        network: host.networkId,
        isPrivateNetwork: host.isPrivateNetwork,
        now: () => host.clock.now(),
        checkZoneFile: options.checkZoneFile,
        keys: options.keys,
        partnerServers: options.partnerServers,
      }),
      ...domainStateRoutes(domains.stateOf, options.keys),
      ...(host.isPrivateNetwork && historyRoute(host, logs)),
      ...admittedListsRoute(host, domains, options.published, options.trusted),
      ...unsharedZonesRoute(host, exchange),
      ...this.protocols.routes(),
    }
  }

  /** Fault config/unreadable. */
  static async open(options: DomainZonesOptions): Promise<DomainZones> {
    const { host, domains, published } = options
    const aliases = await AliasTargets.open(host, domains.resolver, target =>
      zones.#changedTargets.add(target),
    )
    const zones: DomainZones = new DomainZones(options, await ZoneSecrets.open(host, domains.logs), aliases)
    domains.readParentsFrom(() => zones.zones())
    zones.#updateAll()
    domains.logs.onChange(({ domain }) => {
      zones.#invalidate()
      zones.#updateWithParent(domain)
    })
    domains.onDelegationChange(domain => {
      if (domains.generatedZoneOf(domain) !== undefined) zones.#invalidate()
      zones.#updateWithParent(domain)
    })
    domains.onChange(() => zones.#updateAll())
    host.peers.onChange(() => zones.#postpone())
    published.onChange(() => zones.#postpone())
    host.every(roundIntervalMs, 'updating the zones of domains', async () => zones.#round())
    host.every(repairIntervalMs, 'fetching the secrets of domains', () => zones.#repair())
    zones.#sync = new InitialSync(host, {
      domains,
      exchange: zones.exchange,
      incomplete: () => zones.#incomplete(),
    })
    domains.readSyncFrom(() => zones.syncStatus().isRunning)
    return zones
  }

  /** Returns the zones of owners, as the same array until one changes. */
  zones(): readonly Zone[] {
    if (!this.#isStale) return this.#zones
    this.#isStale = false
    const next = this.#choose()
    const isSame = next.length === this.#zones.length && next.every((zone, i) => zone === this.#zones[i])
    return isSame ? this.#zones : (this.#zones = next)
  }

  problems(): EdgeStatus['domains']['problems'] {
    const { domains } = this.#options
    return domains.confirmed().flatMap(({ claim: { name: domain, owner, site } }) => {
      const unchecked = (this.#built.get(domain)?.checked ?? [])
        .filter(({ address }) => !this.#permits(address))
        .map(({ address }) => `has the server ${address}, which is not checked: see origin.privateNetworks`)
      const problems = [...this.#built.problemsOf(domain), ...this.protocols.problemsOf(domain), ...unchecked]
      if (site === noSite && domains.logs.find({ domain, owner })?.settings.published)
        problems.push('has a zone file, which needs a site: see `inxt domain claim` or `inxt domain import`')
      const listed = (what: string) => ({ domain, site: domains.labelOf(domain) ?? '', what })
      if (domains.logs.isDamaged({ domain, owner }))
        problems.push('has damaged records: see `inxt edge repair`')
      else if (domains.logs.isUnloaded({ domain, owner })) {
        const what = 'is not served, because its records do not fit: give this edge more memory'
        return [...problems.map(listed), { ...listed(what), isUnloaded: true }]
      } else if (domains.logs.isUnstored({ domain, owner }))
        problems.push(
          'has changes that this edge cannot store or read: see its disk, memory and zones.totalBytesMax',
        )
      return problems.map(listed)
    })
  }

  beginSync(): void {
    this.#sync!.begin()
  }

  syncStatus(): InitialSync['status'] {
    return this.#sync!.status
  }

  switchedHosts(proposal: Proposal): Promise<SwitchedHost[]> {
    const edges = this.#options.host.peers.registered()
    return findSwitchedHosts(proposal, {
      ...this.#options,
      isEdge: address => edges.some(edge => edge.address === address || edge.ipv6 === address),
      before: this.#built.get(proposal.domain)?.content,
    })
  }

  /** Sets, by domain, the name servers that its zone lists besides those at the parent. */
  listPartners(servers: ReadonlyMap<string, readonly string[]>): void {
    const before = this.#partners
    this.#partners = servers
    for (const domain of new Set([...before.keys(), ...servers.keys()]))
      if (`${before.get(domain)}` !== `${servers.get(domain)}`) this.#update(domain)
  }

  signatureEnds(): SignatureEnd[] {
    return this.#built.signatureEnds()
  }

  /** Calls `action` when `zones` is about to change. */
  onChange(action: () => void): void {
    this.#actions.push(action)
  }

  #incomplete(): string[] {
    const { host, domains } = this.#options
    const zones = new Map(this.zones().map(zone => [zone.apex, zone]))
    const isIncomplete = (domain: string): boolean => {
      const built = this.#built.get(domain)
      // An edge that the owner has not admitted never gets the keys.
      if (built?.lacksKey) return this.#options.domains.logs.admits(built.log, ownEdge(host))
      return built?.isLookingUp || zones.get(parseName(domain))?.isUnavailable === true
    }
    return domains
      .confirmed()
      .map(({ claim }) => claim.name)
      .filter(isIncomplete)
  }

  #invalidate(): void {
    this.#isStale = true
    for (const action of this.#actions) action()
  }

  /** The next round updates all domains. */
  #postpone(): void {
    this.#invalidate()
    this.#updateAt = 0
  }

  #choose(): Zone[] {
    const { host, domains, published } = this.#options
    const zones = new Map(published.zones().map(zone => [zone.apex, zone]))
    const unavailable = new Map<Name, Zone>()
    const refuse = (apex: Name): void => {
      unavailable.set(apex, this.#unavailable.get(apex) ?? createUnavailableZone(apex))
      zones.set(apex, unavailable.get(apex)!)
    }
    for (const { claim } of domains.confirmed()) {
      const apex = parseName(claim.name)
      const zone = this.#zoneOf(claim.name, zones.get(apex))
      if (zone === 'unavailable') refuse(apex)
      else if (zone !== undefined) zones.set(apex, zone)
    }
    for (const label of published.awaited()) {
      const apex = /^[a-z0-9-]+$/.test(label)
        ? parseName(`${label}.${host.settings['edge.suffix']}`)
        : undefined
      if (apex !== undefined && !reservedLabels.has(label) && published.awaits(label, apex)) refuse(apex)
    }
    this.#unavailable = unavailable
    return [...zones.values()]
  }

  /** `file` is a zone file that is loaded for the domain. Returns undefined if the zone may be generated. */
  #zoneOf(domain: string, file: Zone | undefined): Zone | 'unavailable' | undefined {
    const { host, domains, published } = this.#options
    const { claim, delegation } = domains.confirmedOf(domain)!
    const claimant = { domain, owner: claim.owner }
    const log = domains.logs.find(claimant)
    const built = this.#built.get(domain)?.zone
    if (log?.settings.published) return published.zoneOf(logKey(claimant)) ?? built ?? file ?? 'unavailable'
    if (log?.hasZone) return built ?? 'unavailable'
    if (domains.logs.isUnstored(claimant)) return 'unavailable'
    if (file !== undefined) return file
    const { registry } = host
    const label = registry.labelOf(claim.site)
    // A lookup at time 0 also finds expired names.
    const hasFile = label !== undefined && registry.lookup(label, 0)?.zonehash !== '0x'
    const isAwaited =
      hasFile && (host.sites.ownerOf(label) === undefined || published.awaits(label, parseName(domain)))
    if (isAwaited) return 'unavailable'
    // An added domain gets its records at once, so an edge that was not heard yet probably has them.
    if (claim.site === noSite && this.exchange.unheard().length > 0) return 'unavailable'
    if (this.exchange.hasCaughtUp) return undefined
    // The site stays online over a restart. A log may have begun since, so nothing is denied or left unsigned.
    const isAsBefore = domains.isRestored(claimant) && delegation.ds?.length === 0
    const generated = isAsBefore ? domains.generatedZoneOf(domain) : undefined
    return generated === undefined ? 'unavailable' : withoutDenials(generated)
  }

  #blankOf(domain: string): Claimant | undefined {
    const { domains, published } = this.#options
    const confirmed = domains.confirmedOf(domain)
    if (confirmed === undefined) return undefined
    const file = published.zones().find(({ apex }) => apex === parseName(domain))
    return this.#zoneOf(domain, file) === undefined ? { domain, owner: confirmed.claim.owner } : undefined
  }

  #updateAll(): void {
    const { host, domains } = this.#options
    this.#invalidate()
    // Names expire, and serials count hours.
    this.#updateAt = host.clock.now() + 60_000
    // Anybody can claim any number of names on an open network, so only the served ones are followed there.
    const claims = host.isPrivateNetwork
      ? host.registry.claims()
      : domains.confirmed().map(({ claim }) => claim)
    this.#subdomains = Map.groupBy(new Set(claims.map(({ name }) => name)), domains.parentOf)
    for (const domain of this.#lastRead.keys()) {
      if (domains.confirmedOf(domain)) continue
      this.#lastRead.delete(domain)
      domains.parentChanged(claims.map(({ name }) => name).filter(name => name.endsWith(`.${domain}`)))
    }
    for (const { log } of this.#built.all())
      if (!domains.confirmedOf(log.id.domain)) this.#update(log.id.domain)
    for (const { claim } of domains.confirmed()) this.#update(claim.name)
  }

  #updateWithParent(domain: string): void {
    this.#update(domain)
    const parent = this.#options.domains.parentOf(domain)
    if (parent !== undefined) this.#update(parent)
  }

  /** Owners write what zones are built from, so one zone must stop neither the others nor the start of the edge. */
  #update(domain: string): void {
    try {
      this.#rebuild(domain)
    } catch (err) {
      this.#options.host.log.error({ err, domain }, 'building the zone of a domain failed because of a bug')
    }
  }

  #rebuild(domain: string): void {
    const { domains, published } = this.#options
    const confirmed = domains.confirmedOf(domain)
    const log = confirmed && domains.logs.find({ domain, owner: confirmed.claim.owner })
    const label = confirmed && this.#options.host.registry.labelOf(confirmed.claim.site)
    const ownFile = log?.settings.published ? published.zoneOf(logKey(log.id)) : undefined
    if (log?.hasZone) {
      const delegation = { ...confirmed!.delegation }
      for (const name of (this.#partners.get(domain) ?? []).map(server => parseName(server)))
        if (!delegation.hosts.some(host => host.name === name))
          delegation.hosts = [...delegation.hosts, { name, addresses: [] }]
      if (this.#built.update(log, { ...confirmed!, delegation }, this.#childrenOf(domain))) {
        this.#invalidate()
        this.protocols.zoneChanged(domain)
      }
    } else {
      // The last records stay until the zone file that replaces them is loaded.
      const isAwaited = Boolean(log?.settings.published) && ownFile === undefined
      const isOwn = this.#built.get(domain)?.log.id.owner === confirmed?.claim.owner
      if (!(isAwaited && isOwn) && this.#built.delete(domain)) {
        this.#invalidate()
        this.protocols.forget(domain)
      }
    }
    const file = ownFile ?? (label === undefined ? undefined : published.zoneOf(label))
    const isOfDomain = file !== undefined && nameText(file.apex) === `${domain}.`
    domains.setSites(domain, this.#built.get(domain)?.sites ?? (isOfDomain ? siteHostsOf(file) : undefined))
    const removed = log?.hasZone ? namesWithoutImplied(log) : []
    domains.setUnimplied(
      domain,
      removed.map(name => (name === '@' ? domain : `${name}.${domain}`)),
    )
    this.#informSubdomains(domain, file)
  }

  #childrenOf(domain: string): ChildZone[] {
    const { host, domains, published } = this.#options
    const children = (this.#subdomains.get(domain) ?? []).flatMap((child): ChildZone[] => {
      const confirmed = domains.confirmedOf(child)
      if (confirmed === undefined) return []
      const { hosts, ttlS } = confirmed.delegation
      const log = domains.logs.find({ domain: child, owner: confirmed.claim.owner })
      if (log?.hasZone) return [{ domain: child, hosts, ttlS, log }]
      const key = log?.settings.published ? logKey(log.id) : host.registry.labelOf(confirmed.claim.site)
      if (key === undefined && domains.generatedZoneOf(child) === undefined) return []
      const file = key === undefined ? undefined : published.zoneOf(key)
      return [{ domain: child, hosts, ttlS, zone: file?.apex === parseName(child) ? file : undefined }]
    })
    const suffix = host.settings['edge.suffix']
    if (!host.isPrivateNetwork || domains.parentOf(suffix) !== domain) return children
    // Without NS records, the parent would deny the suffix, and with it the name servers of all domains.
    const live = host.peers.live()
    const hosts = (live.length > 0 ? live : host.peers.registered()).slice(0, suffixServersMax).map(edge => ({
      name: parseName(serverHost(edge.peerKey, suffix)),
      addresses: withAddresses(edge).addresses,
    }))
    return hosts.length === 0 ? children : [...children, { domain: suffix, hosts, ttlS: suffixTtlS }]
  }

  /** Subdomains read their delegation from the zone of `domain`, once resolvers ask the edges for that. */
  #informSubdomains(domain: string, file: Zone | undefined): void {
    const { domains } = this.#options
    const subdomains = this.#subdomains.get(domain)
    const confirmed = domains.confirmedOf(domain)
    if (subdomains === undefined || confirmed === undefined) return void this.#lastRead.delete(domain)
    const isDelegated = confirmed.delegation.pending === undefined
    const sources = [
      isDelegated,
      isDelegated && (this.#built.get(domain)?.zone ?? file),
      this.exchange.hasCaughtUp,
    ]
    if (this.#lastRead.get(domain)?.every((source, i) => source === sources[i])) return
    this.#lastRead.set(domain, sources)
    domains.parentChanged(subdomains)
  }

  #round(): void {
    if (this.#options.host.clock.now() >= this.#updateAt) this.#updateAll()
    for (const domain of this.#built.domainsWithTarget(this.#changedTargets)) this.#update(domain)
    this.#changedTargets.clear()
    this.#aliases.round(this.#built.wantedTargets())
    const { domains, host } = this.#options
    this.#health.round(
      this.#built.all().map(({ log: { id }, checked }) => {
        const claim = checked.length === 0 ? undefined : domains.confirmedOf(id.domain)?.claim
        return { domain: id.domain, site: claim && host.registry.labelOf(claim.site), checked }
      }),
    )
    this.protocols.round()
  }

  async #repair(): Promise<void> {
    const { domains } = this.#options
    await mapConcurrently(domains.logs.all(), repairsAtOnce, async log => {
      if (domains.logs.isKept(log.id) && (await this.secrets.fetchMissing(log))) this.#update(log.id.domain)
    })
  }
}
