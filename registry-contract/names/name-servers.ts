// The name servers that the owner of a domain enters at its registrar. Commands and edges compute the same ones.

import { isListed } from '../../base/edge-list.ts'
import { isPublicName, pairHosts, ServerRing } from '../../base/name-server-pair.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { ClaimEntry } from './domain-claims.ts'
import { isLabel } from './label.ts'
import { holderOf, type Team } from './team.ts'

/** Two are required (RFC 1034 §4.1); four remain available without any two edges. */
const countMax = 4
const dnsPort = 53
/** Longest domain for which `ns1.TOKEN.DOMAIN` fits into 253 characters. Anybody can claim a longer one. */
export const domainCharsMax = 216

export interface NameServer {
  readonly host: string
  /** The parent zone needs them only if the host lies below the domain. */
  readonly addresses: readonly string[]
}

interface NameServerEdge {
  readonly peerKey: string
  readonly dnsPort: number
  /** IPv4 first. */
  readonly addresses: readonly string[]
}

export interface Naming {
  readonly suffix: string
  /** Whether the claim is confirmed without its token (`needsNoToken`). */
  readonly isTrusted: boolean
  /** The only edges that may answer, if the owner has listed them (base/edge-list.ts). */
  readonly admitted?: readonly string[] | undefined
}

/**
 * Whether name servers without a token confirm a claim of a private network. A member who is limited to some sites can
 * claim any domain, and must not get a colleague's. The claims of a member stay valid after the member has left.
 */
export function needsNoToken(
  team: Pick<Team, 'rosterOf'>,
  claim: Pick<ClaimEntry, 'owner' | 'holders' | 'isAdded'>,
): boolean {
  if (claim.isAdded) return true
  const holder = holderOf(claim)
  const roster = team.rosterOf(holder)
  const key = roster?.member(holder) === undefined ? roster?.key(holder) : undefined
  const member = roster?.member(key?.sponsor ?? holder)
  if (member === undefined || (key !== undefined && key.sites !== 'all')) return false
  return member.role === 'administrator' || (member.role === 'publisher' && member.sites === 'all')
}

export function nameServersOf(
  claim: Pick<ClaimEntry, 'name' | 'token'>,
  edges: readonly NameServerEdge[],
  { suffix, isTrusted, admitted }: Naming,
): NameServer[] {
  const able = edges.filter(
    ({ addresses: [address = ''], peerKey }) => !admitted || isListed(admitted, { address, peerKey }),
  )
  const fitsHosts = claim.name.length <= domainCharsMax && claim.name.split('.').every(isLabel)
  const isPairResolvable = isPublicName(suffix) || (isTrusted && !(fitsHosts && isPublicName(claim.name)))
  if (!isPairResolvable) return serversBelowDomain(claim, able)
  return pairOf(suffix, isTrusted && admitted === undefined ? undefined : claim.token, able)
}

/**
 * Returns the `admitted` of an unsigned domain whose site trusts these keys. If none of them can be a name server, all
 * edges answer, so that the domain's mail does not end with its site.
 */
export function trustedServers(
  keys: readonly string[],
  edges: readonly Omit<NameServerEdge, 'addresses'>[],
): readonly string[] | undefined {
  return atUsualPort(edges).some(({ peerKey }) => keys.includes(peerKey)) ? keys : undefined
}

/** A devnet has no edge at the usual port, so all of its edges count. */
function atUsualPort<Edge extends { readonly dnsPort: number }>(edges: readonly Edge[]): readonly Edge[] {
  const usual = edges.filter(edge => edge.dnsPort === dnsPort)
  return usual.length > 0 ? usual : edges
}

/** Returns the pair below the suffix, with the addresses that it has while all `edges` are alive. */
export function pairOf(
  suffix: string,
  token: string | undefined,
  edges: readonly NameServerEdge[],
): NameServer[] {
  const ring = new ServerRing(
    edges.map(edge => ({ ...edge, address: edge.addresses[0]!, hasIpv6: edge.addresses.length > 1 })),
  )
  const pair = ring.pair(token)
  return pairHosts(suffix, token).map((host, i) => ({
    host,
    addresses: pair[i]!.flatMap(({ addresses }) => addresses),
  }))
}

/** Returns hosts that work without the suffix, because the parent zone accepts glue for them. */
export function serversBelowDomain(
  { name, token }: Pick<ClaimEntry, 'name' | 'token'>,
  edges: readonly NameServerEdge[],
): NameServer[] {
  const addresses = new Map(atUsualPort(edges).map(({ peerKey, addresses }) => [peerKey, addresses]))
  return rendezvous(name, [...addresses.keys()], countMax).map((peerKey, i) => ({
    host: `ns${i + 1}.${token}.${name}`,
    addresses: addresses.get(peerKey)!,
  }))
}

/** Whether the parent zone of `domain` must have the addresses of a name server. */
export const needsGlue = (domain: string, { host }: Pick<NameServer, 'host'>): boolean =>
  host.endsWith(`.${domain}`)

/** A TXT record with the token at this host confirms a claim while the name servers are elsewhere. */
export const confirmationHost = (domain: string): string => `_inxt.${domain}`
