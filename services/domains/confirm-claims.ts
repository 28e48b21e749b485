// Decides which claim to a domain is confirmed, and with which name servers. The first rule that applies counts:
//
//   1. The parent's NS set has the token of a claim.
//   2. In a private network, the NS set leads to the edges, and the claim needs no token.
//   3. The edges serve the parent zone for the same owner or team.
//   4. The team has added the domain.
//   5. A TXT record has the token of a claim.
//
// With the last two, the edges answer before the name servers change, or serve a single host that points to them.

import { isServerOfSuffix, pairHosts } from '../../base/name-server-pair.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import {
  confirmationHost,
  domainCharsMax,
  type NameServer,
  needsGlue,
} from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { RecordResolver } from '../../resolver/changes/io/resolve-records.ts'
import type { ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import {
  type Delegation,
  evaluateClaims,
  type Finding,
  type Pending,
} from '../../resolver/delegation/evaluate-claims.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import type { Host } from '../../resolver/delegation/read-reply.ts'
import { types } from '../../resolver/wire/codes.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { type ParentRecords, textOf } from './parent-zone.ts'

export interface Confirmation {
  readonly suffix: string
  readonly isPrivateNetwork: boolean
  readonly resolver: Pick<RecordResolver, 'resolve' | 'addresses'>
  readonly isEdge: (address: string) => boolean
  /** Always false on an open network. */
  readonly needsNoToken: (claim: ClaimEntry) => boolean
  /** Whether the holder of a claim still has the right to change the domain. A member of a team can lose it. */
  readonly mayChange: (claim: ClaimEntry) => boolean
  /** Returns the name servers that the claimant is told to enter at the registrar. */
  readonly serversOf: (claim: ClaimEntry) => readonly NameServer[]
}

export interface ClaimedDomain {
  readonly claims: readonly ClaimEntry[]
  readonly served: ConfirmedClaim<ClaimEntry> | undefined
  /** What the parent zone says. */
  readonly found: LookupResult
  /** The closest zone above that the edges serve. If resolvers ask them for it, `found` is read from that. */
  readonly parent?:
    | (ParentRecords & { readonly claim: ClaimEntry; readonly isDelegated: boolean })
    | undefined
}

const serversTtlS = 3600
const resolvedHostsMax = 8

export async function confirmClaims(domain: ClaimedDomain, options: Confirmation): Promise<Finding> {
  const { claims, found, parent } = domain
  const { kind } = evaluateClaims(claims, found)
  const added = claims.find(({ isAdded }) => isAdded)
  if (found.kind === 'unclear' || kind === 'served' || (kind === 'contested' && !added)) return found
  if (found.kind === 'delegated') {
    const claim = added ?? claimOfPair(domain, found.hosts, options)
    const leadsHere = claim && (claim !== added || (await leadsToEdges(found.hosts, options)))
    if (leadsHere) return { ...found, owner: claim.owner }
    if (claim && leadsHere === undefined && isUnchanged(domain, found.hosts))
      return { kind: 'unclear', why: 'the addresses of its name servers cannot be found' }
  }
  const claim = added ?? claimOfParent(domain, options)
  if (claim === undefined) return confirmByText(domain, options)
  const delegation = { ...delegationTo([claim], domain, options), owner: claim.owner }
  return parent?.isDelegated ? delegation : { ...delegation, pending: pendingOf(domain, claim) }
}

/** Returns what an added domain is served with until its first look-up. */
export function assumedDelegation(claim: ClaimEntry, { serversOf }: Confirmation): Delegation {
  const pending = { kind: 'unclear', hosts: [] } as const
  const hosts = hostsOf(claim, serversOf(claim))
  return { kind: 'delegated', hosts, ttlS: serversTtlS, ds: undefined, owner: claim.owner, pending }
}

/** Returns what a parent zone says after the claimant has entered the name servers. */
export function enteredDelegation(claim: ClaimEntry, { serversOf }: Confirmation): LookupResult {
  const hosts = serversOf(claim).map(({ host, addresses }) => ({ name: parseName(host), addresses }))
  return { kind: 'delegated', hosts, ttlS: serversTtlS, ds: [] }
}

/** A domain that is served already stays with its claim, so that a change to the pair never takes it offline. */
function claimOfPair(
  { claims, served }: ClaimedDomain,
  hosts: readonly Host[],
  { suffix, isPrivateNetwork, needsNoToken }: Confirmation,
): ClaimEntry | undefined {
  if (!isPrivateNetwork || !hosts.some(host => pairHosts(suffix).includes(hostText(host)))) return undefined
  const trusted = claims.filter(needsNoToken)
  return served?.claim ?? (trusted.length === 1 ? trusted[0] : undefined)
}

/** A claim alone must not hide records of the parent, nor a zone that the parent delegates elsewhere. */
function claimOfParent(
  { claims, served, found, parent }: ClaimedDomain,
  { needsNoToken, mayChange }: Confirmation,
): ClaimEntry | undefined {
  if (parent === undefined || found.kind !== 'undelegated') return undefined
  const isOwn = (claim: ClaimEntry): boolean => holderOf(claim) === holderOf(parent.claim)
  if (served !== undefined)
    return isOwn(served.claim) || needsNoToken(served.claim) ? served.claim : undefined
  if (parent.isInUse) return undefined
  return claims.find(claim => needsNoToken(claim) || (isOwn(claim) && mayChange(parent.claim)))
}

async function confirmByText(domain: ClaimedDomain, options: Confirmation): Promise<Finding> {
  const { claims, served, found, parent } = domain
  const name = claims[0]?.name
  if (name === undefined || name.length > domainCharsMax) return found
  const host = confirmationHost(name)
  const isInParent = parent?.isDelegated && found.kind === 'undelegated'
  const texts = isInParent ? parent.texts : await foreignTexts(host, options)
  if (texts === undefined) return served ? { kind: 'unclear', why: `no server answers for ${host}` } : found
  const proven = claims.filter(({ token }) => texts.includes(token))
  const [claim] = proven
  if (claim === undefined) return found
  // The tokens of several claims make the domain contested.
  const delegation =
    proven.length > 1
      ? { ...delegationTo([], domain, options), hosts: proven.map(tokenHost) }
      : { ...delegationTo([claim], domain, options), owner: claim.owner }
  return isInParent ? delegation : { ...delegation, pending: pendingOf(domain, claim) }
}

const tokenHost = ({ token }: ClaimEntry): Host => ({ name: parseName(token), addresses: [] })

/** The claimant writes the zone that edges serve, so their answer would confirm the claim for ever. */
async function foreignTexts(host: string, { resolver, isEdge }: Confirmation): Promise<string[] | undefined> {
  const found = await resolver.resolve(parseName(host), types.TXT)
  return found && (isEdge(found.server) ? [] : found.records.map(({ data }) => textOf(data)))
}

/** Returns undefined if that is unknown, because a host could not be resolved. */
async function leadsToEdges(
  hosts: readonly Host[],
  { suffix, resolver, isEdge }: Confirmation,
): Promise<boolean | undefined> {
  if (hosts.some(host => isServerOfSuffix(hostText(host), suffix) || host.addresses.some(isEdge))) return true
  const glueless = hosts.filter(({ addresses }) => addresses.length === 0).slice(0, resolvedHostsMax)
  const resolved = await Promise.all(glueless.map(({ name }) => resolver.addresses(name)))
  if (resolved.some(found => found?.addresses.some(isEdge))) return true
  return resolved.includes(undefined) ? undefined : false
}

/** Whether these hosts led to the edges at the last look-up. */
function isUnchanged({ served }: ClaimedDomain, hosts: readonly Host[]): boolean {
  if (served === undefined || served.delegation.pending !== undefined) return false
  return `${served.delegation.hosts.map(hostText)}` === `${hosts.map(hostText)}`
}

function delegationTo(
  claims: readonly ClaimEntry[],
  { found, parent }: ClaimedDomain,
  { serversOf }: Confirmation,
): Delegation {
  const ds = parent?.isDelegated ? parent.ds : found.kind === 'delegated' ? found.ds : []
  const hosts = claims.flatMap(claim => hostsOf(claim, serversOf(claim)))
  return { kind: 'delegated', hosts, ttlS: serversTtlS, ds }
}

function hostsOf({ name }: ClaimEntry, servers: readonly NameServer[]): Host[] {
  return servers.map(server => ({
    name: parseName(server.host),
    addresses: needsGlue(name, server) ? server.addresses : [],
  }))
}

function pendingOf({ found, served }: ClaimedDomain, { isAdded }: ClaimEntry): Pending {
  const before = served?.delegation
  const isLost = isAdded && before !== undefined && (before.pending?.isLost ?? before.pending === undefined)
  return {
    kind: found.kind === 'delegated' ? 'elsewhere' : 'undelegated',
    hosts: found.kind === 'delegated' ? found.hosts.map(hostText) : [],
    ...(isLost && { isLost }),
  }
}

export const hostText = ({ name }: Host): string => nameText(name).slice(0, -1)
