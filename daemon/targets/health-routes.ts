// Serves the routes of base/api/health.ts.

import { healthApi, type TargetHealth, type TargetKind } from '../../base/api/health.ts'
import { delay } from '../../base/io/clock.ts'
import { failsSite } from '../../base/text/target-text.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { type Action, actions } from '../../registry-contract/names/rights.ts'
import { healthRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { Problems } from '../health/problems.ts'
import { checkMember, type MemberCheckOptions } from '../http/check-member.ts'
import type { Network } from '../live-network.ts'
import type { Targets } from './targets.ts'

interface RouteParts {
  readonly targets: Pick<Targets, 'list' | 'update'>
  readonly access: MemberCheckOptions['access']
  readonly network: Pick<Network, 'may'>
  readonly health: { readonly problems: Pick<Problems, 'list'> }
}

const updateMs = 2000

const changedBy: Record<TargetKind, Action> = {
  origin: 'publish',
  record: 'dns',
  service: 'services',
  application: 'publish',
}

export function healthRoutes({ targets, access, network, health }: RouteParts): Routes {
  const maySee = (
    caller: string,
    { kind, site, isPrivate }: Pick<TargetHealth, 'kind' | 'site' | 'isPrivate'>,
  ): boolean =>
    site !== undefined &&
    (network.may(caller, changedBy[kind], site) || (!isPrivate && network.may(caller, 'logs', site)))
  // A key that may not see the targets of its site must not take the site for healthy.
  const failingSites = (caller: string): string[] => {
    const withErrors = health.problems.list().find(({ kind }) => kind === 'errors')?.subjects ?? []
    const affected = targets.list().flatMap(one => (failsSite(one) && one.site) || [])
    return [...new Set([...withErrors, ...affected])].filter(site =>
      actions.some(action => network.may(caller, action, site)),
    )
  }
  const members = checkMember({ access, now: Date.now }, healthRoot)
  return {
    ...serve(healthApi.list, members, async ({ caller, query }) => {
      if (maySee(caller, { kind: 'origin', site: query.site }))
        await Promise.race([targets.update(query.site!), delay(updateMs)])
      const isWanted = ({ site, domain }: TargetHealth): boolean =>
        site === (query.site ?? site) && domain === (query.domain ?? domain)
      return {
        targets: targets.list().filter(target => isWanted(target) && maySee(caller, target)),
        failingSites: failingSites(caller),
      }
    }),
    ...serve(healthApi.ofDomain, ({ params }) => ({
      targets: targets.list().filter(({ domain }) => domain === params.domain),
    })),
  }
}
