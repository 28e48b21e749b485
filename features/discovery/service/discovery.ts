// Service discovery of an edge: registrations from machines and other edges, health checks, and their answers.
//
//   POST /inxt/services ─► signature, owner ─► table ─┬─► DNS, GET /v1/services
//   local networks ───────────┘    │                  └─► other edges
//                                  └─► P-Grid ─► edges that start, or missed it

import { join } from 'node:path'
import { runInSlices } from '../../../base/io/yield.ts'
import { memoize } from '../../../base/memoize.ts'
import { serverName } from '../../../base/text/server-host.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { hasGoodSignature, type SignedRecord } from '../../../overlay/records/record.ts'
import { createVerify } from '../../../overlay/signature.ts'
import { type ClosedDomain, withAccessLists } from '../../../resolver/authoritative/access-lists.ts'
import type { Respond } from '../../../resolver/authoritative/responder.ts'
import type { LinkService } from '../../../resolver/multicast/find-local-services.ts'
import { foldCase, nameBytesMax, nameText, parentOf, parseName } from '../../../resolver/wire/name.ts'
import { createServiceZone } from '../../../resolver/zone/dns-sd-zones.ts'
import type { EdgeAddress, Servers } from '../../../resolver/zone/edge-name-servers.ts'
import type { Names } from '../../../resolver/zone/registered-names.ts'
import { defaultTtls } from '../../../resolver/zone/suffix-zone.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import type { DiscoveryPart } from '../../../services/early-parts.ts'
import type { HealthChecks } from '../../../services/health/health-checks.ts'
import { type ProbeServer, probeServer } from '../../../services/health/io/probe-server.ts'
import { permittedAddresses } from '../../../services/health/server-target.ts'
import type { BaseHost, HostedSites, Peer } from '../../../services/host.ts'
import { type Acceptance, createAcceptance } from './accept-registrations.ts'
import { type Catalogue, createCatalogue } from './choose-instances.ts'
import { discoveryRoutes } from './discovery-api.ts'
import { createServiceAnswers } from './dns-records.ts'
import { defaultLimits, ServiceTable } from './instance-table.ts'
import { serviceTargets } from './instance-targets.ts'
import { proxyFileName, startProxy } from './io/discovery-proxy.ts'
import { createLocalNetworks } from './io/local-networks.ts'
import { openPrivateRegistrations, type PrivateRegistrations } from './io/private-registrations.ts'
import { createExchange, type Exchange } from './io/send-registrations.ts'
import type { Carriers } from './io/tunnel-origins.ts'
import { openTunnels } from './io/tunnels.ts'
import {
  isPrivate,
  type RegisteredInstance,
  registrationEntry,
  registrationPlace,
} from './read-registration.ts'
import { refusePrivateIfOpen } from './refuse-private.ts'
import { readerType } from './removals.ts'
import { parseSrpNames, SrpNames } from './srp-names.ts'
import { withSrp } from './srp-registrar.ts'
import { Changes } from './wait-for-changes.ts'
import { withZonesBelow } from './zones-with-services.ts'

const roundIntervalMs = 1000
/** The edge reads all registrations from the P-Grid this often, in case it missed one. */
const repairIntervalMs = 60_000
const firstRepairMs = 1000
/** Tolerated clock skew between a client and the edge. */
const readerMs = 300_000
const verify = createVerify()
const noTargets: readonly never[] = []

export interface DiscoveryService extends DiscoveryPart {
  readonly routes: Routes
  readonly carriers: Carriers
}

