// The composition root: starts the parts of an edge in the order of their dependencies, and stops them in reverse.
// daemon/services.ts lists the services.
//
//   chain, overlay ─► network ─► content ─► payments, discovery ─► domains, zones, certificates ─► other services
//                                                                                               ─► HTTP, DNS
//
// Listeners open when the names are known: before that, the edge would answer that they do not exist. The edge is
// registered on chain when its listeners are open.

import { resolve } from 'node:path'
import type { EdgeStatus } from '../base/api/edge.ts'
import { toHex } from '../base/bytes.ts'
import { isFault, withoutFault } from '../base/fault.ts'
import { realClock } from '../base/io/clock.ts'
import { makeFolder } from '../base/io/file.ts'
import { removeFromInventory } from '../base/io/file-inventory.ts'
import { ignoreProxy } from '../base/io/https-proxy.ts'
import { LimitMonitor } from '../base/limits/limit-monitor.ts'
import { memoize } from '../base/memoize.ts'
import { createMeter } from '../base/meter.ts'
import { serverHost } from '../base/text/server-host.ts'
import type { SettingName, Settings } from '../config/all-settings.ts'
import { changedSettings, isReloadable, reloadSettings } from '../config/reloadable-settings.ts'
import type { Routes } from '../edge/dependencies.ts'
import { createOriginRules } from '../edge/io/origin/origin-rules.ts'
import { siteOfVersionHost } from '../edge/sites/version-hosts.ts'
import { isPrivateNetwork } from '../registry-contract/deployment/known-chains.ts'
import type { Follower } from '../registry-contract/io/follow-chain.ts'
import { ContractOwners } from '../registry-contract/signed/contract-owners.ts'
import { partnersRoot } from '../registry-contract/signed/upload-grant.ts'
import type { Zone } from '../resolver/zone/zone.ts'
import { openDiscovery } from '../services/discovery/discovery.ts'
import { DomainZones } from '../services/domains/domain-zones.ts'
import { type Domains, openDomains } from '../services/domains/domains.ts'
import { openDomainSockets } from '../services/domains/io/domain-sockets.ts'
import { HealthChecks } from '../services/health/health-checks.ts'
import { markFolder } from '../services/io/folder-format.ts'
import { openTenures } from '../services/io/tenure-file.ts'
import { openPayments } from '../services/payments/payments.ts'
import { RuleStore } from '../services/rules/rules.ts'
import { Activity } from './activity/activity.ts'
import { type Dashboard, openAdmin } from './admin/admin.ts'
import { findVisitorProblem } from './admin/check-visitors.ts'
import type { Lifecycle } from './admin/edge-phase.ts'
import { identityFile, noticeDeletions, updateInventory } from './backup/deleted-files.ts'
import { RestoredCopy } from './backup/restored-copy.ts'
import { joinUnlessTrial, watchCopy } from './backup/watch-copy.ts'
import { openCertificates } from './certificates/certificates.ts'
import { ChallengeTable } from './certificates/challenge-table.ts'
import { tlsKeyRoutes } from './certificates/tls-key-routes.ts'
import { awaitNetworkAfterRestore } from './chain/after-restore.ts'
import { agreedViews } from './chain/agreed-calls.ts'
import { awaitNames, type ChainPart, openChain } from './chain/chain.ts'
import { registerEdge } from './chain/edge-registration.ts'
import { operatorKey } from './chain/operator-key.ts'
import { openSiteAccess } from './chain/site-access.ts'
import { openHeaders } from './chain/trusted-headers.ts'
import { openContent } from './content/content.ts'
import { openFollowedRoots } from './content/followed-roots.ts'
import { openKeptVersions } from './content/open-kept-versions.ts'
import { openReverseConnections, reverseConnectionRoute } from './content/open-reverse-connections.ts'
import { openPreviews } from './content/previews.ts'
import { createBaseHost, createHost } from './create-host.ts'
import { openDns } from './dns/dns.ts'
import { createPendingCheck, labelBelow } from './dns/edge-authorization.ts'
import { createNames } from './dns/site-names.ts'
import { noteEarlierRelease } from './earlier-releases/note-data-folder.ts'
import { collectMeters, type EdgeContext, type ServiceContext } from './edge-context.ts'
import { createEvents, type EdgeEvents } from './edge-events.ts'
import { refuseTwin } from './health/find-twin.ts'
import { Health } from './health/health.ts'
import { openStatusSecret } from './health/status-secret.ts'
import { watchSandboxes } from './health/try-sandboxes.ts'
import { zoneEnds } from './health/warnings.ts'
import { type CheckSuffix, Watch } from './health/watch.ts'
import { openDamagedFiles, watchDamage } from './health/watch-damage.ts'
import { watchLimits } from './health/watch-limits.ts'
import { administratorCheck } from './http/check-administrator.ts'
import { openHttp } from './http/http.ts'
import { profileRoute } from './http/profile-route.ts'
import { receiptRoute } from './http/receipt-route.ts'
import { createCidSubdomains } from './http/roots-with-subdomain.ts'
import { selectionRoutes } from './http/selection-routes.ts'
import { holdSockets, receiveSockets } from './io/held-sockets.ts'
import { createLoadMeter } from './io/measure-load.ts'
import { openPortMapping } from './io/port-mapping.ts'
import { type LeavingEdge, leaveDns } from './leave-dns.ts'
import { createNetwork } from './live-network.ts'
import { NameCache } from './names/names.ts'
import { openNotify } from './notify/notify.ts'
import { openStatements } from './open-statements.ts'
import { type Overlay, openOverlay } from './overlay/overlay.ts'
import { openPartners } from './partners/partners.ts'
import { openPrivacy } from './privacy/privacy.ts'
import { probeOtherEdges } from './reachability/io/check-other-edges.ts'
import { startReaders } from './readers/readers.ts'
import { createBlockSigner, type SignBlock } from './reputation/block-signer.ts'
import { createEvidenceFolder } from './reputation/io/evidence-folder.ts'
import { followDraws } from './reputation/read-draw.ts'
import { openReputation } from './reputation/reputation.ts'
import { startAudits } from './reputation/schedule-audits.ts'
import { openAdmission } from './selection/admitted-edges.ts'
import { followCountries } from './selection/edge-countries.ts'
import { openLoadRequests } from './selection/load-requests.ts'
import { openEdgeSelector } from './selection/select-edges.ts'
import { openServices } from './services.ts'
import { SettingFiles } from './setting-files/setting-files.ts'
import { createStatus } from './status.ts'
import { checkOrigins } from './targets/check-origins.ts'
import { healthRoutes } from './targets/health-routes.ts'
import { Targets } from './targets/targets.ts'
import { type Countries, openCountries } from './usage/io/country-database.ts'
import { openUsageStore, queriesFile, trafficDetailsFile } from './usage/io/usage-store.ts'
import { openVisitorKey } from './usage/io/visitor-key.ts'
import { queryRoutes } from './usage/query-routes.ts'
import { openZones } from './zones/open-owner-zones.ts'

