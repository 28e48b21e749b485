// Tells IPFS nodes which edges store a CID. The nodes then fetch it from the trustless gateways of these edges.
// (https://specs.ipfs.tech/routing/http-routing-v1/)

import { base58btc } from 'multiformats/bases/base58'
import { isFault } from '../../../base/fault.ts'
import { serverHost } from '../../../base/text/server-host.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { ipnsKeyOf } from '../../../content/ipfs/content-path.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host, Peer } from '../../../services/host.ts'
import { ipfsApi } from '../api.ts'

const providersMax = 10

export function routingRoutes({ content, peers, settings }: Host): Routes {
  const recordOf = (edge: Peer) => ({
    Schema: 'peer' as const,
    ID: edge.peer,
    Addrs: multiaddrsOf(edge, settings['edge.suffix']),
    Protocols: ['transport-ipfs-gateway-http'],
  })
  return {
    ...serve(ipfsApi.providers, async ({ params }) => {
      try {
        return {
          Providers: (await content.providersOf(parseCid(params.cid))).slice(0, providersMax).map(recordOf),
        }
      } catch (error) {
        // A node asks for all of its CIDs, also for kinds that no edge stores.
        if (isFault(error, 'content/unsupported')) return { Providers: [] }
        throw error
      }
    }),
    ...serve(ipfsApi.peers, ({ params }) => {
      const key = ipnsKeyOf(params.id)
      const id = key && base58btc.baseEncode(key.multihash.bytes)
      return { Peers: peers.live().flatMap(edge => (edge.peer === id ? [recordOf(edge)] : [])) }
    }),
  }
}

/** A suffix of one label does not exist in the public DNS, so no other program could use such a host. */
function httpsHostOf({ peerKey, httpsPort }: Peer, suffix: string): string | undefined {
  return httpsPort !== 0 && suffix.includes('.') ? serverHost(peerKey, suffix) : undefined
}

/** kubo accepts plain HTTP only at private addresses. */
export function multiaddrsOf(edge: Peer, suffix: string): string[] {
  const host = httpsHostOf(edge, suffix)
  return [
    host && `/dns/${host}/tcp/${edge.httpsPort}/tls/http`,
    edge.address && `/ip4/${edge.address}/tcp/${edge.httpPort}/http`,
    edge.ipv6 && `/ip6/${edge.ipv6}/tcp/${edge.httpPort}/http`,
  ].flatMap(address => address || [])
}

export function urlOf(edge: Peer, suffix: string): string {
  const host = httpsHostOf(edge, suffix)
  return new URL(host ? `https://${host}:${edge.httpsPort}` : `http://${edge.address}:${edge.httpPort}`)
    .origin
}
