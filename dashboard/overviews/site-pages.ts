// The sites of an account, one page at a time. Events give all its names, and only the shown ones are read in full.

import { boundedCache } from '../../base/cache-bound.ts'
import { withoutFault } from '../../base/fault.ts'
import { scopesOf } from '../../client/access/rights.ts'
import { type ListSource, reportedClaims, reportedLabels } from '../../client/edges/account-lists.ts'
import { inBatches } from '../../client/edges/in-batches.ts'
import { listClaims } from '../../client/edges/registry-from-edges.ts'
import type { OwnSite } from '../../client/names/own-sites.ts'
import { cidOf, followsText } from '../../client/publish/point-name.ts'
import { siteHistory } from '../../client/publish/version-history.ts'
import { teamsOf } from '../../client/team/open-teams.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { type LabelledName, namesFromEvents, readNames } from '../../registry-contract/io/read-names.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { labelOn, logsFrom } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { type Action, actions, may, nameOf, type Target } from '../../registry-contract/names/rights.ts'
import { holderOf, Team } from '../../registry-contract/names/team.ts'

export interface AccountSite extends OwnSite {
  /** Actions that the account may perform now. `dns` covers the records of all listed domains. */
  readonly actions: readonly Action[]
  /** Names of the people who may publish; only for a team's sites. */
  readonly publishers?: readonly string[]
}

export interface SitePage<Site = AccountSite> {
  readonly sites: readonly Site[]
  /** Matches across all pages. May be too high, because no event notifies a delegate of its replacement. */
  readonly count: number
  /** Offset of the next page; null on the last page. */
  readonly next: number | null
}

/** Domains by site node. */
type Claimed = Map<string, Set<string>>

/** The account itself, or one of its teams. A private network is one team, whose names have many nominal owners. */
interface Holder {
  readonly team: Team
  /** Undefined for the team of a private network. */
  readonly address: string | undefined
  readonly claimed: Claimed
}

const topicOf = (account: string): string => `0x${account.slice(2).padStart(64, '0')}`

/** A node is the hash of its label, so an entry is never outdated. */
const labels = boundedCache<string, string>(20_000)

/** Methods throw the Faults of the chain. */
export class AccountSites {
  readonly #chain: ListSource
  readonly #account: string

  constructor(chain: ListSource, account: string) {
    this.#chain = chain
    this.#account = account.toLowerCase()
  }

