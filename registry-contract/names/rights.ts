// Answers "may this key do this now?". The chain, the edges and the commands all ask here, at each use.

import { printableText } from '../../base/text/printable-text.ts'
import type { Scope } from '../signed/access-rules.ts'
import { newLinkHint } from './devices.ts'
import type { Reach, Roster, TeamKey } from './roster.ts'
import type { Team } from './team.ts'
import type { KeyScope } from './team-change.ts'

export const actionTexts = {
  publish: 'publish',
  'publish-previews': 'publish previews of',
  previews: 'see the previews of',
  logs: 'read the logs of',
  statistics: 'read the statistics of',
  secretNames: 'list the secrets of',
  secrets: 'change the secrets of',
  trust: 'choose the trusted edges of',
  values: 'use the stored values of',
  command: 'run commands in',
  purge: 'purge',
  pin: 'pin content for',
  services: 'register services of',
  dns: 'change the DNS records of',
  manage: 'change the keys and settings of',
  administer: 'administer',
} as const satisfies Record<KeyScope | 'secretNames' | 'trust' | 'manage' | 'administer', string>
export type Action = keyof typeof actionTexts
export const actions = Object.keys(actionTexts) as readonly Action[]

/** A site, or a domain with its site. Addresses are in lower case. */
export interface Target {
  /** Owner of the name, or holder of the claim. In a team, it only identifies the team. */
  readonly owner: string
  readonly label?: string | undefined
  readonly domain?: string | undefined
  /** The name's deploy key. */
  readonly delegate?: string | undefined
  /** Without them, the deploy key has no scopes (signed/access-rules.ts). */
  readonly delegateScopes?: readonly Scope[] | undefined
}

type Site = Target & { readonly label: string }

export type Rights = Pick<Team, 'isRemoved' | 'rosterOf'>

/** Address that no signature recovers to. */
const nobody = `0x${'00'.repeat(20)}`
const viewerActions: readonly Action[] = ['previews', 'logs', 'statistics']
const deployKeyActions: readonly Action[] = ['publish', 'publish-previews', 'previews', 'pin', 'services']
/** Scopes that include another one. */
const widerScopes: Partial<Record<KeyScope, readonly KeyScope[]>> = {
  'publish-previews': ['publish'],
  previews: ['publish'],
}

/** `now` is the time in ms since the epoch. Only the expiry of a key depends on it. */
export function may(
  team: Rights,
  key: string | undefined,
  action: Action,
  target: Target,
  now: number,
): boolean {
  return refusalOf(team, key, action, target, now) === undefined
}

/** Returns the cause in words, or undefined if the key may. */
export function refusalOf(
  team: Rights,
  key: string | undefined,
  action: Action,
  target: Target,
  now: number,
): string | undefined {
  if (key === undefined || key === nobody) return 'the signature is not valid'
  const roster = team.rosterOf(target.owner)
  if (roster === undefined) return personalRefusal(team, key, action, target)
  const refusal = rosterRefusal(roster, key, action, target, now)
  if (refusal === undefined || key !== target.delegate || roster.member(key)?.isRemoved) return refusal
  const made = roster.deployKey(target.label ?? '', key)
  if (made === undefined) return refusal
  if (made.isRevoked) return `the deploy key of ${target.label} was revoked, or its creator was removed`
  return scopeRefusal(action, target) ?? sponsorRefusal(roster, made.sponsor, action, target)
}

/** Every publisher may register any free name, whatever their sites. Others need the right to publish it. */
export function mayRegisterAnyName(roster: Roster, key: string): boolean {
  const member = roster.member(key)
  return member?.role === 'publisher' && !member.isRemoved
}

/** Whether the key may register a free name of a private network. */
export function mayRegister(roster: Roster, key: string, label: string, now: number): boolean {
  if (mayRegisterAnyName(roster, key)) return true
  return rosterRefusal(roster, key, 'publish', { owner: nobody, label }, now) === undefined
}

