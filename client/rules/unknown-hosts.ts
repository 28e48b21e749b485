// Warns of hosts that a rule names although the site does not have them. They may still be added later.

import { withoutFault } from '../../base/fault.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { hostsOfSite } from '../checks/choose-hosts.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** Returns warnings, or none if not all domains of the site are known. */
export async function findUnknownHosts(
  { when, unless }: SiteRule,
  chain: OpenChain,
  name: string,
): Promise<string[]> {
  const hosts = [...(when?.hosts ?? []), ...(unless?.hosts ?? [])]
  const site = hosts.length === 0 ? undefined : await hostsOfSite(chain, name).catch(withoutFault)
  if (site === undefined || site.areDomainsUnknown || site.domainCount > site.domains.length) return []
  const { suffix } = chain.addresses
  const domains = [`${name}.${suffix}`, `ipfs.${suffix}`, ...site.domains.map(({ domain }) => domain)]
  return hostsOutside(domains, hosts).map(
    host =>
      `${host} is in no domain of ${name}. Check its spelling, unless it has a SITE record or is added later.`,
  )
}

export function hostsOutside(domains: readonly string[], hosts: readonly string[]): string[] {
  const isIn = (host: string, domain: string): boolean =>
    `.${host}`.endsWith(`.${domain}`) || (host.startsWith('*') && domain.endsWith(host.slice(1)))
  return hosts.filter(host => !domains.some(domain => isIn(host, domain)))
}
