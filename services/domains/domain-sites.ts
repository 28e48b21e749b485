// Finds the site of a host among the custom domains. The main thread and the workers both use it.

export interface DomainSites {
  /** Site of the hosts that `byHost` lacks; undefined if the domain implies none, or it is not registered. */
  readonly label: string | undefined
  /** Sites by host or wildcard, as the owner's zone names them. */
  readonly byHost: ReadonlyMap<string, string> | undefined
}

export function closestDomain(domains: ReadonlyMap<string, unknown>, host: string): string | undefined {
  for (let at = 0; ; at = host.indexOf('.', at) + 1) {
    if (domains.has(host.slice(at))) return host.slice(at)
    if (!host.includes('.', at)) return undefined
  }
}

export function siteInDomain(
  host: string,
  domain: string,
  { label, byHost }: DomainSites,
): string | undefined {
  let named = byHost?.get(host)
  for (let above = host; byHost && named === undefined && above !== domain;) {
    above = above.slice(above.indexOf('.') + 1)
    named = byHost.get(`*.${above}`)
  }
  return named ?? label
}
