// Chooses the claimant of a domain, and makes the calls of the contract that claim and release it.

import { Fault } from '../../base/fault.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import {
  claimCall,
  claimOf,
  releaseCall,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { callAsTeam } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { ownClaims } from './held-claim.ts'
import { keepZoneOf } from './keep-records.ts'
import { teamOf } from './open-zone.ts'

/** Fault input/invalid if the name has none. */
export async function ownerOfSite(chain: OpenChain, label: string): Promise<string> {
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, label)
  if (expiresAt > (await chain.reader.now()) * 1000) return owner
  throw new Fault('input/invalid', `${label} has no owner now, so no domain can show it.`, {
    hint: `Register it first: inxt name register ${label}`,
  })
}

export interface PlannedClaim {
  readonly claim: ClaimEntry
  readonly label: string
  readonly before: ClaimEntry | undefined
  /** Undefined if nothing has to change. */
  readonly call: Call | undefined
}

/** Chooses the claimant, and makes the domain keep its zone file. Faults as `claimDomain`. */
export async function planClaim(
  chain: OpenChain,
  wallet: Wallet,
  request: Pick<SignedRequest, 'network'> & { readonly owner?: 'team' | 'wallet' | undefined },
  domain: string,
  label: string,
): Promise<PlannedClaim> {
  const { addresses } = chain
  const owner = await ownerOfSite(chain, label)
  const roster = addresses.builtIn ? undefined : (await teamOf(chain, owner)).rosterOf(owner)
  if (request.owner !== undefined && roster === undefined)
    throw new Fault(
      'input/invalid',
      `--owner is for sites of a team on an open network, and ${label} is not one.`,
    )
  const chosen = request.owner && { team: owner, wallet: wallet.address }[request.owner]
  const existing = await ownClaim(chain, domain, wallet.address, chosen)
  const isByTeam = (roster?.member(wallet.address) ?? roster?.key(wallet.address)) !== undefined
  const claimant = chosen ?? existing?.claim.owner ?? (isByTeam ? owner : wallet.address)
  const claim = claimOf(addresses, domain, claimant, label)
  const before = existing?.claim
  if (before?.site === claim.site) return { claim, label, before, call: undefined }
  if (existing !== undefined) await keepZoneOf(existing, chain, wallet, request.network)
  const call = callOf(chain, claimant, wallet, claimCall(addresses, claim))
  return { claim, label, before, call }
}

/** The contract does not know a domain without a site. */
export function releaseCallOf(chain: OpenChain, wallet: Wallet, { name, owner, site }: ClaimEntry): Call {
  if (site === noSite) return teamCall({ kind: 'domainsRemoved', domains: [name] })
  return callOf(chain, owner, wallet, releaseCall(chain.addresses, name))
}

/** On an open network, the account of a team makes its claims. A sequencer finds the claimant by itself. */
function callOf({ addresses }: OpenChain, claimant: string, wallet: Wallet, call: Call): Call {
  return addresses.builtIn || claimant === wallet.address ? call : callAsTeam(claimant, call)
}

/** Returns the claim of the account, or of its team. Faults of the chain. */
export async function ownClaim(chain: OpenChain, domain: string, account: string, claimant?: string) {
  const claims = (await listClaims(chain, domain)).filter(
    ({ claim }) => claim.owner === (claimant ?? claim.owner),
  )
  const own = await ownClaims(chain, claims, account)
  // The sequencer makes the same choice.
  const first = own.find(({ claim }) => claim.owner === account) ?? own[0]
  if (first === undefined) return undefined
  const { owner } = first.claim
  return { ...first, isOfTeam: (await teamOf(chain, owner)).rosterOf(owner) !== undefined }
}
