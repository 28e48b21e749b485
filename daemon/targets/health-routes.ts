// Serves the routes of base/api/health.ts.

import { healthApi, type TargetHealth, type TargetKind } from '../../base/api/health.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Action } from '../../registry-contract/names/rights.ts'
import { healthRoot } from '../../registry-contract/signed/upload-grant.ts'
import { checkMember, type MemberCheckOptions } from '../http/check-member.ts'
import type { Network } from '../live-network.ts'
import type { Targets } from './targets.ts'

interface RouteParts {
  readonly targets: Pick<Targets, 'list'>
  readonly access: MemberCheckOptions['access']
  readonly network: Pick<Network, 'may'>
}

const changedBy: Record<TargetKind, Action> = {
  origin: 'publish',
  record: 'dns',
  service: 'services',
  application: 'publish',
}

export function healthRoutes({ targets, access, network }: RouteParts): Routes {
  const maySee = (caller: string, { kind, site }: TargetHealth): boolean =>
    site !== undefined && (network.may(caller, 'logs', site) || network.may(caller, changedBy[kind], site))
  return {
    ...serve(healthApi.list, checkMember({ access, now: Date.now }, healthRoot), ({ caller, query }) => ({
      targets: targets
        .list()
        .filter(({ site, domain }) => site === (query.site ?? site) && domain === (query.domain ?? domain))
        .filter(target => maySee(caller, target)),
    })),
    ...serve(healthApi.ofDomain, ({ params }) => ({
      targets: targets.list().filter(({ domain }) => domain === params.domain),
    })),
  }
}
