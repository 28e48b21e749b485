// Plans the network of an application: the names of its services, its ingresses, and its ways out.

import type { Reports } from '../engine.ts'
import { ingressSocket } from '../ingress-socket.ts'
import { podAddresses } from '../pod-addresses.ts'
import type { PodNetwork } from '../privileged/container-operations.ts'
import type { Forwarding } from './forwarder-control.ts'
import { proxyPort, proxyVariables, serveInternet } from './internet-proxy.ts'
import { linksOf, type Outside, type WayOut } from './links.ts'
import { outgoingWays } from './outgoing-connections.ts'
import { type PodVersion, sharesLoopback } from './pod-version.ts'

export interface NetworkOptions extends Outside, Pick<Reports, 'onLine'> {
  /** Limit per direction. */
  readonly bytesPerSMax: number
}

export interface NetworkPlan {
  /** The part that the runtime sets up. */
  readonly network: PodNetwork
  readonly forwarding: Forwarding
  /** Default environment variables, which a service can override. */
  readonly variables: Readonly<Record<string, string>>
}

/** Name of the forwarder's socket for the main ingress. */
export const mainSocket = 'in'
/** Name of the socket for health checks, which leads to the newest container of the main ingress. */
export const checkSocket = 'check'

/** Returns the entrances with `checkSocket` first. A service that has two containers keeps its ports of `before`. */
export function entrancesDuringUpdate(
  version: PodVersion,
  planned: Forwarding['entrances'],
  before: Forwarding['entrances'],
  spareOf: (service: string) => number | undefined,
): Forwarding['entrances'] {
  const { service, spare } = podAddresses
  const doubled = version.services.filter(({ name }) => spareOf(name) !== undefined)
  const spares = new Map(doubled.map(({ name, slot }) => [service(slot), spare(spareOf(name)!)]))
  const kept = before.filter(({ addresses }) => spares.has(addresses[0]!))
  const { addresses, port } = planned[0]!
  return [
    { socket: checkSocket, addresses: addresses.map(one => spares.get(one) ?? one), port },
    ...planned.map(one => kept.find(({ socket }) => socket === one.socket) ?? one),
  ]
}

export function planNetwork(version: PodVersion, options: NetworkOptions): NetworkPlan {
  const { deployment, services } = version
  const { internet, bytesPerSMax } = options
  const { entrance, furtherEntrances = [] } = deployment.application
  const isShared = sharesLoopback(deployment)
  const addressOf = ({ slot }: { slot: number }): string =>
    isShared ? '127.0.0.1' : podAddresses.service(slot)
  // On a shared loopback interface, the links would take the ports of the application's own servers.
  const links = isShared ? [] : linksOf(deployment.name, services, options.links, podAddresses.link)
  const hosts = [
    ...services.map(one => ({
      address: addressOf(one),
      names: [...new Set([one.name, one.hostName, ...one.aliases])],
    })),
    ...links.map(({ address, names }) => ({ address, names })),
  ]
  const proxyAddress = isShared ? '127.0.0.1' : podAddresses.bridge
  const report = (text: string): void => options.onLine('inxt', 'warn', text)
  const ways: WayOut[] = isShared
    ? []
    : [...outgoingWays(options.outgoing, podAddresses.bridge, hosts, report), ...links]
  if (internet !== undefined)
    ways.push({ address: proxyAddress, port: proxyPort, accept: serveInternet(internet) })
  const entrances = [
    {
      socket: mainSocket,
      addresses: services.filter(one => one.isEntrance).map(addressOf),
      port: entrance.port,
    },
    ...furtherEntrances.map(({ name, service, port }) => ({
      socket: ingressSocket(mainSocket, name),
      addresses: services.filter(one => one.name === service).map(addressOf),
      port,
    })),
  ]
  const direct = hosts.flatMap(({ names }) => names)
  return {
    network: { hosts, addresses: [...new Set(links.map(({ address }) => address))] },
    forwarding: { bytesPerSMax, entrances, ways },
    variables: internet === undefined ? {} : proxyVariables(proxyAddress, direct),
  }
}
