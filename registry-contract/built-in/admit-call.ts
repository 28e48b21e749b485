// Decides which transactions the sequencer of a team accepts, and as whom it executes them
// (docs/design/private-networks.md).
//
// The contracts know only the owner of a name, the maker of a claim and the sequencer. A member or key that may act
// for one of them is given that account as its actor. The block names the actor, and other edges follow it. They can,
// because a sequencer has every right anyway. So these rules may change without making old blocks invalid.

import { Fault } from '../../base/fault.ts'
import { changeRefusal } from '../names/change-refusal.ts'
import { isDeviceChange, newLinkHint } from '../names/devices.ts'
import { domainOfSpelling } from '../names/domain-spelling.ts'
import { isTaken, nameTaken } from '../names/member-names.ts'
import {
  type Action,
  endOfInvitation,
  hintForEnded,
  may,
  mayRegisterAnyName,
  refusalOf,
  type Target,
} from '../names/rights.ts'
import type { Roster } from '../names/roster.ts'
import type { Team } from '../names/team.ts'
import type { TeamChange } from '../names/team-change.ts'
import { addressAt, argumentsOf, bytesAt, numberAt, selector, tailAt, textAt, wordAt } from './call-data.ts'
import type { ChainRules, MessageCall } from './evm.ts'
import { roles } from './invitation.ts'
import { invitationIn, isClaimChange } from './team-calls.ts'
import { changeIn, teamAddress } from './team-changes.ts'

export interface Admission extends ChainRules {
  readonly team: Team
  /** The sequencer's account. */
  readonly sequencer: string
  readonly now: number
}

/** Returns the actor, or undefined if the contract Members decides about the sender. Fault access/denied. */
export function admitCall(admission: Admission, call: MessageCall): string | undefined {
  const roster = admission.team.rosterOf()
  if (call.to === teamAddress) return admitChange(admission, call)
  if (roster === undefined || call.to === admission.edgeRegistry) return undefined
  const request = new Request(admission, roster, call)
  if (call.to === admission.members) return admitToMembers(request)
  const admit = rules.get(call.data.slice(0, 10))
  if (admit !== undefined) return admit(request)
  throw denied('the names of a team cannot be transferred or approved', { hint: roleHint })
}

const roleHint =
  'An administrator gives rights to a site with `inxt network role`, and `inxt key new` creates keys.'

function denied(what: string, { hint = roleHint } = {}): Fault {
  return new Fault('access/denied', what, { meaning: 'Nothing was changed.', hint })
}

function admitChange({ team, sequencer, now }: Admission, { from, data }: MessageCall): string {
  const change = changeIn(data)
  if (change === undefined)
    throw denied('this edge does not know that change', { hint: 'Upgrade the edges.' })
  if (team.rosterOf() === undefined) {
    if (change.kind === 'founded' && from === sequencer) return from
    throw denied('the network has no roles and keys yet', {
      hint: 'Upgrade the sequencer. It then converts the network.',
    })
  }
  const refusal = changeRefusal(team, from, from, change, now) ?? restoreRefusal(team, change)
  if (refusal === undefined) return from
  if (change.kind === 'deviceAdded') throw denied(refusal, { hint: newLinkHint })
  const lists = isDeviceChange(change) ? '`inxt network device list` the devices' : '`inxt key list` the keys'
  throw denied(refusal, {
    hint:
      hintForEnded(team.rosterOf(), from, now) ?? `\`inxt network members\` lists the roles, and ${lists}.`,
  })
}

function restoreRefusal(team: Team, change: TeamChange): string | undefined {
  if (change.kind !== 'domainsAdded' || change.owner === undefined) return undefined
  const released = new Set(team.released().map(({ claim }) => claim.name))
  const wrong = change.domains.find(
    name => !released.has(name) || !team.releasesOf(name).some(({ claim }) => claim.owner === change.owner),
  )
  return wrong && `${wrong} has no such release to undo`
}

class Request {
  readonly admission: Admission
  readonly roster: Roster
  readonly call: MessageCall
  readonly values: string