  /** Returns undefined unless the account has a right to the site or to one of its domains. */
  async site(label: string): Promise<AccountSite | undefined> {
    const [[name], holders] = await Promise.all([readNames(this.#chain, [label]), this.#holders()])
    return this.#describe(name!, holders)
  }

  /** The sites in `top` come first, and the others by name. `search` is a part of a name or of a domain. */
  async page(search: string, first: number, size: number, top: readonly string[] = []): Promise<SitePage> {
    const holders = await this.#holders()
    const matches = await inBatches(holders, async holder => {
      const names = holder.address === undefined ? this.#teamNames(holder) : await this.#names(holder.address)
      return names.flatMap(({ node, label }) =>
        [label, ...(holder.claimed.get(node) ?? [])].some(text => text.includes(search)) ? label : [],
      )
    })
    const all = new Set(matches.flat().sort((a, b) => a.localeCompare(b)))
    const found = [...new Set([...top.filter(label => all.has(label)), ...all])]
    const end = first + size
    const names = await readNames(this.#chain, found.slice(first, end))
    const read = await Promise.all(names.map(name => this.#describe(name, holders)))
    const sites = read.filter(site => site !== undefined)
    return { sites, count: found.length - read.length + sites.length, next: end < found.length ? end : null }
  }

  async #holders(): Promise<Holder[]> {
    const { rpc, addresses } = this.#chain
    const team = (await readTeam(rpc, addresses)) ?? new Team()
    if (team.rosterOf() !== undefined) return [{ team, address: undefined, claimed: bySite(team.claims()) }]
    const teams = [{ rights: team, address: this.#account }, ...(await teamsOf(this.#chain, this.#account))]
    return inBatches(teams, async ({ rights, address }) => ({
      team: rights,
      address,
      claimed: await this.#claimed(team, address),
    }))
  }

  /** Assumes that the account is each site's deploy key, because only the contract knows whether it still is. */
  #teamNames({ team, claimed }: Holder): { node: string; label: string }[] {
    const now = Date.now()
    return team.labels().flatMap(label => {
      const node = team.nodeOf(label)!
      const target = { label, owner: team.ownersOf(label).at(-1)!, delegate: this.#account }
      // This runs for every site of the team, so the first right ends the search.
      const hasRight =
        actions.some(action => may(team, this.#account, action, target, now)) ||
        [...(claimed.get(node) ?? [])].some(domain =>
          may(team, this.#account, 'dns', { ...target, domain }, now),
        )
      return hasRight ? { node, label } : []
    })
  }

  /** A conversion can leave a publisher with a domain of a colleague's site. */
  #rights(team: Team, site: Target, domains: readonly string[]) {
    const allows = (action: Action, domain?: string): boolean =>
      may(team, this.#account, action, { ...site, domain }, Date.now())
    const allowed: Action[] = actions.filter(action => allows(action))
    if (allowed.length > 0) return { actions: allowed, domains }
    const own = domains.filter(domain => allows('dns', domain))
    return own.length > 0 ? { actions: ['dns'] as Action[], domains: own } : undefined
  }

  /** Returns the names that an account has received, and has not given away since. */
  async #names(account: string): Promise<{ node: string; label: string }[]> {
    const { rpc, addresses } = this.#chain
    const reported = await reportedLabels(this.#chain, account)
    if (reported) return reported.map(label => ({ node: childNode(addresses.suffixNode, label), label }))
    // The third topic has the new owner, the delegate or the sender of a transfer. The fourth has its receiver.
    const logs = await Promise.all([
      logsFrom(rpc, addresses, 'NameRegistry', [null, null, topicOf(account)]),
      logsFrom(rpc, addresses, 'NameRegistry', [null, null, null, topicOf(account)]),
    ])
    const nodes = new Set<string>()
    for (const log of logs
      .flat()
      .sort((a, b) => a.blockNumber - b.blockNumber || a.blockIndex - b.blockIndex)) {
      const event = decodeEvent('NameRegistry', log)
      if (event === undefined || !('node' in event) || event.event === 'ZoneDelegateChanged') continue
      if (event.event === 'NameRegistered') labels.set(event.node, event.label)
      if (event.event === 'NameTransferred' && event.to !== account) nodes.delete(event.node)
      else nodes.add(event.node)
    }
    const names = await inBatches([...nodes], async node => {
      const label = labels.get(node) ?? (await labelOn(rpc, addresses, node))
      labels.set(node, label)
      return label === undefined ? [] : { node, label }
    })
    return names.flat()
  }

  /** Returns the domains that an account has claimed at some time or inherited. */
  async #claimed(team: Team, account: string): Promise<Claimed> {
    const { rpc, addresses } = this.#chain
    const reported = await reportedClaims(this.#chain)
    if (reported) return bySite(reported.filter(({ owner }) => owner === account))
    const logs = await logsFrom(rpc, addresses, 'DomainClaims', [null, null, topicOf(account)])
    const made = logs.flatMap(log => {
      const event = decodeEvent('DomainClaims', log)
      return event?.event === 'DomainClaimed' ? event : []
    })
    return bySite([...made, ...team.claims().filter(claim => holderOf(claim) === account)])
  }

  async #describe(name: LabelledName, holders: readonly Holder[]): Promise<AccountSite | undefined> {
    const { label, node, owner, delegate, expiresAt, contenthash } = name
    const { team, address, claimed } = holders.find(one => one.address === owner) ?? holders[0]!
    if (expiresAt === 0) return undefined
    const domains = await inBatches([...(claimed.get(node) ?? [])].sort(), async domain => {
      if (address === undefined) return domain
      const claims = await listClaims(this.#chain, domain)
      return claims.some(({ claim }) => holderOf(claim) === address && claim.site === node) ? domain : []
    })
    const delegateScopes = delegate === this.#account ? await scopesOf(this.#chain, label, delegate) : []
    const rights = this.#rights(team, { label, owner, delegate, delegateScopes }, domains.flat())
    if (rights === undefined) return undefined
    const roster = team.rosterOf(owner)
    const publishers = roster
      ?.members()
      .filter(({ account, isEdge }) => !isEdge && may(team, account, 'publish', { label, owner }, Date.now()))
      .map(({ account }) => nameOf(roster, account))
    // Outside a team, a deploy key has no right to the domains of the owner, but its account may claim its own.
    const hasOwnDomains = roster === undefined && rights.domains.length > 0
    return {
      name: label,
      isOwner: rights.actions.includes('manage'),
      expiresAt,
      cid: cidOf(contenthash) ?? null,
      follows: followsText(contenthash),
      domains: rights.domains,
      actions: [...new Set([...rights.actions, ...(hasOwnDomains ? ['dns' as const] : [])])],
      ...(roster && publishers && { role: roster.member(this.#account)?.role ?? 'key', publishers }),
    }
  }
}

/** Returns the time of the last change of each site that has had a version. Faults of the chain. */
export async function publicationTimes(
  chain: Pick<OpenChain, 'rpc' | 'addresses' | 'edges'>,
  sites: readonly string[],
): Promise<Record<string, number>> {
  const listed = await namesFromEvents(chain, sites)
  const times =
    listed?.map(({ contentAt }) => contentAt) ??
    (await inBatches(sites, async site => (await siteHistory(chain, site, 1).catch(withoutFault))?.[0]?.at))
  return Object.fromEntries(times.flatMap((at, i) => (at === undefined ? [] : [[sites[i]!, at]])))
}

function bySite(claims: readonly { readonly site: string; readonly name: string }[]): Claimed {
  const claimed: Claimed = new Map()
  for (const { site, name } of claims) claimed.set(site, (claimed.get(site) ?? new Set<string>()).add(name))
  return claimed
}
