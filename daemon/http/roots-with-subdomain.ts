// Roots that are served under `<cid>.ipfs.<suffix>`: those that registry names point at now, and previews.
//
// DNS, HTTP and certificates of all edges must agree on this at once and from memory. Serving any CID would make edges
// open proxies and let invented CIDs cause P-Grid searches; serving what an edge happens to store would differ between
// edges. A URL with a CID therefore works as long as a name points at that CID, or as its preview. Operators can
// switch it off.

import type { Settings } from '../../config/all-settings.ts'
import { canonicalCid, labelOf } from '../../edge/gateway/cid-host-names.ts'
import { labelIn } from '../../edge/gateway/cid-subdomains.ts'
import type { Previews } from '../content/previews.ts'
import type { Network } from '../live-network.ts'

export interface CidSubdomains {
  /** `root` is a canonical CID. */
  isServed(root: string): boolean
  /** Whether `<label>.ipfs.<suffix>` is served: only the canonical label of a root is. */
  isRoot(label: string): boolean
  /** Whether a host (lower case, without final dot) is one of them. */
  isHost(host: string): boolean
  /** Whether it is the host of a preview. Only these have certificates of a public authority, which limits orders. */
  isPreviewHost(host: string): boolean
}

/** Returns undefined if the operator has turned the subdomains off. */
export function createCidSubdomains(
  network: Pick<Network, 'named'>,
  previews: Pick<Previews, 'has'> | undefined,
  settings: Settings,
): CidSubdomains | undefined {
  if (settings['gateway.subdomains'] === 'off') return undefined
  const isServed = (root: string): boolean => network.named.has(root)
  const isRoot = (label: string): boolean => {
    const root = canonicalCid(label)
    return root !== undefined && isServed(root) && labelOf(root) === label
  }
  const suffixes = [settings['edge.suffix']]
  const rootOf = (host: string): string | undefined => {
    const found = labelIn(host, suffixes)
    return found !== undefined && isRoot(found.label) ? canonicalCid(found.label) : undefined
  }
  return {
    isServed,
    isRoot,
    isHost: host => rootOf(host) !== undefined,
    isPreviewHost(host) {
      const root = rootOf(host)
      return root !== undefined && previews?.has(root) === true
    },
  }
}
