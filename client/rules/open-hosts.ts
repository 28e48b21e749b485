// Keeps a rule that protects only some hosts from leaving the same pages open at the others.

import { Fault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { hidesPaths, isForInsiders } from '../../edge/rules/protection-level.ts'
import { hasHost, keepsOut, ruleLimits, type SiteRule } from '../../edge/rules/site-rule.ts'
import { isInForce, type RuleChange } from '../../services/rules/api.ts'
import { hostsShowing } from '../checks/choose-hosts.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { appliesToAllOf } from './lost-protection.ts'

export interface SiteHosts {
  /** The site's host below the suffix. */
  readonly own: string
  /** Hosts of domains that show the site, including wildcards. */
  readonly ofDomains: readonly string[]
  /** False if a domain that cannot be read may show the site too. */
  readonly isComplete: boolean
}

/** The hosts below `own` are tunnels, which have other pages. */
export const protectsSomeHosts = (rule: SiteRule, own: string): boolean =>
  (isForInsiders(rule) || hidesPaths(rule)) &&
  rule.when?.hosts?.some(host => !host.endsWith(`.${own}`)) === true

export async function readSiteHosts(chain: OpenChain, site: string): Promise<SiteHosts> {
  const { hosts = [], isComplete = false } = (await hostsShowing(chain, site).catch(withoutFault)) ?? {}
  return { own: `${site}.${chain.addresses.suffix}`, ofDomains: hosts, isComplete }
}

/** Returns the hosts that the rule neither covers nor exempts. `open` are those that no other rule closes. */
function unnamedHosts(rule: SiteRule, { own, ofDomains }: SiteHosts, others: readonly SiteRule[]) {
  const { hosts: covered = [] } = rule.when ?? {}
  const { hosts: exempt = [] } = rule.unless ?? {}
  // An exception for a wildcard would also open the covered hosts below it.
  const all = [own, ...ofDomains].filter(
    host => !hasHost([...covered, ...exempt], host) && !covered.some(one => hasHost([host], one)),
  )
  const isClosed = (host: string): boolean =>
    others.some(
      other =>
        (keepsOut(other) ? other.action !== 'maintenance' : other.action === 'redirect') &&
        other.expiresAt === undefined &&
        appliesToAllOf(other, { ...rule, when: { ...rule.when, hosts: [host] } }),
    )
  return { all, open: all.filter(host => !isClosed(host)).slice(0, ruleLimits.hostsMax - exempt.length) }
}

/** Returns the two answers to the question whether `open` stay open. */
const openHostsHint = (open: readonly string[]): string =>
  'Leave out --host to protect all hosts, including later ones. To keep the others open, add ' +
  `--except-host '${open.join(',')}'.`

/**
 * Returns the rule to store. If its owner leaves no host open, it also covers the hosts that the site gets later.
 * Fault input/invalid if the owner has not said whether the other hosts stay open.
 */
export function settleHosts(rule: SiteRule, site: SiteHosts, others: readonly SiteRule[]): SiteRule {
  const { all, open } = unnamedHosts(rule, site, others)
  if (open.length > 0)
    throw new Fault('input/invalid', `the rule would leave the same pages open at ${listed(open)}`, {
      meaning: 'Nothing was changed.',
      hint: openHostsHint(open),
    })
  if (rule.unless?.hosts !== undefined) return rule
  const { hosts = [], ...when } = rule.when ?? {}
  if (!site.isComplete || site.ofDomains.some(host => !hasHost([...hosts, ...all], host)))
    throw new Fault(
      'input/invalid',
      'further hosts may show the same pages, and the rule would leave them open',
      {
        meaning: 'Nothing was changed.',
        hint: 'Leave out --host to protect all hosts, or name one that stays open with --except-host.',
      },
    )
  const tunnels = `*.${site.own}`
  const hasTunnels = hosts.some(host => hasHost([host], tunnels) || hasHost([tunnels], host))
  const exempt = hasTunnels ? all : [...all, tunnels]
  return { ...rule, when, unless: { ...rule.unless, ...(exempt.length > 0 && { hosts: exempt }) } }
}

/** Asks the same of the rules in force. */
export async function findOpenHosts(chain: OpenChain, name: string, changes: readonly RuleChange[]) {
  const present = changes.flatMap(one => (isInForce(one, Date.now()) ? { id: one.id, rule: one.rule! } : []))
  const asked = present.filter(({ rule }) => protectsSomeHosts(rule, `${name}.${chain.addresses.suffix}`))
  if (asked.length === 0) return []
  const site = await readSiteHosts(chain, name)
  const rules = present.map(({ rule }) => rule)
  return asked.flatMap(({ id, rule }) => {
    const { open } = unnamedHosts(rule, site, rules)
    if (open.length === 0 && rule.unless?.hosts !== undefined) return []
    const secret = rule.action === 'password' ? ` with --secret ${rule.secret}` : ''
    const replace = `Add the rule again${secret}, and then run \`inxt rule remove ${name} ${id}\`.`
    const where = open.length > 0 ? listed(open) : 'a domain that is added later'
    return {
      what: `rule ${id} of ${name} protects ${listed(rule.when!.hosts!)}, and leaves the same pages open at ${where}`,
      hint: open.length > 0 ? `${replace} ${openHostsHint(open)}` : `${replace} Leave out --host.`,
    }
  })
}