export interface Edge {
  readonly peer: string
  /** `reload` changes this object. */
  readonly settings: Settings
  status(): EdgeStatus
  /**
   * Hands the data of services over, leaves the network, serves on for `edge.shutdownDelayMs` or until `hurry`,
   * finishes running requests, and writes its state. The last serving edge skips the delay.
   */
  stop(hurry?: AbortSignal): Promise<void>
  /** Applies the reloadable settings. Returns the names of all that changed. */
  reload(settings: Settings): { applied: SettingName[]; needRestart: SettingName[] }
}

export interface StartOptions extends Pick<EdgeContext, 'settings' | 'folder' | 'log'> {
  /** Handles the requests for which the admin interface has no route. */
  readonly dashboard?: Dashboard
  readonly checkSuffix?: CheckSuffix
  /** Runs when the edge listens, before it counts as ready. If it throws, the edge stops. */
  readonly test?: ((status: Edge['status']) => Promise<void>) | undefined
}

export const handoverMsMax = 60_000

/** Throws the Faults of every part; nothing is left open then. */
export async function startEdge({ dashboard, checkSuffix, test, ...given }: StartOptions): Promise<Edge> {
  ignoreProxy()
  const options = { ...given, folder: resolve(given.folder) }
  const stack = new AsyncDisposableStack()
  const settings = { ...options.settings }
  const reloaded: (() => void)[] = []
  const handovers: Parameters<ServiceContext['beforeLeaving']>[0][] = []
  const lifecycle: Lifecycle = { phase: 'starting', status: undefined }
  const closeUnusedSockets = receiveSockets(settings)
  try {
    await makeFolder(options.folder)
    await noteEarlierRelease(options.folder, options.log)
    await markFolder(options.folder, options.log)
    const onReload = (apply: () => void): void => void reloaded.push(apply)
    const meter = createMeter()
    const damage = await openDamagedFiles(options)
    const files = await SettingFiles.open({ settings, log: options.log, stack })
    const usage = await openUsageStore({ ...options, meter, damage })
    stack.defer(() => usage.close())
    const trafficDetails = await openUsageStore({ ...options, ...trafficDetailsFile, meter, damage })
    stack.defer(() => trafficDetails.close())
    const queries = await openUsageStore({ ...options, ...queriesFile, meter, damage })
    stack.defer(() => queries.close())
    const beforeLeaving: ServiceContext['beforeLeaving'] = action => void handovers.push(action)
    const limits = new LimitMonitor(realClock.now)
    const context = {
      ...options,
      limits,
      settings,
      onReload,
      beforeLeaving,
      damage,
      meter,
      usage,
      trafficDetails,
      queries,
      threadMeters: [],
      stack,
    }
    lifecycle.collect = waitMs => collectMeters(context, waitMs)
    await openAdmin(context, lifecycle, dashboard)
    const { peer, ...leaving } = await start(context, lifecycle, files, checkSuffix, dashboard)
    const edge: Edge = {
      peer,
      settings,
      status: lifecycle.status!,
      async stop(hurry) {
        lifecycle.phase = 'stopping'
        const signal = AbortSignal.any([AbortSignal.timeout(handoverMsMax), ...(hurry ? [hurry] : [])])
        await Promise.allSettled(handovers.map(action => action(signal)))
        await leaveDns(leaving, settings['edge.shutdownDelayMs'], hurry)
        // With other edges, a refusal sends readers there at once.
        if (!leaving.hasOthers()) holdSockets(settings, options.log)
        await stack.disposeAsync()
        // Some files are first written when they are closed.
        await updateInventory(options.folder).catch(withoutFault)
      },
      reload(given) {
        const changed = changedSettings(settings, given)
        void files.reload(given)
        reloadSettings(settings, given, () => {
          options.log.level = settings['log.level']
          for (const apply of reloaded) apply()
        })
        return {
          applied: changed.filter(isReloadable),
          needRestart: changed.filter(name => !isReloadable(name)),
        }
      },
    }
    await test?.(edge.status).catch(async error => {
      await edge.stop(AbortSignal.abort())
      throw error
    })
    lifecycle.phase = 'serving'
    return edge
  } catch (error) {
    await stack.disposeAsync()
    // The error tells the operator to delete the identity of a copy.
    if (isFault(error, 'state/copied')) removeFromInventory(options.folder, identityFile)
    throw error
  } finally {
    closeUnusedSockets()
  }
}

