// Removes a member from a team. Sites, domains and their data stay, and the keys that the member made end.

import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { hasValidMaker } from '../../registry-contract/names/domain-rights.ts'
import { may, nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster, TeamKey } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { needsKeyFolder } from '../../resolver/changes/kept-keys.ts'
import { serversWith } from '../domains/domain-keys.ts'
import { adoptKeyInLog, fromLogs } from '../domains/list-domains.ts'
import {
  type ExpiringZone,
  expiringZones,
  type NamedFile,
  readPublishedFile,
} from '../domains/published-file.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { formatKeyName } from '../keys/key-names.ts'
import { cidOf, followsPins } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { devicesLinkedBy } from './describe-devices.ts'
import { livePublications, liveZoneFiles } from './live-publisher.ts'
import type { ListedMember } from './members.ts'
import { grantSites, requirePublisher } from './roles.ts'

export interface RemovalPlan {
  readonly member: ListedMember
  /** Accounts of the member and of its devices. */
  readonly accounts: readonly string[]
  /** Keys from `inxt key new` that are revoked unless kept, as are deploy keys and domain keys. */
  readonly keys: readonly { readonly name: string; readonly account: string }[]
  readonly deployKeys: readonly { readonly site: string; readonly account: string }[]
  /** Domain keys that are revoked, which stops zone transfers that use them. */
  readonly dnsKeys: readonly {
    readonly domain: string
    readonly name: string
    readonly servers: readonly string[]
  }[]
  /** Zones whose private keys are on the machine that signed them. */
  readonly signedDomains: readonly string[]
  /** Zone files signed by the member. Only the machine with their keys can renew them. */
  readonly expiringZones: readonly ExpiringZone[]
  /** Domains whose records no edge returned, so their keys are unknown. */
  readonly unreadDomains: readonly string[]
  /** Keys limited by the member's role, which would gain rights if kept. Names as for `revokeKey`. */
  readonly limitedKeys: readonly string[]
  /** Versions published by the member or its keys, which stay live. */
  readonly liveVersions: readonly { readonly name: string; readonly root: string; readonly by: string }[]
  /** Sites that the member or its keys set to follow a key, such as a pinning key. */
  readonly followedKeys: readonly string[]
  /** Devices of colleagues that the member linked as an administrator. They are revoked, unless it is an edge. */
  readonly linkedDevices: readonly string[]
  /** Sites that an heir gets: the member's named sites, or else those it registered. */
  readonly sites: readonly string[]
  /** Sites that the member may currently change. */
  readonly writableSites: readonly string[]
}

export interface RemovalChoices {
  /** Keep the keys valid, with the remover as their sponsor. */
  readonly keepsKeys?: boolean | undefined
  readonly heir?: ListedMember | undefined
}

interface PlanOptions {
  /** Account that will send the removal. Its device stays valid. */
  readonly sender?: string
  /** Replaces the present state of the team. */
  readonly earlier?: Team
}

/** Changes nothing. Faults of the chain. */
export async function planRemoval(
  chain: OpenChain,
  member: ListedMember,
  { sender, earlier }: PlanOptions = {},
): Promise<RemovalPlan> {
  const { account } = member
  const team = earlier ?? (await readTeam(chain.rpc, chain.addresses))!
  const roster = team.people
  const own = roster.withDevices(account)
  const isOwn = ({ sponsor }: { readonly sponsor: string }): boolean => own.includes(sponsor)
  const authors = [...roster.keys().filter(isOwn), ...roster.deployKeys().filter(isOwn)]
  const keys = roster.keys().filter(key => isOwn(key) && stateOf(key, Date.now()) === 'valid')
  const senders = [...new Set([...own, ...authors.map(one => one.account)])]
  const [zones, deployKeys, published] = await Promise.all([
    readDomains(chain, team, [...own, ...keys.map(key => key.account)], senders),
    presentDeployKeys(chain, roster, account),
    publishedBy(chain, team, senders),
  ])
  const sites =
    typeof member.sites === 'object'
      ? member.sites
      : team.labels().filter(label => own.includes(team.ownersOf(label).at(-1)!))
  const mayPublish = (label: string): boolean =>
    may(team, account, 'publish', { owner: account, label }, Date.now())
  // The devices that an edge linked all stay valid, and are listed for a review.
  const spared = member.role === 'edge' ? undefined : sender?.toLowerCase()
  return {
    member,
    accounts: own,
    keys: keys.map(({ name, account }) => ({ name, account })),
    deployKeys,
    limitedKeys: [
      ...keys.flatMap(key => (exceedsSponsor(team, key) ? key.name : [])),
      ...deployKeys.flatMap(({ site }) => (mayPublish(site) ? [] : formatKeyName({ kind: 'deploy', site }))),
    ],
    ...zones,
    ...published,
    linkedDevices: devicesLinkedBy(roster, own, spared),
    sites: sites.toSorted(),
    writableSites: team.labels().filter(mayPublish),
  }
}

/** A publisher can name any domain for a key, and a key keeps its sites when its maker loses them. */
function exceedsSponsor(team: Team, { sponsor, sites, domains, scopes }: TeamKey): boolean {
  const siteOf = (domain: string): string | undefined => {
    const claim = team.claims().find(({ name }) => name === domain)
    return claim && team.labelOf(claim.site)
  }
  const uses = [
    ...(sites === 'all' ? [undefined] : sites).flatMap(label => scopes.map(scope => ({ scope, label }))),
    ...domains.map(domain => ({ scope: 'dns' as const, domain, label: siteOf(domain) })),
  ]
  return uses.some(
    ({ scope, ...target }) => !may(team, sponsor, scope, { owner: sponsor, ...target }, Date.now()),
  )
}

