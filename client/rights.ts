// Checks a right before a command acts. The chain and the edges would refuse too, but later and with less help.

import { Fault } from '../base/fault.ts'
import { readName } from '../registry-contract/io/read-name.ts'
import { readTeam } from '../registry-contract/io/read-team.ts'
import { type Action, refusalOf } from '../registry-contract/names/rights.ts'
import { Team } from '../registry-contract/names/team.ts'
import { allScopes } from '../registry-contract/signed/access-rules.ts'
import type { OpenChain } from './wallet/chain-access.ts'

/** The edges check the scopes of a deploy key. Faults: input/invalid for a name without an owner, name/taken. */
export async function requireRight(
  { rpc, reader, addresses }: Pick<OpenChain, 'rpc' | 'reader' | 'addresses'>,
  account: string,
  action: Action,
  label: string,
): Promise<void> {
  const [{ owner, delegate, expiresAt }, team = new Team()] = await Promise.all([
    readName(reader, addresses, label),
    readTeam(rpc, addresses),
  ])
  if ((await reader.now()) * 1000 >= expiresAt) {
    const [what, hint] =
      expiresAt === 0
        ? ['is not registered', `Check the spelling, or register it: inxt name register ${label}`]
        : ['has no owner now', `Its term has ended. Renew it: inxt name renew ${label}`]
    throw new Fault('input/invalid', `the name ${label} ${what}`, { hint })
  }
  const target = { label, owner, delegate, delegateScopes: allScopes }
  const refusal = refusalOf(team, account.toLowerCase(), action, target, Date.now())
  if (refusal === undefined) return
  if (team.rosterOf(owner) === undefined) {
    const meaning = 'Only the owner of the name can do this.'
    throw new Fault('name/taken', refusal, { meaning, hint: 'Use the wallet of the owner.' })
  }
  throw new Fault('access/denied', refusal, {
    meaning: 'Nothing was changed.',
    hint: 'An administrator gives rights to a site with `inxt network role`, and `inxt key new` makes keys.',
  })
}
