// The services for the owners of sites (daemon/services.ts), and the `Host` that they run on.

import { createOriginRules, type OriginRules } from '../../edge/io/origin/origin-rules.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import type { Host, Service } from '../../services/host.ts'
import { openTenures } from '../../services/io/tenure-file.ts'
import type { Tenures } from '../../services/tenures.ts'
import type { Countries } from '../../services/usage/io/country-database.ts'
import { createHost } from '../create-host.ts'
import { openServices } from '../services.ts'
import type { CoreParts } from './join-network.ts'
import type { EarlyServices } from './open-early-services.ts'
import type { NamingParts } from './open-naming.ts'

export interface SiteServices {
  readonly host: Host
  /** All services, combined into one. */
  readonly services: Service
  readonly origins: OriginRules
  readonly tenures: Tenures
  readonly countryOfClient: Countries
}

interface Needs {
  readonly core: Pick<
    CoreParts,
    'events' | 'chain' | 'network' | 'content' | 'access' | 'activity' | 'statements'
  >
  readonly early: EarlyServices
  readonly naming: Omit<NamingParts, 'names' | 'domains' | 'previews' | 'subdomains'>
  readonly countryOfClient: Countries
}

/** Starts the exchange of statements, so every kind of statement must be open before. */
export async function openSiteServices(
  context: ServiceContext,
  { core, early, naming, countryOfClient }: Needs,
): Promise<SiteServices> {
  const { events, network, content, access } = core
  const { payments, discovery, admission, trust } = early
  const origins = createOriginRules(context, {
    suffix: context.settings['edge.suffix'],
    isOurs: address => network.liveEdges().some(edge => edge.address === address || edge.ipv6 === address),
  })
  const tenures = await followOwners(context, core)
  if (trust !== undefined) trust.hasDataOf = (label, owner) => tenures.mayUseDataOf(label, owner)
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
    trust,
    origins,
    tenures,
    countryOfClient,
  })
  const services = await openServices(
    host,
    { payments, discovery, domains: naming.domainZones, trust },
    early.siteRules,
    early.checks,
    naming.partners?.owning.addRule.bind(naming.partners.owning),
  )
  await tenures.endMigration()
  core.statements.start(host.isClockRight)
  return { host, services, origins, tenures, countryOfClient }
}

async function followOwners(
  context: ServiceContext,
  { events, chain }: Pick<CoreParts, 'events' | 'chain'>,
): Promise<Tenures> {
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
