// Finds the secrets that a person had or could get, and that stay valid after the person is removed.

import { withoutFault } from '../../base/fault.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keptKeysOf } from '../../resolver/changes/kept-keys.ts'
import { fromLogs } from '../domains/list-domains.ts'
import { partnersOf } from '../partners/ask-about-partners.ts'
import { type Exposure, isSignedByEdges, readSecrets } from '../theft/exposure.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { RemovalPlan } from './remove-member.ts'

export interface KnownSecrets extends Pick<Exposure, 'secrets' | 'unread'> {
  /** Domains whose DNSSEC keys the person has used, or could fetch as an administrator. */
  readonly signedDomains: readonly string[]
  /** Partnerships whose recovery key the person got. Undefined if no edge has listed them. */
  readonly recoveryKeys: readonly { readonly id: string; readonly name: string }[] | undefined
}

/** The plan itself names the domains for which no edge answers. Faults of the chain. */
export async function readKnownSecrets(
  chain: OpenChain,
  wallet: Wallet,
  team: Team,
  { member, accounts, writableSites }: RemovalPlan,
): Promise<KnownSecrets> {
  const wasAdministrator = team.people.hasBeenAdministrator(member.account)
  const hadKeys = (log: ChangeLog): boolean =>
    (wasAdministrator && keptKeysOf(log) !== undefined) || hasSignedWithPresentKey(log, accounts)
  const [domains, sites, partners] = await Promise.all([
    fromLogs(chain, team.readableClaims(), async log =>
      isSignedByEdges(log) && hadKeys(log) ? [log.id.domain] : [],
    ),
    // Whoever publishes a function can make it reveal the secrets of its site.
    readSecrets(chain, wallet, writableSites.toSorted(), member),
    wasAdministrator ? partnersOf(chain, wallet).catch(withoutFault) : [],
  ])
  return {
    // The passwords of rules are stored as secrets, but are replaced with their rules.
    secrets: sites.flatMap(({ site, secrets = [] }) =>
      secrets.flatMap(({ key }) => (/^RULE_/.test(key) ? [] : { site, key })),
    ),
    unread: sites.flatMap(({ site, secrets }) => (secrets ? [] : site)),
    signedDomains: domains.found.toSorted(),
    recoveryKeys: partners
      ?.filter(({ role, state }) => role === 'owner' && state !== 'ended')
      .filter(({ keyHolders }) => keyHolders?.some(account => accounts.includes(account)))
      .map(({ id, name }) => ({ id, name })),
  }
}

function hasSignedWithPresentKey(log: ChangeLog, accounts: readonly string[]): boolean {
  const present = log.settings.signing?.keys ?? []
  return log.changes.some(
    change =>
      change.signing?.keys.some(key => present.includes(key)) &&
      accounts.includes(log.accountOf(change, signerOfText) ?? ''),
  )
}
