// The transactions that create a team of an open network and change its members.
//
// The contract would refuse most wrong changes too, but without their cause.

import { Fault } from '../../base/fault.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import {
  consentText,
  createTeamCall,
  teamChangeCall,
  teamRegistryOf,
} from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { teamTopic } from '../../registry-contract/names/event-signatures.ts'
import { refusalOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { TeamKey, TeamMember } from '../../registry-contract/names/roster.ts'
import { isKeyName, type Sites, type TeamRole } from '../../registry-contract/names/team-change.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { parseLogs } from '../../registry-contract/sync/parse-answers.ts'
import { domainsClaimedBy, namesHeldBy } from '../edges/account-lists.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import { leftBehind } from '../keys/revoke-key.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { findTeam, type OpenTeam } from './open-teams.ts'

/** The account `by` changes `team`. */
export interface TeamAccess {
  readonly addresses: Addresses
  readonly team: OpenTeam
  readonly by: string
}

export interface Grant {
  readonly role: TeamRole
  readonly sites: Sites
}

function requireMemberName(name: string): string {
  if (isKeyName(name)) return name
  throw new Fault('input/invalid', `${JSON.stringify(name.slice(0, 80))} is not a valid member name`, {
    hint: 'Use up to 40 characters from a-z, 0-9 and "-". Anyone can read it on the chain.',
  })
}

/** `name` is the creator's name in the team. Faults: input/invalid, chain/mismatch. */
export function newTeamCall(addresses: Addresses, name: string): Call {
  return createTeamCall(addresses, requireMemberName(name))
}

/** Returns the address of the team that a transaction has created. Fault chain/unreachable. */
export async function createdTeam({ rpc, addresses }: OpenChain, transaction: string): Promise<string> {
  const receipt = (await rpc.call('eth_getTransactionReceipt', [transaction])) as { logs?: unknown } | null
  const log = parseLogs(receipt?.logs ?? [], 100).find(
    ({ address, topics }) => address === teamRegistryOf(addresses) && topics[0] === teamTopic,
  )
  if (log?.topics[1] !== undefined) return `0x${log.topics[1].slice(26)}`
  throw new Fault('chain/unreachable', `${rpc.host} does not show the team of transaction ${transaction}`, {
    hint: '`inxt team members` lists your teams.',
  })
}

export const presentMembers = ({ roster }: OpenTeam): TeamMember[] =>
  roster.members().filter(({ isRemoved }) => !isRemoved)

/** Fault access/denied. */
function requireAdministrator({ team, by }: Omit<TeamAccess, 'addresses'>): void {
  const refusal = refusalOf(team.rights, by, 'administer', { owner: team.address }, Date.now())
  if (refusal === undefined) return
  throw new Fault('access/denied', refusal, {
    meaning: 'Nothing was changed.',
    hint: `\`inxt team members ${team.address}\` lists the administrators.`,
  })
}

/** Returns the address of a team whose funds `by` may spend. Faults: those of `findTeam`, access/denied. */
export async function payingTeam(chain: OpenChain, typed: string, by: string): Promise<string> {
  const team = await findTeam(chain, typed)
  requireAdministrator({ team, by })
  return team.address
}

/** `typed` is a name or an address. Fault input/invalid. */
export function findMember(team: OpenTeam, typed: string): TeamMember {
  const found = presentMembers(team).filter(({ account, name }) =>
    [account, name].includes(typed.toLowerCase()),
  )
  if (found.length === 1) return found[0]!
  const what = found.length === 0 ? 'the team has no member' : 'the team has several members with the name'
  throw new Fault('input/invalid', `${what} ${JSON.stringify(typed.slice(0, 80))}`, {
    hint: `Give an address that \`inxt team members ${team.address}\` lists.`,
  })
}

/** Returns the code with which an administrator can add the wallet: its address and its consent. */
export async function joinCode(wallet: Wallet, team: OpenTeam): Promise<string> {
  const signature = await wallet.sign(consentText(team.address))
  return `inxtj1_${Buffer.from(wallet.address.slice(2) + signature.slice(2), 'hex').toString('base64url')}`
}

function readJoinCode(code: string, team: string): { account: string; consent: string } {
  const digits = Buffer.from(/^inxtj1_([\w-]{114})$/.exec(code)?.[1] ?? '', 'base64url').toString('hex')
  const account = `0x${digits.slice(0, 40)}`
  const consent = `0x${digits.slice(40)}`
  if (signerOfText(consentText(team), consent) === account) return { account, consent }
  throw new Fault('input/invalid', 'this is not a code for joining this team', {
    hint: `The new member gets one with: inxt team join ${team}`,
  })
}

/** `code` is that of `joinCode`. Faults: access/denied, input/invalid. */
export function planAddition(access: TeamAccess, code: string, name: string, grant: Grant) {
  const { addresses, team } = access
  const { account, consent } = readJoinCode(code, team.address)
  requireAdministrator(access)
  requireMemberName(name)
  const taken = presentMembers(team).find(member => member.account === account || member.name === name)
  if (taken !== undefined)
    throw new Fault('input/invalid', `${taken.name} (${taken.account}) is a member already`, {
      hint: '`inxt team role` changes the role of a member. A new member needs another name.',
    })
  if (team.roster.key(account) !== undefined)
    throw new Fault('input/invalid', `${account} is a key of the team`, { hint: 'A member needs a wallet.' })
  const change = { kind: 'joined', account, consent, name, ...grant } as const
  return { account, call: teamChangeCall(addresses, team.address, change) }
}

function requireAnotherAdministrator(team: OpenTeam, member: TeamMember): void {
  if (
    presentMembers(team).some(({ account, role }) => account !== member.account && role === 'administrator')
  )
    return
  throw new Fault('input/invalid', `${member.name} is the last administrator`, {
    hint: 'Make another member an administrator first. Nobody else could change the team again.',
  })
}

/** Faults: access/denied, input/invalid. */
export function roleCall(access: TeamAccess, member: TeamMember, grant: Grant): Call {
  const { addresses, team } = access
  requireAdministrator(access)
  if (grant.role !== 'administrator') requireAnotherAdministrator(team, member)
  return teamChangeCall(addresses, team.address, { kind: 'role', account: member.account, ...grant })
}

/** Also returns the keys that are revoked with the member. Faults: access/denied, input/invalid. */
export function planRemoval(access: TeamAccess, member: TeamMember): { call: Call; keys: TeamKey[] } {
  const { addresses, team, by } = access
  const { account } = member
  if (by !== account) requireAdministrator(access)
  requireAnotherAdministrator(team, member)
  const keys = team.roster
    .keys()
    .filter(key => key.sponsor === account && stateOf(key, Date.now()) === 'valid')
  return { call: teamChangeCall(addresses, team.address, { kind: 'removed', account }), keys }
}

/** Finds what outlasts a removal: live versions, and the member's own claims for sites of the team. Faults: chain/*. */
export async function leftByMember(chain: OpenChain, { address, roster }: OpenTeam, { account }: TeamMember) {
  const sites = (await namesHeldBy(chain, address)).flatMap(({ owner, label }) =>
    owner === address ? label : [],
  )
  const domains: string[] = []
  for (const domain of await domainsClaimedBy(chain, account)) {
    const claims = await listClaims(chain, domain)
    if (claims.some(({ claim, label }) => claim.owner === account && sites.includes(label ?? '')))
      domains.push(domain)
  }
  const keys = roster.keys().flatMap(key => (key.sponsor === account ? key.account : []))
  return { domains, ...(await leftBehind(chain, [account, ...keys], sites, false)) }
}