  constructor(admission: Admission, roster: Roster, call: MessageCall) {
    this.admission = admission
    this.roster = roster
    this.call = call
    this.values = argumentsOf(call.data)
  }

  may(action: Action, target: Target): boolean {
    return may(this.admission.team, this.call.from, action, target, this.admission.now)
  }

  require(action: Action, target: Target): void {
    const { team, now } = this.admission
    const refusal = refusalOf(team, this.call.from, action, target, now)
    if (refusal !== undefined)
      throw denied(refusal, { hint: hintForEnded(team.rosterOf(), this.call.from, now) ?? roleHint })
  }

  site(node: string): { readonly label: string; readonly owner: string } {
    const { team } = this.admission
    const label = team.labelOf(node)
    if (label === undefined) throw denied('the name is not registered', { hint: 'Publishing registers it.' })
    return { label, owner: team.ownersOf(label).at(-1)! }
  }
}

function admitToMembers(request: Request): string | undefined {
  const { admission, call, values } = request
  const is = (signature: string): boolean => call.data.startsWith(selector(signature))
  if (is('assign(bytes32,address)') || isClaimChange(call.data))
    throw denied('names and domains belong to the team, and need no new owner')
  if (is('join(uint8,string,bytes)')) return admitGuest(request)
  const isRemoval = is('remove(address)') && addressAt(values, 0) !== call.from
  if (!isRemoval && !is('invite((address,uint8,uint40,uint32))') && !is('revoke(address)')) return undefined
  request.require('administer', { owner: call.from })
  return admission.sequencer
}

function admitGuest({ admission, roster, call, values }: Request): undefined {
  const isEdge = numberAt(values, 0) === roles.indexOf('edge')
  if (roster.devices.get(call.from) !== undefined)
    throw denied('this key is or was a device of a member', { hint: 'Join with a new key.' })
  const invitation = roster.invitation(invitationIn(admission.chainId, call.from, call.data) ?? '')
  // The contract refuses a non-member, who must not learn which names exist.
  if (invitation === undefined) return undefined
  if (!invitation.isEnded) {
    const others = roster.members().filter(({ isRemoved, account }) => !isRemoved && account !== call.from)
    // A reinstalled server joins before its stale registration is removed.
    if (!isEdge && isTaken(textAt(values, 1), others)) throw nameTaken(textAt(values, 1))
    return undefined
  }
  throw denied(endOfInvitation(roster, invitation.by), {
    hint: 'Ask for a new one: `inxt network invite` creates it.',
  })
}

/** A deploy key acts as itself, so the contract checks that the site still has it. */
function publish(request: Request): string {
  const site = request.site(wordAt(request.values, 0))
  if (request.may('publish', site)) return site.owner
  request.require('publish', { ...site, delegate: request.call.from })
  return request.call.from
}

function manage(request: Request): string {
  const site = request.site(wordAt(request.values, 0))
  request.require('manage', site)
  return site.owner
}

/** Every publisher can add names. A key can add those that it is for. */
function register(request: Request, label: string | undefined): string {
  const { from } = request.call
  const key = request.roster.key(from)
  const named = label ?? (key?.sites === 'all' ? undefined : key?.sites[0])
  if (!mayRegisterAnyName(request.roster, from)) request.require('publish', { owner: from, label: named })
  return from
}

const registerSelector = selector('register(string,address,uint256,bytes32,bytes)')
const storeLabelSelector = selector('storeLabel(string)')

const claimSelector = selector('claim(string,bytes32)')
const multicallSelector = selector('multicall(bytes[])')
const contenthashSelector = selector('setContenthash(bytes32,bytes)')
const zonehashSelector = selector('setZonehash(bytes32,bytes)')

/** Returns the two calls of a batch. */
const pairIn = (values: string): string[] => [0, 1].map(i => `0x${bytesAt(tailAt(values, 0).slice(64), i)}`)

