// GET /inxt/keys/uses: when this edge last accepted each key, for the members of its team or the owner of its site.

import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { keyUseRoot } from '../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { checkMember } from './check-member.ts'
import type { SiteAccess } from './site-access.ts'

export interface KeyUseRouteOptions {
  readonly access: Pick<SiteAccess, 'network' | 'caughtUp' | 'usesFor'>
  readonly now: () => number
}

export function createKeyUseRoute({ access, now }: KeyUseRouteOptions): Routes {
  const members = checkMember({ access, now }, keyUseRoot)
  return serve(publisherApi.keyUses, members, ({ caller }) => ({ uses: access.usesFor(caller) }))
}
