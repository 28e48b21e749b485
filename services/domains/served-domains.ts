// The custom domains that an edge serves, indexed for every query: zones for DNS, labels for HTTP.

import { isFault } from '../../base/fault.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import type { Change, ClaimStatus, ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import {
  type Delegation,
  type Security,
  securityOf,
  signingKeys,
} from '../../resolver/delegation/evaluate-claims.ts'
import { withSource } from '../../resolver/replica/zone-sources.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { withServices } from '../../resolver/zone/dns-sd-zones.ts'
import {
  createDomainZone,
  type DomainZoneOptions,
  withSiteAndServices,
} from '../../resolver/zone/domain-zone.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import type { Ttls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { closestDomain, type DomainSites, siteInDomain } from './domain-sites.ts'

export type ServedDomains = ReturnType<typeof createServedDomains>

import { setAt } from '../../resolver/dnssec/child-delegations.ts'

export interface ServedDomainsOptions {
  readonly registry: Pick<Registry, 'labelOf'>
  readonly names: Names
  readonly ttls: Ttls
}

interface Served {
  readonly confirmed: ConfirmedClaim<ClaimEntry>
  /** Undefined without a site, and while that is not registered. */
  readonly label: string | undefined
  readonly zone: Zone | undefined
}

/** Returns undefined if the domain is so long that names of a site do not fit below it. */
function zoneOf({ names, ttls, ...source }: DomainZoneOptions): Zone | undefined {
  try {
    const zone = withServices(createDomainZone({ ...source, names, ttls }), source.site, names)
    return withSource(zone, { kind: 'generated', ...source })
  } catch (error) {
    if (isFault(error, 'name/invalid')) return undefined
    throw error
  }
}

