// GET /inxt/keys/uses: when this edge last accepted each key, for the members of its team or the owner of its site.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { type CallerCheck, serve } from '../../edge/serve-route.ts'
import { allSites, decodeGrant, keyUseRoot, signerOf } from '../../registry-contract/signed/upload-grant.ts'
import type { SiteAccess } from '../chain/site-access.ts'
import { requireHolder } from './check-grant.ts'

export interface KeyUseRouteOptions {
  readonly access: Pick<SiteAccess, 'network' | 'caughtUp' | 'usesFor'>
  readonly now: () => number
}

export function createKeyUseRoute({ access, now }: KeyUseRouteOptions): Routes {
  const members: CallerCheck<'member', string> = {
    caller: 'member',
    async check({ fields, peer }) {
      const grant = decodeGrant(fieldValue(fields, 'authorization'), now())
      requireHolder(grant, access.network, peer)
      const signer = grant.name === allSites && grant.root === keyUseRoot ? signerOf(grant) : undefined
      if (signer === undefined)
        throw new Fault('access/denied', 'the grant is for another purpose, or has no valid signature')
      await access.caughtUp()
      return signer
    },
  }
  return serve(publisherApi.keyUses, members, ({ caller }) => ({ uses: access.usesFor(caller) }))
}
