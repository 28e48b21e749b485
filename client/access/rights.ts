// Checks a right before a command acts. The chain and the edges would refuse too, but later and with less help.

import { Fault, withoutFault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { textRecordsAt } from '../../registry-contract/io/text-records.ts'
import {
  type Action,
  actions,
  hintForEnded,
  mayRegisterAnyName,
  nameOf,
  refusalOf,
} from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { Team } from '../../registry-contract/names/team.ts'
import type { NameRecord } from '../../registry-contract/proofs/storage-layout.ts'
import { allScopes, parseScopes, type Scope, scopesKey } from '../../registry-contract/signed/access-rules.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

type Chain = Pick<OpenChain, 'rpc' | 'reader' | 'addresses'>

export interface SiteRights {
  readonly record: NameRecord
  /** Whether the name is unregistered or expired. */
  readonly isFree: boolean
  readonly team: Team
  /** Set only if the name belongs to a team, or would once registered. */
  readonly roster: Roster | undefined
  /** Returns the cause in words, or undefined if the account may. Without `scopes`, a deploy key has all of them. */
  refusal(account: string, action: Action, scopes?: readonly Scope[]): string | undefined
  /** Returns the name of a member or a key, and else the address. */
  nameOf(account: string): string
}

/** Faults of the chain. */
export async function readRights({ rpc, reader, addresses }: Chain, label: string): Promise<SiteRights> {
  const [record, nowS, privateTeam] = await Promise.all([
    readName(reader, addresses, label),
    reader.now(),
    readTeam(rpc, addresses),
  ])
  const { owner, delegate, expiresAt } = record
  const isFree = nowS * 1000 >= expiresAt
  const team = privateTeam ?? (await readTeam(rpc, addresses, isFree ? [] : [owner])) ?? new Team()
  const roster = team.rosterOf(owner)
  return {
    record,
    isFree,
    team,
    roster,
    refusal: (account, action, delegateScopes = allScopes) =>
      refusalOf(team, account.toLowerCase(), action, { label, owner, delegate, delegateScopes }, Date.now()),
    nameOf: account => nameOf(roster ?? team.people, account.toLowerCase()),
  }
}

/** Works like `refusal`, but also for a free name, which every publisher may register. */
export function publishingRefusal(
  rights: SiteRights,
  account: string,
  action: Action = 'publish',
): string | undefined {
  const { isFree, roster } = rights
  if (!isFree) return rights.refusal(account, action)
  const mayRegister = roster === undefined || mayRegisterAnyName(roster, account.toLowerCase())
  return mayRegister ? undefined : rights.refusal(account, 'publish')
}

/** Faults: input/invalid for a name without an owner, access/denied, name/taken, and those of the chain. */
export async function requireRight(
  chain: Chain,
  account: string,
  action: Action,
  label: string,
): Promise<void> {
  const rights = await readRights(chain, label)
  const { delegate, expiresAt } = rights.record
  if (rights.isFree) {
    const [what, hint] =
      expiresAt === 0
        ? ['is not registered', `Check the spelling, or register it: inxt name register ${label}`]
        : ['has no owner now', `Its registration has expired. Renew it: inxt name renew ${label}`]
    throw new Fault('input/invalid', `the name ${label} ${what}`, { hint })
  }
  const scopes = account.toLowerCase() === delegate ? await scopesOf(chain, label, delegate) : []
  const refusal = rights.refusal(account, action, scopes)
  if (refusal === undefined) return
  if (rights.roster !== undefined) throw deniedByTeam(refusal, rights.roster, account)
  if (action === 'values' || action === 'purge') {
    const hint = `Use the wallet of the owner, or a deploy key with the scope "${action}".`
    throw new Fault('access/denied', refusal, { meaning: 'Nothing was changed.', hint })
  }
  const meaning = 'Only the owner of the name can do this.'
  throw new Fault('name/taken', refusal, { meaning, hint: 'Use the wallet of the owner.' })
}

/** Refuses a member or key of a private network that has no right at all to the site. Fault access/denied. */
export async function requireAnyRight(chain: OpenChain, rights: SiteRights): Promise<void> {
  if (chain.addresses.builtIn === undefined || rights.roster === undefined || rights.isFree) return
  const wallet = await chain.usedWallet().catch(withoutFault)
  if (wallet === undefined || actions.some(action => rights.refusal(wallet.address, action) === undefined))
    return
  throw deniedByTeam(rights.refusal(wallet.address, 'previews')!, rights.roster, wallet.address)
}

export function deniedByTeam(refusal: string, roster?: Roster, account = ''): Fault {
  return new Fault('access/denied', refusal, {
    meaning: 'Nothing was changed.',
    hint:
      hintForEnded(roster, account.toLowerCase(), Date.now()) ??
      'An administrator gives rights to a site or domain with `inxt network role` (on an open network: ' +
        '`inxt team role`), and `inxt key new` creates keys.',
  })
}

/** Returns the scopes of a deploy key. Faults of the chain. */
export async function scopesOf(
  { rpc, addresses }: Chain,
  label: string,
  account: string,
): Promise<readonly Scope[]> {
  return parseScopes(await textRecordsAt(rpc, addresses).read(label, scopesKey(account)))
}
