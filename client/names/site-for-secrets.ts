// Registers the name of a site that gets its secrets before its first publication.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { awaitAccessChange } from '../access/await-access-change.ts'
import { deniedByTeam, publishingRefusal, readRights } from '../access/rights.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { ownSites } from './own-sites.ts'
import { registerName } from './register-name.ts'

export interface NewSite {
  readonly name: string
  /** Existing site whose name differs by one typing error. */
  readonly similar: string | undefined
  /** Whether the name costs rent, as on an open network. */
  readonly hasRent: boolean
}

export type ApproveSite = true | ((site: NewSite) => Promise<boolean>)

/** Checks that the account may create the site and set its secrets. Faults: access/denied, input/invalid, name/*. */
export async function requireCreatable(
  chain: OpenChain,
  account: string,
  name: string,
  approve: ApproveSite,
): Promise<void> {
  requireNotReserved(name)
  const rights = await readRights(chain, name)
  const isKey = rights.roster?.key(account.toLowerCase()) !== undefined
  const refusal =
    publishingRefusal(rights, account) ?? (isKey ? rights.refusal(account, 'secrets') : undefined)
  if (refusal !== undefined)
    throw deniedByTeam(`the name ${name} is not registered, and ${refusal}`, rights.roster, account)
  if (approve === true) return
  const similar = (await ownSites(chain, account)).find(site => differsByTypo(site.name, name))?.name
  if (await approve({ name, similar, hasRent: !isPrivateNetwork(chain.addresses) })) return
  const advice = similar === undefined ? 'Check the spelling.' : `Did you mean ${similar}?`
  throw new Fault('input/invalid', `the name ${name} is not registered`, {
    meaning: 'No secret was set.',
    hint: `${advice} To create the site ${name}, add --create.`,
  })
}

/** Returns when the edges know the name. Faults of `registerName`. */
export async function createSite(chain: OpenChain, request: SignedRequest, name: string): Promise<void> {
  await registerName({ ...request, site: name })
  const block = Number(await chain.rpc.call('eth_blockNumber', []))
  await awaitAccessChange(request.network.edges, block)
}

/** Whether one character was added, dropped or replaced, or two neighbours were swapped. */
export function differsByTypo(a: string, b: string): boolean {
  if (a === b) return false
  let at = 0
  while (a[at] === b[at]) at++
  const matchesAfter = (inA: number, inB: number): boolean => a.slice(at + inA) === b.slice(at + inB)
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at] && matchesAfter(2, 2)
  return matchesAfter(1, 0) || matchesAfter(0, 1) || matchesAfter(1, 1) || isSwapped
}