/** Returns what to do if the member was removed or the key is no longer valid. No role helps then. */
export function hintForEnded(roster: Roster | undefined, account: string, now: number): string | undefined {
  const member = roster?.member(account)
  const key = roster?.key(account)
  if (isRevokedDevice(roster, account)) return newLinkHint
  if (member !== undefined) return member.isRemoved ? 'Ask an administrator for a new invitation.' : undefined
  const hasEnded =
    key === undefined
      ? roster?.deployKeys().findLast(one => one.account === account)?.isRevoked
      : stateOf(key, now) !== 'valid'
  return hasEnded ? 'A member can create a new key with `inxt key new`.' : undefined
}

/**
 * Whether a key has had rights at some time. It decides only about statements that another edge has stored, and
 * therefore checked when they were made: nobody takes a secret or a record along by leaving.
 * With `scope`, keys that never had it do not count.
 */
export function hasEverActed(
  team: Pick<Team, 'rosterOf' | 'ownersOf'>,
  key: string | undefined,
  { owner, delegate, label = '' }: Target,
  scope?: KeyScope,
): boolean {
  if (key === undefined || key === nobody) return false
  const roster = team.rosterOf(owner)
  if (key === owner || team.ownersOf(label).includes(key) || roster?.member(key) !== undefined) return true
  if (roster?.key(key)?.scopes.some(one => one === (scope ?? one))) return true
  const isDeployKey = key === delegate || roster?.deployKey(label, key) !== undefined
  return isDeployKey && (scope === undefined || deployKeyActions.includes(scope))
}

/** Whether the applications of two sites may reach each other: they have one team, or else one owner. */
export function belongTogether(
  team: Pick<Team, 'isRemoved' | 'rosterOf' | 'ownersOf'>,
  first: Site,
  second: Site,
): boolean {
  const roster = team.rosterOf(first.owner)
  if (roster !== undefined) return roster === team.rosterOf(second.owner)
  // The names of a removed member pass to the heir one by one, so one of them may still await its turn.
  const awaitsTurn = ({ owner }: Site, { label }: Site): boolean =>
    team.isRemoved(owner) && team.ownersOf(label).includes(owner)
  return first.owner === second.owner || awaitsTurn(first, second) || awaitsTurn(second, first)
}

/** Returns "ada" for a member or its device, "ada (0x1f2e3d4c5b6a)" for namesakes, "the key ci", or the address. */
export function nameOf(roster: Roster | undefined, account: string): string {
  const member = roster?.member(account)
  const key = roster?.key(account)
  if (member?.name)
    return (
      printableText(member.name) +
      (roster!.isAmbiguous(member.name) ? ` (${member.account.slice(0, 14)})` : '')
    )
  if (key !== undefined) return `the key ${key.name}`
  const deployKey = roster?.deployKeys().findLast(one => one.account === account)
  return deployKey === undefined ? account : `the deploy key of ${deployKey.label}`
}

/** Returns "the device phone of ada". */
export function deviceNameOf(roster: Roster, account: string): string {
  return `the device ${printableText(roster.devices.get(account)?.name ?? account)} of ${nameOf(roster, account)}`
}

/** Whether the account is a device that has ended while its member stays. */
export function isRevokedDevice(roster: Roster | undefined, account: string): boolean {
  const device = roster?.devices.get(account)
  return device?.isRevoked === true && !roster!.member(device.member)?.isRemoved
}

/** Says why a member or a device no longer acts. */
export function endOfMember(roster: Roster, account: string): string {
  return isRevokedDevice(roster, account)
    ? `${deviceNameOf(roster, account)} was revoked`
    : `${nameOf(roster, account)} was removed from the team`
}

/** Says why an invitation has ended with the member or device that created it. */
export function endOfInvitation(roster: Roster, creator: string): string {
  const reason = isRevokedDevice(roster, creator)
    ? `${deviceNameOf(roster, creator)}, which created it, was revoked`
    : `${nameOf(roster, creator)} was removed or lost the role of administrator`
  return `the invitation is no longer valid, because ${reason}`
}

/** Whether the account is a key whose scopes concern only previews. */
export function isPreviewKey(roster: Roster, account: string): boolean {
  const key = roster.member(account) === undefined ? roster.key(account) : undefined
  return key?.scopes.every(scope => scope === 'previews' || scope === 'publish-previews') === true
}

export function stateOf({ isRevoked, untilAt }: TeamKey, now: number): 'valid' | 'expired' | 'revoked' {
  if (isRevoked) return 'revoked'
  return untilAt !== undefined && now >= untilAt ? 'expired' : 'valid'
}

