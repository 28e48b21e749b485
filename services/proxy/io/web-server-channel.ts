// Lets all edges reach a web server that listens on loopback behind one of them (docs/design/operation.md).
//
//   visitor ─► any edge ─► channel ─► the edge in front ─► 127.0.0.81

import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { Fault } from '../../../base/fault.ts'
import { joinStreams } from '../../../base/io/join-streams.ts'
import { originAddress } from '../../../config/web-server.ts'
import type { WebServerOfEdge } from '../../../edge/proxy/other-edges.ts'
import { isTrustedBySite } from '../../calling-edge.ts'
import type { Host } from '../../host.ts'

const service = 'web-server'

export function relayToWebServer(host: Host): void {
  const { peers, origins, settings } = host
  peers.channel.listen(service, {
    accept(from, subject) {
      const [site = '', scheme] = subject.split(' ')
      // The caller applies the rules of the site.
      if (!isTrustedBySite(host, site, from.peer))
        throw new Fault('access/denied', 'the site does not admit the calling edge')
      const port = scheme === 'https' ? 443 : 80
      const isAllowed =
        settings['origin.proxy'] !== 'off' &&
        origins.guard.permits(originAddress) &&
        origins.refuses(`http://${originAddress}:${port}`) === undefined
      if (!isAllowed) throw new Fault('access/denied', 'this edge is not in front of a web server')
      return stream => joinStreams(stream, connect({ host: originAddress, port, noDelay: true }))
    },
  })
}

/** Faults: net/unreachable, access/denied. */
export async function connectToWebServer(
  host: Host,
  { site, edge, scheme }: WebServerOfEdge,
): Promise<Duplex> {
  const { peers, sites } = host
  const front = [...sites.trustedEdgesOf(site), ...sites.registeredEdgesOf(site)].find(
    ({ address, peer }) => address === edge && isTrustedBySite(host, site, peer),
  )
  if (front === undefined) throw new Fault('net/unreachable', 'the edge that `shield` names is not running')
  return await peers.channel.connect(front.peer, service, `${site} ${scheme}`)
}
