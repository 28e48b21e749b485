// The hosts that an edge answers for: names, domains, their zones and their certificates, and who may see them.

import { onFirstUse } from '../../base/memoize.ts'
import { serverHost } from '../../base/text/server-host.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { siteOfVersionHost } from '../../edge/sites/version-hosts.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { ChallengeTable } from '../../services/certificates/challenge-table.ts'
import { createPendingCheck, labelBelow } from '../../services/certificates/edge-authorization.ts'
import { type CertificatePart, openCertificates } from '../../services/certificates/io/certificates.ts'
import { DomainZones } from '../../services/domains/domain-zones.ts'
import { type Domains, openDomains } from '../../services/domains/domains.ts'
import { openDomainSockets } from '../../services/domains/io/domain-sockets.ts'
import { servesTestDomains } from '../../services/domains/test-domains.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import type { BackupCommand, Standby } from '../../services/partners/standby.ts'
import type { TeamPrivacy } from '../../services/privacy/team-privacy.ts'
import { openPreviews, type Previews } from '../../services/publish/io/previews.ts'
import { type CidSubdomains, createCidSubdomains } from '../../services/publish/roots-with-subdomain.ts'
import type { TrustedPolicies } from '../../services/selection/trusted-policies.ts'
import { openKeptVersions, type VersionsPart } from '../content/open-kept-versions.ts'
import { createNames } from '../dns/site-names.ts'
import { openPartners } from '../partners/partners.ts'
import { openPrivacy } from '../privacy/privacy.ts'
import { openZones } from '../zones/open-owner-zones.ts'
import type { CoreParts } from './join-network.ts'
import type { EarlyServices } from './open-early-services.ts'

export interface NamingParts {
  readonly names: Names
  readonly domains: Domains
  /** Returns the site of a host, which may be below a domain or below the suffix. */
  readonly labelOf: (host: string) => string | undefined
  /** The zones that owners publish as files. */
  readonly ownerZones: OwnerZones
  readonly domainZones: DomainZones
  /** Returns the zones of owners, domains and services, as the same array until one changes. */
  readonly zones: () => readonly Zone[]
  readonly previews: Previews | undefined
  readonly otherVersions: VersionsPart
  readonly subdomains: CidSubdomains | undefined
  /** Undefined if HTTPS is off. */
  readonly certificates: CertificatePart | undefined
  /** Undefined on an open network. */
  readonly partners: Standby | undefined
  readonly epochs: Routes | undefined
  readonly privacy: TeamPrivacy
}

