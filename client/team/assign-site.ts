// Gives a member of a private network one more site.

import { Fault } from '../../base/fault.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { createSteps } from '../operations/progress.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { findMember, type ListedMember, requireAdministrator } from './members.ts'
import { type InheritancePlan, planInheritance } from './plan-inheritance.ts'
import { grantSites } from './roles.ts'

export interface AssignRequest extends SiteRequest {
  /** The name or the account of a member. */
  readonly member: string
  /** Until a network of release 0.3.0 converts, the owner loses the site. That is declined unless this returns true. */
  readonly approve?: (plan: InheritancePlan, parties: { leaver: string; heir: string }) => Promise<boolean>
}

export interface AssignedSite {
  readonly heir: ListedMember
  /** In a team, nobody loses a right. */
  readonly isTeam: boolean
  /** Undefined if the member already had the site. */
  readonly applied: AppliedChange | undefined
}

/** Lets a member change a site. Faults: access/denied, input/invalid, input/declined, chain/*. */
export async function assignSite(request: AssignRequest): Promise<AssignedSite> {
  const name = await siteOf(request)
  return await withWallet(request, async (chain, wallet) => {
    const { isTeam, members } = await requireAdministrator(chain, wallet.address)
    const heir = findMember(members, request.member)
    const record = await readName(chain.reader, chain.addresses, name)
    const { owner, expiresAt } = record
    if (expiresAt === 0) throw new Fault('input/invalid', `${name} is not registered`)
    let block = isTeam ? await grantSites(wallet, heir, { sites: [name], domains: [] }) : undefined
    if (!isTeam && owner !== heir.account) {
      const names = [{ ...record, label: name }]
      const plan = await planInheritance(chain, { account: owner, names, isRemoved: false })
      const leaver = members.find(({ account }) => account === owner)?.name ?? owner
      if (!(await request.approve?.(plan, { leaver, heir: heir.name })))
        throw new Fault('input/declined', 'Nothing was changed.')
      block = (await new Members(chain.reader, chain.addresses).assign(wallet, name, heir.account))
        .blockNumber
    }
    const applied =
      block === undefined ? undefined : await confirmAtEdges(chain, block, createSteps(request.onProgress))
    return { heir, isTeam, applied }
  })
}
