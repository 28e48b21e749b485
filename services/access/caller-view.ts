// What a caller may see whose keys are all limited to named sites, to domains, or to previews.

import { Fault } from '../../base/fault.ts'
import { isPreviewKey, nameOf } from '../../registry-contract/names/rights.ts'
import type { Reach, Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { accountOfKeyLog } from '../../resolver/changes/key-log.ts'

/** A key of `inxt key dns add`. */
export interface DomainKey {
  readonly id: string
  readonly domain: string
  readonly owner: string
}

export interface View {
  readonly team: Team
  /** Names the caller in a refusal. */
  readonly who: string
  /** For a member, these include all its devices. */
  readonly accounts: ReadonlySet<string>
  /** Labels, which need not be registered yet. */
  readonly sites: ReadonlySet<string>
  readonly domains: ReadonlySet<string>
  /** The domains whose records the caller may read. Their logs name members, so a key for previews adds none. */
  readonly zones: ReadonlySet<string>
  readonly isForPreviews: boolean
}

type Key = string | DomainKey
/** Returns the present deploy keys of a site. */
export type DelegatesOf = (label: string) => readonly string[]

const nothing: Reach = { sites: [], domains: [] }

/** Takes valid keys. Returns undefined if one of them may see everything. */
export function viewOfKeys(team: Team, keys: readonly Key[], delegatesOf: DelegatesOf): View | undefined {
  const roster = team.people
  const isForPreviews = (key: Key): boolean => typeof key === 'string' && isPreviewKey(roster, key)
  const seesAll = (key: Key): boolean =>
    typeof key === 'string' && !isForPreviews(key) && reachOf(team, key).sites === 'all'
  if (keys.some(seesAll)) return undefined

  const sites = new Set<string>()
  const domains = new Set<string>()
  const zones = new Set<string>()
  for (const key of keys) {
    const reach = typeof key === 'string' ? reachOf(team, key) : { sites: [], domains: [key.domain] }
    const labels = reach.sites === 'all' ? team.labels() : reach.sites
    const own = typeof key === 'string' ? [...labels, ...deployedSites(roster, key, delegatesOf)] : []
    for (const label of own) sites.add(label)
    for (const domain of [...reach.domains, ...domainsOfSites(team, own)]) {
      domains.add(domain)
      if (!isForPreviews(key)) zones.add(domain)
    }
  }
  const accounts = keys.flatMap(key =>
    typeof key === 'string' ? roster.withDevices(roster.memberOf(key)) : [],
  )
  return {
    team,
    who: typeof keys[0] === 'string' ? nameOf(roster, keys[0]) : 'the key',
    accounts: new Set(accounts),
    sites,
    domains,
    zones,
    isForPreviews: keys.length > 0 && keys.every(isForPreviews),
  }
}

/** Returns what both may see, for a caller that reads on behalf of another account. */
export function commonView(caller: View, other: View): View {
  const common = (field: 'accounts' | 'sites' | 'domains' | 'zones') =>
    new Set(caller[field]).intersection(other[field])
  return {
    ...caller,
    accounts: common('accounts'),
    sites: common('sites'),
    domains: common('domains'),
    zones: common('zones'),
  }
}

/** An invitation or a link for a device sees what it would give. */
function reachOf(team: Team, account: string): Reach {
  const roster = team.people
  const member = roster.member(roster.devices.link(account)?.member ?? account)
  if (member !== undefined) return member
  const key = roster.key(account)
  if (key !== undefined) return within(team, key, roster.member(key.sponsor) ?? nothing)
  const invitation = roster.invitation(account)
  if (invitation === undefined) return nothing
  return {
    sites: invitation.role === 'administrator' ? 'all' : invitation.sites,
    domains: invitation.domains,
  }
}

/** A key has at most the present rights of its sponsor, and nobody has checked the domains that it names. */
function within(team: Team, key: Reach, sponsor: Reach): Reach {
  const { sites } = sponsor
  if (sites === 'all') return key
  if (key.sites === 'all') return sponsor
  const domains = [...sponsor.domains, ...domainsOfSites(team, sites)]
  return {
    sites: key.sites.filter(label => sites.includes(label)),
    domains: key.domains.filter(domain => domains.includes(domain)),
  }
}

function deployedSites(roster: Roster, account: string, delegatesOf: DelegatesOf): string[] {
  return roster.deployKeys().flatMap(key => {
    if (key.account !== account || key.isRevoked || !delegatesOf(key.label).includes(account)) return []
    const { sites } = roster.member(key.sponsor) ?? nothing
    return sites === 'all' || sites.includes(key.label) ? key.label : []
  })
}

function domainsOfSites(team: Team, labels: readonly string[]): string[] {
  const nodes = new Set(labels.map(label => team.nodeOf(label)))
  return team.claims().flatMap(({ name, site }) => (nodes.has(site) ? name : []))
}

/** Whether the name is that of the log with the TSIG secret of a key that the caller is or sponsors. */
export function isOwnKeyLog({ team, accounts }: View, domain: string): boolean {
  const key = team.people.key(accountOfKeyLog({ domain }) ?? '')
  return key !== undefined && (accounts.has(key.account) || accounts.has(key.sponsor))
}

/** `subject` is a site, a domain, or words such as "the whole chain". */
export function outsideView({ who }: View, subject: string): Fault {
  return new Fault('access/denied', `${who} has no right to ${subject}`, {
    meaning: 'A member or key with named sites or domains sees only these, and the domains of its sites.',
    hint: 'An administrator gives rights to a site or domain with `inxt network role`.',
  })
}

export function notForPreviewKeys(): Fault {
  const what = 'a key for previews may not read the members, history or other previews of the team'
  return new Fault('access/denied', what, {
    meaning: 'Such a key sees only its own sites.',
    hint: 'Use the key of a member.',
  })
}

/** The refusal of something that concerns all sites. */
export const notForLimited = (view: View, subject: string): Fault =>
  view.isForPreviews ? notForPreviewKeys() : outsideView(view, subject)
