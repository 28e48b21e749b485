// Warns of clients that a new rule locks out although its conditions do not name them.

import { withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { keepsOut, ruleTraits, type SiteRule } from '../../edge/rules/site-rule.ts'
import { applicationIn } from '../../edge/sites/redirects.ts'
import { hostsOfSite } from '../checks/choose-hosts.ts'
import { hasCertificate, usesLocalAuthority } from '../checks/visit-host.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { RuleFiles } from '../proxy/origin-settings.ts'
import { liveVersion } from '../publish/live-version.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

interface Site {
  readonly chain: OpenChain
  readonly edges: readonly NetworkEdge[]
  readonly name: string
  readonly contenthash: string
}

/** Throws no Fault, because the rule is in force already. */
export async function findLockouts(rule: SiteRule, site: Site): Promise<string[]> {
  if (!keepsOut(rule)) return []
  const checks = [checkApplication(site), checkHttps(rule, site)]
  return (await Promise.all(checks.map(check => check.catch(withoutFault)))).flatMap(text => text ?? [])
}

async function checkApplication({ chain, edges, name, contenthash }: Site): Promise<string | undefined> {
  using blocks = readBlocksFrom(edges, chain)
  const { settings } = await RuleFiles.read(blocks.get, await liveVersion(edges, name, contenthash))
  return callersWarning(name, settings.origins)
}

/** A forwarded request would skip the rule, so edges refuse it (features/containers/service/callers.ts). */
export function callersWarning(name: string, origins: readonly string[]): string | undefined {
  const own = origins
    .map(one => applicationIn(one))
    .find(target => target?.split('.').reverse().join('-') === name)
  return (
    own &&
    `With this rule, other sites reach app:${own} only if x-inxt.callers in its Compose file lists them.`
  )
}

async function checkHttps(rule: SiteRule, { chain, edges, name }: Site): Promise<string | undefined> {
  const edge = edges.find(({ httpsPort }) => httpsPort !== 0)
  if (edge === undefined || !ruleTraits[rule.action].needsLogin) return undefined
  const { suffix } = chain.addresses
  const hosts = rule.when?.hosts ?? [
    `${name}.${suffix}`,
    ...(await hostsOfSite(chain, name)).domains.map(({ domain }) => domain),
  ]
  return httpsWarning(
    edge,
    hosts.filter(host => !host.startsWith('*') && !rule.unless?.hosts?.includes(host)),
  )
}

export async function httpsWarning(
  { address, httpsPort }: Pick<NetworkEdge, 'address' | 'httpsPort'>,
  hosts: readonly string[],
): Promise<string | undefined> {
  // Such an edge redirects only the hosts for which it issues certificates itself.
  if (await usesLocalAuthority(address, httpsPort)) return undefined
  const found = await Promise.all(hosts.map(host => hasCertificate(host, address, httpsPort)))
  const lacking = hosts.filter((_, i) => !found[i])
  if (lacking.length === 0) return undefined
  return (
    `The rule redirects visitors to HTTPS, but ${address} showed no certificate for ${listed(lacking)}. ` +
    'Nobody can sign in there until it has one. `inxt status` shows why an order failed.'
  )
}