export async function openDiscovery(
  host: BaseHost,
  isUnpaid: HostedSites['isUnpaid'],
  checks: HealthChecks,
): Promise<DiscoveryService> {
  const { settings, peers, clock } = host
  const { discovery, kept } = await openRegistrations(host, createExchange(host), checks)
  const { catalogue, changes, acceptance } = discovery
  const withSrpRegistrar = await openDevices(host, acceptance)
  const { routes, tunnels, carriers } = openTunnels(host, catalogue.tunnelled, isUnpaid)
  const suffix = foldCase(parseName(settings['edge.suffix']))
  const indexOf = (site: string): number => changes.index(site)
  const answers = createServiceAnswers(catalogue, indexOf, clock.now)
  // Access lists close domains below the suffix only, because an owner's domain has other records too.
  const available = (site: string) => catalogue.available(site).filter(({ allow }) => allow.length === 0)
  const publicAnswers = createServiceAnswers({ ...catalogue, available }, indexOf, clock.now)
  return {
    tunnels,
    carriers,
    dns: {
      records: (site, siteName, name) => {
        const find = parentOf(siteName) === suffix ? answers : publicAnswers
        return find(site, siteName, name)
      },
      withZones: (zones, names, labelOf) => discovery.withZones(zones, names, labelOf),
      wrap: respond => withSrpRegistrar(withAccessLists(respond, () => discovery.closedDomains())),
      scope: memoize(
        () => changes.total,
        () => ({ sites: discovery.sites(), closed: discovery.closedDomains() }),
      ),
      onChange: action => changes.onChange(action),
    },
    routes: {
      ...routes,
      ...discoveryRoutes({
        suffix: settings['edge.suffix'],
        catalogue,
        changes,
        edge: peers.self,
        accept: acceptance.accept,
        store: record => storeUnlessPrivate(host, record),
        caughtUp: () => host.access.caughtUp(),
        async save(records) {
          // A machine repeats a registration for which the table had no room.
          for (const record of records.filter(isPrivate)) kept.accepted(record)
          if (records.some(record => isPrivate(record) || kept.hasEnded(record))) await kept.saved()
        },
        requireIntact: kept.requireIntact,
        isReader: (site, record) => discovery.isReader(site, record),
        now: clock.now,
        after: clock.after,
      }),
    },
  }
}

/** Public records go to `gossip`, and private ones to the table of signed statements. */
export async function openRegistrations(host: BaseHost, gossip: Exchange, checks: HealthChecks) {
  let kept: PrivateRegistrations | undefined
  const discovery = new Discovery(host, checks, {
    send(record) {
      kept?.accepted(record)
      if (!isPrivate(record)) gossip.send(record)
    },
    stored: () => kept?.stored() ?? [],
  })
  kept = await openPrivateRegistrations(host, discovery)
  return { discovery, kept }
}

/** Holds the registered services. It ends leases and reads missed records in the background. */
export class Discovery {
  readonly changes: Changes
  readonly catalogue: Catalogue
  readonly acceptance: Acceptance
  readonly #host: BaseHost
  readonly #table: ServiceTable<RegisteredInstance>
  readonly #private: Partial<Pick<PrivateRegistrations, 'stored'>>
  #ended = new Set<string>()
  #cancelRound: (() => void) | undefined
  #closed: { readonly version: number; readonly domains: readonly ClosedDomain[] } | undefined

