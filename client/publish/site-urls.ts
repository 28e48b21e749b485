// The URLs at which edges serve a host.

import { atBrowserPorts } from '../../base/browser-ports.ts'
import { linkParameter } from '../../edge/sites/version-hosts.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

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

/**
 * Browsers do not know the names of a devnet, but find it below `localhost`. Encrypted sites work there without HTTPS,
 * too. Empty for other networks.
 */
export function localUrls(urls: readonly string[], { suffix, localhostPort }: Network): string[] {
  if (localhostPort === undefined) return []
  const local = urls.map(text => {
    const url = new URL(text)
    const site = url.hostname.slice(0, -suffix.length)
    return `http://${site}localhost:${localhostPort}${url.pathname}${url.search}${url.hash}`
  })
  return [...new Set(local)]
}

/** Returns the form of an address that this machine can open. Only a devnet's own sites have another one. */
export function openableAddress(address: string, network: Network): string {
  const url = URL.parse(address)
  const isOfSite = url?.protocol.startsWith('http') && url.hostname.endsWith(`.${network.suffix}`)
  return (isOfSite && localUrls([address], network)[0]) || address
}

/** Returns the URL that a browser of this machine can open. */
export function browserUrl(urls: readonly string[], network: Network): string | undefined {
  return localUrls(urls, network)[0] ?? bestUrl(safestUrls(urls))
}
