// Name servers that a registry must know with their addresses (RFC 5732 §1.1). Browsers load this file too.

interface NameServer {
  readonly host: string
  readonly addresses: readonly string[]
}

/** One registry has both .com and .net. */
const registryOf = (name: string): string => name.slice(name.lastIndexOf('.') + 1).replace(/^net$/, 'com')

/** Returns the domain whose registrar keeps the addresses that referrals to `domain` have for `host`. */
export function glueHolderOf(domain: string, host: string): string {
  if (host.endsWith(`.${domain}`)) return domain
  const labels = host.split('.')
  const shared = labels.findIndex((_, i) => domain.endsWith(`.${labels.slice(i).join('.')}`))
  return labels.slice(shared > 0 ? shared - 1 : -2).join('.')
}

/** Returns a sentence for each set of name servers that lie within another domain of the same registry. */
export function registrationHints(
  domains: readonly { readonly domain: string; readonly servers: readonly NameServer[] }[],
): string[] {
  const hints = domains.flatMap(({ domain, servers }) => {
    // A longer name may be a subdomain, which has no registry.
    if (domain.split('.').length !== 2) return []
    const siblings = servers.filter(
      ({ host }) => registryOf(host) === registryOf(domain) && !host.endsWith(`.${domain}`),
    )
    if (siblings.length === 0) return []
    const holder = glueHolderOf(domain, siblings[0]!.host)
    const hosts = siblings.map(({ host, addresses }) => `${host} (${addresses.join(', ')})`).join(' and ')
    const [kind, them] = siblings.length === 1 ? ['a host', 'it'] : ['hosts', 'them']
    return (
      `Most registries accept name servers within their own domains only with addresses. The holder of ${holder} ` +
      `must register ${hosts} as ${kind} at its registrar, and update ${them} when a server changes.`
    )
  })
  return [...new Set(hints)]
}
