// The events of a team as a caller with a limited view gets them. Commands of every release fold them like all events,
// so they must still prove the caller's rights, and who has signed the versions and records that it reads.

import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { Team, type TeamEvent } from '../../registry-contract/names/team.ts'
import type { Sites, TeamChange } from '../../registry-contract/names/team-change.ts'
import type { View } from '../access/caller-view.ts'

/** Returns the accounts that signed those notes of a site's versions which a key may see. */
export type SignersOf = (key: string, label: string) => readonly string[]

export function ownNodes({ team, sites }: View): Set<string> {
  return new Set([...sites].flatMap(label => team.nodeOf(label) ?? []))
}

/** Adds the sites of the caller's domains, because a domain may use the zone file of its site. */
export function namedNodes(view: View): Set<string> {
  const claims = view.team.claims().filter(({ name }) => view.domains.has(name))
  return new Set([...ownNodes(view), ...claims.map(({ site }) => site)])
}

/**
 * Adds the domains above and below the caller's, so that commands can tell when a change would shadow their records.
 * Anybody can claim a top-level domain, so only a domain that the team has added shows what is below it.
 */
function withNeighbors({ team, domains }: View): Set<string> {
  const parentsOf = (name: string): string[] =>
    name.split('.').map((_, i, labels) => labels.slice(i + 1).join('.'))
  const above = new Set([...domains].flatMap(parentsOf))
  const added = new Set(team.claims().flatMap(one => (one.isAdded && domains.has(one.name) ? one.name : [])))
  const isNeighbor = (name: string): boolean => above.has(name) || parentsOf(name).some(one => added.has(one))
  return new Set([...domains, ...team.claims().flatMap(({ name }) => (isNeighbor(name) ? name : []))])
}

/** Leaves out other sites and domains, and their keys. The members stay. */
export function eventsInView(events: readonly TeamEvent[], view: View): TeamEvent[] {
  const own = ownNodes(view)
  const named = namedNodes(view)
  const domains = withNeighbors(view)
  const hashes = new Set([...domains].map(domainHash))
  // A claim needs its site. The node would give away the label, so another site gets a number instead.
  const aliases = new Map([...named].map(node => [node, node]))
  const sitesOfOwnDomains = new Set<string | undefined>()
  for (const event of events) {
    if ((event.kind !== 'claimed' && event.kind !== 'moved') || !hashes.has(event.claim.domain)) continue
    if (!aliases.has(event.site)) aliases.set(event.site, `0x${`${aliases.size}`.padStart(64, 'f')}`)
    if (event.kind === 'moved' || view.domains.has(event.name))
      sitesOfOwnDomains.add(view.team.labelOf(event.site))
  }
  const ownSites = (labels: readonly string[]): string[] => labels.filter(label => view.sites.has(label))
  const ownDomains = (names: readonly string[]): string[] => names.filter(name => view.domains.has(name))
  const cut = (sites: Sites): Sites => (sites === 'all' ? sites : ownSites(sites))
  const shownKeys = new Set<string>()

  function shownKey(key: Extract<TeamChange, { kind: 'key' }>, by: string): TeamChange | undefined {
    const isOwn = view.accounts.has(key.account) || view.accounts.has(by)
    const shown = isOwn ? key : { ...key, sites: cut(key.sites), domains: ownDomains(key.domains) }
    // The key may have signed records before their domain moved to one of the caller's sites.
    const mayHaveSigned =
      key.sites === 'all' || (key.scopes.includes('dns') && key.sites.some(one => sitesOfOwnDomains.has(one)))
    if (!isOwn && !mayHaveSigned && shown.sites.length + shown.domains.length === 0) return undefined
    shownKeys.add(key.account)
    return shown
  }

  function shownChange(change: TeamChange, by: string): TeamChange | undefined {
    switch (change.kind) {
      case 'founded':
      case 'keysRequired':
      case 'deviceLinkCreated':
      case 'deviceAdded':
      case 'deviceRevoked':
        return change
      case 'domainsAdded':
      case 'domainsRemoved': {
        const shown = change.domains.filter(name => domains.has(name))
        return shown.length > 0 ? { ...change, domains: shown } : undefined
      }
      case 'invited':
      case 'role':
        return { ...change, sites: cut(change.sites) }
      case 'granted': {
        const shown = { ...change, sites: ownSites(change.sites), domains: ownDomains(change.domains) }
        return shown.sites.length + shown.domains.length > 0 ? shown : undefined
      }
      case 'key':
        return shownKey(change, by)
      case 'revoked':
      case 'adopted':
        return shownKeys.has(change.account) ? change : undefined
    }
  }

  function shown(event: TeamEvent): TeamEvent | undefined {
    switch (event.kind) {
      case 'joined':
      case 'removed':
      case 'opened':
        return event
      case 'changed': {
        const change = shownChange(event.change, event.by)
        return change && { ...event, change }
      }
      case 'delegated':
        if (!own.has(event.site)) return undefined
        shownKeys.add(event.account)
        return event
      case 'acquired':
      case 'inherited': {
        if (named.has(event.site)) return event
        const site = aliases.get(event.site)
        const { label: _, ...unlabeled } = event
        return site === undefined ? undefined : { ...unlabeled, site }
      }
      case 'claimed':
      case 'moved':
        return hashes.has(event.claim.domain) ? { ...event, site: aliases.get(event.site)! } : undefined
      case 'released':
        return hashes.has(event.claim.domain) ? event : undefined
    }
  }
  return events.flatMap(event => shown(event) ?? [])
}

