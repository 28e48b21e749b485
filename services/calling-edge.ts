// What another edge may ask for a site. An edge that is stopping has left gossip, but still serves visitors.

import type { Host, Peer } from './host.ts'

type Sources = Pick<Host, 'sites' | 'peers'>

/** Whether an edge may act for the visitors of a site. */
export function servesSite({ sites, peers }: Sources, label: string, id: string): boolean {
  const isIt = ({ peer }: Peer): boolean => peer === id
  if (sites.edgesOf(label).some(isIt)) return true
  return !peers.members().some(isIt) && !peers.isExcluded(id) && sites.registeredEdgesOf(label).some(isIt)
}

/** Whether an edge may get the secrets of a site. An `_edges` file admits only live edges. */
export function isTrustedBySite(host: Sources, label: string, id: string): boolean {
  if (host.sites.trustedEdgesOf(label).some(({ peer }) => peer === id)) return true
  return servesSite(host, label, id) && !host.sites.restrictsEdges(label)
}