async function start(
  context: ServiceContext,
  lifecycle: Lifecycle,
  files: SettingFiles,
  checkSuffix?: CheckSuffix,
  dashboard?: Dashboard,
): Promise<LeavingEdge & { peer: string }> {
  const readers = startReaders(context, { kind: 'edge' })
  context.threadMeters.push(readers.meters)
  const core = await joinNetwork(context)
  files.reportTo(core.health.problems)
  const early = await openEarlyServices(context, core)
  const naming = await openNaming(context, core, early)
  const countryOfClient = await openCountries(context, context.folder)
  const reports = await reportStatus(context, core, { ...early, countryOfClient }, naming, checkSuffix)
  lifecycle.status = reports.status
  lifecycle.findVisitorProblem = () => {
    const status = reports.status()
    const isRegistered = core.network.registered().some(({ peer }) => peer === status.peer)
    return findVisitorProblem(context.settings, status, isRegistered)
  }
  lifecycle.targets = () => core.targets.list()
  const notify = core.chain.builtIn && (await openNotify(context, core))
  const sites = await openSites(context, core, { ...early, countryOfClient }, naming)
  if (core.chain.builtIn) await awaitNetworkAfterRestore(context, () => hasCaughtUp(core, naming))
  watchCopy(context, core)
  await early.siteRules.start()
  watchDamage(context, core.health.problems)
  await openListeners(context, { core, early, naming, reports, sites, readers, dashboard }, notify?.routes)
  await registerEdge(context, core.chain, core.overlay, core.health.problems)
  core.chain.builtIn?.watch(core.health.problems)
  reports.watch.start(() => notify?.toldSubjects('delegation') ?? [])
  notify?.start()
  const { peer, leave } = core.overlay
  const { liveEdges, onChange } = core.network
  return { peer, leave, onChange, hasOthers: () => liveEdges().some(edge => edge.peer !== peer) }
}