export function createServedDomains({ registry, names, ttls }: ServedDomainsOptions) {
  const served = new Map<string, Served>()
  const actions = new Set<() => void>()
  const labelActions = new Set<() => void>()
  const delegationActions = new Set<(domain: string) => void>()
  const sites = new Map<string, { given: ReadonlyMap<Name, string>; byHost: ReadonlyMap<string, string> }>()
  /** By domain, the hosts whose implied records the owner has removed. */
  const unimplied = new Map<string, readonly string[]>()
  let isSyncing = (): boolean => false
  let own: readonly Zone[] = []
  let ownByApex: ReadonlyMap<Name, Zone> = new Map()
  let all: readonly Zone[] | undefined
  const put = (domain: string, confirmed: ConfirmedClaim<ClaimEntry>): void => {
    const label = registry.labelOf(confirmed.claim.site)
    const { hosts, ttlS } = confirmed.delegation
    // Without a site, an empty zone would deny the records that are about to be imported, or those of its parent.
    const hasZone = label !== undefined || (confirmed.claim.site !== noSite && confirmed.claim.isAdded)
    const zone = hasZone ? zoneOf({ domain, site: label, names, hosts, ttlS, ttls }) : undefined
    served.set(domain, { confirmed, label, zone })
  }
  const changed = (): void => {
    all = undefined
    for (const action of [...actions, ...labelActions]) action()
  }
  const parentOf = (name: string): string | undefined =>
    name.includes('.') ? closestDomain(served, name.slice(name.indexOf('.') + 1)) : undefined
  const awaitsZone = (domain: string): boolean =>
    !sites.has(domain) && served.get(domain)!.confirmed.claim.site === noSite
  /** The hosts of an added domain stay with its parent until it has a zone, as they do in DNS. */
  const domainOf = (host: string): string | undefined => {
    let domain = closestDomain(served, host)
    while (domain !== undefined && awaitsZone(domain)) domain = parentOf(domain)
    return domain
  }
  const keepsSite = ({ domain, before, after }: Change<ClaimEntry>): boolean =>
    after !== undefined &&
    after.claim === before?.claim &&
    registry.labelOf(after.claim.site) === served.get(domain)?.label
  const zones = (ownZones: readonly Zone[]): readonly Zone[] => {
    if (all !== undefined && ownZones === own) return all
    if (ownZones !== own) ownByApex = new Map(ownZones.map(zone => [zone.apex, zone]))
    own = ownZones
    const generated = [...served.values()]
      .flatMap(({ zone }) => zone ?? [])
      .filter(({ apex }) => !ownByApex.has(apex))
    return (all = [...ownZones, ...generated])
  }
  const sitesOf = (domain: string): DomainSites => ({
    label: unimplied.get(domain)?.length === impliedNames.length ? undefined : served.get(domain)!.label,
    byHost: sites.get(domain)?.byHost,
  })
  const keysOf = (apex: Name): Uint8Array[] => {
    const keys = ownByApex.get(apex)?.node(apex, apex)?.rrset(types.DNSKEY)
    return keys !== undefined && 'data' in keys ? keys.data.map(dataOctets) : []
  }
  const signingKeysOf = (apex: Name): Uint8Array[] => {
    const set = setAt(ownByApex.get(apex)?.node(apex, apex), types.DNSKEY)
    return signingKeys(keysOf(apex), set?.signatures.map(dataOctets) ?? [])
  }
  /** The keys of a zone that has not arrived are unknown, so its DS record may well be right. */
  const securityWith = (keys: typeof keysOf, domain: string, ds: Delegation['ds']): Security => {
    const apex = parseName(domain)
    const zone = ownByApex.get(apex) ?? (isSyncing() ? undefined : served.get(domain)?.zone)
    const security = securityOf(apex, ds, keys(apex))
    return security === 'bogus' && (zone === undefined || zone.isUnavailable) ? 'unclear' : security
  }
  const securityAtEdges = ({ domain, confirmed }: ClaimStatus, ds = confirmed?.delegation.ds): Security =>
    confirmed === undefined ? 'unclear' : securityWith(signingKeysOf, domain, ds)
  return {
    change(changes: readonly Change<ClaimEntry>[]): void {
      const isOnlyDelegations = changes.every(keepsSite)
      for (const { domain, after } of changes) {
        if (after !== undefined) put(domain, after)
        else for (const map of [served, sites, unimplied]) map.delete(domain)
      }
      if (!isOnlyDelegations) {
        changed()
        return
      }
      for (const { domain } of changes) {
        if (served.get(domain)!.zone !== undefined) all = undefined
        for (const action of delegationActions) action(domain)
      }
    },
    /** Call it after names were registered, because a claim may precede the registration of its site. */
    relabel(): void {
      const found = [...served.values()].filter(
        ({ confirmed, label }) => label === undefined && registry.labelOf(confirmed.claim.site) !== undefined,
      )
      for (const { confirmed } of found) put(confirmed.claim.name, confirmed)
      if (found.length > 0) changed()
    },
    /** Returns the label of the site for a served domain or a name below one. */
    labelOf(host: string): string | undefined {
      const domain = domainOf(host)
      return domain === undefined ? undefined : siteInDomain(host, domain, sitesOf(domain))
    },
    sitesByDomain(): Map<string, DomainSites> {
      const withZone = [...served.keys()].filter(domain => !awaitsZone(domain))
      return new Map(withZone.map(domain => [domain, sitesOf(domain)]))
    },
    /** Returns the hosts that show each site, with the claim of their domain. */
    hostsBySite() {
      const hosts = [...served].flatMap(([domain, { confirmed }]) => {
        const shown = sitesOf(domain)
        const named = new Set([domain, `www.${domain}`, ...(shown.byHost?.keys() ?? [])])
        return Array.from(named, host => ({
          host,
          claim: confirmed.claim,
          site: siteInDomain(host, domain, shown),
        }))
      })
      return Map.groupBy(hosts, ({ site }) => site)
    },
    /** Returns the hosts and wildcards of a delegated domain that may show a site, first the domain and its `www`. */
    delegatedHostsOf(domain: string): string[] {
      if (!served.has(domain) || served.get(domain)!.confirmed.delegation.pending) return []
      const named = sites.get(domain)?.byHost
      const first = [domain, `www.${domain}`].filter(host => named?.has(host) ?? true)
      return [...new Set([...first, ...(named?.keys() ?? [])])]
    },
    /** Returns the sites that the hosts of a served domain show. */
    shownSites(domain: string): string[] {
      const { label, byHost } = sitesOf(domain)
      return [...new Set(byHost?.values() ?? (label === undefined ? [] : [label]))].sort()
    },
    /** Whether DNS names the edges for a host or a wildcard, so that it needs a certificate. */
    announces(host: string): boolean {
      const domain = domainOf(host)
      if (domain === undefined) return false
      if (sites.get(domain)?.byHost.has(host)) return true
      const isImplied =
        (host === domain || host === `www.${domain}`) && !unimplied.get(domain)?.includes(host)
      return isImplied && served.get(domain)!.confirmed.claim.site !== noSite
    },
    /** Whether the owner's zone answers for a host or a wildcard with a site. */
    showsSite: (host: string): boolean => sites.get(domainOf(host) ?? '')?.byHost.has(host) === true,
    /** Returns the announced hosts directly below `parent`. */
    hostsBelow(parent: string): string[] {
      const named = [...(sites.get(domainOf(parent) ?? '')?.byHost.keys() ?? [])]
      return [`www.${parent}`, ...named.filter(host => host.slice(host.indexOf('.') + 1) === parent)]
    },
    /** Sets the site of each host, as the owner's zone names them. */
    setSites(domain: string, given: ReadonlyMap<Name, string> | undefined): void {
      if (sites.get(domain)?.given === given) return
      const hosts = [...(given ?? [])].map(([name, label]) => [nameText(name).slice(0, -1), label] as const)
      const isSame = JSON.stringify(hosts) === JSON.stringify([...(sites.get(domain)?.byHost ?? [])])
      const hadZone = sites.has(domain)
      if (given === undefined) sites.delete(domain)
      else sites.set(domain, { given, byHost: new Map(hosts) })
      if (!isSame || hadZone !== sites.has(domain)) for (const action of labelActions) action()
    },
    /** Sets the hosts whose implied records the owner has removed. */
    setUnimplied(domain: string, hosts: readonly string[]): void {
      if (`${hosts}` === `${unimplied.get(domain) ?? []}`) return
      if (hosts.length === 0) unimplied.delete(domain)
      else unimplied.set(domain, hosts)
      for (const action of labelActions) action()
    },
    /** Returns the closest served domain above `name`. */
    parentOf,
    /** Returns the zone that answers for a served domain, given the current zones of owners. */
    zoneOf(domain: string, ownZones: readonly Zone[]): Zone | undefined {
      zones(ownZones)
      return ownByApex.get(parseName(domain)) ?? served.get(domain)?.zone
    },
    /** Sets the test for whether the zones of owners are still arriving. A generated zone only stands in until then. */
    readSyncFrom(isRunning: () => boolean): void {
      isSyncing = isRunning
    },
    /** Calls `action` whenever `labelOf` may have changed. */
    onLabelsChange: (action: () => void) => void labelActions.add(action),
    confirmedOf: (domain: string) => served.get(domain)?.confirmed,
    generatedZoneOf: (domain: string) => served.get(domain)?.zone,
    /** `domain` is in lower case, without a dot at the end. */
    serves: (domain: string, label: string) => served.get(domain)?.label === label,
    /** Adds a generated zone for each served domain without one. The array is the same until either changes. */
    zones,
    withSite: (zone: Zone, site: string) => withSiteAndServices(zone, site, names, ttls),
    /** Calls `action` when only what the parent says of a domain has changed. It must not visit all domains. */
    onDelegationChange: (action: (domain: string) => void) => void delegationActions.add(action),
    /** Calls `action` when a domain comes or goes, or gets another claim or site. */
    onChange: (action: () => void) => void actions.add(action),
    confirmed: () => Array.from(served.values(), ({ confirmed }) => confirmed),
    count: () => served.size,
    /** Says whether resolvers would accept the answers of the edges. */
    securityAtEdges,
    /** Before the move, the DS record of the other provider is enough. */
    securityOf(status: ClaimStatus): Security {
      const { pending, ds } = status.confirmed?.delegation ?? {}
      return pending ? securityWith(keysOf, status.domain, ds) : securityAtEdges(status)
    },
    isSigned: (domain: string) => keysOf(parseName(domain)).length > 0,
  }
}
