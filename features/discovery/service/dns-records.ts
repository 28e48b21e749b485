// The DNS records of services, made again when the services of a site change.

import { LRUCache } from 'lru-cache'
import type { ClientPrefix } from '../../../resolver/selection/client-subnet.ts'
import type { Name } from '../../../resolver/wire/name.ts'
import {
  createServiceNodes,
  type ServiceInstance,
  type ServiceNodes,
} from '../../../resolver/zone/dns-sd-records.ts'
import type { EdgeAddress } from '../../../resolver/zone/edge-name-servers.ts'
import type { Names } from '../../../resolver/zone/registered-names.ts'
import type { Catalogue } from './choose-instances.ts'
import type { RegisteredInstance } from './read-registration.ts'

interface Answered extends ServiceInstance {
  readonly instance: RegisteredInstance
}

/** The records of this many sites are cached. Those of other sites are built for each query. */
const sitesMax = 1000
/** The SRV priority rises by this step with each class of distance. */
const priorityStep = 10

interface Made {
  readonly index: number
  readonly nodes: ServiceNodes | undefined
  /** Earliest time of the next rebuild. Until then, answers omit new changes. */
  readonly renewAt: number
}

/** A site with thousands of services that change all the time takes at most a twentieth of the CPU time. */
const pausePerWork = 20

/** `indexOf` changes with the services of a site. `now` is a monotonic clock in ms. */
export function createServiceAnswers(
  catalogue: Pick<Catalogue, 'available' | 'bands' | 'nearest'>,
  indexOf: (site: string) => number,
  now: () => number,
): NonNullable<Names['service']> {
  const made = new LRUCache<Name, Made>({ max: sitesMax })
  const make = (site: string, siteName: Name): ServiceNodes | undefined => {
    const available = catalogue.available(site)
    if (available.length === 0) return undefined
    const instances = catalogue
      .bands(available)
      .flatMap((band, i) => band.map(instance => answered(instance, i * priorityStep)))
    return createServiceNodes(siteName, instances, (wanted, client, countMax, hasIpv6) =>
      addressesFor(wanted as readonly Answered[], client, hasIpv6).slice(0, countMax),
    )
  }
  const addressesFor = (
    wanted: readonly Answered[],
    client: ClientPrefix,
    hasIpv6: boolean,
  ): EdgeAddress[] => {
    const nearest = catalogue.nearest(
      wanted.map(({ instance }) => instance),
      client,
    )
    // A machine may offer the service at several ports.
    const hosts = new Set(nearest.flatMap(({ hosts }) => hosts))
    return addressesOf([...hosts]).filter(({ ipv6 }) => !hasIpv6 || ipv6 !== undefined)
  }
  return (site, siteName, name) => {
    const index = indexOf(site)
    const known = made.get(siteName)
    if (known !== undefined && (known.index === index || now() < known.renewAt))
      return known.nodes?.node(name)
    const startedAt = now()
    const nodes = make(site, siteName)
    made.set(siteName, { index, nodes, renewAt: now() + pausePerWork * (now() - startedAt) })
    return nodes?.node(name)
  }
}

function answered(instance: RegisteredInstance, priority: number): Answered {
  const { id, domain, type, name, subtypes, weight, port, text, hosts } = instance
  const labels = domain.split('.').slice(0, -1)
  return {
    id,
    labels,
    type,
    name,
    subtypes,
    priority,
    weight,
    port,
    text,
    addresses: addressesOf(hosts),
    instance,
  }
}

function addressesOf(hosts: readonly string[]): EdgeAddress[] {
  return hosts.map(host => (host.includes(':') ? { ipv6: host } : { ipv4: host }))
}
