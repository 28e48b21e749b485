// Opens the records of a claimed domain at the edges, and lets a wallet sign changes of them.

import { Fault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import {
  type ClaimedDomain,
  domainRefusal,
  hasEverHeld,
} from '../../registry-contract/names/domain-rights.ts'
import { holderOf, Team } from '../../registry-contract/names/team.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import type { IsOwner } from '../../resolver/changes/change-log.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { RemoteZone, type ZoneOptions } from './remote-zone.ts'

type Chain = Pick<OpenChain, 'rpc' | 'addresses' | 'team'>
type Claim = ClaimedDomain['claim']

/** Returns the team of an owner, or an empty one. `domain` is that of `readTeam`. Faults of the chain. */
export async function teamOf({ rpc, addresses }: Chain, owner: string, domain?: string): Promise<Team> {
  return (await readTeam(rpc, addresses, [owner], domain)) ?? new Team()
}

/** Faults: those of `RemoteZone.open`. */
export function openZone(
  chain: Chain,
  claim: Claim,
  edges: readonly EdgeEndpoint[],
  options: ZoneOptions = {},
): Promise<RemoteZone> {
  const id = { network: networkIdOf(chain.addresses), domain: claim.name, owner: claim.owner }
  const isOwner = chain.team && ownersIn(chain.team, claim)
  return RemoteZone.open(id, edges, { ...options, isOwner, readOwners: () => readOwners(chain, claim) })
}

/** Faults of the chain. */
export async function readOwners(chain: Chain, claim: Pick<Claim, 'name' | 'owner'>): Promise<IsOwner> {
  return ownersIn(await teamOf(chain, claim.owner, claim.name), claim)
}

function ownersIn(team: Team, claim: Pick<Claim, 'name' | 'owner'>): IsOwner {
  const held = team.claims().find(({ name, owner }) => name === claim.name && owner === claim.owner)
  return account => hasEverHeld(team, account, held ?? claim)
}

/** Faults unless the wallet may change the domain: access/denied in a team, and else input/invalid. */
export async function authorOf(chain: Chain, wallet: Wallet, domain: ClaimedDomain): Promise<Author> {
  const { claim } = domain
  const team = await teamOf(chain, claim.owner, claim.name)
  const refusal = domainRefusal(team, wallet.address, domain, Date.now())
  if (refusal === undefined) return { by: 'owner', sign: text => wallet.sign(text) }
  if (team.rosterOf(claim.owner) === undefined && wallet.address !== holderOf(claim))
    throw unclaimed(claim.name, wallet.address)
  const publishers = domain.label === undefined ? 'Publishers of all sites' : `Publishers of ${domain.label}`
  throw new Fault('access/denied', refusal, {
    meaning: 'Nothing was changed.',
    hint: `${publishers} may change ${claim.name}, and keys with the scope dns.`,
  })
}

export function unclaimed(domain: string, wallet?: string): Fault {
  return new Fault('input/invalid', `${domain} is not claimed${wallet ? ` by ${wallet}` : ''}`, {
    meaning: 'The records of a domain belong to the team or wallet that claimed it.',
    hint: `Use such a wallet or --key, or add the domain: inxt domain add ${domain}`,
  })
}
