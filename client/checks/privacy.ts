// Says what a private network shows to unauthenticated clients.

import { withoutFault } from '../../base/fault.ts'
import { readAccess } from '../../registry-contract/built-in/public-methods.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Checks, notApplicable, notChecked, ok, warning } from './check-result.ts'

const subjects = 'members, history, lists of sites, whole zones and container images'

export async function checkPrivacy({ rpc, addresses }: OpenChain): Promise<Checks> {
  if (addresses.builtIn === undefined) return notApplicable
  const access = await readAccess(rpc).catch(withoutFault)
  if (access === undefined) return [notChecked('privacy', 'the chain does not answer')]
  if (access !== 'public') return [ok('privacy', `${subjects} need a key`)]
  const hint = 'Upgrade all edges.'
  return [warning('privacy', `anybody can read ${subjects}`, hint)]
}
