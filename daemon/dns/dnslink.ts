// Decides which sites have a DNSLink record. A browser with IPFS Companion hands every host with such a record to its
// IPFS node, so a record for content that no node can find makes the site unreachable there.

import { featureSetting } from '../../config/all-settings.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'

export function linksAllSites(settings: object): boolean {
  return (
    Boolean(featureSetting(settings, 'ipfs.indexers')) ||
    featureSetting(settings, 'ipfs.dnslink') === 'always'
  )
}

/** The content of a site that follows a source has come from IPFS. */
export function hasDnslink(settings: object, name: { readonly contenthash: string | undefined }): boolean {
  return linksAllSites(settings) || followedSource(name.contenthash) !== undefined
}
