// The URLs at which edges serve a host.

import { atBrowserPorts } from '../../base/browser-ports.ts'
import { linkParameter } from '../../edge/sites/version-hosts.ts'
import type { NetworkEdge } from '../network-profile.ts'

/** The URLs of a site at these edges, without duplicates and default ports. */
export function siteUrls(host: string, registered: readonly NetworkEdge[]): string[] {
  const edges = atBrowserPorts(registered)
  const urls = [
    ...edges.map(({ httpPort }) => `http://${host}:${httpPort}/`),
    ...edges.filter(({ httpsPort }) => httpsPort > 0).map(({ httpsPort }) => `https://${host}:${httpsPort}/`),
  ]
  return [...new Set(urls.map(url => new URL(url).href))]
}

/** Drops HTTP links that would expose the token of a preview, unless there are no others. */
export function safestUrls(urls: readonly string[]): readonly string[] {
  const secure = urls.filter(url => url.startsWith('https:') || !url.includes(`?${linkParameter}=`))
  return secure.length > 0 ? secure : urls
}

/** Prefers HTTPS at the usual port. */
export function bestUrl(urls: readonly string[]): string | undefined {
  return urls.find(url => /^https:\/\/[^:]+\/([?#]|$)/.test(url)) ?? urls[0]
}
