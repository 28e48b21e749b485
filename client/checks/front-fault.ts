// Finds a proxy that keeps an edge's start page from browsers, before the other edges have reached their verdict.

import { edgeApi, probePath } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, isConnectedDirectly } from '../../base/io/edge-client.ts'
import { proxyFor } from '../../base/io/https-proxy.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { isFromEdge, ProbeClient } from './probe-client.ts'
import { isProxied, probeStartPage } from './probe-front.ts'

export type FrontFault = 'stale' | 'failing'

/** `front` is the edge with the ports of browsers. The probes make no edge fetch the site or run a function. */
export async function findFrontFault(
  edge: NetworkEdge,
  { address, httpPort: http, httpsPort: https }: NetworkEdge,
  site: string,
  suffix: string,
  host = `${site}.${suffix}`,
): Promise<FrontFault | undefined> {
  // The cache of this machine's own proxy could be taken for the edge's.
  if (proxyFor(address, 443) !== undefined) return undefined
  const own = await callEdge(edge, edgeApi.probe, { query: { site }, timeoutMs: 2000 }).catch(withoutFault)
  if (own?.state !== 'served') return undefined
  const client = new ProbeClient(suffix, () => ({ address, browserPorts: { http, https } }))
  // The network of this machine may be at fault, so closed ports are left to the other edges.
  if ((await client.tlsPort()) === 'closed') return undefined
  if ((await client.getPlainly(client.neutralHost, probePath, {})) === 'closed') return undefined
  const state = await probeStartPage(client, host, own.sequence, true)
  if (state === 'current' || state === 'guarded') return undefined
  return state === 'failing' ? state : 'stale'
}

/** Returns whether the edge itself answers at both ports of browsers, so that `findFrontFault` is unnecessary. */
export async function hasNoFront(
  edge: NetworkEdge,
  { address, httpPort: http, httpsPort: https }: NetworkEdge,
  suffix: string,
): Promise<boolean> {
  if (proxyFor(address, 443) !== undefined) return false
  const client = new ProbeClient(suffix, () => ({ address, browserPorts: { http, https } }))
  if (isConnectedDirectly(edge, http)) return (await client.tlsPort()) !== 'failing' && !client.hasTlsFront
  if (edge.httpPort !== http || !isConnectedDirectly(edge, https)) return false
  const reply = await client.getPlainly(client.neutralHost, probePath, {})
  return reply === 'closed' || (reply !== 'failing' && isFromEdge(reply) && !isProxied(reply))
}

export function frontFaultText(fault: FrontFault, address: string, site: string): string {
  return fault === 'stale'
    ? `a cache in front of ${address} keeps an old start page of ${site}`
    : `browsers do not get the start page of ${site} at ${address}`
}