type Core = Awaited<ReturnType<typeof joinNetwork>>
type Naming = Awaited<ReturnType<typeof openNaming>>
type Early = Awaited<ReturnType<typeof openEarlyServices>>

interface Parts {
  readonly dashboard: Dashboard | undefined
  readonly readers: ReturnType<typeof startReaders>
  readonly core: Core
  readonly early: Early
  readonly naming: Naming
  readonly reports: Awaited<ReturnType<typeof reportStatus>>
  readonly sites: Awaited<ReturnType<typeof openSites>>
}

/** Secrets and files come from live edges, and a domain is refused until its parent zone was asked. */
async function hasCaughtUp({ chain, network, access }: Core, { domains }: Naming): Promise<boolean> {
  if (await chain.builtIn?.isOnlyEdge()) return true
  const height = await chain.builtIn?.heightOfNetwork()
  if (height === undefined || Math.min(chain.teamHeight(), access.height) < height) return false
  const isDecided = ({ name }: { readonly name: string }): boolean => {
    const status = domains.statusOf(name)
    return status === undefined || (status.confirmed ?? status.resultKind) !== undefined
  }
  const hasOthers = network.liveEdges().some(({ peer }) => peer !== network.overlay.peer)
  return hasOthers && chain.follower.registry.claims().every(isDecided)
}

/** Follows the chain, joins the other edges, and opens the block store. Resolves when the names are known. */
async function joinNetwork(context: ServiceContext) {
  const markDeletedFiles = await noticeDeletions(context)
  const copy = await RestoredCopy.open(context.folder)
  const events = createEvents()
  const chain = await openChain(context, changes => events.emit('chain', changes))
  const names = new NameCache(context, chain, await openHeaders(context, chain))
  await awaitNames(context, chain)
  context.damage.hasPeers = () => chain.follower.registry.edges().length > 1
  await markDeletedFiles()
  await refuseTwin(context, chain.follower.registry, copy)
  const overlay = await openOverlay(
    context,
    () => events.emit('network'),
    names.proofs,
    chain.follower.registry,
    () => chain.team().people.requiresKeys,
  )
  events.on('chain', ({ edges, teams }) => void ((edges || teams) && overlay.registryChanged()))
  chain.builtIn?.possibleEdges.watch(overlay)
  const followed = await openFollowedRoots(context, chain.follower.registry)
  const network = createNetwork(events, chain, overlay, followed, context.stack)
  const statements = openStatements(context, network, isPrivateNetwork(chain.addresses))
  chain.turns?.connect(network)
  const draws = followDraws(context, chain)
  const witnessRoutes = await names.start(events, network, draws)
  const reputation = openReputation(context, network, draws)
  const content = await openContent(context, network, reputation)
  watchLimits(context, content, isPrivateNetwork(chain.addresses))
  const health = await Health.open(context, { network, chain, content, copy })
  startAudits(context, network, content, reputation, createEvidenceFolder(context, chain))
  joinUnlessTrial(context, { copy, chain, network }, () =>
    joinThroughRegistry(events, chain.follower, overlay),
  )
  const clients = await openEdgeSelector(context, {
    serving: network.readyEdges,
    rttMs: overlay.rttMs,
    coordinateOf: overlay.coordinateOf,
    self: overlay.peer,
    records: overlay.records,
    openRequests: answer => openLoadRequests(overlay.channel, answer, context.log),
    loads: network.loads,
    ownLoad: createLoadMeter(context),
  })
  const access = await openSiteAccess(context, chain, network)
  const countries = followCountries(context, overlay)
  return {
    copy,
    events,
    chain,
    overlay,
    network,
    reputation,
    content,
    health,
    clients,
    access,
    statements,
    targets: new Targets(),
    activity:
      chain.builtIn &&
      (await Activity.open({ statements, network, access, log: context.log, now: Date.now })),
    witnessRoutes,
    countries,
  }
}

