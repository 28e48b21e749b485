// What an edge reports about itself and the others: probes, periodic checks, and the status.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { EdgeContext, ServiceContext } from '../../services/edge-context.ts'
import { zoneEnds } from '../../services/health/warnings.ts'
import { type CheckSuffix, Watch } from '../../services/monitoring/io/watch.ts'
import type { Countries } from '../../services/usage/io/country-database.ts'
import { findVisitorProblem } from '../admin/check-visitors.ts'
import type { Lifecycle } from '../admin/edge-phase.ts'
import { createHostFinder } from '../health/check-origins.ts'
import { probeOtherEdges, type Reachability } from '../reachability/io/check-other-edges.ts'
import { createStatus } from '../status.ts'
import type { CoreParts } from './join-network.ts'
import type { EarlyServices } from './open-early-services.ts'
import type { NamingParts } from './open-naming.ts'
import { watchSandboxes } from './try-sandboxes.ts'

export interface Reports {
  readonly reachability: Reachability
  readonly watch: Watch
  readonly status: () => EdgeStatus
}

interface Needs {
  readonly core: Pick<
    CoreParts,
    'network' | 'content' | 'reputation' | 'health' | 'access' | 'chain' | 'targets' | 'clients'
  >
  readonly early: Pick<EarlyServices, 'admission' | 'checks'>
  readonly naming: Pick<NamingParts, 'domains' | 'ownerZones' | 'domainZones' | 'certificates' | 'partners'>
  readonly countryOfClient: Countries
  readonly checkSuffix: CheckSuffix | undefined
}

export async function openReports(
  context: ServiceContext,
  { core, early, naming, countryOfClient, checkSuffix }: Needs,
): Promise<Reports> {
  const { network, content, reputation, health, access, chain, targets } = core
  const isPrivate = chain.builtIn !== undefined
  const reachability = await probeOtherEdges(context, {
    admittedTo: early.admission.admittedTo,
    hostsOf: createHostFinder(naming.domains, context.settings['edge.suffix']),
    network,
    reputation,
    content,
    problems: health.problems,
    hasVisitors: core.clients.hasVisitors,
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
    failingOnlyHere: () => early.checks.failingOnlyAt(context.settings['edge.address']),
  })
  const status = createStatus(context, network, content, {
    rulesHeight: () => Math.min(access.height, chain.teamHeight()),
    hasOldChain() {
      const { hasOldChain, lacksZones } = network.withdrawals.of(network.overlay.peer) ?? {}
      return hasOldChain && !lacksZones
    },
    zoneSync() {
      const status = naming.domainZones.syncStatus()
      return naming.certificates?.isCopying?.() ? { ...status, isRunning: true } : status
    },
    changes: () => chain.builtIn?.changes(),
    closedPorts: reachability.own,
    hasPartners: () => naming.partners?.owning.hasPartners === true,
    hasOutdatedPartner: () => naming.partners?.hasOutdatedPartner === true,
    problems: () => health.problems.list(),
    backup: () => health.backup,
    countries: countryOfClient.status,
    location: core.clients.location,
    sandbox: watchSandboxes(context, health.problems),
    watched: () => watch.status(),
    isExcluded: () => reputation.of(network.overlay.peer).excluded,
    domains: () => naming.domains.status(naming.domainZones.problems()),
    zones: () => naming.ownerZones.status(),
    certificates: naming.certificates?.status,
  })
  return { reachability, status, watch }
}

/** Late-bound, because the admin interface answers while the edge starts. */
export function reportToAdmin(
  { settings }: Pick<EdgeContext, 'settings'>,
  lifecycle: Lifecycle,
  { network, targets }: Pick<CoreParts, 'network' | 'targets'>,
  readStatus: () => EdgeStatus,
): void {
  lifecycle.status = readStatus
  lifecycle.findVisitorProblem = () => {
    const status = readStatus()
    const isRegistered = network.registered().some(({ peer }) => peer === status.peer)
    return findVisitorProblem(settings, status, isRegistered)
  }
  lifecycle.targets = () => targets.list()
}