/**
 * A key for previews runs in the builds of pull requests. It gets only the events about its makers and the signers of
 * its sites' versions, without their names.
 */
export function withoutMembers(events: readonly TeamEvent[], view: View, signersOf: SignersOf): TeamEvent[] {
  const roster = new Team(events).people
  const accounts = new Set(view.accounts)
  for (const key of view.accounts)
    for (const label of view.sites) for (const signer of signersOf(key, label)) accounts.add(signer)
  for (const { account, sponsor } of [...roster.keys(), ...roster.deployKeys()])
    if (accounts.has(account)) accounts.add(sponsor)
  for (const { account, member } of roster.devices.all()) if (accounts.has(account)) accounts.add(member)
  const links = new Set(
    events.flatMap(event =>
      event.kind === 'changed' && event.change.kind === 'deviceAdded' && accounts.has(event.change.account)
        ? event.change.key
        : [],
    ),
  )
  const invitations = new Set(
    events.flatMap(event => (event.kind === 'joined' && accounts.has(event.account) ? event.invitation : [])),
  )

  function shown(event: TeamEvent): TeamEvent | undefined {
    if (event.kind === 'joined') return accounts.has(event.account) ? { ...event, name: '' } : undefined
    if (event.kind === 'removed') return accounts.has(event.account) ? event : undefined
    if (event.kind === 'opened') return invitations.has(event.key) ? event : undefined
    if (event.kind === 'delegated') return accounts.has(event.account) ? event : undefined
    if (event.kind !== 'changed') return event
    const { change } = event
    if (change.kind === 'keysRequired') return event
    if (change.kind === 'domainsAdded' || change.kind === 'domainsRemoved') return undefined
    if (change.kind === 'invited') return invitations.has(change.key) ? event : undefined
    if (change.kind === 'deviceLinkCreated') return links.has(change.key) ? event : undefined
    if (change.kind === 'deviceAdded')
      return links.has(change.key) ? { ...event, change: { ...change, name: '' } } : undefined
    if (change.kind !== 'founded') return accounts.has(change.account) ? event : undefined
    const administrators = change.administrators.filter(account => accounts.has(account))
    return { ...event, change: { ...change, administrators } }
  }
  return events.flatMap(event => shown(event) ?? [])
}
