// Keeps edges out of DNS whose ports clients cannot reach, which a firewall causes most often: gossip passes, HTTP does
// not.
//
// An edge checks the ports of three others and publishes the closed ones (port-observers.ts). Every edge reads the
// reports about a few others at a time, and those about itself, which it logs for its operator.

import { startInterval } from '../../../base/io/interval.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import { decodeReport } from '../../../overlay/records/value-formats.ts'
import {
  bitsOf,
  type CheckedPort,
  checkedPorts,
  closedPorts,
  closedPortsIn,
  createRing,
} from '../../../overlay/reputation/port-observers.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import type { Reports } from '../../reputation/publish-reports.ts'
import { reachesDns, reachesTcp } from './probe-port.ts'

const checkMs = 8_000
const timeoutMs = 3_000
/** A port is reported after this many failed checks in a row. */
const failuresMin = 3
/** The reports about this many edges are read in one turn, so a network of 100 is read in 80 s. */
const readPerTurn = 10

export interface Reachability {
  /** Returns the ports of this edge that other edges cannot reach. */
  own(): readonly CheckedPort[]
}

/** Publishes what this edge found, once it lasts. */
function createFindings(reports: Reports, meter: EdgeContext['meter']) {
  /** Only edges with a closed port have an entry. It counts the failed checks in a row. */
  const failures = new Map<PeerId, ReadonlyMap<CheckedPort, number>>()
  const bitsOfPeer = (peer: PeerId): number =>
    bitsOf(checkedPorts.filter(port => (failures.get(peer)?.get(port) ?? 0) >= failuresMin))
  return {
    peers: () => [...failures.keys()],
    async add(peer: PeerId, ports: readonly CheckedPort[]): Promise<void> {
      const published = bitsOfPeer(peer)
      if (ports.length === 0) failures.delete(peer)
      else failures.set(peer, new Map(ports.map(port => [port, (failures.get(peer)?.get(port) ?? 0) + 1])))
      if (bitsOfPeer(peer) === published) return
      meter.count('reachability.reports')
      await reports.update(peer, { closedPorts: bitsOfPeer(peer) })
    },
  }
}

async function checkPorts({ address, dnsPort, httpPort, httpsPort }: LiveEdge): Promise<CheckedPort[]> {
  const reached = await Promise.all([
    dnsPort === 0 || reachesDns(address, dnsPort, timeoutMs),
    httpPort === 0 || reachesTcp(address, httpPort, timeoutMs),
    httpsPort === 0 || reachesTcp(address, httpsPort, timeoutMs),
  ])
  return checkedPorts.filter((_, i) => !reached[i])
}

function logClosedPorts({ settings, log }: EdgeContext, ports: readonly CheckedPort[]): void {
  if (ports.length === 0) {
    log.info('other edges reach all ports of this edge again')
    return
  }
  const numbers = { DNS: settings['dns.port'], HTTP: settings['http.port'], HTTPS: settings['http.tlsPort'] }
  const closed = ports.map(port => `${port} (port ${numbers[port]})`).join(', ')
  log.error(
    { closed, address: settings['edge.address'] },
    'other edges cannot reach this edge, so DNS does not name it: open the ports in the firewall and the router',
  )
}

export function observePorts(context: EdgeContext, network: Network, reports: Reports): Reachability {
  const { log, meter, stack } = context
  const { records, peer: self } = network.overlay
  const findings = createFindings(reports, meter)
  const closed = new Map<PeerId, readonly CheckedPort[]>()
  let own: readonly CheckedPort[] = []
  let turn = 0

  const observe = async (edges: readonly LiveEdge[], peers: readonly PeerId[]): Promise<void> => {
    const observed = edges.filter(({ peer }) => peers.includes(peer))
    const results = await Promise.all(observed.map(checkPorts))
    // If nobody can be reached, this edge is at fault.
    if (observed.length > 1 && results.every(ports => ports.length > 0)) return
    for (const [i, { peer }] of observed.entries()) await findings.add(peer, results[i]!)
    for (const peer of findings.peers()) if (!peers.includes(peer)) await findings.add(peer, [])
  }
  const read = async (peer: PeerId, observers: readonly PeerId[]): Promise<CheckedPort[]> => {
    const found = await records.get(`trust/${peer}`)
    const parsed = found.map(({ publisher, value }) => {
      return { publisher, closed: value.length === 0 ? [] : closedPortsIn(decodeReport(value).closedPorts) }
    })
    return closedPorts(observers, parsed)
  }
  const run = async (): Promise<void> => {
    const edges = network.members()
    const peers = edges.map(({ peer }) => peer)
    const ring = createRing(peers)
    await observe(edges, ring.observedBy(self))
    const count = Math.min(readPerTurn, peers.length)
    const some = Array.from({ length: count }, () => peers[turn++ % peers.length]!)
    for (const peer of new Set([self, ...some])) {
      const ports = await read(peer, ring.observersOf(peer))
      if (ports.length === 0) closed.delete(peer)
      else closed.set(peer, ports)
    }
    for (const peer of closed.keys()) if (!peers.includes(peer)) closed.delete(peer)
    const ports = closed.get(self) ?? []
    if (ports.join() !== own.join()) logClosedPorts(context, ports)
    own = ports
    network.exclude('ports', new Set(closed.keys()))
  }
  stack.defer(startInterval(checkMs, run, err => log.error({ err }, 'checking ports failed')))
  return { own: () => own }
}