/** Some parts need each other. The callbacks that name `domains`, `partners` and `privacy` run after these exist. */
export async function openNaming(
  context: ServiceContext,
  core: Pick<CoreParts, 'events' | 'chain' | 'network' | 'content' | 'access' | 'activity' | 'statements'>,
  {
    host,
    discovery,
    admission,
    siteRules,
    checks,
    trust,
  }: Pick<EarlyServices, 'host' | 'trust' | 'discovery' | 'admission' | 'siteRules' | 'checks'>,
  backUp: BackupCommand | undefined,
): Promise<NamingParts> {
  const { events, chain, network, content, access } = core
  const suffix = context.settings['edge.suffix']
  const previews = await openPreviews(context, network, () => events.emit('network'))
  const otherVersions = await openKeptVersions(context, core, previews)
  const subdomains = createCidSubdomains(network, previews, otherVersions.kept, context.settings)
  const challenges = new ChallengeTable(host.clock.now)
  const names = createNames(context, network, subdomains, {
    service: discovery.dns.records,
    challenges: parent => challenges.valuesAt(parent),
    admittedByToken: () => domains.admittedByToken(),
    // Browsers take a name without a dot for a search term.
    hasStartPage: suffix.includes('.'),
  })
  const sockets = openDomainSockets(context.settings)
  const domains: Domains = await openDomains(host, names, sockets, trust)
  if (admission.trusted !== undefined) requireTrustForDomains(admission.trusted, domains)
  const ownerZones = await openZones(context, network, content, domains, events, host.isPrivateNetwork)
  const domainZones = await DomainZones.open({
    host,
    names,
    domains,
    published: ownerZones,
    trusted: admission.trusted,
    sockets,
    checks,
    keys: {
      hasValidKey: (caller): Promise<boolean> => privacy.keys.hasValidKey(caller),
      zonesReadableBy: (caller): Promise<(domain: string) => boolean> => privacy.keys.zonesReadableBy(caller),
    },
    checkZoneFile:
      chain.builtIn && ((account, root): Promise<void> => privacy.content.requireVersion(account, root)),
    partnerServers: {
      includes: (domain, server): boolean => partners?.owning.isPartnerServer(domain, server) ?? false,
      adviceFor: (domain, servers): string[] => partners?.owning.registrarAdvice(domain, servers) ?? [],
      hasOutdated: (): boolean => partners?.hasOutdatedPartner ?? false,
    },
  })
  content.followHosts(domains)
  network.addReferences(() => ownerZones.roots())
  const labelOf = (name: string): string | undefined =>
    domains.labelOf(name) ?? labelBelow(suffix, name) ?? siteOfVersionHost(name, suffix)
  const zones = discovery.dns.withZones(() => domains.zones(domainZones.zones()), names, labelOf)
  const isPending = createPendingCheck(context.settings, domains, ownerZones)
  const isPrivate = isPrivateNetwork(chain.addresses)
  const { partners, epochs } = isPrivate
    ? await openPartners(
        host,
        { network, content, domains, domainZones, siteRules, backUp },
        chain.builtIn?.possibleEdges,
      )
    : {}
  chain.builtIn?.checkDomains(domain => partners?.hosting.requireFree(domain))
  const certificates = await openCertificates(context, network, {
    isPrivate,
    servesTestDomains: servesTestDomains(host),
    partners,
    mayBeTestRestore: host.mayBeTestRestore,
    challenges,
    namedFor: name => admission.named.of(labelOf(name) ?? ''),
    carriersOf(name) {
      if (partners?.isMirrored(name)) return network.liveEdges().map(({ address }) => address)
      if (!name.endsWith(`.ns.${suffix}`)) return discovery.tunnels?.addressesOf(name) ?? []
      // The host of an edge has a certificate that only this edge gets.
      const edge = network.liveEdges().find(({ peerKey }) => serverHost(peerKey, suffix) === name)
      return edge === undefined ? [] : [edge.address]
    },
    domains,
    subdomains,
    zones,
    isPending,
    trustedKeysOf(name) {
      const label = domains.labelOf(name)
      if (label !== undefined) return trust?.keysOf(label)
      const site = labelBelow(suffix, name)
      if (site === undefined || admission.trusted === undefined) return undefined
      // Only its version shows that a site needs no trust, and this edge may have had no DNS query for it.
      admission.readPolicy(site)
      return admission.trusted.keysOf(site)
    },
    awaitAdmission: admission.trusted && (name => admission.awaitPolicy(labelBelow(suffix, name) ?? '')),
    switchedHosts: proposal => domainZones.switchedHosts(proposal),
    lacksZones: () => domainZones.syncStatus().isRunning,
    isExcluded: peer => admission.standings().excluded.has(peer),
    isZoneLoading: name =>
      (!domainZones.exchange.hasCaughtUp && domains.labelOf(name) !== undefined) ||
      admission.policies.isReading(labelBelow(suffix, name) ?? ''),
  })
  const privacy = openPrivacy({
    siteBytesMax: context.settings['content.siteBytesMax'],
    builtIn: chain.builtIn,
    log: context.log,
    logs: domains.logs,
    network,
    access,
    content,
    otherVersions,
    zones: ownerZones,
    isRestricted: label => siteRules.isRestricted(label),
  })
  return {
    privacy,
    previews,
    otherVersions,
    subdomains,
    names,
    domains,
    labelOf,
    ownerZones,
    domainZones,
    zones,
    certificates,
    partners,
    epochs,
  }
}

/** Only trusted edges have the TLS keys of a domain, so only they serve its sites. */
function requireTrustForDomains(policies: TrustedPolicies, domains: Domains): void {
  let hosts = onFirstUse(domains.hostsBySite)
  const changed = policies.addNeed(label => hosts().has(label))
  domains.onLabelsChange(() => {
    const before = hosts
    hosts = onFirstUse(domains.hostsBySite)
    changed(() => [...before().keys(), ...hosts().keys()].filter(label => label !== undefined))
  })
}
