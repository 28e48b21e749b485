// Identifies the caller of a route that concerns all sites. The route decides what that account may see.

import { Fault } from '../../base/fault.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck } from '../../edge/serve-route.ts'
import { allSites, decodeGrant, signerOf } from '../../registry-contract/signed/upload-grant.ts'
import { requireHolder } from './check-grant.ts'
import type { SiteAccess } from './site-access.ts'

export interface MemberCheckOptions {
  readonly access: Pick<SiteAccess, 'network' | 'caughtUp'>
  readonly now: () => number
}

/** `root` is the purpose that the grant must name. */
export function checkMember(
  { access, now }: MemberCheckOptions,
  root: string,
): CallerCheck<'member', string> {
  return {
    caller: 'member',
    async check({ fields, peer }) {
      const grant = decodeGrant(fieldValue(fields, 'authorization'), now())
      requireHolder(grant, access.network, peer)
      const signer = grant.name === allSites && grant.root === root ? signerOf(grant) : undefined
      if (signer === undefined)
        throw new Fault('access/denied', 'the grant is for another purpose, or has no valid signature')
      await access.caughtUp()
      return signer
    },
  }
}
