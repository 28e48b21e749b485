// Makes a private network of an earlier release as private as a new one.

import { Fault } from '../../base/fault.ts'
import { readAccess } from '../../registry-contract/built-in/public-methods.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { createSteps } from '../operations/progress.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { listMembers, requireAdministrator } from './members.ts'

const consequences = [
  'Members, history, lists of sites, whole zones and container images will need a key.',
  'Commands, libraries and resolvers of release 0.4.0 will stop working, also on build servers. Upgrade them first.',
  'Visitors notice nothing. This cannot be undone, and no edge can return to release 0.4.0.',
]

/**
 * Hides members, history, lists of sites, zones and images from callers without a key. Asks for consent. Returns
 * undefined if the network requires keys already. Faults: access/denied, edge/failed, input/*, chain/*.
 */
export function requireKeys(request: SignedRequest): Promise<AppliedChange | undefined> {
  return withWallet(request, async (chain, wallet) => {
    if (!(await listMembers(chain)).isTeam)
      throw new Fault('input/invalid', 'the network has no roles and keys yet', {
        hint: 'Run `inxt network convert` on the sequencer first.',
      })
    await requireAdministrator(chain, wallet.address)
    if ((await readAccess(chain.rpc)) !== 'public') return undefined
    const dashboard = `Members will be able to sign in to the dashboard at https://${chain.addresses.suffix}/.`
    const details = consequences.toSpliced(1, 0, dashboard)
    if (!(await request.ask?.({ kind: 'consent', text: 'Require keys?', details })))
      throw new Fault('input/declined', 'Nothing was changed.')
    const { blockNumber } = await wallet.send(teamCall({ kind: 'keysRequired' }))
    return confirmAtEdges(chain, blockNumber, createSteps(request.onProgress))
  })
}
