// Says what a private network shows to unauthenticated clients.

import { withoutFault } from '../../base/fault.ts'
import { readAccess } from '../../registry-contract/built-in/public-methods.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type CheckResult, ok, warning } from './check-result.ts'

const subjects = 'members, history, lists of sites, whole zones and container images'

/** Returns nothing for an open network, or if the chain does not answer. */
export async function checkPrivacy({ rpc, addresses }: OpenChain): Promise<CheckResult[]> {
  const access = addresses.builtIn && (await readAccess(rpc).catch(withoutFault))
  if (access === undefined) return []
  if (access !== 'public') return [ok('privacy', `${subjects} need a key`)]
  const hint = 'Upgrade all edges and commands, and then run `inxt network require-keys`.'
  return [warning('privacy', `anybody can read ${subjects}`, hint)]
}
