// Gives a member of a private network one more site.

import { Fault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { createSteps } from '../operations/progress.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { findMember, type ListedMember, requireAdministrator } from './members.ts'
import { grantSites } from './roles.ts'

export interface AssignRequest extends SiteRequest {
  /** The name or the account of a member. */
  readonly member: string
}

export interface AssignedSite {
  readonly heir: ListedMember
  readonly isTeam: true
  /** Undefined if the member already had the site. */
  readonly applied: AppliedChange | undefined
}

/** Lets a member change a site. Faults: access/denied, input/invalid, chain/*. */
export async function assignSite(request: AssignRequest): Promise<AssignedSite> {
  const name = await siteOf(request)
  return await withWallet(request, async (chain, wallet) => {
    const { members } = await requireAdministrator(chain, wallet.address)
    const heir = findMember(members, request.member)
    const { expiresAt } = await readName(chain.reader, chain.addresses, name)
    if (expiresAt === 0) throw new Fault('input/invalid', `${name} is not registered`)
    const block = await grantSites(wallet, heir, { sites: [name], domains: [] })
    const applied =
      block === undefined ? undefined : await confirmAtEdges(chain, block, createSteps(request.onProgress))
    return { heir, isTeam: true, applied }
  })
}