/** Returns why a key is no longer valid, or undefined. */
export function endOfKey(roster: Roster, key: TeamKey, now: number): string | undefined {
  const who = `the key ${key.name}`
  const state = stateOf(key, now)
  if (state === 'expired') return `${who} expired on ${new Date(key.untilAt!).toISOString().slice(0, 10)}`
  if (state === 'revoked' && isRevokedDevice(roster, key.sponsor))
    return `${who} is no longer valid, and ${endOfMember(roster, key.sponsor)}`
  if (state === 'revoked')
    return roster.member(key.sponsor)?.isRemoved
      ? `${who} is no longer valid, and ${nameOf(roster, key.sponsor)} was removed`
      : `${who} was revoked`
  return undefined
}

/** As on chain, a deploy key ends with the membership of the owner. */
function personalRefusal(team: Rights, key: string, action: Action, target: Target): string | undefined {
  const { owner, delegate } = target
  if (team.isRemoved(key)) return `${key} was removed from the network`
  if (action === 'administer') return 'there is no team'
  if (key === owner) return undefined
  if (key !== delegate) return `${subjectOf(target)} belongs to ${owner}, and not to ${key}`
  return team.isRemoved(owner) ? `the owner of ${target.label} was removed` : scopeRefusal(action, target)
}

const scopeOf = <A extends Action>(action: A) =>
  action === 'secretNames' || action === 'trust' ? 'secrets' : (action as Exclude<A, 'secretNames' | 'trust'>)

function scopeRefusal(action: Action, { label, delegateScopes = [] }: Target): string | undefined {
  const scope = scopeOf(action)
  const isScope = action !== 'secrets' && delegateScopes.some(one => one === scope)
  if (isScope || deployKeyActions.includes(action)) return undefined
  if (['secrets', 'dns', 'manage', 'administer'].includes(action))
    return `a deploy key cannot ${actionTexts[action]} ${label}`
  return `the deploy key of ${label} lacks the scope "${scope}"`
}

function rosterRefusal(roster: Roster, account: string, action: Action, target: Target, now: number) {
  const key = roster.key(account)
  if (key === undefined || roster.member(account) !== undefined)
    return memberRefusal(roster, account, action, target)
  const who = `the key ${key.name}`
  const end = endOfKey(roster, key, now)
  if (end !== undefined) return end
  if (action === 'manage' || action === 'administer') return `${who} is for programs, and this needs a member`
  const scope = scopeOf(action)
  const hasScope = key.scopes.some(one => one === scope || widerScopes[scope]?.includes(one))
  if (!hasScope) return `${who} lacks the scope "${scope}"`
  if (!covers(key, action, target)) return `${who} is not for ${subjectOf(target)}`
  return sponsorRefusal(roster, key.sponsor, action, target)
}

function sponsorRefusal(roster: Roster, sponsor: string, action: Action, target: Target): string | undefined {
  const refusal = memberRefusal(roster, sponsor, action, target)
  return refusal && `a key has at most the rights of its creator, and ${refusal}`
}

function memberRefusal(roster: Roster, account: string, action: Action, target: Target): string | undefined {
  const member = roster.member(account)
  if (member === undefined) return `${account} is neither a member nor a key of the team`
  if (!member.isRemoved && member.role === 'administrator') return undefined
  const who = (): string => nameOf(roster, account)
  if (member.isRemoved) return endOfMember(roster, account)
  if (action === 'administer') return `${who()} is not an administrator`
  if (member.role === 'viewer' && !viewerActions.includes(action))
    return `${who()} is a viewer, and may not ${actionTexts[action]} ${subjectOf(target)}`
  return covers(member, action, target) ? undefined : `${who()} has no right to ${subjectOf(target)}`
}

function covers({ sites, domains }: Reach, action: Action, { label, domain }: Target): boolean {
  if (sites === 'all' || (label !== undefined && sites.includes(label))) return true
  return (action === 'dns' || action === 'statistics') && domain !== undefined && domains.includes(domain)
}

const subjectOf = ({ domain, label }: Target): string => domain ?? label ?? 'the network'
