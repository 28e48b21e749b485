// Says who may write to a log on this edge: that of a domain, or that of an API token.

import type { ClockHistory } from '../../base/clock-history.ts'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import {
  type ClaimedDomain,
  domainRefusal,
  hasEverHeld,
  hasValidMaker,
  siteRecordRefusal,
} from '../../registry-contract/names/domain-rights.ts'
import { stateOf } from '../../registry-contract/names/rights.ts'
import { releaseKeptDays, type Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Change, LogId } from '../../resolver/changes/change.ts'
import type { ChangeLog, IsOwner } from '../../resolver/changes/change-log.ts'
import { accountOfKeyLog } from '../../resolver/changes/key-log.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import type { BaseHost } from '../host.ts'

export type Claimant = Pick<LogId, 'domain' | 'owner'>

export class ChangeRights {
  readonly #team: () => Team
  readonly #date: () => number
  readonly #clockHistory: ClockHistory
  readonly #siteOf: (claimant: Claimant) => string | undefined

  /** `siteOf` returns the label of a claim's site. */
  constructor(
    team: () => Team,
    siteOf: (claimant: Claimant) => string | undefined,
    { date, clockHistory }: Pick<BaseHost, 'date' | 'clockHistory'>,
  ) {
    this.#team = team
    this.#date = date
    this.#clockHistory = clockHistory
    this.#siteOf = siteOf
  }

  /** Whether this names the log of a valid key with the scope dns. A key has one log in each team. */
  isKeyLog(id: Claimant): boolean {
    const account = accountOfKeyLog(id)
    if (account === undefined) return false
    const key = this.#team().rosterOf(id.owner)?.key(account)
    const isOwn = id.owner === account || this.isOfOpenTeam(id)
    return key !== undefined && isOwn && key.scopes.includes('dns') && stateOf(key, this.#date()) === 'valid'
  }

  isOfOpenTeam({ owner }: Claimant): boolean {
    const team = this.#team()
    const roster = team.rosterOf(owner)
    return roster !== undefined && roster !== team.people
  }

  /** Whether a private network has such logs, also without any claim. */
  expectsKeyLogs(): boolean {
    return this.#team()
      .people.keys()
      .some(({ scopes, isRevoked }) => !isRevoked && scopes.includes('dns'))
  }

  /** Whether the team has released this claim, and can still count on undoing that. */
  isRestorable({ domain, owner }: Claimant): boolean {
    return this.#team()
      .releasesOf(domain)
      .some(
        one =>
          one.claim.owner === owner &&
          !this.#clockHistory.hasAge(one.releasedAt, releaseKeptDays * 86_400_000),
      )
  }

  /** Whether a private network has a claim to the domain, of any owner. */
  hasClaimTo(domain: string): boolean {
    return claimsTo(this.#team().claims(), domain).length > 0
  }

  /** Matches the accounts that may have signed a change stored by another edge. */
  ownersOf(id: Claimant): IsOwner {
    const key = accountOfKeyLog(id)
    const { claim } = this.#domainOf(id)
    return account => (key === undefined ? hasEverHeld(this.#team(), account, claim) : account === key)
  }

  /** Returns why an account may not change a domain now, or undefined. */
  refusalOfAccount(id: Claimant, account: string | undefined): string | undefined {
    return domainRefusal(this.#team(), account, this.#domainOf(id), this.#date())
  }

  /**
   * Returns why the author of a change may not make it now, or undefined. It verifies no signature of a key. `before`
   * is the log without the change.
   */
  refusalOf(log: ChangeLog, change: Change, before = log): string | undefined {
    if (accountOfKeyLog(log.id) !== undefined) return undefined
    if (change.published && this.#domainOf(log.id).claim.site === noSite)
      return `a published zone file needs a site, and ${log.id.domain} has none: use \`inxt domain import\``
    if (change.by !== 'owner' && change.certificate === undefined) {
      const refusal = this.refusalOfKey(log, change.by)
      return refusal ?? this.#refusalOfSites(before, change, log.makersOf(change.by, signerOfText))
    }
    const account = log.accountOf(change, signerOfText)
    return this.refusalOfAccount(log.id, account) ?? this.#refusalOfSites(before, change, [account])
  }

  refusalOfKey(log: ChangeLog, keyId: string): string | undefined {
    if (!this.isOrphaned(log, keyId)) return undefined
    const maker = log.makersOf(keyId, signerOfText).at(-1)
    return `a key is valid only while its creator may change the domain, and ${this.refusalOfAccount(log.id, maker)}`
  }

  /** Whether a key of the domain became invalid because its creators lost their rights. */
  isOrphaned(log: ChangeLog, keyId: string): boolean {
    return !hasValidMaker(
      this.#team(),
      log.makersOf(keyId, signerOfText),
      this.#domainOf(log.id),
      this.#date(),
    )
  }

  /** One of `accounts` needs a right to each site that the change newly shows at a host. */
  #refusalOfSites(log: ChangeLog, change: Change, accounts: readonly (string | undefined)[]) {
    const domain = this.#domainOf(log.id)
    for (const { name, type, after } of change.writes) {
      if (type !== 'SITE') continue
      for (const { data: site } of after) {
        if (log.entriesOf(name, type).some(({ data }) => data === site)) continue
        const refusals = accounts.map(one => siteRecordRefusal(this.#team(), one, domain, site, this.#date()))
        if (!refusals.includes(undefined)) return refusals.at(-1)
      }
    }
    return undefined
  }

  #domainOf(id: Claimant): ClaimedDomain & { readonly claim: Partial<Pick<ClaimEntry, 'site'>> } {
    const { domain: name, owner } = id
    const claim = claimsTo(this.#team().claims(), name).find(one => one.owner === owner) ?? { name, owner }
    return { claim, label: this.#siteOf(id) }
  }
}
