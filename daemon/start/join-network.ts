// The core of an edge: the chain, the overlay, the block store, and what the edge knows about the other edges.

import type { Routes } from '../../edge/dependencies.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { Follower } from '../../registry-contract/io/follow-chain.ts'
import { noticeDeletions } from '../../services/backups/io/deleted-files.ts'
import { RestoredCopy } from '../../services/backups/io/restored-copy.ts'
import { joinUnlessTestRestore } from '../../services/backups/io/watch-copy.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import { openHeaders } from '../../services/chain/io/trusted-headers.ts'
import { openFollowedRoots } from '../../services/content/io/followed-roots.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import { createEvents, type EdgeEvents } from '../../services/edge-events.ts'
import { refuseDuplicateIdentity } from '../../services/health/duplicate-identity.ts'
import { Targets } from '../../services/health/targets.ts'
import { openStatements, type StatementPart } from '../../services/io/open-statements.ts'
import { Health } from '../../services/monitoring/io/health.ts'
import { watchLimits } from '../../services/monitoring/watch-limits.ts'
import { createEvidenceFolder } from '../../services/reputation/io/evidence-folder.ts'
import { followDraws } from '../../services/reputation/read-draw.ts'
import { openReputation } from '../../services/reputation/reputation.ts'
import { startAudits } from '../../services/reputation/schedule-audits.ts'
import { followCountries } from '../../services/selection/edge-countries.ts'
import { openLoadRequests, reportRequests } from '../../services/selection/edge-requests.ts'
import { openEdgeSelector } from '../../services/selection/select-edges.ts'
import { Activity } from '../../services/team/activity.ts'
import type { Countries } from '../../services/usage/io/country-database.ts'
import { awaitNames, openChain } from '../chain/chain.ts'
import { openSiteAccess } from '../chain/open-site-access.ts'
import { watchRenewals } from '../chain/watch-renewals.ts'
import { openContent } from '../content/content.ts'
import type { BaseParts } from '../create-host.ts'
import { createNetwork } from '../create-network.ts'
import { createLoadMeter } from '../io/measure-load.ts'
import { type Allowance, openAllowance } from '../io/watch-allowance.ts'
import { watchLink } from '../io/watch-link.ts'
import { NameCache } from '../names/names.ts'
import { openOverlay } from '../overlay/overlay.ts'
import { refuseReplacedEdge } from '../partners/watch-epoch.ts'

export interface CoreParts extends BaseParts {
  readonly events: EdgeEvents
  readonly overlay: Overlay
  readonly statements: StatementPart
  readonly targets: Targets
  readonly allowance: Allowance
  /** Undefined on an open network. */
  readonly activity: Activity | undefined
  /** Undefined on a private network. */
  readonly attesterRoutes: Routes | undefined
}

/** Follows the chain, joins the other edges, and opens the block store. Resolves when the names are known. */
export async function joinNetwork(
  context: ServiceContext,
  countryOfClient: Countries,
  onNamesKnown: (chain: ChainPart) => void,
): Promise<CoreParts> {
  const markDeletedFiles = await noticeDeletions(context)
  const copy = await RestoredCopy.open(context.folder)
  const events = createEvents()
  const chain = await openChain(context, changes => events.emit('chain', changes))
  const names = new NameCache(context, chain, await openHeaders(context, chain))
  await awaitNames(context, chain)
  onNamesKnown(chain)
  await markDeletedFiles()
  if (isPrivateNetwork(chain.addresses) && !copy.isUnconfirmed)
    await refuseReplacedEdge(context, chain.follower.registry)
  await refuseDuplicateIdentity(context, chain.follower.registry, copy)
  const overlay = await openOverlay(
    context,
    () => events.emit('network'),
    names.proofs,
    chain.follower.registry,
    () => chain.team().rosterOf() !== undefined,
    isPrivateNetwork(chain.addresses),
  )
  events.on('chain', ({ edges, teams }) => void ((edges || teams) && overlay.registryChanged()))
  chain.builtIn?.possibleEdges.watch(overlay)
  const followed = await openFollowedRoots(context, chain.follower.registry)
  const network = createNetwork(events, chain, overlay, followed, context)
  const statements = openStatements(context, network, isPrivateNetwork(chain.addresses))
  chain.turns?.connect(network)
  if (chain.renewals) watchRenewals(context, chain.renewals, network)
  const draws = followDraws(context, chain)
  const attesterRoutes = await names.start(events, network, draws)
  const reputation = openReputation(context, network, draws)
  const content = await openContent(context, network, reputation, isPrivateNetwork(chain.addresses))
  watchLimits(context, content, isPrivateNetwork(chain.addresses))
  const health = await Health.open(context, { network, chain, content, copy })
  startAudits(context, network, content, reputation, createEvidenceFolder(context, chain))
  joinUnlessTestRestore(context, { copy, chain, network }, () =>
    joinThroughRegistry(events, chain.follower, overlay),
  )
  const allowance = await openAllowance(context, health.problems)
  const clients = await openEdgeSelector(context, {
    serving: network.readyEdges,
    rttMs: overlay.rttMs,
    coordinateOf: overlay.coordinateOf,
    self: overlay.peer,
    measuredMs: overlay.measuredMs,
    countryDatabase: countryOfClient.memory,
    openReportRequests: reportRequests(overlay.channel, context.log),
    openRequests: answer => openLoadRequests(overlay.channel, answer, context.log),
    loads: network.loads,
    ownLoad: createLoadMeter(context),
    link: watchLink(context, network, health.problems, allowance),
    allowance,
  })
  const access = await openSiteAccess(context, chain, network)
  const countries = followCountries(context, overlay)
  const activity =
    chain.builtIn && (await Activity.open({ statements, network, access, log: context.log, now: Date.now }))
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
    allowance,
    access,
    statements,
    targets: new Targets(),
    activity,
    attesterRoutes,
    countries,
  }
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
