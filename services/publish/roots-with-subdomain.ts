// Roots that are served under `<cid>.ipfs.<suffix>`: those that registry names point at now, their kept versions, and
// previews. The hosts of versions, `<prefix>--<site>.ipfs.<suffix>`, are there too.
//
// DNS, HTTP and certificates of all edges must agree on this at once and from memory. Serving any CID would make edges
// open proxies and let invented CIDs cause P-Grid searches; serving what an edge happens to store would differ between
// edges. A URL with a CID therefore works as long as a name points at that CID or keeps it. Operators can switch
// it off.

import type { Settings } from '../../config/all-settings.ts'
import { canonicalCid, labelOf } from '../../edge/gateway/cid-host-names.ts'
import { labelIn } from '../../edge/gateway/cid-subdomains.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import type { Network } from '../live-network.ts'
import type { Previews } from './io/previews.ts'
import type { KeptVersions } from './kept-versions.ts'

export interface CidSubdomains {
  /** `root` is a canonical CID. Fault net/unreachable for an unknown one while the list of versions is damaged. */
  isServed(root: string): boolean
  /** Whether `<label>.ipfs.<suffix>` exists: the canonical label of a root does, and any version of a site. */
  isRoot(label: string): boolean
  /** Whether a host (lower case, without final dot) is one of these subdomains. */
  isHost(host: string): boolean
  /** Whether it is the host of a known preview or version. Only these may order a certificate of their own. */
  isPreviewHost(host: string): boolean
}

/** Returns undefined if the operator has turned the subdomains off. */
export function createCidSubdomains(
  network: Pick<Network, 'named' | 'name'>,
  previews: Pick<Previews, 'has'> | undefined,
  kept: Pick<KeptVersions, 'has' | 'isIntact' | 'requireIntact'>,
  settings: Settings,
): CidSubdomains | undefined {
  if (settings['gateway.subdomains'] === 'off') return undefined
  const isServed = (root: string): boolean => {
    if (network.named.has(root)) return true
    kept.requireIntact()
    return false
  }
  const isRoot = (label: string): boolean => {
    // An edge that missed a version finds it at the first request, which needs an address.
    const site = splitVersionLabel(label)?.site
    if (site !== undefined) return network.name(site) !== undefined
    const root = canonicalCid(label)
    // Resolvers would cache the denial of a version that a damaged list has lost.
    return root !== undefined && (network.named.has(root) || !kept.isIntact()) && labelOf(root) === label
  }
  const suffixes = [settings['edge.suffix']]
  return {
    isServed,
    isRoot,
    isHost: host => isRoot(labelIn(host, suffixes)?.label ?? ''),
    isPreviewHost(host) {
      const label = labelIn(host, suffixes)?.label ?? ''
      const site = splitVersionLabel(label)?.site
      if (site !== undefined) return kept.has(site, label)
      return isRoot(label) && previews?.has(canonicalCid(label)!) === true
    },
  }
}
