// The custom domains of an edge: looks up whether parent zones confirm the claims in the registry, and serves the
// confirmed ones.
//
//   claims on chain ─► claim monitor ─► look-ups from the roots ─► results ─► zones for DNS, labels for HTTP, status
//
// The served domains are saved, so that an edge answers for them at once after a start. A claimed domain for which a
// query was refused is looked up soon: resolvers send queries as soon as the parent names this edge, which is when the
// owner waits for it.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { memoize } from '../../base/memoize.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { domainRefusal } from '../../registry-contract/names/domain-rights.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import { RecordResolver } from '../../resolver/changes/io/resolve-records.ts'
import { needsKeyFolder } from '../../resolver/changes/kept-keys.ts'
import {
  type Change,
  ClaimMonitor,
  type ClaimMonitorOptions,
  type ClaimStatus,
  type SavedDelegation,
} from '../../resolver/delegation/claim-monitor.ts'
import type { Finding } from '../../resolver/delegation/evaluate-claims.ts'
import { delegationFault, glueProblem, problemOf } from '../../resolver/delegation/explain-domain-problem.ts'
import { runClaimMonitor } from '../../resolver/delegation/io/run-claim-monitor.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { withRefusedQueryHook } from '../../resolver/delegation/report-refused-names.ts'
import { confirmedText, parseConfirmed } from '../../resolver/delegation/save-confirmed-domains.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { nameText } from '../../resolver/wire/name.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import type { BaseHost } from '../host.ts'
import type { SiteTrust } from '../trust/site-trust.ts'
import type { DomainState } from './api/domain-states.ts'
import { ChangeLogs, type Claimant, logKey } from './change-logs.ts'
import { ChangeRights } from './change-rights.ts'
import { leadsToEdges } from './claimed-domains.ts'
import {
  assumedDelegation,
  type ClaimedDomain,
  type Confirmation,
  confirmClaims,
  enteredDelegation,
} from './confirm-claims.ts'
import { domainLimits } from './domain-limits.ts'
import { DomainServers } from './domain-servers.ts'
import { delegationStateOf, isOutdatedBy } from './domain-states.ts'
import type { DomainSockets } from './io/domain-sockets.ts'
import { readParentZone } from './parent-zone.ts'
import { createServedDomains, type ServedDomains } from './served-domains.ts'
import { isTestDomain, servesTestDomains } from './test-domains.ts'
import { admittedOnOpenNetwork } from './zone-admission.ts'

export interface Domains
  extends Omit<
    ServedDomains,
    'change' | 'relabel' | 'count' | 'securityOf' | 'securityAtEdges' | 'isSigned' | 'zoneOf'
  > {
  readonly logs: ChangeLogs
  readonly resolver: RecordResolver
  /** Whether the previous run served the domain for this owner. */
  isRestored(claimant: Claimant): boolean
  /** Asks the parent zone now. The owner is at work, so the claim is looked up again soon too. */
  lookUp(domain: string): Promise<LookupResult>
  /** Whether a name server leads to the edges of a private network. On an open one, only a token shows that. */
  isOwnServer(server: NameServer): boolean
  /** Returns the name servers that the claimant is told to enter. */
  serversOf(claim: ClaimEntry): readonly NameServer[]
  /** Returns the addresses at which resolvers ask for a served domain, as far as they are known. */
  serverAddressesOf(domain: string): readonly string[] | undefined
  /** Returns undefined for a host that is no name of the pair. */
  addressesBehindPair(host: string): string[] | undefined
  admittedByToken(): ReadonlyMap<string, readonly string[]>
  /** Sets the source of the owners' zones, from which the delegations of subdomains are read. */
  readParentsFrom(zones: () => readonly Zone[]): void
  /** Sets the source of the hosts of a domain that wait for a certificate. */
  readAwaitedHostsFrom(hostsOf: (domain: string) => string[]): void
  /** Reads the delegations of these subdomains again. */
  parentChanged(children: readonly string[]): void
  /** Returns undefined for an unknown claim. The owner is waiting, so a domain with a wrong delegation is looked up. */
  stateOf(claimant: Claimant): DomainState | undefined
  /** Wraps `respond` to observe refused queries. */
  withRefusalHook(respond: Respond): Respond
  /** Whether a look-up has found that the parent sends no resolver to the edges for a claimed domain. */
  isElsewhere(domain: string): boolean
  statusOf(domain: string): ClaimStatus<ClaimEntry> | undefined
  /** A domain that is claimed but not served counts if it was served in this run, or is among the `watched`. */
  wrongDelegations(watched: ReadonlySet<string>): Generator<void, { domain: string; what: string }[]>
  /** `more` are the problems of zones. */
  status(more?: readonly Problem[]): EdgeStatus['domains']
}

