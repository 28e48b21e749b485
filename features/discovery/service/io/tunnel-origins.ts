// Connects a site to the machine behind a router that is its origin `tunnel:NAME`.
//
//   visitor ─► any edge ─► channel ─► an edge with the tunnel ◄─ `inxt service register --type inxt-origin`
//
// Such a tunnel has no host of its own, so every request has passed the rules of its site.

import type { Duplex } from 'node:stream'
import { Fault, isFault } from '../../../../base/fault.ts'
import { joinStreams } from '../../../../base/io/join-streams.ts'
import type { HostedSites, Peers, Service } from '../../../../services/host.ts'
import { originTunnelName } from '../../api.ts'
import { siteOf } from '../instance.ts'

export interface Carriers {
  /** Returns the edges at which a healthy machine has registered the tunnel. */
  edgesOf(tunnel: string): readonly string[]
  /** Whether a machine has a connection to this edge. */
  has(tunnel: string): boolean
  /** Waits for an unused connection. Fault net/unreachable. */
  take(tunnel: string): Promise<Duplex>
}

interface TunnelHost {
  readonly peers: Pick<Peers, 'self' | 'channel' | 'members' | 'nearest'>
  readonly sites: Pick<HostedSites, 'registeredEdgesOf'>
}

const service = 'tunnel'
const triesMax = 3

export function openTunnelOrigins({ peers, sites }: TunnelHost, carriers: Carriers): Service {
  peers.channel.listen(service, {
    accept(from, host) {
      // The caller applies the rules of the site.
      if (!sites.registeredEdgesOf(siteOf(host)).some(({ peer }) => peer === from.peer))
        throw new Fault('access/denied', 'the site does not admit the calling edge')
      const tunnel = originTunnelName(host)
      if (!carriers.has(tunnel)) throw notConnected(host)
      return stream =>
        void carriers.take(tunnel).then(
          machine => joinStreams(stream, machine),
          () => stream.destroy(),
        )
    },
  })
  return {
    async connectTunnel(host) {
      const tunnel = originTunnelName(host)
      const registered = carriers.edgesOf(tunnel)
      if (registered.includes(peers.self) && carriers.has(tunnel)) return carriers.take(tunnel)
      const others = peers.members().filter(({ peer }) => peer !== peers.self && registered.includes(peer))
      let failure = notConnected(host)
      for (const { peer } of peers.nearest(others, triesMax)) {
        try {
          return await peers.channel.connect(peer, service, host)
        } catch (error) {
          if (!isFault(error)) throw error
          failure = error
        }
      }
      throw failure
    },
  }
}

const notConnected = (host: string): Fault =>
  new Fault('net/unreachable', `the tunnel ${host} has no healthy service of the type inxt-origin`)
