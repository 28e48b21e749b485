// Where the processes of a server find its edge, according to the settings.

import type { OwnEdge } from '../../base/io/own-edge.ts'
import type { Settings } from '../../config/all-settings.ts'
import { ownEndpoint } from '../../config/listen-addresses.ts'
import { publicPorts } from '../../config/public-ports.ts'
import { isThisMachine } from '../../resolver/io/allowed-clients.ts'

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