/** Returns the hashes of content and zones that an admitted call gives to a name. */
export function hashesIn(data: string): string[] {
  const values = argumentsOf(data)
  switch (data.slice(0, 10)) {
    case contenthashSelector:
    case zonehashSelector:
      return [`0x${bytesAt(values, 1)}`]
    case registerSelector:
      return [`0x${bytesAt(values, 4)}`]
    case multicallSelector:
      return pairIn(values).flatMap(one => (one.startsWith(registerSelector) ? hashesIn(one) : []))
    default:
      return []
  }
}

/** Returns the domains that an admitted call gives to the team. */
export function domainsIn(data: string): readonly string[] {
  if (data.startsWith(claimSelector)) return [domainOfSpelling(textAt(argumentsOf(data), 0))]
  const change = changeIn(data)
  return change?.kind === 'domainsAdded' ? change.domains : []
}

function registerAll(request: Request): string {
  if (numberAt(tailAt(request.values, 0), 0) !== 2)
    throw denied('only a registration can be a batch of calls')
  for (const data of pairIn(request.values)) {
    if (![registerSelector, storeLabelSelector].includes(data.slice(0, 10)))
      throw denied('only a registration can be a batch of calls')
    register(request, textAt(argumentsOf(data), 0))
  }
  return request.call.from
}

/** Returns the account that made the team's claim, whose name servers stay the same that way. */
function claimantOf(
  request: Request,
  isMeant: (claim: { name: string; domain: string }) => boolean,
): string | undefined {
  const claims = request.admission.team.claims().filter(isMeant)
  const claim = claims.find(({ owner }) => owner === request.call.from) ?? claims[0]
  if (claim === undefined) return undefined
  const label = request.admission.team.labelOf(claim.site)
  request.require('dns', { owner: claim.owner, label, domain: claim.name })
  return claim.owner
}

/** A new claim takes over the records and keys of a released one, so it needs the right to that. */
function formerClaimantOf(request: Request, domain: string): string | undefined {
  const { team } = request.admission
  const [last] = team.releasesOf(domain)
  if (last === undefined) return undefined
  const { owner, site } = last.claim
  if (request.may('dns', { owner, label: team.labelOf(site), domain })) return owner
  throw denied(`the team has released ${domain}, and you have no right to its records`, {
    hint: 'Ask an administrator to claim it for your site.',
  })
}

function claim(request: Request): string {
  const domain = domainOfSpelling(textAt(request.values, 0))
  request.require('dns', { ...request.site(wordAt(request.values, 1)), domain })
  return (
    claimantOf(request, ({ name }) => name === domain) ??
    formerClaimantOf(request, domain) ??
    request.call.from
  )
}

const rules = new Map<string, (request: Request) => string>([
  [contenthashSelector, publish],
  [zonehashSelector, setZone],
  [selector('setContentDelegate(bytes32,address)'), manage],
  [selector('setZoneDelegate(bytes32,address)'), manage],
  [selector('setText(bytes32,string,string)'), manage],
  [selector('setAddr(bytes32,uint256,bytes)'), manage],
  [selector('commit(bytes32)'), request => register(request, undefined)],
  [registerSelector, request => register(request, textAt(request.values, 0))],
  [storeLabelSelector, request => register(request, textAt(request.values, 0))],
  [multicallSelector, registerAll],
  [claimSelector, claim],
  [selector('release(bytes32)'), release],
])

function setZone(request: Request): string {
  const site = request.site(wordAt(request.values, 0))
  if (request.may('dns', site)) return site.owner
  const isDeployKey = request.roster.deployKey(site.label, request.call.from) !== undefined
  request.require(isDeployKey ? 'publish' : 'dns', { ...site, delegate: request.call.from })
  return request.call.from
}

function release(request: Request): string {
  const claimant = claimantOf(request, ({ domain }) => domain === wordAt(request.values, 0))
  if (claimant !== undefined) return claimant
  throw denied('the team has no claim to this domain', {
    hint: '`inxt domain show DOMAIN` shows its claims.',
  })
}
