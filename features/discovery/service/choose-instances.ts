// Which services an edge answers, and in which order: healthy ones, the nearest to the client first.

import { targetOf } from '../../../base/api/route.ts'
import { isInNetworks } from '../../../base/ip-address.ts'
import type { ClientPrefix } from '../../../resolver/selection/client-subnet.ts'
import { bandsOf, inProportion } from '../../../resolver/selection/distance-bands.ts'
import { hostLabelOf } from '../../../resolver/zone/dns-sd-records.ts'
import type { TargetHealth } from '../../../services/health/api/health.ts'
import type { HealthChecks } from '../../../services/health/health-checks.ts'
import { healthiest } from '../../../services/health/target.ts'
import { discoveryApi, type ServiceEntry, type ServiceState } from '../api.ts'
import { serviceOf, siteOf } from './instance.ts'
import type { ServiceTable } from './instance-table.ts'
import {
  checkIdOf,
  endpointOf,
  heartbeatMs,
  isTunnelled,
  machineOf,
  portUnchecked,
} from './instance-targets.ts'
import type { RegisteredInstance } from './read-registration.ts'
import { withoutRemoved } from './removals.ts'

export interface CatalogueOptions {
  readonly table: Pick<ServiceTable<RegisteredInstance>, 'ofSite'>
  readonly checks: Pick<HealthChecks, 'standingOf' | 'healthOf'>
  readonly mayRegister: (account: string, site: string) => boolean
  /** Whether edges may connect to an address. */
  readonly permits?: (address: string) => boolean
  /** Returns the same array until an edge joins or leaves. */
  readonly livePeers: () => readonly string[]
  /** Returns the round trip from `client`, or else from this edge. It is undefined if unknown. */
  readonly rttMs: (edge: string, client: ClientPrefix | undefined) => number | undefined
}

export interface Catalogue {
  /** Returns the instances that may appear in answers, in the order of their keys. */
  available(site: string): readonly RegisteredInstance[]
  /** Sorts by distance, with weighted round-robin among equally near instances. */
  nearest<T extends RegisteredInstance>(instances: readonly T[], client: ClientPrefix | undefined): T[]
  /** Groups the instances by their distance to this edge, the nearest first. */
  bands(instances: readonly RegisteredInstance[]): readonly (readonly RegisteredInstance[])[]
  /** Returns all registered services of a site with their states. */
  entries(site: string): readonly { readonly instance: RegisteredInstance; readonly state: ServiceState }[]
  /** Returns the instances whose signers have the right, and that nobody has removed. */
  registered(site: string): readonly RegisteredInstance[]
  healthOf(instance: RegisteredInstance): TargetHealth | undefined
  /** Returns the instances behind a tunnel (io/tunnels.ts) for a host such as `demo.lab.mysite`. */
  tunnelled(host: string): readonly RegisteredInstance[]
}

export function createCatalogue(options: CatalogueOptions): Catalogue {
  const { table, checks, mayRegister, livePeers, rttMs, permits = () => true } = options
  let turn = 0
  const registered = (site: string): readonly RegisteredInstance[] =>
    withoutRemoved(table.ofSite(site).filter(({ signer }) => mayRegister(signer, site)))
  const isReachable = ({ isTied, edge }: RegisteredInstance): boolean => !isTied || livePeers().includes(edge)
  const healthOf = (instance: RegisteredInstance) => checks.healthOf(checkIdOf(instance))
  const isUnconfirmed = (instance: RegisteredInstance): boolean => {
    const health = isTunnelled(instance) ? healthOf(instance) : undefined
    return health?.state === 'not-checked' && !health.isPending
  }
  const isDoubted = (one: RegisteredInstance): boolean =>
    isUnconfirmed(one) && healthOf(one)?.reason !== portUnchecked.reason
  const serving = (site: string): RegisteredInstance[] => {
    const offered = registered(site).filter(one => one.state === 'passing' && isReachable(one))
    return [...Map.groupBy(uniqueInstances(offered), serviceOf).values()].flatMap(same =>
      healthiest(same, one => (isDoubted(one) ? 'doubted' : checks.standingOf(checkIdOf(one)))),
    )
  }
  const isUnchecked = ({ check, hosts, isTied, sequence, expiresAt }: RegisteredInstance): boolean =>
    check !== 'none' && !isTied && !hosts.some(host => permits(host)) && expiresAt - sequence > heartbeatMs
  const distanceOf = (instance: RegisteredInstance, client: ClientPrefix | undefined) => {
    if (client !== undefined && instance.hosts.some(host => isNeighbour(host, client))) return 0
    return instance.edge === '' ? undefined : rttMs(instance.edge, client)
  }
  const bandsFor = <T extends RegisteredInstance>(instances: readonly T[], client?: ClientPrefix) =>
    bandsOf(instances, instance => distanceOf(instance, client))
  return {
    available: site => uniqueInstances(serving(site), endpointOf),
    registered,
    healthOf,
    tunnelled: host =>
      registered(siteOf(host)).filter(
        ({ check }) => check === `http:${targetOf(discoveryApi.tunnel, { params: { host } })}`,
      ),
    bands: instances => bandsFor(instances),
    nearest: (instances, client) =>
      inProportion(bandsFor(instances, client), turn++, instances.length, ({ weight }) =>
        Math.max(weight, 0.01),
      ),
    entries(site) {
      const answered = new Set(serving(site).map(machineOf))
      return registered(site).map(instance => {
        if (instance.state !== 'passing') return { instance, state: instance.state }
        if (answered.has(machineOf(instance)))
          return {
            instance,
            state: isUnchecked(instance) || isUnconfirmed(instance) ? 'unchecked' : 'passing',
          }
        return { instance, state: isReachable(instance) ? 'failing' : 'unreachable' }
      })
    },
  }
}

/** Removes duplicates, because two discovery proxies in one network find the same devices. */
export function uniqueInstances(
  instances: readonly RegisteredInstance[],
  identityOf = machineOf,
): RegisteredInstance[] {
  return [...new Map(instances.map(instance => [identityOf(instance), instance])).values()]
}

/** Whether a machine is on the client's own network: the same /24, or /64 of IPv6. */
function isNeighbour(host: string, { octets, bits }: ClientPrefix): boolean {
  const networkBits = octets.length === 4 ? 24 : 64
  return bits >= networkBits && isInNetworks(host, [{ octets, bits: networkBits }])
}

export function serviceEntry(
  instance: RegisteredInstance,
  state: ServiceState,
  suffix: string,
): ServiceEntry {
  const { name, type, domain, hosts, port, weight, subtypes, text, check, expiresAt, publisher } = instance
  const label = hostLabelOf(name)
  return {
    name,
    type,
    domain,
    host: label === undefined ? null : `${label}.${domain}.${suffix}`,
    addresses: hosts,
    port,
    weight,
    subtypes,
    tags: text.filter(({ length }) => length > 0).map(string => Buffer.from(string).toString('utf8')),
    check,
    state,
    expiresAt,
    publisher,
  }
}
