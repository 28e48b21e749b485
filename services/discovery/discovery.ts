// Service discovery of an edge: registrations from machines and other edges, health checks, and their answers.
//
//   POST /inxt/services ─► signature, owner ─► table ─┬─► DNS, GET /v1/services
//   local networks ───────────┘    │                  └─► other edges
//                                  └─► P-Grid ─► edges that start, or missed it

import { join } from 'node:path'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { memoize } from '../../base/memoize.ts'
import type { Settings } from '../../config/all-settings.ts'
import { labelBelow } from '../../daemon/dns/edge-authorization.ts'
import type { ServedDomains } from '../../daemon/domains/served-domains.ts'
import { addressesOf, type EdgeContext } from '../../daemon/edge-context.ts'
import { startInterval } from '../../daemon/io/interval.ts'
import { openStateFile } from '../../daemon/io/state-file.ts'
import type { LiveEdge } from '../../daemon/live-edges.ts'
import type { Network } from '../../daemon/live-network.ts'
import type { EdgeSelector } from '../../daemon/selection/select-edges.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { createGuard } from '../../edge/io/origin/public-address.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import type { LinkService } from '../../resolver/multicast/find-local-services.ts'
import type { ClientPrefix } from '../../resolver/selection/client-subnet.ts'
import { foldCase, nameBytesMax, nameText, parseName } from '../../resolver/wire/name.ts'
import { createServiceZone } from '../../resolver/zone/dns-sd-zones.ts'
import { type EdgeAddress, type Servers, serverName } from '../../resolver/zone/edge-name-servers.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { type Acceptance, createAcceptance, failureRecord, reportOf } from './accept-registrations.ts'
import { type ClosedDomain, withAccessLists } from './access-lists.ts'
import { type Catalogue, createCatalogue } from './choose-instances.ts'
import { discoveryRoutes } from './discovery-api.ts'
import { createServiceAnswers } from './dns-records.ts'
import { FailureReports } from './health-reports.ts'
import { defaultLimits, ServiceTable } from './instance-table.ts'
import { proxyFileName, startProxy } from './io/discovery-proxy.ts'
import { probe } from './io/health-check.ts'
import { createLocalNetworks } from './io/local-networks.ts'
import { createExchange, type Exchange } from './io/send-registrations.ts'
import type { RegisteredInstance } from './read-registration.ts'
import { type Checks, createChecks } from './run-health-checks.ts'
import { parseSrpNames, SrpNames } from './srp-names.ts'
import { withSrp } from './srp-registrar.ts'
import { Changes } from './wait-for-changes.ts'
import { withZonesBelow } from './zones-with-services.ts'

export interface Discovery {
  readonly routes: Routes
  readonly service: NonNullable<Names['service']>
  readonly carried: Catalogue['carried']
  /** Refuses clients that may not see the services of a domain, and registers devices by SRP. */
  withDevices(respond: Respond): Respond
  /** Adds zones with the services of sites whose zones are signed by their owners. */
  withZones(names: Names, domains: ZoneDomains, zones: () => readonly Zone[]): () => readonly Zone[]
}

type ZoneDomains = Pick<ServedDomains, 'labelOf'>

const roundIntervalMs = 1000
/** Reading all services from the P-Grid, for news that was missed. */
const repairIntervalMs = 60_000
const firstRepairMs = 1000

interface Parts {
  readonly network: Network
  readonly table: ServiceTable<RegisteredInstance>
  readonly reports: FailureReports
  readonly changes: Changes
  readonly exchange: Exchange
  readonly catalogue: Catalogue
}

const now = (): number => dateOf(realClock.now())

export async function openDiscovery(
  context: EdgeContext,
  network: Network,
  clients: Pick<EdgeSelector, 'describe'>,
): Promise<Discovery> {
  const { settings, stack, log, folder } = context
  const { overlay } = network
  const changes = new Changes(Math.floor(realClock.now()))
  const table = new ServiceTable<RegisteredInstance>({
    ...defaultLimits,
    onChange(site) {
      changes.siteChanged(site)
      rounds.wake()
    },
  })
  const reports = new FailureReports()
  const publishersOf = (site: string): readonly string[] | undefined => {
    const name = network.name(site)
    return name && [name.owner, name.delegate]
  }
  const catalogue = createCatalogue({
    table,
    reports,
    publishersOf,
    livePeers: memoize(network.members, members => members.map(({ peer }) => peer)),
    rttMs: rttMsOf(network, clients),
  })
  const exchange = createExchange(context, network)
  const acceptance = createAcceptance({
    table,
    reports,
    changes,
    publishersOf,
    send: exchange.send,
    date: now,
    isEdge: peer => network.members().some(edge => edge.peer === peer),
  })
  network.onChange(() => {
    acceptance.namesChanged()
    changes.allChanged()
  })
  const rounds = startRepairs(context, { network, table, reports, changes, exchange, catalogue }, acceptance)
  const submit = async (record: SignedRecord): Promise<void> => {
    acceptance.accept(record, false)
    await overlay.records.put(record)
  }
  const srpNames = await openSrpNames(context)
  const identity = { id: overlay.peer, sign: overlay.sign }
  const proxy = { file: join(folder, proxyFileName), identity: async () => identity, submit, log }
  const devices = stack.use(
    startProxy({ ...proxy, edge: () => overlay.peer, isTied: true, own: [srpService(settings)] }),
  )
  return {
    carried: catalogue.carried,
    withDevices: respond =>
      withSrp(withAccessLists(respond, createClosedDomains(table, changes, settings['edge.suffix'])), {
        suffix: settings['edge.suffix'],
        edge: overlay.peer,
        registrars: devices.registrars,
        names: srpNames,
        isLocal: createLocalNetworks(),
        now,
        log,
      }),
    withZones: (names, domains, zones) =>
      withZonesBelow({
        zones,
        version: () => changes.total,
        labelOf(apex) {
          const host = nameText(apex).slice(0, -1)
          return domains.labelOf(host) ?? labelBelow(settings['edge.suffix'], host)
        },
        domainsOf: label => catalogue.available(label).map(({ domain }) => domain),
        create: (site, label, domain) =>
          createServiceZone({
            site,
            label,
            domain,
            names,
            suffix: foldCase(parseName(settings['edge.suffix'])),
            servers: serversOf(network),
            ttls: defaultTtls,
          }),
      }),
    service: createServiceAnswers(catalogue, site => changes.index(site), realClock.now),
    routes: discoveryRoutes({
      suffix: settings['edge.suffix'],
      catalogue,
      changes,
      edge: overlay.peer,
      accept: acceptance.accept,
      store: record => overlay.records.put(record),
      now: realClock.now,
      after: realClock.after,
    }),
  }
}

