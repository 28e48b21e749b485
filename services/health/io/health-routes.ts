// Serves the routes of services/health/api/health.ts.

import { delay } from '../../../base/io/clock.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { type Action, actions, may, type Rights } from '../../../registry-contract/names/rights.ts'
import { healthRoot } from '../../../registry-contract/signed/upload-grant.ts'
import { checkMember, type MemberCheckOptions } from '../../access/check-member.ts'
import type { Network } from '../../live-network.ts'
import { healthApi, type TargetHealth, type TargetKind } from '../api/health.ts'
import { failsSite } from '../api/target-text.ts'
import type { Problems } from '../problems.ts'
import type { Targets } from '../targets.ts'

interface RouteParts {
  readonly targets: Pick<Targets, 'list' | 'update'>
  readonly access: MemberCheckOptions['access']
  readonly network: Pick<Network, 'may'>
  readonly team: () => Rights
  readonly health: { readonly problems: Pick<Problems, 'siteFailures'> }
}

const updateMs = 2000

const changedBy: Record<TargetKind, Action> = {
  origin: 'publish',
  record: 'dns',
  service: 'services',
  application: 'publish',
}

/** The records of a domain without a site belong to the team of a private network. */
export function maySeeTarget(
  { network, team }: Pick<RouteParts, 'network' | 'team'>,
  caller: string,
  { kind, site, domain, isPrivate }: Pick<TargetHealth, 'kind' | 'site' | 'domain' | 'isPrivate'>,
): boolean {
  const isAllowed = (action: Action): boolean =>
    site === undefined
      ? domain !== undefined && may(team(), caller, action, { owner: '', domain }, Date.now())
      : network.may(caller, action, site)
  return isAllowed(changedBy[kind]) || (!isPrivate && isAllowed('logs'))
}

export function healthRoutes(parts: RouteParts): Routes {
  const { targets, access, network, health } = parts
  // A key that may not see the targets of its site must not take the site for healthy.
  const failuresFor = (caller: string) => {
    const isOwn = (site: string): boolean => actions.some(action => network.may(caller, action, site))
    const siteFailures = health.problems.siteFailures.filter(({ site }) => isOwn(site))
    const affected = targets.list().flatMap(one => (failsSite(one) && one.site) || [])
    const failingSites = [...new Set([...siteFailures.map(({ site }) => site), ...affected.filter(isOwn)])]
    return { failingSites, siteFailures }
  }
  const members = checkMember({ access, now: Date.now }, healthRoot)
  return {
    ...serve(healthApi.list, members, async ({ caller, query }) => {
      if (maySeeTarget(parts, caller, { kind: 'origin', site: query.site }))
        await Promise.race([targets.update(query.site!), delay(updateMs)])
      const isWanted = ({ site, domain }: TargetHealth): boolean =>
        site === (query.site ?? site) && domain === (query.domain ?? domain)
      return {
        targets: targets.list().filter(target => isWanted(target) && maySeeTarget(parts, caller, target)),
        ...failuresFor(caller),
      }
    }),
    ...serve(healthApi.ofDomain, ({ params }) => ({
      targets: targets.list().filter(({ domain }) => domain === params.domain),
    })),
  }
}