/** Opens the services that need no zones. Names get records from discovery, which refuses unpaid sites. */
async function openEarlyServices(context: ServiceContext, core: Core) {
  const { addresses, endpoints } = core.chain
  const host = createBaseHost(context, core)
  const payments = await openPayments(host, {
    addresses,
    endpoints,
    readKey: () => operatorKey(context, addresses),
    contractOwners: new ContractOwners(agreedViews(endpoints), host.clock.now),
  })
  const byLabel =
    (test: typeof payments.isRefused) =>
    (label: string): boolean => {
      const name = core.network.name(label)
      return name !== undefined && test(name)
    }
  const isUnpaid = byLabel(payments.refusesReaders)
  const withdraw = (): void =>
    core.health.setUnpaidSites(payments.refusedSites().filter(byLabel(payments.isRefused)))
  payments.onChange(withdraw)
  core.events.on('chain', withdraw)
  withdraw()
  const admission = openAdmission(context, core, payments.prices)
  const siteRules = await RuleStore.open(host)
  const checks = await HealthChecks.open(host)
  core.targets.readFrom(() => checks.list())
  const discovery = await openDiscovery(host, isUnpaid, checks)
  return { host, payments, siteRules, admission, isUnpaid, checks, discovery }
}

/** Opens the hosts that this edge answers for: names, domains, their zones and their certificates. */
async function openNaming(
  context: ServiceContext,
  core: Core,
  { host, discovery, admission, siteRules, checks }: Early,
) {
  const { events, chain, network, content, access } = core
  const suffix = context.settings['edge.suffix']
  const previews = await openPreviews(context, network, () => events.emit('network'))
  const otherVersions = await openKeptVersions(context, core)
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
  const domains: Domains = await openDomains(host, names, sockets, host.hasOldEdges)
  const ownerZones = await openZones(context, network, content, domains, events, host.isPrivateNetwork)
  const domainZones = await DomainZones.open({
    host,
    names,
    domains,
    published: ownerZones,
    sockets,
    checks,
    keys: {
      hasValidKey: (caller): Promise<boolean> => privacy.keys.hasValidKey(caller),
      zonesReadableBy: (caller): Promise<(domain: string) => boolean> => privacy.keys.zonesReadableBy(caller),
    },
    checkZoneFile:
      chain.builtIn && ((account, root): Promise<void> => privacy.content.requireVersion(account, root)),
    isPartnerServer: (domain, server): boolean => partners?.owning.isPartnerServer(domain, server) ?? false,
  })
  network.addReferences(() => ownerZones.roots())
  const labelOf = (name: string): string | undefined =>
    domains.labelOf(name) ?? labelBelow(suffix, name) ?? siteOfVersionHost(name, suffix)
  const zones = discovery.dns.withZones(() => domains.zones(domainZones.zones()), names, labelOf)
  const isPending = createPendingCheck(context.settings, domains, ownerZones)
  const isPrivate = isPrivateNetwork(chain.addresses)
  const partners = isPrivate
    ? await openPartners(host, { network, content, domains, domainZones, siteRules })
    : undefined
  const certificates = await openCertificates(context, network, {
    isPrivate,
    partners,
    mayBeTrial: host.mayBeTrial,
    challenges,
    namedFor: name => admission.named.of(labelOf(name) ?? ''),
    carriersOf(name) {
      if (partners?.isMirrored(name)) return network.liveEdges().map(({ address }) => address)
      if (!name.endsWith(`.ns.${suffix}`)) return discovery.tunnels.addressesOf(name)
      // The host of an edge has a certificate that only this edge gets.
      const edge = network.liveEdges().find(({ peerKey }) => serverHost(peerKey, suffix) === name)
      return edge === undefined ? [] : [edge.address]
    },
    domains,
    subdomains,
    zones,
    isPending,
    isZoneLoading: name => !domainZones.exchange.hasCaughtUp && domains.labelOf(name) !== undefined,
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
    isPending,
    certificates,
    partners,
  }
}

type WithCountries = Early & { readonly countryOfClient: Countries }

async function reportStatus(
  context: ServiceContext,
  { network, content, reputation, health, access, chain, targets }: Core,
  { admission, countryOfClient }: WithCountries,
  naming: Naming,
  checkSuffix: CheckSuffix | undefined,
) {
  const isPrivate = chain.builtIn !== undefined
  const reachability = await probeOtherEdges(context, {
    admittedTo: admission.admittedTo,
    labelOfDomain: naming.domains.labelOf,
    network,
    reputation,
    content,
    problems: health.problems,
    isPrivate,
  })
  const watch = new Watch(context, {
    isPrivate,
    network,
    problems: health.problems,
    certificates: naming.certificates,
    credentials: () => access.expiring.findings(chain.team().people.keys(), Date.now()),
    signatures: () => [...zoneEnds(naming.ownerZones.status()), ...naming.domainZones.signatureEnds()],
    domains: naming.domains,
    checkSuffix,
    targets: () => targets.list(),
  })
  const status = createStatus(context, network, content, {
    rulesHeight: () => Math.min(access.height, chain.teamHeight()),
    hasOldChain: () => network.withdrawals.of(network.overlay.peer)?.hasOldChain,
    changes: () => chain.builtIn?.changes(),
    closedPorts: reachability.own,
    hasPartners: () => naming.partners?.owning.hasPartners === true,
    problems: () => health.problems.list(),
    backup: () => health.backup,
    countries: countryOfClient.status,
    sandbox: watchSandboxes(context, health.problems),
    watched: () => watch.status(),
    isExcluded: () => reputation.of(network.overlay.peer).excluded,
    domains: () => naming.domains.status(naming.domainZones.problems()),
    zones: () => naming.ownerZones.status(),
    certificates: naming.certificates?.status,
  })
  return { reachability, status, watch }
}

/** Opens what an edge does for the owners of sites: admission and the other services. */
async function openSites(context: ServiceContext, core: Core, early: WithCountries, naming: Naming) {
  const { events, network, content, access } = core
  const { payments, discovery, admission, countryOfClient } = early
  const origins = createOriginRules(context, {
    suffix: context.settings['edge.suffix'],
    isOurs: address => network.liveEdges().some(edge => edge.address === address || edge.ipv6 === address),
  })
  const tenures = await followOwners(context, core)
  const host = createHost(early.host, {
    events,
    network,
    access,
    content,
    activity: core.activity,
    privacy: naming.privacy,
    labelOf: naming.labelOf,
    zones: naming.zones,
    ownerZones: naming.ownerZones,
    certificates: naming.certificates,
    isUnpaid: early.isUnpaid,
    isIsolated: (label, root) => naming.otherVersions.kept.isIsolated(label, root),
    siteRules: early.siteRules,
    admission,
    origins,
    tenures,
    countryOfClient,
  })
  const services = await openServices(
    host,
    { payments, discovery, domains: naming.domainZones },
    early.siteRules,
    early.checks,
    async label => naming.partners?.owning.withdraw(label),
  )
  await tenures.endMigration()
  core.statements.start(host.isClockRight)
  return { host, admission, origins, services, tenures, countryOfClient, logs: host.sites.logs }
}

async function followOwners(context: ServiceContext, { events, chain }: Core) {
  // Time 0 includes expired names.
  const nameOf = (label: string) => chain.follower.registry.lookup(label, 0)
  const successionOf = (label: string) => chain.team().successionOf(nameOf(label)?.node ?? '')
  const tenures = await openTenures(context, label => nameOf(label)?.owner, chain.builtIn && successionOf)
  tenures.namesChanged()
  const stores = [context.usage, context.trafficDetails]
  for (const store of stores) store.separateBy(tenures)
  events.on('chain', ({ labels }) => {
    tenures.namesChanged(labels)
    for (const store of stores) store.namesChanged(labels)
  })
  return tenures
}

/** A team may add a domain with the apex of one of the operator's `own` zones, which then takes precedence. */
function withZones(others: readonly Zone[], own: readonly Zone[]): Zone[] {
  return [...others.filter(({ apex }) => !own.some(zone => zone.apex === apex)), ...own]
}

/** Returns the same array until a zone changes. */
function withCopies(copies: () => readonly Zone[], own: () => readonly Zone[]): () => readonly Zone[] {
  const byCopies = memoize(copies, held =>
    held.length === 0 ? own : memoize(own, zones => withZones(held, zones)),
  )
  return () => byCopies()()
}

async function openListeners(context: ServiceContext, parts: Parts, routes?: Routes): Promise<void> {
  const { core, early, naming, reports, sites } = parts
  const { chain, network, content, clients } = core
  const { domains, partners } = naming
  const { services, admission } = sites
  const siteOf = (host: string) =>
    domains.labelOf(host) ?? services.tunnels?.siteOf(host) ?? partners?.hosting.table.labelOf(host)
  const gateway =
    context.settings['gateway.domain'] === ''
      ? undefined
      : await (await import('./gateway/edge-gateway.ts')).openEdgeGateway(context, content, siteOf)
  const ownZones = gateway ? memoize(naming.zones, others => withZones(others, gateway.zones)) : naming.zones
  const zones = partners ? withCopies(partners.hosting.table.zones, ownZones) : ownZones
  // DNS opens first, so that it answers until the last HTTP response has ended.
  const dns = await openDns(context, {
    ...naming,
    network,
    clients,
    admission,
    zones,
    discovery: early.discovery.dns,
    isPrivateNetwork: Boolean(chain.builtIn),
  })
  await openHttp(context, {
    network,
    content,
    access: core.access,
    health: core.health,
    payments: early.payments,
    siteRules: early.siteRules,
    privacy: naming.privacy,
    subdomains: naming.subdomains,
    otherVersions: naming.otherVersions,
    certificates: naming.certificates,
    domains,
    mirrors: partners?.hosting,
    readers: parts.readers,
    dashboard: parts.dashboard?.forTeam,
    watch: reports.watch,
    reachability: reports.reachability,
    status: reports.status,
    isPrivateNetwork: Boolean(chain.builtIn),
    hasLocalSecret: await openStatusSecret(context),
    services,
    origins: sites.origins,
    checkOrigins(stored, state) {
      const parts = { content: stored, state, services, domains, versions: content.versions }
      core.targets.update = checkOrigins(sites.host, early.checks, parts)
    },
    tenures: sites.tenures,
    logs: sites.logs,
    countryOfClient: sites.countryOfClient,
    hashVisitor: await openVisitorKey(sites.host),
    siteOfHost: sites.host.sites.labelOf,
    routes: {
      selection: selectionRoutes(
        context,
        { ...core, ...reports, keys: naming.privacy.keys },
        admission,
        dns.respond,
      ),
      receipts: receiptRoute(context, chain.addresses.chainId, network, content),
      health: core.health.routes(naming.privacy.keys),
      targets: healthRoutes({ ...core, team: chain.team }),
      queries: queryRoutes({
        store: context.queries,
        collect: dns.collectQueries,
        access: core.access,
        registry: chain.follower.registry,
        team: chain.team,
        privateSuffix: chain.builtIn && context.settings['edge.suffix'],
        now: Date.now,
      }),
      activity: core.activity?.routes,
      witness: core.witnessRoutes,
      notifications: routes,
      partners: partners?.routes({
        administrators: administratorCheck(
          core,
          partnersRoot,
          'Only administrators can see and change the partners.',
        ),
        publishers: sites.host.publishers,
        challengesOf: async host => (await naming.certificates?.pendingChallenges(host)) ?? [],
      }),
      tlsKeys: chain.builtIn && tlsKeyRoutes(core, naming.certificates),
      profile: profileRoute(context.settings, chain),
      chain: chain.builtIn?.routes({
        keys: naming.privacy.keys,
        noteSignersOf: naming.otherVersions.noteSignersOf,
      }),
      versions: naming.otherVersions.routes,
      reverseConnections: reverseConnectionRoute(content.suppliers),
    },
    gateway,
    preview: naming.previews?.add,
    onRoundTrip: clients.rttMeasured,
    changeBlocks: chain.changeBlocks,
    sign: signerFor(context, chain, network.overlay),
  })
  await dns.listen()
  gateway?.start()
  const isMapped = await openPortMapping(context)
  openReverseConnections(
    context,
    network,
    content,
    () => isMapped && !reports.reachability.own().includes('HTTP'),
  )
}

function signerFor(context: EdgeContext, chain: ChainPart, { publicKey }: Overlay): SignBlock {
  const { registry } = chain.follower
  const ownerOf = (key: string) => registry.edges().find(({ peerKey }) => peerKey === key)?.owner
  return createBlockSigner(context, chain, `0x${toHex(publicKey)}`, ownerOf)
}

/** Joins the network through the registered edges. The first edges of a network start when nobody is registered. */
function joinThroughRegistry(events: EdgeEvents, { registry }: Follower, overlay: Overlay): void {
  const join = (): void => {
    overlay.join(registry.edges().map(({ address, overlayPort }) => ({ host: address, port: overlayPort })))
  }
  join()
  events.on('chain', ({ edges }) => {
    if (edges) join()
  })
}