/** A domain key is revoked unless another member has also created or adopted it. */
async function readDomains(chain: OpenChain, team: Team, leavers: readonly string[], authors: string[]) {
  const signedDomains: string[] = []
  const servedByLog: string[] = []
  const files: NamedFile[] = (await liveZoneFiles(chain, authors)).map(({ node, root }) => ({
    site: team.labelOf(node) ?? node,
    root,
  }))
  const { found, unread } = await fromLogs(chain, team.readableClaims(), async (log, claim) => {
    const { published } = log.settings
    if (needsKeyFolder(log)) signedDomains.push(claim.name)
    if (log.hasZone || published) servedByLog.push(claim.name)
    if (!log.hasZone && published) {
      const by = log.accountOf(log.changes.findLast(change => change.published === published)!, signerOfText)
      if (by === undefined || authors.includes(by)) files.push({ domain: claim.name, root: published })
    }
    const isValidBy = (makers: readonly string[]): boolean =>
      hasValidMaker(team, makers, { claim, label: team.labelOf(claim.site) }, Date.now())
    return log.keys.flatMap(({ id, name }) => {
      const makers = log.makersOf(id, signerOfText)
      if (!isValidBy(makers) || isValidBy(makers.filter(maker => !leavers.includes(maker)))) return []
      return { domain: claim.name, name, servers: serversWith(log, id) }
    })
  })
  const edges = files.length === 0 ? [] : await edgesInRegistry(chain)
  const expiring = await expiringZones(files, servedByLog, root => readPublishedFile(edges, root))
  return { dnsKeys: found, signedDomains, unreadDomains: unread, expiringZones: expiring }
}

async function presentDeployKeys({ reader, addresses }: OpenChain, roster: Roster, sponsor: string) {
  const found: RemovalPlan['deployKeys'][number][] = []
  for (const { label, account, ...key } of roster.deployKeys()) {
    if (roster.memberOf(key.sponsor) !== sponsor || key.isRevoked || account === sponsor) continue
    const { delegate, zoneDelegate } = await readName(reader, addresses, label)
    if (account === delegate || account === zoneDelegate) found.push({ site: label, account })
  }
  return found
}

async function publishedBy(chain: OpenChain, team: Team, senders: string[]) {
  const liveVersions: RemovalPlan['liveVersions'][number][] = []
  const followedKeys: string[] = []
  for (const { by, node, contenthash } of await livePublications(chain, senders)) {
    const name = team.labelOf(node) ?? node
    const root = cidOf(contenthash)
    if (followsPins(contenthash)) followedKeys.push(name)
    else if (root !== undefined) liveVersions.push({ name, root, by: nameOf(team.people, by) })
  }
  return { liveVersions, followedKeys }
}

/** Fault input/invalid if zone transfers use a key that would be revoked. */
export function requireNoTransfers({ member, dnsKeys }: RemovalPlan): void {
  const transfers = dnsKeys.flatMap(({ domain, servers }) =>
    servers.length === 0 ? [] : `${domain} with ${servers.join(', ')}`,
  )
  if (transfers.length === 0) return
  throw new Fault('input/invalid', `the zone transfers of ${listed(transfers)} would stop`, {
    meaning: `They use keys that ${member.name} created, which are revoked by the removal. Nothing was changed.`,
    hint: 'Keep each key with `inxt key dns adopt`, or give `inxt network remove` --keep-keys or --stop-transfers.',
  })
}

/** Refuses the choices that `removeMember` would refuse. Faults: input/invalid, net/unreachable. */
export function requirePossible(
  wallet: Wallet,
  { member, accounts, unreadDomains, limitedKeys }: RemovalPlan,
  choices: RemovalChoices,
): void {
  if (choices.heir !== undefined) requirePublisher(choices.heir)
  if (choices.keepsKeys && unreadDomains.length > 0)
    throw new Fault('net/unreachable', `no edge answers with the keys of ${unreadDomains.join(', ')}`, {
      meaning: 'They would be revoked, although you want to keep them. Nothing was changed.',
    })
  if (choices.keepsKeys && limitedKeys.length > 0)
    throw new Fault('input/invalid', `these keys would gain rights as yours: ${limitedKeys.join(', ')}`, {
      meaning: `They name more than ${member.name} may change, who may have copies of them. Nothing was changed.`,
      hint: 'Revoke each with `inxt key revoke NAME`, and create a new one if it is needed.',
    })
  if (choices.keepsKeys && accounts.includes(wallet.address.toLowerCase()))
    throw new Fault('input/invalid', 'you cannot keep your keys when you remove yourself', {
      hint: 'Let another administrator do this.',
    })
}

/**
 * Returns the block of the removal, for `awaitAccessChange`. That transaction is the last one, so a run that fails
 * can be repeated. Faults: access/denied, input/invalid, and those of the chain and of the edges.
 */
export async function removeMember(
  chain: OpenChain,
  wallet: Wallet,
  plan: RemovalPlan,
  choices: RemovalChoices = {},
): Promise<number> {
  requirePossible(wallet, plan, choices)
  const { member, sites } = plan
  if (choices.keepsKeys) {
    for (const account of new Set([...plan.keys, ...plan.deployKeys].map(key => key.account)))
      await wallet.send(teamCall({ kind: 'adopted', account }))
    // The edge that is removed may be the only other one, and lost.
    const copies = member.role === 'edge' ? 1 : undefined
    for (const { domain, name } of plan.dnsKeys) await adoptKeyInLog(chain, wallet, domain, name, { copies })
  }
  if (choices.heir !== undefined)
    await grantSites(wallet, choices.heir, { sites, domains: member.domains ?? [] })
  return (await new Members(chain.reader, chain.addresses).remove(wallet, member.account)).blockNumber
}