const problemsMax = 50

/** Loads the saved domains before it returns. */
export async function openDomains(
  host: BaseHost,
  names: Names,
  { lookup }: Pick<DomainSockets, 'lookup'>,
  trust?: SiteTrust,
): Promise<Domains> {
  const { settings, stack, meter, log, registry } = host
  const suffix = settings['edge.suffix']
  const monitor = monitorFrom(
    host,
    (domain, delegation) => glueProblem(domain, delegation, liveNow()) !== undefined,
  )
  const ttls = { ...defaultTtls, addressS: settings['dns.addressTtlS'] }
  const served = createServedDomains({ registry, names, ttls })
  const codec = { parse: parseConfirmed, text: () => confirmedText(served.confirmed()) }
  const state = await host.openStateFile('domains.json', codec)
  const logs = await ChangeLogs.open({
    ...host,
    network: host.networkId,
    rights: new ChangeRights(
      host.team,
      ({ domain, owner }) => {
        const claim = claimsTo(registry.claims(), domain).find(one => one.owner === owner)
        return claim && registry.labelOf(claim.site)
      },
      host,
    ),
    admittedBy: trust && admittedOnOpenNetwork(host, trust),
    standingOf({ domain, owner }) {
      if (served.confirmedOf(domain)?.claim.owner === owner) return 'served'
      return claimsTo(registry.claims(), domain).some(claim => claim.owner === owner) ? 'claimed' : undefined
    },
  })
  const resolver = new RecordResolver(lookup)
  const servers = new DomainServers(host, logs, trust)
  trust?.onChange(() => servers.trustChanged())
  const confirmation: Confirmation = {
    suffix,
    isPrivateNetwork: host.isPrivateNetwork,
    resolver,
    isEdge: address => servers.isEdge(address),
    needsNoToken: claim => servers.needsNoToken(claim),
    mayChange(claim) {
      const domain = { claim, label: registry.labelOf(claim.site) }
      return (
        !host.isPrivateNetwork ||
        domainRefusal(host.team(), holderOf(claim), domain, host.date()) === undefined
      )
    },
    serversOf: claim => servers.of(claim),
  }
  let ownZones: (() => readonly Zone[]) | undefined
  let awaitedHostsOf = (_domain: string): string[] => []
  const parentOf = (domain: string): ClaimedDomain['parent'] => {
    const name = served.parentOf(domain)
    if (name === undefined) return undefined
    const { claim, delegation } = served.confirmedOf(name)!
    const log = logs.find({ domain: name, owner: claim.owner })
    const zone = ownZones && served.zoneOf(name, ownZones())
    const records = readParentZone({ zone, log: log?.hasZone ? log : undefined }, domain)
    return records && { ...records, claim, isDelegated: delegation.pending === undefined }
  }
  const askParent = async (domain: string): Promise<LookupResult> => {
    if (!isTestDomain(domain) || !servesTestDomains(host)) return lookup.find(domain)
    const [claim] = claimsTo(registry.claims(), domain)
    return claim === undefined ? { kind: 'undelegated' } : enteredDelegation(claim, confirmation)
  }
  /** The parents of these domains name the edges. An unclear look-up changes nothing. */
  const atEdges = new Set<string>()
  const find = async (domain: string): Promise<Finding> => {
    const parent = parentOf(domain)
    const found = parent?.isDelegated ? parent.finding : await askParent(domain)
    if (parent?.isDelegated || leadsToEdges(found, suffix, confirmation.isEdge)) atEdges.add(domain)
    else if (found.kind !== 'unclear') atEdges.delete(domain)
    const claims = claimsTo(registry.claims(), domain)
    return confirmClaims({ claims, served: served.confirmedOf(domain), found, parent }, confirmation)
  }
  // The registry decides about names under our own suffix, whatever a parent zone says.
  const isOfSuffix = (domain: string): boolean => isWithinDomain(domain, suffix)
  const liveNow = memoize(
    host.peers.live,
    live => new Set(live.flatMap(({ address, ipv6 }) => [address, ipv6])),
  )
  const problemIn = (claimStatus: ClaimStatus<ClaimEntry>, live: Set<string>): Problem | undefined => {
    const { domain } = claimStatus
    const site = claimStatus.confirmed?.claim.site ?? noSite
    const lacksSite = site !== noSite && registry.labelOf(site) === undefined
    const what =
      problemOf(claimStatus, { lacksSite, security: served.securityOf(claimStatus), live }) ??
      (claimStatus.confirmed && servers.problemOf(claimStatus.confirmed))
    return what === undefined ? undefined : { domain, site: served.labelOf(domain) ?? '', what }
  }
  const warn = createWarning(host)
  let questions = 0
  const lost = new Set<string>()
  const restored = new Set(state.restored.map(logKey))
  let isStarting = true
  const running = runClaimMonitor({
    monitor,
    find: async domain => (isOfSuffix(domain) ? { kind: 'undelegated' } : await find(domain)),
    assume: claim => (isOfSuffix(claim.name) ? undefined : assumedDelegation(claim, confirmation)),
    clock: host.clock,
    onChanges(changes) {
      served.change(changes)
      for (const { domain, after } of changes) after === undefined ? lost.add(domain) : lost.delete(domain)
      for (const change of changes) {
        const { domain, before, after } = change
        const kind = after === undefined ? 'lost' : before === undefined ? 'gained' : 'changed'
        meter.count(`domains.${kind}`)
        if (isStarting && after && restored.has(logKey({ domain, owner: after.claim.owner }))) continue
        log.info(factsOf(change, served.labelOf(domain)), changeTexts[kind])
      }
      state.write()
    },
    onResult(domain) {
      const claimStatus = monitor.status(domain)
      meter.count(`domains.found.${claimStatus?.resultKind ?? 'released'}`)
      meter.count('domains.queries', lookup.queryCount() - questions)
      questions = lookup.queryCount()
      warn(
        domain,
        claimStatus !== undefined && monitor.isNotable(claimStatus)
          ? problemIn(claimStatus, liveNow())
          : undefined,
      )
      state.touch()
    },
  })
  host.limits.watch(() => domainLimits(settings, served.count(), logs))
  const readClaims = (remembered: readonly SavedDelegation[] = []): void => {
    if (settings['domains.countMax'] > 0) running.claims(registry.claims(), remembered)
    for (const domain of atEdges) if (monitor.status(domain) === undefined) atEdges.delete(domain)
    served.relabel()
  }
  readClaims(state.restored)
  isStarting = false
  host.peers.onChange(() => readClaims())
  stack.defer(async () => {
    running.stop()
    lookup.close()
    await state.close()
  })
  log.info({ claims: registry.claims().length, served: served.count() }, 'watching custom domains')
  return {
    ...served,
    labelOf: name => (isOfSuffix(name) ? undefined : served.labelOf(name)),
    logs,
    resolver,
    isRestored: claimant => restored.has(logKey(claimant)),
    async lookUp(domain) {
      running.queried(domain)
      const parent = isOfSuffix(domain) ? undefined : parentOf(domain)
      if (!parent?.isDelegated) {
        const found = await askParent(domain)
        // The owner learns of the change now, and must not see the old state in the next command.
        if (isOutdatedBy(served.confirmedOf(domain)?.delegation, found)) running.hurry([domain])
        return found
      }
      const delegation = served.confirmedOf(domain)?.delegation
      return delegation && !delegation.pending ? { ...delegation, ds: parent.ds } : parent.finding
    },
    isOwnServer: server => servers.isOwn(server),
    serversOf: confirmation.serversOf,
    serverAddressesOf(domain) {
      const confirmed = served.confirmedOf(domain)
      return confirmed && servers.addressesOf(confirmed)
    },
    addressesBehindPair: name => servers.behind(name),
    admittedByToken: () => servers.admittedByToken(),
    readParentsFrom(zones) {
      ownZones = zones
    },
    readAwaitedHostsFrom: hostsOf => void (awaitedHostsOf = hostsOf),
    parentChanged: running.hurry,
    stateOf({ domain, owner }) {
      const claim = claimsTo(registry.claims(), domain).find(one => one.owner === owner)
      const claimStatus = claim && monitor.status(domain)
      if (claim === undefined || claimStatus === undefined) return undefined
      const state = delegationStateOf(claimStatus, owner)
      const problem = monitor.isNotable(claimStatus) ? problemIn(claimStatus, liveNow())?.what : undefined
      if (state.delegation !== 'edges' || problem !== undefined) running.queried(domain)
      const parent = state.isServed ? parentOf(domain) : undefined
      // A subdomain that moves with its parent has the DS records of that zone at the edges.
      const ds = state.delegation === 'edges' ? undefined : parent?.ds
      const zone = logs.find({ domain, owner })
      const impliesNoSite = zone?.hasZone && impliedRecords(zone, claim.site).length === 0
      const awaited = state.isServed ? awaitedHostsOf(domain) : []
      return {
        domain,
        owner,
        ...state,
        dnssec: state.isServed ? served.securityAtEdges(claimStatus, ds) : 'unclear',
        servers: servers.of(claim),
        ...(state.isServed && { isSigned: served.isSigned(domain), sites: served.shownSites(domain) }),
        ...(!state.isServed && impliesNoSite && { sites: [] }),
        ...(parent !== undefined && { parent: parent.claim.name }),
        ...(zone && needsKeyFolder(zone) && { needsKeyFolder: true }),
        ...(awaited.length > 0 && { awaitingCertificate: awaited }),
        ...(problem !== undefined && { problem }),
      }
    },
    isElsewhere: domain => monitor.status(domain)?.resultKind !== undefined && !atEdges.has(domain),
    statusOf: domain => monitor.status(domain),
    *wrongDelegations(watched) {
      // An edge that is down is reported as a separate problem.
      const live = new Set(registry.edges().flatMap(({ address, ipv6 }) => [address, ipv6]))
      const wrong: { domain: string; what: string }[] = []
      for (const domain of new Set([...monitor.statuses().map(one => one.domain), ...lost, ...watched])) {
        const found = monitor.status(domain)
        if (found === undefined) lost.delete(domain)
        const what = found && delegationFault(found, { security: served.securityOf(found), live })
        if (what !== undefined) wrong.push({ domain, what })
        yield
      }
      return wrong
    },
    status(more = []) {
      const live = liveNow()
      const problems = monitor.statuses().flatMap(claimStatus => problemIn(claimStatus, live) ?? [])
      return { served: served.count(), problems: [...problems, ...more].slice(0, problemsMax) }
    },
    withRefusalHook: respond => withRefusedQueryHook(respond, running.queried),
  }
}

