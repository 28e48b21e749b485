// Says who may change the members, devices, keys and domains of a team (team-change.ts).

import { deviceRefusal } from './device-refusal.ts'
import { isDeviceChange } from './devices.ts'
import { nameOf, type Rights, refusalOf, stateOf } from './rights.ts'
import type { Roster } from './roster.ts'
import type { TeamChange } from './team-change.ts'

/** Every edge keeps all keys in memory. */
const validKeysMax = 1000

/** `owner` is an account whose names belong to the team. Returns the cause in words, or undefined if `by` may. */
export function changeRefusal(
  team: Rights,
  owner: string,
  by: string,
  change: TeamChange,
  now: number,
): string | undefined {
  const roster = team.rosterOf(owner)
  if (roster === undefined) return 'there is no team'
  if (change.kind === 'founded') return 'the network is a team already'
  if (isDeviceChange(change)) return deviceRefusal(team, by, change, now)
  if (change.kind === 'key') return keyRefusal(team, owner, by, change, now)
  if (change.kind === 'domainsAdded' || change.kind === 'domainsRemoved')
    return change.domains
      .map(domain => refusalOf(team, by, 'dns', { owner, domain }, now))
      .find(refusal => refusal !== undefined)
  const unlessAdministrator = refusalOf(team, by, 'administer', { owner }, now)
  if (change.kind === 'invited' || change.kind === 'keysRequired') return unlessAdministrator
  const { account } = change
  if (change.kind === 'granted' && change.sites.length === 0 && roster.invitation(account) !== undefined)
    return unlessAdministrator
  if (change.kind === 'role' || change.kind === 'granted')
    return unlessAdministrator ?? roleRefusal(roster, account)
  const keys = [...roster.keys(), ...roster.deployKeys()].filter(key => key.account === account)
  if (keys.every(key => key.isRevoked))
    return keys.length === 0 ? 'there is no such key' : 'the key is no longer valid'
  const sender = roster.member(by)
  const isSponsor =
    sender?.isRemoved === false && keys.every(key => roster.memberOf(key.sponsor) === sender.account)
  const isOwn = by === account || isSponsor
  return change.kind === 'revoked' && isOwn ? undefined : unlessAdministrator
}

function roleRefusal(roster: Roster, account: string): string | undefined {
  const member = roster.member(account)
  if (member?.account !== account || member.isRemoved) return 'there is no such member'
  return member.isEdge ? `${nameOf(roster, account)} is an edge, and so always an administrator` : undefined
}

function keyRefusal(
  team: Rights,
  owner: string,
  by: string,
  { account, name, sites, untilAt }: Extract<TeamChange, { kind: 'key' }>,
  now: number,
): string | undefined {
  const roster = team.rosterOf(owner)!
  const maker = roster.member(by)
  // A key for domains alone needs a maker who may change some site. Each use checks the domain.
  const labels = sites === 'all' ? [undefined] : sites
  const isPublisher = maker !== undefined && !maker.isRemoved && maker.role !== 'viewer'
  for (const label of isPublisher ? labels : [labels[0]]) {
    const refusal = refusalOf(team, by, 'manage', { owner, label }, now)
    if (refusal === undefined) continue
    return isPublisher && label === undefined
      ? `${nameOf(roster, by)} has a right to named sites only`
      : refusal
  }
  if (roster.member(account) ?? roster.key(account)) return 'this account is or was a member or a key'
  if (untilAt !== undefined && untilAt <= now)
    return "the key would have expired already, by the sequencer's clock"
  const valid = roster.keys().filter(key => stateOf(key, now) === 'valid')
  if (valid.some(key => key.name === name)) return `there is a key with the name ${name} already`
  return valid.length < validKeysMax ? undefined : `the team has ${validKeysMax} keys`
}
