// The host names of edges, for proxies that allow hosts by name or check the certificates of servers.
//
// A name only opens the way. The pinned key decides whether the right edge has answered.

import { LRUCache } from 'lru-cache'
import { serverHost } from '../../text/server-host.ts'

const suffixes = new LRUCache<string, true>({ max: 3 })

/** Tells later dials a network that this process calls. */
export function noteSuffix(suffix: string): void {
  // A suffix of one label does not exist in the public DNS.
  if (/^[a-z\d-]+(\.[a-z\d-]+)+$/.test(suffix)) suffixes.set(suffix, true)
}

/** Returns the hosts that an edge may have, beginning with the network that was noted last. */
export function hostsOfEdge(peerKey: string | undefined): string[] {
  return peerKey === undefined ? [] : [...suffixes.keys()].map(suffix => serverHost(peerKey, suffix))
}
