// The routes that the parts of an edge add to its HTTP API. Services bring their own (daemon/services.ts).

import type { Routes } from '../../edge/dependencies.ts'
import { partnersRoot } from '../../registry-contract/signed/upload-grant.ts'
import { administratorCheck } from '../../services/access/io/check-administrator.ts'
import { preparationRoute } from '../../services/certificates/prepare-hosts.ts'
import { tlsKeyRoutes } from '../../services/certificates/tls-key-routes.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import { healthRoutes } from '../../services/health/io/health-routes.ts'
import type { ProblemHistory } from '../../services/notifications/problem-history.ts'
import { receiptRoute } from '../../services/publish/receipt-route.ts'
import { queryRoutes } from '../../services/usage/query-routes.ts'
import { reverseConnectionRoute } from '../content/open-reverse-connections.ts'
import type { Dns } from '../dns/dns.ts'
import { profileRoute } from '../http/profile-route.ts'
import { selectionRoutes } from '../http/selection-routes.ts'
import type { NotifyPart } from '../notifications/notifications.ts'
import { zoneKeyRoutes } from '../zones/zone-key-routes.ts'
import type { CoreParts } from './join-network.ts'
import type { EarlyServices } from './open-early-services.ts'
import type { NamingParts } from './open-naming.ts'
import type { Reports } from './open-reports.ts'
import type { SiteServices } from './open-site-services.ts'

export interface RouteNeeds {
  readonly core: Omit<CoreParts, 'copy' | 'events' | 'overlay' | 'statements' | 'countries'>
  readonly early: Pick<EarlyServices, 'admission'>
  readonly naming: Pick<
    NamingParts,
    'privacy' | 'partners' | 'epochs' | 'certificates' | 'otherVersions' | 'domainZones'
  >
  readonly reports: Pick<Reports, 'reachability'>
  readonly sites: Pick<SiteServices, 'host'>
  readonly notify: Pick<NotifyPart, 'routes'> | undefined
  readonly history: ProblemHistory | undefined
}

/** The keys name the parts in the error about a route that two of them add. */
export function partRoutes(
  context: ServiceContext,
  { core, early, naming, reports, sites, notify, history }: RouteNeeds,
  dns: Pick<Dns, 'respond' | 'collectQueries'>,
): Record<string, Routes | undefined> {
  const { chain, network, content, access, health, clients, reputation, targets } = core
  const { partners } = naming
  const { keys } = naming.privacy
  return {
    selection: selectionRoutes(
      context,
      { network, clients, reputation, reachability: reports.reachability, keys },
      early.admission,
      dns.respond,
    ),
    receipts: receiptRoute(context, chain.addresses.chainId, network, content),
    health: health.routes(keys),
    targets: healthRoutes({ targets, access, network, health, team: chain.team }),
    queries: queryRoutes({
      store: context.queries,
      collect: dns.collectQueries,
      access,
      registry: chain.follower.registry,
      team: chain.team,
      privateSuffix: chain.builtIn && context.settings['edge.suffix'],
      now: Date.now,
    }),
    activity: history && core.activity?.routes(history),
    attester: core.attesterRoutes,
    notifications: notify?.routes,
    epochs: naming.epochs,
    partners: partners?.routes({
      administrators: administratorCheck(
        core,
        partnersRoot,
        'Only administrators can see and change the partners.',
      ),
      publishers: sites.host.publishers,
      challengesOf: async host => (await naming.certificates?.pendingChallenges(host)) ?? [],
    }),
    preparation: preparationRoute(naming.certificates?.preparation),
    tlsKeys: chain.builtIn && tlsKeyRoutes(core, naming.certificates),
    profile: profileRoute(context.settings, chain, core.network),
    zoneKeys: chain.builtIn && zoneKeyRoutes(core, naming.domainZones.secrets),
    chain: chain.builtIn?.routes({
      keys,
      noteSignersOf: naming.otherVersions.noteSignersOf,
    }),
    versions: naming.otherVersions.routes,
    reverseConnections: reverseConnectionRoute(content.suppliers),
  }
}