type Problem = EdgeStatus['domains']['problems'][number]

function monitorFrom(
  { settings, random, isPrivateNetwork }: BaseHost,
  hasWrongGlue: ClaimMonitorOptions['needsRepair'],
): ClaimMonitor<ClaimEntry> {
  return new ClaimMonitor<ClaimEntry>({
    random,
    // On an open network, other owners could multiply the look-ups.
    needsRepair: isPrivateNetwork ? hasWrongGlue : undefined,
    countMax: settings['domains.countMax'],
    lookupsMax: settings['domains.lookupsMax'],
    perMinMax: settings['domains.perMinMax'],
    refreshMinMs: settings['domains.refreshMinMs'],
    refreshMaxMs: settings['domains.refreshMaxMs'],
    retryMs: settings['domains.retryMs'],
    graceMs: settings['domains.graceMs'],
  })
}

const changeTexts = {
  lost: 'a domain is no longer served',
  gained: 'serving a new domain',
  changed: 'a domain changed',
}

function factsOf({ domain, before, after }: Change<ClaimEntry>, site: string | undefined): object {
  const hosts = after?.delegation.hosts.map(({ name }) => nameText(name))
  return { domain, owner: (after ?? before)!.claim.owner, site, hosts }
}

/** Logs each problem once when it begins and once when it ends. */
function createWarning({ log, meter }: BaseHost): (domain: string, problem: Problem | undefined) => void {
  const reported = new Map<string, string>()
  return (domain, problem) => {
    if (reported.get(domain) === problem?.what) return
    if (problem === undefined) {
      reported.delete(domain)
      log.info({ domain }, 'a problem with a domain is resolved')
      return
    }
    reported.set(domain, problem.what)
    meter.count('domains.problems')
    log.warn(problem, 'a domain has a problem')
  }
}
