// The sites that an account has a right to, with their domains.

import { readNames } from '../../registry-contract/io/read-names.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { type Action, actions, may } from '../../registry-contract/names/rights.ts'
import { holderOf, type Team } from '../../registry-contract/names/team.ts'
import type { TeamRole } from '../../registry-contract/names/team-change.ts'
import { domainsClaimedBy, namesHeldBy } from '../edges/account-lists.ts'
import { inBatches } from '../edges/in-batches.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import type { SiteHealth } from '../health/site-state.ts'
import { cidOf, followsText } from '../publish/point-name.ts'
import { teamsOf } from '../team/open-teams.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface OwnSite {
  readonly name: string
  /** False for a key or a viewer, who may not change the site's keys and settings. */
  readonly isOwner: boolean
  /** Set only for a team's sites. */
  readonly role?: TeamRole | 'key'
  /** In ms since the epoch. */
  readonly expiresAt: number
  /** Null if the name has no live version. */
  readonly cid: string | null
  /** Source that the site follows, instead of having a CID on chain. */
  readonly follows?: string | undefined
  /** Domains that the account has claimed for this site. */
  readonly domains: readonly string[]
  /** What visitors get. Set on request, if the edges know it and the site has a version or a problem. */
  readonly health?: Pick<SiteHealth, 'state' | 'reason'>
}

/** Faults of the chain. */
export async function ownSites(chain: OpenChain, account: string): Promise<OwnSite[]> {
  const owner = account.toLowerCase()
  const team = await readTeam(chain.rpc, chain.addresses)
  if (team?.rosterOf(owner) !== undefined) return teamSites(chain, team, owner)
  const [own, teams] = await Promise.all([sitesOf(chain, owner), teamsOf(chain, owner)])
  for (const { address, roster, rights } of teams)
    for (const site of await sitesOf(chain, address)) {
      const allows = (action: Action): boolean =>
        may(rights, owner, action, { label: site.name, owner: address }, Date.now())
      if (site.isOwner && actions.some(allows))
        own.push({ ...site, isOwner: allows('manage'), role: roster.member(owner)?.role ?? 'key' })
    }
  return own.sort((a, b) => a.name.localeCompare(b.name))
}

async function sitesOf(chain: OpenChain, owner: string): Promise<OwnSite[]> {
  const [names, claimed] = await Promise.all([namesHeldBy(chain, owner), domainsClaimedBy(chain, owner)])
  const domains = await inBatches(claimed, async domain => {
    const own = (await listClaims(chain, domain)).find(({ claim }) => holderOf(claim) === owner)
    return { domain, site: own?.claim.site }
  })
  return names.map(({ label, node, owner: holder, expiresAt, contenthash }) => ({
    name: label,
    isOwner: holder === owner,
    expiresAt,
    ...contentOf(contenthash),
    domains: domains.flatMap(({ domain, site }) => (site === node ? [domain] : [])),
  }))
}

async function teamSites(chain: OpenChain, team: Team, account: string): Promise<OwnSite[]> {
  const now = Date.now()
  const hasRight = (label: string, delegate: string): boolean => {
    const target = { label, owner: team.ownersOf(label).at(-1)!, delegate }
    return actions.some(action => may(team, account, action, target, now))
  }
  // Only the contract knows whether a site still has a deploy key, so the first choice assumes that.
  const labels = team.labels().filter(label => hasRight(label, account))
  const claims = Map.groupBy(team.claims(), ({ site }) => site)
  const names = await readNames(chain, labels.sort())
  return names.flatMap(({ label, node, owner, delegate, expiresAt, contenthash }) => {
    if (!hasRight(label, delegate)) return []
    const site: OwnSite = {
      name: label,
      isOwner: may(team, account, 'manage', { label, owner }, now),
      role: team.rosterOf(owner)?.member(account)?.role ?? 'key',
      expiresAt,
      ...contentOf(contenthash),
      domains: claims.get(node)?.map(({ name }) => name) ?? [],
    }
    return site
  })
}

export function contentOf(contenthash: string): Pick<OwnSite, 'cid' | 'follows'> {
  const follows = followsText(contenthash)
  return { cid: cidOf(contenthash) ?? null, ...(follows && { follows }) }
}
