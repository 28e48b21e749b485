// Admits only the administrators of a private network to a route.

import { Fault } from '../../../base/fault.ts'
import type { CallerCheck } from '../../../edge/serve-route.ts'
import { refusalOf } from '../../../registry-contract/names/rights.ts'
import type { Network } from '../../live-network.ts'
import { checkMember } from '../check-member.ts'
import type { SiteAccess } from '../site-access.ts'

/** Returns the account of the administrator. */
export type AdministratorCheck = CallerCheck<'member', string>

/** `root` is the purpose that the grant must name, and `meaning` explains a refusal. */
export function administratorCheck(
  { network, access }: { readonly network: Network; readonly access: SiteAccess },
  root: string,
  meaning: string,
): AdministratorCheck {
  return {
    caller: 'member',
    async check(request) {
      const signer = await checkMember({ access, now: Date.now }, root).check(request)
      if (request.route.method === 'POST' && refusalFor(network, signer) === undefined)
        await access.confirmRights()
      const refusal = refusalFor(network, signer)
      if (refusal === undefined) return signer
      throw new Fault('access/denied', refusal, {
        meaning,
        hint: 'Ask one that `inxt network members` lists, or run the command with sudo on a server of the network.',
      })
    },
  }
}

/** Without a team, only the edges administer a network. */
function refusalFor(network: Network, account: string): string | undefined {
  const team = network.team()
  if (team.rosterOf(account) !== undefined)
    return refusalOf(team, account, 'administer', { owner: account }, Date.now())
  return network.registered().some(({ owner }) => owner === account) ? undefined : `${account} is not an edge`
}