  /** Tests replace `exchange` and `probe`, which use sockets. */
  constructor(
    host: BaseHost,
    checks: HealthChecks,
    exchange: Exchange & Partial<Pick<PrivateRegistrations, 'stored'>>,
    probe: ProbeServer = probeServer,
  ) {
    const { sites, peers, clock, date } = host
    const changes = new Changes(Math.floor(clock.now()))
    const table = new ServiceTable<RegisteredInstance>({
      ...defaultLimits,
      onChange: site => {
        changes.siteChanged(site)
        this.#scheduleRound()
      },
    })
    const common = {
      table,
      mayRegister: (account: string, site: string) => sites.may(account, 'services', site),
    }
    this.#host = host
    const permits = permittedAddresses(host)
    this.#table = table
    this.#private = exchange
    this.changes = changes
    this.catalogue = createCatalogue({
      ...common,
      livePeers: memoize(peers.members, members => members.map(({ peer }) => peer)),
      rttMs: peers.rttMs,
      permits,
      checks,
    })
    this.acceptance = createAcceptance({
      ...common,
      ownerOf: sites.ownerOf,
      hasEverActed: sites.hasEverActed,
      checkPrivate: () => refusePrivateIfOpen(host.isPrivateNetwork, peers.registered()),
      send: exchange.send,
      date,
    })
    const around = { suffix: host.settings['edge.suffix'], permits, probe }
    const targets = () => {
      const instances = [...table.sites()].flatMap(site => this.catalogue.registered(site))
      const privateNetworks = host.settings['origin.privateNetworks']
      const present = { ...around, members: peers.members(), privateNetworks }
      return instances.length === 0 ? noTargets : serviceTargets(instances, present)
    }
    checks.add(memoize(() => changes.total, targets))
    host.onReload(() => changes.allChanged())
    checks.onChange('service', ({ about }) => changes.siteChanged(about.site!))
    peers.onChange(() => {
      this.acceptance.namesChanged()
      changes.allChanged()
    })
    const what = 'reading the services of the P-Grid'
    const logBug = (err: unknown): void => host.log.error({ err }, `${what} failed`)
    host.stack.defer(clock.after(firstRepairMs, () => void this.#repair().catch(logBug)))
    host.every(repairIntervalMs, what, () => this.#repair())
    host.stack.defer(() => this.#cancelRound?.())
  }

  /** Adds zones with the services of the sites whose zones are signed by their owners. */
  withZones(
    zones: () => readonly Zone[],
    names: Names,
    labelOf: HostedSites['labelOf'],
  ): () => readonly Zone[] {
    const { settings, peers } = this.#host
    const suffix = foldCase(parseName(settings['edge.suffix']))
    const servers: Servers = {
      servers: memoize(peers.live, edges =>
        edges.map(edge => ({ name: serverName(edge.peerKey), address: addressOf(edge) })),
      ),
    }
    return withZonesBelow({
      zones,
      version: () => this.changes.total,
      labelOf: apex => labelOf(nameText(apex).slice(0, -1)),
      domainsOf: label => this.catalogue.available(label).map(({ domain }) => domain),
      create: (site, label, domain) =>
        createServiceZone({ site, label, domain, names, suffix, servers, ttls: defaultTtls }),
    })
  }

  restore(record: SignedRecord): void {
    this.acceptance.restore(record)
  }

  sequenceOf(record: SignedRecord): number | undefined {
    const place = registrationPlace(record)
    return place && this.#table.sequenceOf(place)
  }

  isReader(site: string, record: SignedRecord): boolean {
    const { sites, date } = this.#host
    const entry = registrationEntry(record)
    if (entry === undefined || !('signer' in entry) || entry.type !== readerType || entry.site !== site)
      return false
    // The admission of the key lasts at least until the record expires.
    const isFresh = Math.abs(date() - entry.sequence) < readerMs && entry.expiresAt >= entry.sequence
    return isFresh && sites.may(entry.signer, 'services', site) && hasGoodSignature(record, verify)
  }

  /** Returns the sites that may have services. */
  sites(): ReadonlySet<string> {
    return this.#table.sites()
  }

  /** Returns the domains with a service that only some clients may find. */
  closedDomains(): readonly ClosedDomain[] {
    const version = this.changes.total
    if (this.#closed?.version === version) return this.#closed.domains
    const suffix = this.#host.settings['edge.suffix']
    const isName = (domain: string): boolean => domain.length + suffix.length + 2 <= nameBytesMax
    const isLimited = ({ allow, domain }: RegisteredInstance): boolean => allow.length > 0 && isName(domain)
    const sites = new Set(
      this.#table
        .all()
        .filter(isLimited)
        .map(({ site }) => site),
    )
    // The table also has removed services and those of former owners, whose lists no longer count.
    const limited = [...sites]
      .flatMap(site => this.catalogue.entries(site))
      .map(({ instance }) => instance)
      .filter(isLimited)
    const domains = [...Map.groupBy(limited, ({ domain }) => domain)].map(([domain, own]) => ({
      name: foldCase(parseName(`${domain}.${suffix}`)),
      networks: [...new Set(own.flatMap(({ allow }) => allow))],
    }))
    this.#closed = { version, domains }
    return domains
  }

  /** Works in slices, because each new record costs two signature checks. */
  async #repair(): Promise<void> {
    // The P-Grid comes second, because it has the withdrawals of private registrations too.
    await runInSlices(this.#restore(this.#private.stored?.() ?? []))
    const records = await this.#host.peers.records.range('service/', defaultLimits.instancesMax)
    await runInSlices(this.#restore(records))
  }

  *#restore(records: readonly SignedRecord[]): Generator<void, void> {
    for (const record of records) {
      this.acceptance.restore(record)
      yield
    }
  }

  /** An edge without services has no timer. */
  #scheduleRound(): void {
    if (this.#table.size > 0)
      this.#cancelRound ??= this.#host.clock.after(roundIntervalMs, () => this.#round())
  }

  #round(): void {
    const date = this.#host.date()
    this.#cancelRound = undefined
    this.#table.expire(date)
    this.#noticeExpiredKeys()
    this.#scheduleRound()
  }

  /** Polls for expired keys: expiry raises no event, and answers are cached until the next change. */
  #noticeExpiredKeys(): void {
    const signers = new Map(this.#table.all().map(one => [`${one.site} ${one.signer}`, one]))
    const ended = [...signers].flatMap(([id, { site, signer }]) =>
      this.#host.sites.may(signer, 'services', site) ? [] : id,
    )
    const added = ended.filter(id => !this.#ended.has(id))
    if (added.length > 0) this.changes.allChanged()
    for (const { site, signer } of added.map(id => signers.get(id)!))
      this.#host.log.warn(
        { site, signer },
        'services were removed from DNS answers, because their signer has lost the right',
      )
    this.#ended = new Set(ended)
  }
}

/** Returns the number of nodes of the P-Grid that have the record. */
async function storeUnlessPrivate({ peers }: BaseHost, record: SignedRecord): Promise<number> {
  return isPrivate(record) ? 0 : peers.records.put(record)
}

/** Publishes the devices of local networks. The returned function adds their registration by SRP to a responder. */
async function openDevices(host: BaseHost, acceptance: Acceptance): Promise<(respond: Respond) => Respond> {
  const { settings, stack, log, folder, peers } = host
  const file = await host.openStateFile('srp-names.json', { parse: parseSrpNames, text: () => names.text() })
  const names: SrpNames = new SrpNames(file.restored, file.write)
  const { registrars } = stack.use(
    startProxy({
      file: join(folder, proxyFileName),
      identity: async () => ({ id: peers.self, sign: peers.sign }),
      async submit(record) {
        acceptance.accept(record, false)
        await storeUnlessPrivate(host, record)
      },
      log,
      edge: () => peers.self,
      isTied: true,
      own: [srpService(host)],
    }),
  )
  const isLocal = createLocalNetworks()
  const suffix = settings['edge.suffix']
  return respond =>
    withSrp(respond, { suffix, edge: peers.self, registrars, names, isLocal, now: host.date, log })
}

/** Devices find their registrar by the SRV record of this type (RFC 9665 §3.1.1). */
function srpService({ settings, addresses }: BaseHost): LinkService {
  return {
    name: 'SRP',
    type: '_dnssd-srp._tcp',
    subtypes: [],
    text: [new Uint8Array(0)],
    port: settings['dns.port'],
    addresses: [...addresses.announced],
  }
}

function addressOf({ address, ipv6 }: Peer): EdgeAddress {
  return { ipv4: address, ...(ipv6 !== '' && { ipv6 }) }
}
