// Where the processes of a server find its edge, according to the settings.

import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import type { OwnEdge } from '../base/io/own-edge.ts'
import type { Settings } from '../config/all-settings.ts'
import { publicPorts } from '../config/public-ports.ts'
import { isThisMachine } from '../resolver/recursive/io/allowed-clients.ts'
import { listenAddresses } from './edge-context.ts'

/** Returns the HTTP listener. Its address is 0.0.0.0 for an edge that listens at all addresses. */
export function ownEndpoint(settings: Settings): EdgeEndpoint {
  const ipv4 = listenAddresses(settings).filter(address => !address.includes(':'))
  const address = [settings['edge.address'], '0.0.0.0'].find(one => ipv4.includes(one)) ?? ipv4[0]
  return { address: address ?? '0.0.0.0', httpPort: settings['http.port'] }
}

export function ownEdgeOf(settings: Settings): OwnEdge {
  const { address } = ownEndpoint(settings)
  const { httpPort, httpsPort } = publicPorts(settings)
  const ports = [
    { registered: httpPort, listening: settings['http.port'] },
    { registered: httpsPort, listening: settings['http.tlsPort'] },
    { registered: settings['dns.port'], listening: settings['dns.port'] },
    { registered: settings['overlay.port'], listening: settings['overlay.port'] },
  ]
  return {
    address: settings['edge.address'],
    hasAddress: isThisMachine(settings['edge.address']),
    hasFront: settings['http.behind'] !== '',
    listensAt: address === '0.0.0.0' ? '127.0.0.1' : address,
    ports: ports.filter(({ registered, listening }) => registered !== 0 && listening !== 0),
  }
}
