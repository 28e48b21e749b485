// The routes that list and lift the bans of a site at this edge.

import type { Routes } from '../../edge/dependencies.ts'
import type { LimitRule, SiteBan } from '../../edge/rules/client-limits.ts'
import { ruleLimits } from '../../edge/rules/site-rule.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host, Peer } from '../host.ts'
import { isInForce, ruleApi } from './api.ts'
import { isUnderstood } from './later-rules.ts'
import type { RuleStore } from './rules.ts'

/** `ownAddresses` are spared like those of the edges. */
export function banRoutes(host: Host, store: RuleStore, ownAddresses: readonly string[]): Routes {
  const { limits } = store
  /** A ban ends with its rule. */
  const banningRules = (label: string): Map<string, LimitRule> =>
    new Map(
      store
        .changesOf(label)
        .filter(isUnderstood)
        .flatMap(({ id, rule }) =>
          rule?.action === 'limit' && rule.banS && isInForce({ rule }, store.now()) ? [[id, rule]] : [],
        ),
    )
  // Edges are never banned: they send health checks, and all requests of a site whose origin is on this network.
  let spared: readonly Peer[] | undefined
  const spareEdges = (): void => {
    if (spared === host.peers.registered()) return
    spared = host.peers.registered()
    limits.bans.spare([
      ...ownAddresses,
      ...spared.flatMap(({ address, ipv6 }) => [address, ipv6].filter(Boolean)),
    ])
  }
  host.peers.onChange(spareEdges)
  spareEdges()
  return {
    ...serve(ruleApi.listBans, host.publishers, ({ params: { name } }) =>
      newestOf(limits.list(name, [...banningRules(name).keys()], host.date())),
    ),
    ...serve(ruleApi.liftBans, host.publishers, ({ params: { name }, body: { address } }) =>
      newestOf(limits.lift(name, banningRules(name), host.date(), address)),
    ),
  }
}

const newestOf = (bans: SiteBan[]) => ({
  bans: bans.sort((a, b) => b.at - a.at).slice(0, ruleLimits.listedBansMax),
  count: bans.length,
})