async function openSrpNames({ folder, log }: EdgeContext): Promise<SrpNames> {
  const codec = { parse: parseSrpNames, text: (): string => names.text() }
  const file = await openStateFile(join(folder, 'srp-names.json'), codec, log)
  const names: SrpNames = new SrpNames(file.restored, file.write)
  return names
}

/** Where devices register: they ask for the SRV record of this type (RFC 9665 §3.1.1). */
function srpService(settings: Settings): LinkService {
  const addresses = [...addressesOf(settings)]
  const place = { port: settings['dns.port'], addresses }
  return { name: 'SRP', type: '_dnssd-srp._tcp', subtypes: [], text: [new Uint8Array(0)], ...place }
}

function serversOf({ liveEdges }: Network): Servers {
  const addressOf = ({ address, ipv6 }: LiveEdge): EdgeAddress => ({
    ipv4: address,
    ...(ipv6 !== '' && { ipv6 }),
  })
  return {
    servers: memoize(liveEdges, edges =>
      edges.map(edge => ({ name: serverName(edge.peerKey), address: addressOf(edge) })),
    ),
  }
}

/** Domains with a service that not everybody may find; the same array until a service changes. */
function createClosedDomains(
  table: ServiceTable<RegisteredInstance>,
  changes: Changes,
  suffix: string,
): () => readonly ClosedDomain[] {
  let total = -1
  let closed: readonly ClosedDomain[] = []
  return () => {
    if (total === changes.total) return closed
    total = changes.total
    const isName = (domain: string): boolean => domain.length + suffix.length + 2 <= nameBytesMax
    const limited = [...table.all()].filter(({ allow, domain }) => allow.length > 0 && isName(domain))
    closed = [...Map.groupBy(limited, ({ domain }) => domain)].map(([domain, own]) => {
      const name = foldCase(parseName(`${domain}.${suffix}`))
      return { name, networks: [...new Set(own.flatMap(({ allow }) => allow))] }
    })
    return closed
  }
}

function rttMsOf({ overlay }: Network, clients: Pick<EdgeSelector, 'describe'>) {
  return (edge: string, client: ClientPrefix | undefined): number | undefined =>
    client === undefined ? overlay.rttMs(edge) : clients.describe(client).distanceTo(edge).rttMs
}

/** Reads services that this edge missed, and ends leases and checks services while there are some. */
function startRepairs(context: EdgeContext, parts: Parts, { restore }: Acceptance): { wake: () => void } {
  const { network, table, reports, changes } = parts
  function* restored(records: readonly SignedRecord[]): Generator<void, void> {
    for (const record of records) {
      restore(record)
      yield
    }
  }
  // Each new record costs the check of two signatures.
  const repair = async (): Promise<void> =>
    runInSlices(restored(await network.overlay.records.range('service/', defaultLimits.instancesMax)))
  const checks = createServiceChecks(context, parts)
  let cancelRound: (() => void) | undefined
  const round = (): void => {
    cancelRound = undefined
    table.expire(now())
    if (reports.expire(now())) changes.allChanged()
    checks.round()
    wake()
  }
  const wake = (): void => {
    if (table.size > 0) cancelRound ??= realClock.after(roundIntervalMs, round)
  }
  const logBug = (err: unknown): void =>
    context.log.error({ err }, 'reading the services of the P-Grid failed')
  const cancelFirst = realClock.after(firstRepairMs, () => void repair().catch(logBug))
  const endRepair = startInterval(repairIntervalMs, repair, logBug)
  context.stack.defer(async () => {
    for (const end of [cancelFirst, endRepair, () => cancelRound?.()]) end()
  })
  return { wake }
}

function createServiceChecks(context: EdgeContext, parts: Parts): Checks {
  const { network, table, reports, changes, catalogue, exchange } = parts
  const { overlay } = network
  const createPermits = () => {
    const networks = context.settings['origin.privateNetworks']
    return createGuard({ allowed: networks === '' ? [] : networks.split(','), isOurs: () => false }).permits
  }
  let permits = createPermits()
  context.onReload(() => {
    permits = createPermits()
  })
  return createChecks({
    observed: () => [...table.all()].filter(({ id }) => catalogue.observersOf(id).includes(overlay.peer)),
    permits: address => permits(address),
    probe,
    now: realClock.now,
    onReport(failing) {
      const record = failureRecord(failing, overlay, now())
      reports.apply(reportOf(record))
      changes.allChanged()
      exchange.send(record)
    },
  })
}
